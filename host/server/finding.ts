/** One line in the report of `tardi doctor`. */

export interface Finding {
  readonly check: string;
  readonly state: "ok" | "warning" | "failed";
  readonly detail: string;
  /** What to do; empty when nothing. */
  readonly advice: string;
}

export const finding = (check: string, state: Finding["state"], detail: string, advice = ""): Finding => ({
  check,
  state,
  detail,
  advice,
});
