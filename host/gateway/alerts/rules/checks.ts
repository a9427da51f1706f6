/** Turns a rule of the settings into checks: how a series is judged, and how a breach is worded. */
import { crc32 } from "../../../../protocols/crc.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Breach } from "../../../model/alerts/breach.ts";
import type { Finding } from "../../../model/alerts/records.ts";
import { EVENT_HOLD_SECONDS, type Receiver, type Rule } from "../../../model/alerts/settings.ts";
import type { Sample, Subject } from "../../../model/sample.ts";
import { comparableOf, type Worded, wordOfValue } from "../../../model/value-words.ts";
import { duration, quantity } from "../../../model/wording/amounts.ts";
import { shownInputs, shownValue } from "../../../model/wording/inputs.ts";
import { BurnSignal, fits, judgeLevel, type Signal, SlopeSignal } from "./signals.ts";
import { ConditionTrack, CountTrack, GapTrack, type Track } from "./tracks.ts";

export const SUBJECTS = ["metric", "state", "event"] as const;

export interface Check {
  /** The group of its conditions. */
  readonly group: string;
  /** Identifies the settings that decide its verdicts. */
  readonly version: string;
  /** It is absent for a built-in check. */
  readonly rule?: Rule;
  /** A number in this range cannot begin a breach. */
  readonly safe?: readonly [low: number, high: number];
  /** One sample is enough for an alert. */
  readonly isImmediate?: boolean;
  /** A breach that was over before it had an alert is of no interest. */
  readonly isOnlyPresent?: boolean;
  /** It judges the time without a sample, which counts only while a gateway listens. */
  readonly isAboutAge?: boolean;
  /** Its summary follows the device's name. Other summaries follow "temperature of DEVICE". */
  readonly isAboutDevice?: boolean;
  /** Returns a track that will get all samples since `fromMs`. */
  begin(fromMs: number): Track;
  describe(breach: Breach, unit: string): Finding;
}

/** What decides how the values of a state are shown. */
type Shown = Worded & { readonly unit?: string };

export const METRIC_CALM_MS = 300_000;
export const STATE_CALM_MS = 60_000;
/** An alert names a gap of this length in its readings, because nobody knows what happened in it. */
const NAMED_GAP_MS = 1_800_000;

/** Returns the name that a rule watches. A rule on a metric also applies to a state of that name. */
export function watchedName(rule: Rule, subject: Subject): string | undefined {
  const isLevel = (rule.above ?? rule.below) !== undefined && rule.objective === undefined;
  return rule[subject] ?? (subject === "state" && isLevel ? rule.metric : undefined);
}

/** Returns whether a rule reads several series (combined-series.ts). */
export function isCombined({ when, unless }: Omit<Rule, "name">): boolean {
  return (when ?? unless) !== undefined;
}

export function versionOf({ severity, advice, ...deciding }: Rule): string {
  return crc32(new TextEncoder().encode(JSON.stringify(Object.entries(deciding).sort()))).toString(36);
}

/** Returns how long an event's alert stays open. A critical one lasts until its last receiver has been told. */
export function eventHoldSecondsOf(
  severity: Rule["severity"],
  receivers: readonly Pick<Receiver, "afterMinutes">[],
): number {
  const waits = severity === "critical" ? receivers.map(({ afterMinutes = 0 }) => afterMinutes) : [];
  return EVENT_HOLD_SECONDS + 60 * Math.max(0, ...waits);
}

export function checksOf(
  rule: Rule,
  subject: Subject,
  words: Shown,
  receivers: readonly Receiver[] = [],
): readonly Check[] {
  const version = versionOf(rule);
  if (subject === "event") return [{ ...eventCheck(rule, receivers), rule, version }];
  if (subject === "state") return [{ ...stateCheck(rule, words), rule, version }];
  const hasLimit = (rule.above ?? rule.below ?? rule.risesPerMinute ?? rule.fallsPerMinute) !== undefined;
  const checks = hasLimit ? [limitCheck(rule)] : [];
  if (rule.staleSeconds !== undefined)
    checks.push(ageCheck(`rule ${rule.name}${hasLimit ? " (age)" : ""}`, rule.staleSeconds * 1000));
  return checks.map((check) => ({ ...check, rule, version }));
}

/** Returns the check of a rule with `when`, whose samples are the results of that expression. */
export function conditionCheck(
  rule: Rule,
  inputsAt: (timeMs: number) => Record<string, Value | null>,
  devicesRead: () => readonly string[],
): Check {
  return {
    ...stateCheck({ ...rule, equals: true }, {}),
    rule,
    version: versionOf(rule),
    isAboutDevice: true,
    describe: (breach) => {
      const isOver = breach.endedMs !== undefined;
      const values = isOver ? "" : shownInputs(inputsAt(breach.last.timeMs));
      const summary = `${isOver ? "met" : "meets"} the condition ${rule.when?.trim().replace(/\s+/g, " ")}${lasted(breach)}`;
      return { code: "CONDITION", summary: values ? `${summary}: ${values}` : summary, reads: devicesRead() };
    },
  };
}

type RuleCheck = Omit<Check, "version">;

