/** A time in which the gateway could not hear a device. */
export interface Absence {
  readonly fromMs: number;
  /** It is undefined until the device has returned. */
  readonly toMs?: number;
  /** The times within it around which the device may have missed changes, such as its restarts. */
  readonly breaksMs?: readonly number[];
  /**
   * The device has not failed: it was out of service, or had no gateway or broker. The history has a gap all
   * the same, but rules go on using the device's last values.
   */
  readonly isExcused?: true;
}

/** A metric has stopped although its device lives. Its reading of `lastMs` no longer counts from `fromMs` on. */
export interface Lapse {
  readonly lastMs: number;
  readonly fromMs: number;
}

/** The last lapse of each metric that has had one. */
export type Lapses = Readonly<Record<string, Lapse>>;
