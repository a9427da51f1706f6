/** What the gateway shows about the raw messages of third-party devices. */

export const FIELD_FATES = ["metric", "state", "event", "used", "ignored", "unread"] as const;

export interface InspectedField {
  /** Its place in the payload, or its name if the payload is one value. */
  readonly path: string;
  /** "used" is a field such as the time. "ignored" has a reason. No decoder has looked at an "unread" one. */
  readonly became: (typeof FIELD_FATES)[number];
  /** The name of the metric, state or event. */
  readonly name?: string;
  readonly value?: boolean | number | string;
  readonly unit?: string;
  readonly note?: string;
}

export interface InspectedMessage {
  readonly timeMs: number;
  readonly topic: string;
  /** Text, or `hex` and the bytes. */
  readonly payload: string;
  readonly isRetained: boolean;
  readonly note?: string;
  readonly fields: readonly InspectedField[];
}

export interface UnmatchedTopic {
  readonly topic: string;
  /** The beginning of the last payload. */
  readonly payload: string;
  readonly reason: string;
  readonly count: number;
  readonly timeMs: number;
}
