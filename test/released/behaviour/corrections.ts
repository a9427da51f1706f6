/**
 * The reviewed list of results that a version has corrected. An entry tests as narrowly as it can, because all
 * that it matches is hidden. It may allow a new kind of alert, but never a whole kind of missing actions or alerts.
 */
import { HOUR, MINUTE } from "./cast.ts";
import { type Correction, type Difference, type Played, TOLERANCE_MS, topicOf } from "./judge.ts";
import type { Entry } from "./settings.ts";
import { GATEWAY } from "./story.ts";
import type { Trace, TraceEntry } from "./trace.ts";

export const CORRECTIONS: readonly Correction[] = [
  {
    since: "0.5.0",
    why: 'A rule judged a moving window by its first few readings, so "below 100 for a day" held after a minute.',
    matches: (difference, { story, older, newer }) => {
      const rule = story.settings.alerts.rules.find(({ name }) => difference.subject === `CONDITION ${name}`);
      const [, length, unit] = /^moving\w+\(\w+, "(\d+)([mh])"\)/.exec(rule?.when ?? "") ?? [];
      const fullMs = 0.8 * Number(length) * (unit === "h" ? HOUR : MINUTE);
      const dueMs = fullMs + Number(rule?.forSeconds) * 1000 + 2 * MINUTE;
      // Once the window has filled, the versions must agree. Otherwise this would hide a rule that never fires.
      return (
        difference.atMs <= dueMs && isOpen(older, difference, dueMs) === isOpen(newer, difference, dueMs)
      );
    },
  },
  {
    since: "0.6.0",
    why: "A failure that blinds a critical rule was less severe than that rule, so it might wake nobody.",
    matches: (difference, played) =>
      /^(DEVICE_SILENT|VALUE_UNKNOWN|READING_STALE|RULE_IDLE)\b/.test(difference.subject) &&
      played.story.settings.alerts.rules.some(
        (rule) => rule.severity === "critical" && isAbout(difference, rule),
      ) &&
      opensAsCriticalInstead(difference, played),
  },
  {
    since: "0.6.0",
    why: "Nobody was told that the gateway had been off, although no rule or automation had worked meanwhile.",
    matches: ({ only, subject }, { story }) =>
      only === "newer" &&
      subject === "GATEWAY_ABSENT" &&
      story.steps.some(({ kind, device }) => kind === "off" && device === GATEWAY),
  },
  {
    since: "0.6.0",
    why: "An interlock or a followed condition relied on a state from before a gap, and nothing said so.",
    matches: ({ only, subject, what }) =>
      only === "newer" && subject === "INPUT_UNCONFIRMED" && /^(opens as info|closes)$/.test(what),
  },
  {
    since: "0.6.0",
    why: "An interlock that did its job raised a warning at once, even beside the alert about its cause.",
    matches: (difference, { story, older, newer }) => {
      if (difference.subject !== "OUTPUT_OVERRULED") return false;
      const dueMs = difference.atMs + 2 * MINUTE + TOLERANCE_MS;
      const interlock = story.settings.interlocks?.find(({ device }) => device === difference.device);
      const isExplained = newer.some(
        (entry) =>
          entry.device && String(interlock?.while).includes(entry.device) && isOpen(newer, entry, dueMs),
      );
      const [was, is] = [older, newer].map((trace) => isOpen(trace, difference, dueMs));
      return was === is || (was === true && isExplained);
    },
  },
  {
    since: "0.6.0",
    why: 'A plug with the desired value "on" stayed off after a power cut of the whole building.',
    matches: (difference, played) => {
      const { only, kind, device, subject, what, atMs } = difference;
      const commands = played.newer.filter((entry) => entry.kind === "action" && entry.device === device);
      if (isRestoring(difference, played)) return only === "newer";
      // The two plugs then differ until the next command, which changes only one of them.
      const last = commands.findLast((entry) => entry.atMs < atMs);
      if (last === undefined || !isRestoring(last, played)) return false;
      if (
        played.older.some(
          (entry) => topicOf(entry) === topicOf(last) && entry.atMs >= last.atMs && entry.atMs < atMs,
        )
      )
        return false;
      if (kind === "action") return what === (only === "newer" ? "OFF" : "ON");
      return /^(desired|reported)$/.test(subject) && what.includes("true") === (only === "newer");
    },
  },
  {
    since: "0.6.0",
    why: "The warning about a plug that had changed during an outage waited for half a minute.",
    matches: (difference, played) => {
      if (difference.subject !== "OUTPUT_UNCERTAIN" || !difference.what.startsWith("opens")) return false;
      const [before, now] = openingsNear(difference, played, MINUTE);
      return before !== undefined && before.what === now?.what && now.atMs < before.atMs;
    },
  },
];

function isAbout({ device, subject }: Difference, rule: Entry): boolean {
  return subject.endsWith(` ${rule.name}`) || (device !== "" && JSON.stringify(rule).includes(device));
}

function isOpen(trace: Trace, alert: TraceEntry, atMs: number): boolean {
  const last = trace.findLast((entry) => entry.atMs <= atMs && topicOf(entry) === topicOf(alert));
  return last?.kind === "alert" && last.what !== "closes";
}

/** The command switches a plug on as somebody had last desired, just after it and the gateway got power. */
function isRestoring({ kind, device, what, atMs }: TraceEntry, { story }: Played): boolean {
  if (kind !== "action" || what !== "ON") return false;
  const past = story.steps.filter((step) => step.atMs <= atMs);
  const hasReturned = (id: string): boolean =>
    past.some((step) => step.kind === "on" && step.device === id && atMs - step.atMs < MINUTE);
  const wish = past.findLast((step) => step.device === device && /desire|press/.test(step.kind));
  const isDesired = wish?.kind === "desire" && Object.values(wish.values).includes(true);
  return isDesired && hasReturned(device) && hasReturned(GATEWAY);
}

/** Finds where the older and the newer version open this alert at about this time. */
function openingsNear(
  alert: Difference,
  { older, newer }: Played,
  withinMs: number,
): readonly (TraceEntry | undefined)[] {
  const isNear = (entry: TraceEntry): boolean =>
    entry.what.startsWith("opens") &&
    Math.abs(entry.atMs - alert.atMs) <= withinMs &&
    topicOf(entry) === topicOf(alert);
  return [older.find(isNear), newer.find(isNear)];
}

function opensAsCriticalInstead(difference: Difference, played: Played): boolean {
  const [before, now] = openingsNear(difference, played, TOLERANCE_MS);
  return difference.what.startsWith("opens") && before !== undefined && now?.what === "opens as critical";
}
