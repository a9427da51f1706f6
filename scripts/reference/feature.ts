/** A row of docs/status.md. */
export interface Feature {
  readonly name: string;
  /** What a user might expect of the feature, but does not get. */
  readonly limits?: string;
  /** Paths below test/. */
  readonly tests: readonly string[];
}
