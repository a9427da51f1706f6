/** Describes data that is lost for good. storing/discards.ts raises the alert for it. */

/** `fromMs` is absent if the start is unknown. */
export interface Period {
  readonly fromMs?: number | undefined;
  readonly toMs: number;
}

export interface Discard {
  /** The device, or the topic of a message that could not be traced to one, or words for where it came from. */
  readonly sender: { readonly device: string } | { readonly topic: string } | { readonly name: string };
  readonly count: number;
  readonly unit: "reading" | "message" | "recording" | "damaged record" | "change";
  /** The state whose changes they were. Their count is then a lower limit. */
  readonly state?: string;
  /** Whole sentences that name the cause and the remedy. */
  readonly reason: string;
  /** The plugin that failed to decode the message, as "plugin NAME". */
  readonly plugin?: string | undefined;
  /** The sender has dropped them itself, and they were from this period. */
  readonly period?: Period;
}
