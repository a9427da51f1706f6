/** The state machine that says when the changes of a value fire a trigger `change` or `goes`. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Start } from "../../../../model/service/automations.ts";
import { isSameValue, type Worded } from "../../../../model/value-words.ts";
import type { Memory } from "./trigger.ts";

export interface Change {
  readonly from: Value;
  readonly to: Value;
  readonly dueMs: number;
  /** How long the former value had lasted. */
  readonly seconds: number | undefined;
}

/** Takes a value that differs from the memory's. The first value that is known is no change. */
export function withValue(
  memory: Memory,
  { timeMs, value }: { readonly timeMs: number; readonly value: Value },
  { from, goes, to = goes }: Start,
  words: Worded,
  forMs: () => number,
): Memory {
  const fits = (one: Value, wanted: Start["to"]): boolean =>
    wanted === undefined || [wanted].flat().some((other) => isSameValue(one, other, words));
  const former = memory.value;
  const isWanted = former !== undefined && fits(former, from) && fits(value, to);
  const seconds = Math.max(Math.round((timeMs - memory.markMs) / 1000), 0);
  return {
    ...memory,
    value,
    markMs: timeMs,
    pending: isWanted ? { from: former, forMs: forMs(), seconds } : undefined,
  };
}

/** Returns the change that fires if the value stays. */
export function pendingChange({ pending, value, markMs }: Memory): Change | undefined {
  return (
    pending && {
      from: pending.from,
      to: value as Value,
      dueMs: markMs + pending.forMs,
      seconds: pending.seconds,
    }
  );
}
