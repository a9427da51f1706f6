/** Fires once after a start or a failover. The runner remembers that, because triggers are armed often. */

import { triggerText } from "../wording.ts";
import type { Trigger, Triggered, TriggerParts } from "./trigger.ts";

export function openStartTrigger(
  { sources, settings, memory, emit }: TriggerParts,
  runner: Triggered,
): Trigger {
  return {
    formulas: [],
    look: () => {
      if (runner.isStartDue) {
        runner.isStartDue = false;
        const dueMs = sources.host.clock.wallMs();
        emit(memory, { dueMs, isMissed: false, cause: triggerText(settings), values: {} });
      }
      return Number.POSITIVE_INFINITY;
    },
  };
}
