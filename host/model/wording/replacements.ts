/** The sentences about a replaced board's values, for the terminal and the dashboard. */
import type { InheritedView } from "../service/replacements.ts";

export function inheritedText({ name, kind, value, unit, isAsked, problem }: InheritedView): string {
  const amount =
    kind === "calibration" || value === undefined ? "" : ` (${[value, unit ?? []].flat().join(" ")})`;
  const subject = `The old board's ${kind} ${name}${amount}`;
  if (problem !== undefined) return `${subject} was not restored. ${problem}`;
  if (!isAsked) return `${subject} is being restored.`;
  return `${subject} waits for your decision.${kind === "calibration" ? " It suits only the same sensor." : ""}`;
}
