/** Finds when a trigger would have fired in the last seven days. It runs no step. */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { STEP_ITEMS, type Steps } from "../../../core/steps.ts";
import { ENOUGH_MS } from "../../../model/long-reads.ts";
import type { Sample } from "../../../model/sample.ts";
import type { Start, WrittenTriggers } from "../../../model/service/automations.ts";
import type { Firing, RulePreview } from "../../../model/service/rule-preview.ts";
import { DEVICES_MAX, LISTED_MAX, SPAN_MS } from "../../../model/service/rule-preview.ts";
import type { Worded } from "../../../model/value-words.ts";
import { shownInputs } from "../../../model/wording/inputs.ts";
import { compile } from "../expressions/expression.ts";
import { Formula, type FormulaOptions } from "../expressions/formula.ts";
import type { Sources } from "../expressions/sources.ts";
import { readStoredSamples } from "../expressions/stored-samples.ts";
import type { ValueType } from "../expressions/translation.ts";
import { checkTriggers } from "./automation-checks.ts";
import { DAY_SECONDS } from "./config.ts";
import { presentSeconds, withSingleTriggers } from "./short-forms.ts";
import { isWanted } from "./triggers/event.ts";
import { timesAfter } from "./triggers/schedule-times.ts";
import { expressionsOfTimes, scopeOf, triggersOf } from "./triggers/settings.ts";
import { isWantedChange, spellsOf } from "./triggers/spells.ts";
import { triggerText } from "./wording.ts";

/** One trigger for one device, in a span of time. */
interface Past {
  readonly start: Start;
  readonly sources: Sources;
  readonly watched: FormulaOptions;
  readonly fromMs: number;
  readonly toMs: number;
}

/** A firing, with what it adds to `trigger.NAME`. */
type Found = { readonly dueMs: number } & Readonly<Record<string, Value | undefined>>;

export function* previewTrigger(written: WrittenTriggers, sources: Sources): Steps<RulePreview> {
  const settings = withSingleTriggers(written);
  const refuse = (message: string): never => {
    throw new TardigradeError("REQUEST_INVALID", message);
  };
  checkTriggers(written, (path, problem) => problem && refuse(`${["body", ...path].join("/")} ${problem}`));
  if (triggersOf(settings).some(({ goes }) => goes))
    refuse("The gateway has no history of when devices were offline, so goes has no preview.");
  if (triggersOf(settings).some(({ gateway }) => gateway))
    refuse("A trigger on the gateway's start has no preview.");
  const { clock } = sources.host;
  const all = sources.devicesOf(settings);
  const enoughMs = clock.monotonicMs() + ENOUGH_MS;
  let checked = 0;
  const firings: Firing[] = [];
  let count = 0;
  let fromMs = Math.floor(clock.wallMs()) - SPAN_MS;
  for (const device of all.toSorted().slice(0, DEVICES_MAX)) {
    for (const start of triggersOf(settings)) {
      const options = { device, maxAgeSeconds: settings.maxAgeSeconds };
      const watched = { ...options, device: start.device ?? device };
      const { when, change } = start;
      const open = (text: string | undefined, type: ValueType, given: FormulaOptions): Formula | undefined =>
        text === undefined ? undefined : new Formula(sources, compile(text, type), given);
      const scope = scopeOf(start, watched.device);
      const trigger = { ...scope.trigger };
      using formula = open(when ?? change, when ? "truth" : "any", watched);
      using guard = open(settings.onlyIf, "truth", { ...options, ...scope, trigger });
      sources.dropUnused();
      // A formula with very many sources covers less time.
      if (guard) fromMs = (yield* guard.samples(fromMs, clock.wallMs())).samples[0]?.timeMs ?? fromMs;
      const samples = formula ? (yield* formula.samples(fromMs, clock.wallMs())).samples : [];
      fromMs = samples[0]?.timeMs ?? fromMs;
      const past = { start, sources, watched, fromMs, toMs: clock.wallMs() };
      const find = start.event ? findEvents : findTimes;
      const started: Found[] = [];
      for (const one of yield* formula ? findSpells(past, samples, formula.words(0)) : find(past)) {
        Object.assign(trigger, one);
        if (guard === undefined || guard.at(one.dueMs) === true) started.push(one);
        yield;
      }
      count += started.length;
      for (const { dueMs: sinceMs, ...details } of started.slice(-LISTED_MAX)) {
        Object.assign(trigger, details);
        const inputs = shownInputs({ ...formula?.inputsAt(sinceMs), ...guard?.inputsAt(sinceMs) });
        firings.push({ device, sinceMs, summary: inputs || triggerText(start) });
      }
    }
    checked += 1;
    if (clock.monotonicMs() >= enoughMs) break;
    yield;
  }
  const newest = firings.sort((a, b) => b.sinceMs - a.sinceMs).slice(0, LISTED_MAX);
  return { devices: all.length, checked, fromMs, count, newest };
}

function* findSpells(past: Past, samples: readonly Sample[], words: Worded): Steps<Found[]> {
  const { start, sources, watched, toMs } = past;
  const found: Found[] = [];
  const forMs = 1000 * (presentSeconds(start.forSeconds, sources, watched) ?? DAY_SECONDS);
  const spells = spellsOf(samples, start);
  for (const [at, { value: to, sinceMs, untilMs }] of spells.entries()) {
    if (at % STEP_ITEMS === 0) yield;
    const { value: from, sinceMs: formerMs = 0 } = spells[at - 1] ?? {};
    const isWanted = start.when === undefined ? isWantedChange(start, [from, to], words) : to === true;
    if (isWanted && sinceMs + forMs <= Math.min(untilMs, toMs))
      found.push({ dueMs: sinceMs + forMs, from, to, seconds: Math.round((sinceMs - formerMs) / 1000) });
  }
  return found;
}

function* findEvents({ start, sources: { host }, watched, fromMs, toMs }: Past): Steps<Found[]> {
  const found: Found[] = [];
  const row = host.row(watched.device);
  const given = start.event?.toLowerCase() ?? "";
  if (row === undefined) return found;
  for (const name of new Set([given, given.replaceAll("_", "-"), given.replaceAll("-", "_")])) {
    const { samples } = yield* readStoredSamples(host, { row, subject: "event", name }, { fromMs, toMs });
    for (const { timeMs, value } of samples)
      if (isWanted(start, { name, value })) found.push({ dueMs: timeMs, value });
  }
  return found;
}

/** A time from a variable counts with its present value. */
function* findTimes({ start, sources, watched, fromMs, toMs }: Past): Steps<Found[]> {
  const found: Found[] = [];
  const { timeZone, location } = sources.host;
  const values = new Map<string, Value | undefined>();
  for (const text of expressionsOfTimes(start)) {
    using formula = new Formula(sources, compile(text, "any"), watched);
    values.set(text, formula.live());
  }
  for (const dueMs of timesAfter(start, timeZone, fromMs, { location, values })) {
    if (dueMs > toMs) break;
    found.push({ dueMs });
    yield;
  }
  return found;
}
