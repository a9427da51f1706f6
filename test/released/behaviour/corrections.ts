/**
 * The reviewed list of results that a version has corrected. An entry tests as narrowly as it can, because all
 * that it matches is hidden. It may allow a new kind of alert, but never a whole kind of missing actions or alerts.
 */
import { HOUR, IRON, MINUTE } from "./cast.ts";
import { ROWS } from "./imports.ts";
import { type Correction, type Difference, type Played, TOLERANCE_MS, topicOf } from "./judge.ts";
import type { Entry } from "./settings.ts";
import { GATEWAY } from "./story.ts";
import type { Trace, TraceEntry } from "./trace.ts";

export const CORRECTIONS: readonly Correction[] = [
  {
    since: "0.5.0",
    why: 'A rule judged a moving window by its first few readings, so "below 100 for a day" held after a minute.',
    matches: (difference, played) => isWhileWindowFills(difference, played, 0),
  },
  {
    since: "0.6.0",
    why: "Each time that a device woke up, a rule with a moving window was blind until that had filled again.",
    matches: (difference, played) => {
      const { device, what, atMs } = difference;
      const returns = played.story.steps.filter(
        (step) => step.kind === "on" && step.device === device && step.atMs <= atMs,
      );
      const wokeMs = returns.at(-1)?.atMs ?? 0;
      const isSoonerNow = played.newer.some(
        (one) =>
          topicOf(one) === topicOf(difference) && one.what === what && wokeMs <= one.atMs && one.atMs <= atMs,
      );
      return returns.length >= 2 && isSoonerNow && isWhileWindowFills(difference, played, wokeMs);
    },
  },
  {
    since: "0.6.0",
    why: "A failure that blinds a critical rule was less severe than that rule, so it might wake nobody.",
    matches: (difference, played) => {
      const { only, subject, what, atMs } = difference;
      if (!/^(DEVICE_SILENT|VALUE_UNKNOWN|READING_STALE|READING_STUCK|RULE_IDLE)\b/.test(subject))
        return false;
      const blinds = (entry: TraceEntry): boolean =>
        played.story.settings.alerts.rules.some(
          (rule) => rule.severity === "critical" && isAbout(entry, rule),
        );
      // Devices that fall silent together share an alert, which worsens when such a device joins it.
      if (only === "newer" && what === "becomes critical")
        return played.newer.some(
          (one) =>
            one.atMs === atMs && one.subject === subject && one.what === "opens as critical" && blinds(one),
        );
      return blinds(difference) && opensAsCriticalInstead(difference, played);
    },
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
    why: "A reading counted as stale at a start, only because no gateway had listened.",
    matches: (difference, { story, older, newer }) => {
      const { subject, atMs } = difference;
      const rule = story.settings.alerts.rules.find(({ name }) => subject === `READING_STALE ${name}`);
      const start = story.steps.findLast(
        (step) => step.kind === "on" && step.device === GATEWAY && step.atMs <= atMs,
      );
      const dueMs = Number(start?.atMs) + Number(rule?.staleSeconds) * 1000 + MINUTE;
      // Once the gateway has listened for the rule's time, the versions must agree.
      return atMs <= dueMs && isOpen(older, difference, dueMs) === isOpen(newer, difference, dueMs);
    },
  },
  {
    since: "0.6.0",
    why: 'A plug with the lasting decision "on" stayed off after a power cut that it did not report.',
    matches: (difference, played) => {
      const { only, kind, device, subject, what, atMs } = difference;
      const commands = played.newer.filter((entry) => entry.kind === "action" && entry.device === device);
      if (only === "newer" && isRestoring(difference, played)) return true;
      // The two plugs then differ until the next command, which changes only one of them.
      const last = commands.findLast((entry) => entry.atMs < atMs);
      if (last === undefined || !isRestoring(last, played)) return false;
      if (
        played.older.some(
          (entry) => topicOf(entry) === topicOf(last) && entry.atMs >= last.atMs && entry.atMs < atMs,
        )
      )
        return false;
      // A press of the button toggles both.
      const presses = played.story.steps.filter(
        (step) =>
          step.kind === "press" && step.device === device && step.atMs > last.atMs && step.atMs < atMs,
      );
      const isOn = only === (presses.length % 2 === 0 ? "newer" : "older");
      if (kind === "action") return what === (isOn ? "OFF" : "ON");
      if (subject === "delta") return what.includes("true") !== isOn;
      return /^(desired|reported)$/.test(subject) && what.includes("true") === isOn;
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
  {
    since: "0.6.0",
    why: "A machine that was started at its button, or after a power cut, did not get its minimum on time.",
    matches: (difference, { story, older, newer }) => {
      const { only, kind, device, what, atMs } = difference;
      if (kind !== "action" || what !== "OFF") return false;
      const minimumMs =
        Number(story.settings.outputs?.find((one) => one.device === device)?.minOnSeconds) * 1000;
      const start = story.steps.findLast(
        (step) => /^(press|on)$/.test(step.kind) && step.device === device && step.atMs <= atMs,
      );
      if (start === undefined) return false;
      const dueMs = start.atMs + minimumMs;
      const [before, now] = [older, newer].map(
        (trace) =>
          trace.find((one) => one.device === device && one.what === "OFF" && one.atMs >= start.atMs)?.atMs,
      );
      const isFirstStop = atMs === (only === "older" ? before : now);
      return isFirstStop && Number(before) < dueMs && Math.abs(Number(now) - dueMs) <= TOLERANCE_MS;
    },
  },
  {
    since: "0.6.0",
    why: 'An interlock had nothing to overrule, because a power cut had ended the decision "on".',
    matches: ({ only, kind, device, subject, what, atMs }, played) => {
      const { story, older, newer } = played;
      if (!story.settings.interlocks?.some((one) => one.device === device)) return false;
      const restored = newer.findLast(
        (one) => one.device === device && one.atMs < atMs && isRestoring(one, played),
      );
      if (restored === undefined) return false;
      const hasDecided = [...story.steps, ...older].some(
        (one) =>
          /desire|press|action/.test(one.kind) &&
          one.device === device &&
          one.atMs >= restored.atMs &&
          one.atMs < atMs,
      );
      if (hasDecided) return false;
      if (kind === "action" || subject === "OUTPUT_OVERRULED") return only === "newer";
      return /^(desired|delta|reported)$/.test(subject) && what.includes("true") === (only === "newer");
    },
  },
  {
    since: "0.6.0",
    why: "A computed window had no value for a device that sleeps regularly, because it never counted as full.",
    matches: ({ only, device, subject, what, atMs }, { story }) => {
      const computed = story.settings.computed.find(({ name }) => subject === `history of ${name}`);
      const returns = story.steps.filter(
        (step) => step.kind === "on" && step.device === device && step.atMs <= atMs,
      );
      // A value that the older version had must stay, so a changed one still fails.
      return (
        only === "newer" &&
        what !== "unknown" &&
        /moving/.test(String(computed?.formula)) &&
        returns.length >= 2
      );
    },
  },
  {
    since: "0.6.0",
    why: "An import mixed the rows of several sensors into one series.",
    matches: ({ device }, { story, newer }) => {
      const { sensors = [] } = story.imports?.find(({ name }) => name === device) ?? {};
      const hasSeries = (sensor: string): boolean =>
        newer.some(
          (one) =>
            one.device === device &&
            one.subject.includes(sensor) &&
            one.what.startsWith(`${ROWS / sensors.length} `),
        );
      return sensors.length > 0 && sensors.every(hasSeries);
    },
  },
  {
    since: "0.7.0",
    why: "Nobody was told that a plug had restarted during the gateway's outage, and was switched on again.",
    matches: ({ only, device, subject, what, atMs }, played) =>
      only === "newer" &&
      device === IRON &&
      `${subject} ${what}` === "OUTPUT_UNCERTAIN opens as warning" &&
      played.story.steps.some((step) => step.device === IRON && step.kind === "on") &&
      [played.older, played.newer].every((trace) =>
        trace.some((one) => one.device === IRON && one.what === "ON" && Math.abs(one.atMs - atMs) < MINUTE),
      ),
  },
  {
    since: "0.7.0",
    why: "Zigbee2MQTT was no device, so nobody was told when it stayed dead after a restart.",
    matches: ({ only, device }) => only === "newer" && device === "zigbee2mqtt-bridge",
  },
  {
    since: "0.7.0",
    why: "An interlock relied on a state from before a gap while its load ran, and no person was told or warned beforehand.",
    matches: ({ only, subject, atMs }, { story }) => {
      if (only !== "newer" || !story.settings.interlocks?.length) return false;
      const hasHadGap = story.steps.some((step) => step.kind === "on" && step.atMs <= atMs);
      return subject === "BRIDGE_SETTING" || (subject === "INPUT_UNCONFIRMED" && hasHadGap);
    },
  },
  {
    since: "0.6.0",
    why: 'A plug that came on during an outage stayed on against a decided "off", although a power cut may have switched it.',
    matches: ({ only, kind, device, what, atMs }, { story }) => {
      const [stop, start] = story.steps
        .filter((step) => step.device === GATEWAY && step.atMs <= atMs)
        .slice(-2);
      if (only !== "newer" || kind !== "action" || what !== "OFF" || start?.kind !== "on") return false;
      const isPressed = story.steps.some(
        (step) =>
          step.kind === "press" &&
          step.device === device &&
          Number(stop?.atMs) <= step.atMs &&
          step.atMs <= start.atMs,
      );
      return isPressed && atMs - start.atMs < MINUTE;
    },
  },
  {
    since: "0.6.0",
    why: "A reading in the millisecond in which a minimum on time ended made the machine stop and start at once.",
    matches: ({ device, atMs }, { story, older, newer }) => {
      if (!story.settings.outputs?.some((one) => one.device === device && one.minOnSeconds)) return false;
      const [before = [], now = []] = [older, newer].map((trace) =>
        trace.filter(
          (one) => one.kind === "action" && one.device === device && one.atMs <= atMs + TOLERANCE_MS,
        ),
      );
      const stutter = before.findLast(
        (one, at) =>
          one.what === "ON" &&
          before[at - 1]?.what === "OFF" &&
          one.atMs - Number(before[at - 1]?.atMs) < 1000,
      );
      // That start has begun another minimum time, so the cycles differ until both versions start together again.
      const isShared = (one: TraceEntry): boolean =>
        before.some((other) => other.what === one.what && Math.abs(other.atMs - one.atMs) < 1000);
      if (stutter === undefined) return false;
      const isAfterStutter = (one: TraceEntry): boolean =>
        stutter.atMs - 1000 < one.atMs && one.atMs < atMs - 1000;
      return !now.some((one) => one.what === "ON" && isAfterStutter(one) && isShared(one));
    },
  },
];

/** Once the window has filled, the versions must agree. Otherwise this would hide a rule that never fires. */
function isWhileWindowFills(
  difference: Difference,
  { story, older, newer }: Played,
  fromMs: number,
): boolean {
  const rule = story.settings.alerts.rules.find(({ name }) => difference.subject === `CONDITION ${name}`);
  const [, length, unit] = /^moving\w+\(\w+, "(\d+)([mh])"\)/.exec(rule?.when ?? "") ?? [];
  const fullMs = 0.8 * Number(length) * (unit === "h" ? HOUR : MINUTE);
  const dueMs = fromMs + fullMs + Number(rule?.forSeconds) * 1000 + 2 * MINUTE;
  return difference.atMs <= dueMs && isOpen(older, difference, dueMs) === isOpen(newer, difference, dueMs);
}

function isAbout({ device, subject }: TraceEntry, rule: Entry): boolean {
  return subject.endsWith(` ${rule.name}`) || (device !== "" && JSON.stringify(rule).includes(device));
}

function isOpen(trace: Trace, alert: TraceEntry, atMs: number): boolean {
  const last = trace.findLast((entry) => entry.atMs <= atMs && topicOf(entry) === topicOf(alert));
  return last !== undefined && last.what !== "closes";
}

/** The command switches a plug on as a person or an automation had decided for good, just after it got power. */
function isRestoring({ kind, device, what, atMs }: TraceEntry, { story, newer }: Played): boolean {
  if (kind !== "action" || what !== "ON") return false;
  const past = story.steps.filter((step) => step.device === device && step.atMs <= atMs);
  if (!past.some((step) => step.kind === "on" && atMs - step.atMs < MINUTE)) return false;
  // Nobody can give a desired value to a gateway that is off.
  const isHeard = (askedMs: number): boolean =>
    story.steps.findLast((step) => step.device === GATEWAY && step.atMs <= askedMs)?.kind !== "off";
  const wish = past.findLast(
    (step) => step.kind === "press" || (step.kind === "desire" && isHeard(step.atMs)),
  );
  const command = newer.findLast((one) => one.kind === "action" && one.device === device && one.atMs < atMs);
  const isDesired = wish?.kind === "desire" && Object.values(wish.values).includes(true);
  if (command === undefined || command.atMs < (wish?.atMs ?? 0)) return isDesired;
  const isAutomated = story.settings.automations.some(({ steps }) => {
    const text = JSON.stringify(steps);
    return text.includes(device) && !text.includes("false");
  });
  return command.what === "ON" && (isDesired || isAutomated);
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
