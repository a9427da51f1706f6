/** What a check has found in one part of a data folder. `tardi repair` prints a row for each. */

export interface Part {
  /** Its path in the data folder. */
  readonly part: string;
  readonly isWhole: boolean;
  readonly found: string;
  readonly remedy: string;
}
