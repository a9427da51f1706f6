/** Finds a since() that asks for the very change which has started the run. */

import type { DeviceMatch } from "../../../model/service/alerts.ts";
import type { Start, Step, WrittenAutomation } from "../../../model/service/automations.ts";
import { isWait } from "../../control/automations/runs/timed-steps.ts";
import { perDevice } from "../../control/automations/short-forms.ts";
import type { Use } from "../../control/automations/uses.ts";
import { compile, type Expression } from "../../control/expressions/expression.ts";
import { type Input, TRIGGER_DEVICE } from "../../control/expressions/translation.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Checking } from "./expression-checks.ts";
import { modelOf } from "./value-model.ts";

export function checkSince(
  { inputs }: Expression,
  use: Use,
  { automation, starts }: { readonly automation: WrittenAutomation; readonly starts: readonly Start[] },
  checking: Checking,
): void {
  if (!isReadAtStart(use, automation)) return;
  for (const input of inputs)
    if (input.sinceMs && starts.every((start) => isJustChanged(input, start, automation, checking)))
      checking.reportFor()(
        `${input.text} is always about 0 here, because that change starts the run; write trigger.seconds for how long the former value had lasted`,
      );
}

function isReadAtStart(
  { path: [key, at, inside] }: Use,
  { steps, whileRunning }: WrittenAutomation,
): boolean {
  if (key !== "steps") return key === "onlyIf";
  const before = steps.slice(0, Number(at)).flatMap(perDevice<Step>);
  return whileRunning !== "queue" && inside !== "waitUntil" && !before.some(isWait);
}

function isJustChanged(input: Input, start: Start, own: DeviceMatch, { site }: Checking): boolean {
  const { change, forSeconds, device = own.device } = start;
  const [changed, second] = change === undefined || forSeconds ? [] : compile(change, "any").inputs;
  if (changed === undefined || second || changed.key !== input.key) return false;
  if (changed.window ?? changed.sinceMs ?? changed.tag) return false;
  const watched = changed.device ?? device;
  const read = input.device === TRIGGER_DEVICE ? device : (input.device ?? own.device);
  // If a metric and a state share the name, since() reads the state.
  const isOneValue = (row: DeviceRow): boolean =>
    modelOf(row, changed, site.meanings)?.isMetric === modelOf(row, input, site.meanings)?.isMetric;
  return read === watched && site.rowsOf(watched ? { device: watched } : own).every(isOneValue);
}