function limitCheck(rule: Rule): RuleCheck {
  const { above = Number.MAX_VALUE, below = -Number.MAX_VALUE, forSeconds = 60, objective } = rule;
  const group = `rule ${rule.name}`;
  const hasSlope = (rule.risesPerMinute ?? rule.fallsPerMinute) !== undefined;
  const level: Signal = { judge: ({ value }) => judgeLevel(rule, Number(value)) };
  const newSignal = (): Signal => (hasSlope ? new SlopeSignal(rule) : level);
  const timing = { forMs: forSeconds * 1000, calmMs: METRIC_CALM_MS };
  if (objective === undefined)
    return {
      group,
      ...(!hasSlope && { safe: [below, above] }),
      begin: () => new ConditionTrack(newSignal(), timing),
      describe: (breach, unit) => describeLimit(rule, breach, unit),
    };
  return {
    group,
    begin: () => new ConditionTrack(new BurnSignal(newSignal(), objective), { forMs: 0, calmMs: 0 }),
    describe: ({ worst, endedMs }) => ({
      code: "BURN_RATE",
      summary:
        `${endedMs === undefined ? "is" : "was"} outside its limits up to ${Math.round(worst?.excess ?? 0)} ` +
        `times as often as the objective of ${objective} % allows`,
    }),
  };
}

function describeLimit(rule: Rule, breach: Breach, unit: string): Finding {
  const { last, worst, endedMs, heldMs = 0 } = breach;
  const limit = (endedMs === undefined ? breach.limit : worst?.limit) ?? "above";
  const [bound, now, peak] = [rule[limit], last.value, worst?.value].map((one) =>
    one === undefined ? "unknown" : quantity(Number(one), unit),
  );
  if (limit === "risesPerMinute" || limit === "fallsPerMinute") {
    const verb = (limit === "risesPerMinute" ? ["rises", "rose"] : ["falls", "fell"])[endedMs ? 1 : 0];
    return { code: "RATE_OF_CHANGE", summary: `${verb} by more than ${bound} a minute${lasted(breach)}` };
  }
  const summary =
    endedMs === undefined
      ? `is ${now}, ${last.value === undefined ? "was last " : ""}${limit} ${bound}${peak === now ? "" : `, and has reached ${peak}`}`
      : `was ${limit} ${bound}${lasted(breach)}, and reached ${peak}`;
  const gap = heldMs >= NAMED_GAP_MS ? `, with no reading for ${duration(heldMs)} of that time` : "";
  return { code: "THRESHOLD", summary: summary + gap };
}

function ageCheck(group: string, gapMs: number): RuleCheck {
  return {
    group,
    isOnlyPresent: true,
    isAboutAge: true,
    begin: () => new GapTrack(gapMs),
    describe: (breach) => ({
      code: "READING_STALE",
      summary: breach.isClosed ? `was missing${lasted(breach)}` : `is older than ${duration(gapMs)}`,
    }),
  };
}

function stateCheck(rule: Rule, words: Shown): RuleCheck {
  const timing = { forMs: (rule.forSeconds ?? 60) * 1000, calmMs: STATE_CALM_MS };
  const judge: Signal["judge"] = ({ value = "" }) => {
    if (!fits(rule, value, words)) return "good";
    return (rule.above ?? rule.below) === undefined
      ? { excess: 0 }
      : judgeLevel(rule, Number(comparableOf(value)));
  };
  return {
    group: `state ${rule.name}`,
    isImmediate: timing.forMs === 0,
    begin: () => new ConditionTrack({ judge }, timing),
    describe: (breach) => {
      const [now, worst] = [breach.last, breach.worst].map((one) => stateText(one?.value ?? "", words));
      const [is, was] = worst === "problem" ? ["has a", "had a"] : ["is", "was"];
      const present = `${is} ${now}${breach.limit && now !== worst ? `, and has reached ${worst}` : ""}`;
      return {
        code: "STATE",
        summary: breach.endedMs === undefined ? present : `${was} ${worst}${lasted(breach)}`,
      };
    },
  };
}

/** A device's own text keeps its quotes, so that it cannot pass for the gateway's words. */
function stateText(value: Value, words: Shown): string {
  if (typeof value === "number") return words.unit ? quantity(value, words.unit) : String(value);
  return typeof value === "boolean" ? wordOfValue(value, words) : shownValue(value);
}

function eventCheck(rule: Rule, receivers: readonly Receiver[]): RuleCheck {
  const { name, event, count = 1, withinSeconds = 0 } = rule;
  const { holdSeconds = eventHoldSecondsOf(rule.severity, receivers) } = rule;
  const counts = ({ value }: Sample): boolean => fits(rule, value);
  const counting = { counts, count, withinMs: withinSeconds * 1000, holdMs: holdSeconds * 1000 };
  return {
    group: `event ${name}`,
    isImmediate: true,
    isAboutDevice: true,
    begin: (fromMs) => new CountTrack(counting, fromMs),
    describe: ({ last: { value }, count: occurrences = 1, resumedMs }) => {
      const what = value === undefined ? event : `${event} ${shownValue(value)}`;
      const within = occurrences === count ? ` within ${duration(counting.withinMs)}` : "";
      return {
        code: "EVENT",
        summary: `sent the event ${what}${occurrences > 1 ? ` ${occurrences} times${within}` : ""}`,
        ofMany: `sent the event ${event} (${name})`,
        occurrences,
        ...(resumedMs !== undefined && rule.holdSeconds === undefined && { resumedMs }),
        isUrgent: true,
      };
    },
  };
}

function lasted({ sinceMs, endedMs }: Breach): string {
  return endedMs === undefined ? "" : ` for ${duration(Math.max(endedMs - sinceMs, 0))}`;
}
