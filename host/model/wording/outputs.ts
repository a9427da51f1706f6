/** Says why an output has its value, for the command line and the dashboard. */
import type { Value } from "../../../protocols/messages.generated.ts";
import type { OutputView } from "../service/outputs.ts";

export interface Words {
  time(ms: number): string;
  value(value: Value): string;
}

/** Returns one sentence for the decision, one for each overruled writer, and one for any problem. */
export function whySentences(
  { decision, next, overruled, problem }: OutputView,
  words: Words,
): readonly string[] {
  const { rank, value, atMs, untilMs, isEnforced } = decision;
  const verb = rank === "override" ? "Overridden to" : rank === "ordinary" && !isEnforced ? "Set to" : "Held";
  const end = next
    ? `, and ${words.value(next.value)} from ${words.time(next.atMs)}`
    : untilMs === undefined
      ? ""
      : `, until ${words.time(untilMs)}`;
  const losers = overruled.filter((one, at) => overruled.findIndex(({ by }) => by === one.by) === at);
  return [
    `${verb} ${words.value(value)} by ${decision.by} at ${words.time(atMs)}${end}.`,
    ...losers.map(
      (one) => `This overrules ${one.by} (${words.value(one.value)} at ${words.time(one.atMs)}).`,
    ),
    ...(problem === undefined ? [] : [problem]),
  ];
}
