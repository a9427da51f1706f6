/** A row of docs/status.md. */
export interface Feature {
  readonly name: string;
  /** What a user might expect of the feature, but does not get. */
  readonly limits?: string;
  /** The most realistic board that the feature was tested on; absent if it does not involve boards. */
  readonly ran?: "simulated" | "emulated" | "tried on silicon";
  /** Paths below test/. */
  readonly tests: readonly string[];
}
