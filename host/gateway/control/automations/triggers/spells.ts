/** Cuts the past of a value into spells, in each of which it stayed the same. Triggers and their preview use them. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Sample } from "../../../../model/sample.ts";
import type { Start } from "../../../../model/service/automations.ts";
import { isSameValue, type Worded } from "../../../../model/value-words.ts";

export interface Spell {
  readonly value: Value | undefined;
  readonly sinceMs: number;
  /** It is infinity for the last spell. */
  untilMs: number;
}

/** A time without a value ends a condition, but it is no change. */
export function spellsOf(samples: readonly Sample[], { when }: Start): readonly Spell[] {
  const spells: Spell[] = [];
  for (const { timeMs, value } of samples) {
    const last = spells.at(-1);
    if ((value === undefined && when === undefined) || (last && last.value === value)) continue;
    if (last !== undefined) last.untilMs = timeMs;
    spells.push({ value, sinceMs: timeMs, untilMs: Number.POSITIVE_INFINITY });
  }
  return spells;
}

/** Returns whether a change fires a trigger `change` or `goes`. The first value that is known is no change. */
export function isWantedChange(
  { from, goes, to = goes }: Start,
  [former, value]: readonly [Value | undefined, Value | undefined],
  words: Worded,
): boolean {
  const fits = (one: Value | undefined, wanted: Start["to"]): boolean =>
    one !== undefined && [wanted ?? one].flat().some((other) => isSameValue(one, other, words));
  return fits(former, from) && fits(value, to);
}
