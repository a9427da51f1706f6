/** Finds when a trigger would have fired in the last seven days. It runs no step. */
import { TardigradeError } from "../../../../protocols/error.ts";
import { shownInputs } from "../alerts/rules/checks.ts";
import { DEVICES_MAX, LISTED_MAX, SPAN_MS } from "../alerts/rules/preview.ts";
import type { Signal } from "../alerts/rules/signals.ts";
import { ConditionTrack } from "../alerts/rules/tracks.ts";
import { compile } from "../expressions/expression.ts";
import { Formula } from "../expressions/formula.ts";
import type { Sources } from "../expressions/sources.ts";
import { storedSamples } from "../expressions/stored-samples.ts";
import type { Firing, RulePreview } from "../rule-preview/types.ts";
import { checkTrigger } from "./config-checks.ts";
import { isWanted } from "./triggers/event.ts";
import { timesAfter } from "./triggers/schedule.ts";
import type { TriggerSettings } from "./types.ts";
import { triggerText } from "./wording.ts";

const TRUTH: Signal = { judge: ({ value }) => (value ? { excess: 0 } : "good") };

export async function previewTrigger(settings: TriggerSettings, sources: Sources): Promise<RulePreview> {
  checkTrigger(settings, (path, problem) => {
    if (problem) throw new TardigradeError("REQUEST_INVALID", `${["body", ...path].join("/")} ${problem}`);
  });
  const [{ clock }, all] = [sources.host, sources.devicesOf(settings)];
  const checked = all.toSorted().slice(0, DEVICES_MAX);
  const firings: Firing[] = [];
  let [count, fromMs] = [0, Math.floor(clock.wallMs()) - SPAN_MS];
  for (const device of checked) {
    const open = (text: string | undefined): Formula | undefined =>
      text === undefined
        ? undefined
        : new Formula(sources, compile(text, "truth"), { device, maxAgeSeconds: settings.maxAgeSeconds });
    using when = open(settings.when);
    using guard = open(settings.onlyIf);
    // A formula with very many sources covers less time.
    fromMs = guard?.samples(fromMs, clock.wallMs()).samples[0]?.timeMs ?? fromMs;
    const samples = when?.samples(fromMs, clock.wallMs()).samples;
    fromMs = samples?.[0]?.timeMs ?? fromMs;
    const track = new ConditionTrack(TRUTH, { forMs: 1000 * (settings.forSeconds ?? 0), calmMs: 0 });
    const breaches = samples
      ?.flatMap((sample) => track.add(sample) ?? [])
      .concat(track.at(clock.wallMs()) ?? []);
    const times = breaches?.map(({ firedMs }) => firedMs) ?? timesOf(settings, sources, device, fromMs);
    const started = times.filter((timeMs) => guard === undefined || guard.at(timeMs) === true);
    count += started.length;
    for (const sinceMs of started.slice(-LISTED_MAX))
      firings.push({
        device,
        sinceMs,
        summary:
          shownInputs({ ...when?.inputsAt(sinceMs), ...guard?.inputsAt(sinceMs) }) || triggerText(settings),
      });
    // Devices are served in between.
    await new Promise<void>((resolve) => clock.alarm(0, resolve));
  }
  return {
    devices: all.length,
    checked: checked.length,
    fromMs,
    count,
    newest: firings.sort((a, b) => b.sinceMs - a.sinceMs).slice(0, LISTED_MAX),
  };
}

function timesOf(
  settings: TriggerSettings,
  { host }: Sources,
  device: string,
  fromMs: number,
): readonly number[] {
  const [toMs, row, name] = [host.clock.wallMs(), host.row(device), settings.event?.toLowerCase()];
  const times: number[] = [];
  if (name === undefined)
    for (const timeMs of timesAfter(settings, host.timeZone, fromMs)) {
      if (timeMs > toMs) break;
      times.push(timeMs);
    }
  else if (row !== undefined)
    for (const { timeMs, value } of storedSamples(host, { row, subject: "event", name }, { fromMs, toMs })
      .samples)
      if (isWanted(settings, { name, value })) times.push(timeMs);
  return times;
}
