/** What a preview of an alert rule returns. */
export interface Firing {
  readonly device: string;
  readonly sinceMs: number;
  readonly endedMs?: number;
  readonly summary: string;
}

export interface RulePreview {
  readonly devices: number;
  readonly checked: number;
  readonly fromMs: number;
  readonly count: number;
  readonly newest: readonly Firing[];
}

export const SPAN_MS = 7 * 86_400_000;
/** The result says how many devices this limit has left out. */
export const DEVICES_MAX = 50;
export const LISTED_MAX = 10;
