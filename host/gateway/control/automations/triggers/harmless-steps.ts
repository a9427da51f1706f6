/** Tells the automations that may act on a value in doubt from those that need live evidence. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { isOff } from "../../../../model/arbiter/arbiter.ts";
import type { Step } from "../../../../model/service/automations.ts";

/** Returns whether the steps can start nothing, so that a value in doubt is reason enough for them. */
export function areHarmless(steps: readonly Step[]): boolean {
  const isSafe = ([state, value]: [string, Value]): boolean => isOff(value) && !/lock/i.test(state);
  return steps.every(({ set = {}, command }) => command === undefined && Object.entries(set).every(isSafe));
}
