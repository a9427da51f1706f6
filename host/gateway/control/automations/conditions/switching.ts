/**
 * Says what a change of the rules would switch if it were made now. It plays the change on copies of the outputs'
 * decisions, and asks the arbiter for the winners.
 */

import { requestError } from "../../../../../protocols/error.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { decide, presentValue, winnerOf } from "../../../../model/arbiter/arbiter.ts";
import type { Output } from "../../../../model/arbiter/decisions.ts";
import type { RuleChange } from "../../../../model/service/automations.ts";
import { wordOfValue } from "../../../../model/value-words.ts";
import { reportedIn } from "../../outputs/device-terms.ts";
import { checkFollowers, checkInterlocks } from "../config-checks.ts";
import { heldIn } from "../held-entries.ts";
import { released } from "./conditions.ts";
import { type ConditionParts, Holder } from "./holder.ts";

/** Returns a sentence for each engaged interlock that would end, and for each output that would switch. */
export function switchingOf(change: RuleChange, parts: ConditionParts): readonly string[] {
  const { host } = parts.sources;
  if (host.ownership.isShared && !host.copies)
    throw requestError("The nodes keep no replicas, so none of them sees all outputs.");
  const holders = holdersOf(change, parts);
  try {
    const byDevice = Map.groupBy(holders, ({ device }) => device);
    return [...host.projection.rows.values()].flatMap(({ id, isRemoved }) => {
      const own = byDevice.get(id) ?? [];
      const states = new Set([
        ...Object.keys(parts.reconciler.book.all(id)),
        ...own.map(({ state }) => state),
      ]);
      return [...(isRemoved ? [] : states)].flatMap((state) => {
        const writers = own.filter((one) => one.state === state);
        return sentencesOf({ device: id, state }, writers, change, parts);
      });
    });
  } finally {
    for (const holder of holders) for (const formula of holder.formulas) formula.close();
  }
}

function holdersOf({ interlocks, outputs }: RuleChange, parts: ConditionParts): readonly Holder[] {
  const refuse = (_path: unknown, message: string): void => {
    throw requestError(message);
  };
  checkInterlocks(interlocks, refuse);
  checkFollowers(outputs, refuse);
  return heldIn({ interlocks, outputs }).flatMap((held) =>
    parts.sources.rowsOf(held).map(({ id }) => new Holder(held, id, parts)),
  );
}

function sentencesOf(
  { device, state }: { readonly device: string; readonly state: string },
  holders: readonly Holder[],
  { ended, unsure }: RuleChange,
  { reconciler }: ConditionParts,
): readonly string[] {
  const { host } = reconciler;
  const row = reconciler.rowOf(device);
  const nowMs = Math.floor(host.clock.wallMs());
  const before = reconciler.book.get(device, state);
  const held = before.decisions.filter(
    ({ rank, outcome }) => /^(interlock|condition)$/.test(rank) && !outcome,
  );
  const gone = held.filter(({ by }) => ended.includes(by));
  const added = holders.flatMap((holder) => holder.proposalFor(before, nowMs) ?? []);
  const rest = gone.reduce((output, one) => released(output, one, nowMs), before);
  const after = added.reduce((output, one) => decide(output, one, nowMs), rest);
  const resultOf = (output: Output): Value | undefined =>
    presentValue(winnerOf(output)) ?? reportedIn(row, state);
  const word = (value: Value | undefined): string =>
    wordOfValue(value ?? "", host.meanings.ofState(row, state));
  const name = `"${state}" of ${device}`;
  const isKept = (value: Value | undefined): boolean =>
    added.some((one) => one.rank === "interlock" && one.value === value);
  const next = resultOf(after);
  return [
    ...gone
      .filter(({ rank, value }) => rank === "interlock" && !isKept(value))
      .map(({ by, value }) => `The ${by} would no longer hold ${name} at ${word(value)}.`),
    ...(next !== resultOf(before) && next !== reportedIn(row, state)
      ? [`The output ${name} would switch to ${word(next)}.`]
      : []),
    ...held
      .filter(({ by }) => unsure.includes(by))
      .map(({ by }) => `The output ${name} may switch, because the ${by} reads a value that you change.`),
  ];
}
