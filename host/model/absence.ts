/** A time in which a device was lost, and for which it was reported as silent. */
export interface Absence {
  readonly fromMs: number;
  /** It is undefined until the device has returned. */
  readonly toMs?: number;
  /** The times within it around which the device may have missed changes, such as its restarts. */
  readonly breaksMs?: readonly number[];
}
