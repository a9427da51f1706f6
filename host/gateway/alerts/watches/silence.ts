/**
 * Devices that are silent, and those whose link comes and goes. Offline is not enough for an alert: a sleeper
 * is offline nearly always. So each device's pauses are learnt, and kept for whoever serves it next. A board
 * that states how long it sleeps is judged by that alone (sleepers.ts).
 */

import { dueWhile } from "../../../io/every.ts";
import type { Finding, Patience } from "../../../model/alerts/records.ts";
import { hasOutputAtRisk } from "../../../model/arbiter/arbiter.ts";
import { duration, quantity } from "../../../model/wording/amounts.ts";
import { MissedPauses, WAKING_MS_MAX } from "../../data/presence/missed-pauses.ts";
import { AWAKE_MS, type Heard } from "../../data/presence/presence.ts";
import { isLoneOutage, NO_RHYTHM_MS } from "../../data/presence/presence-rhythm.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { nameOf } from "../../data/state/summary.ts";
import { WriteBehind } from "../write-behind.ts";
import { Partition } from "./partition.ts";
import { isOverdue } from "./sleepers.ts";
import { earlierWaitMs, WaitingTimes } from "./waiting-times.ts";
import { MINUTE_MS, PerDevice, type Watch, type WatchParts } from "./watch.ts";
import { weakSignalOf } from "./weak-signal.ts";

const PAUSES_KEPT = 32;
const PATIENCE = 3;
/** No sleeper stays connected for so long. */
const AWAKE_MS_MAX = 5 * MINUTE_MS;
/** For a device to find a gateway that has just begun to serve it. */
const ARRIVAL_MS = 2 * MINUTE_MS;
/** A device gets less time for that if one of its outputs may not be as decided meanwhile. */
const URGENT_ARRIVAL_MS = 80_000;
/** The patience with a well-known device that is online is worked out again this often. */
const RELEARN_MS = 5 * MINUTE_MS;
/** With usual keep-alive times, a broker publishes a last will within this time of a failure. */
const WILL_MS = 2 * MINUTE_MS;
/** A broker that stops may publish the last wills this long before the gateway misses it. */
const SAME_FAULT_MS = 15_000;
const FLAPS = 5;
const FLAP_WINDOW_MS = 10 * MINUTE_MS;
const NEVER = Number.MAX_SAFE_INTEGER;
const BEHIND_BRIDGE = {
  group: "bridge",
  cause: "A bridge, such as Zigbee2MQTT, is offline, so nothing comes from its devices.",
  advice: "Start the bridge, and check its radio stick and its connection to the broker.",
};

const UNANSWERED = {
  cause: "The gateway has asked it, or its bridge, several times since a gap, and has had no answer.",
  advice: "Check that it has power and is running, and that it reaches the broker.",
};

/** Times are monotonic. */
interface Habit {
  readonly servedMs: number;
  /** When the broker was last found away. */
  brokerLostMs?: number;
  /** The waiting time that was stored at `servedMs`. */
  storedWaitMs?: number;
  heardMs?: number;
  cameMs: number;
  relearnMs: number;
  /** It was seen to stay connected longer than a sleeper does. */
  stays: boolean;
  wasGone: boolean;
  /** DEVICE_SILENT has reported the present pause. */
  wasReported?: boolean;
  /** How long it had been there before that pause. It is set when the device comes back. */
  stayedMs?: number | undefined;
  missed?: MissedPauses;
  /** When its bridge went offline, or since when it has not answered, until it is back. */
  cutOffMs?: number | undefined;
  isUnanswered?: boolean;
  /** One a look at most; negative where its connection ended meanwhile. */
  readonly pausesMs: number[];
  readonly dropsMs: number[];
}

export function silenceWatch(parts: WatchParts): Watch {
  const { host, findings, alerting, settings, sources } = parts;
  const { clock } = host;
  const partition = new Partition(parts);
  const kept = new WriteBehind(alerting.site.records, "patience");
  const waits = new WaitingTimes(alerting.site.records);
  const habits = new PerDevice<Habit>(() => {
    const nowMs = clock.monotonicMs();
    return {
      servedMs: nowMs,
      cameMs: nowMs,
      relearnMs: 0,
      stays: false,
      wasGone: false,
      pausesMs: [],
      dropsMs: [],
    };
  });

  const patienceOf = ({ id }: DeviceRow, habit: Habit, heard: Heard | undefined): Patience => {
    const known = kept.get(id);
    if (heard?.isStated) {
      const stated = { quietMs: heard.limitMs, goneMs: heard.limitMs };
      if (known?.quietMs !== stated.quietMs) kept.set(id, stated);
      return stated;
    }
    habit.stays ||= known?.stays === true && known.goneMs === 0;
    const learnt = heard && learntPatience(habit, heard);
    if (learnt === undefined) return known ?? { quietMs: NO_RHYTHM_MS, goneMs: NO_RHYTHM_MS };
    // A sleeper's first seconds after a restart say nothing of its sleep.
    if (
      known !== undefined &&
      !habit.stays &&
      habit.pausesMs.length < PAUSES_KEPT &&
      known.goneMs > learnt.goneMs
    )
      return known;
    // Nor do its first pauses, if it sleeps without closing its connection.
    const knownMs = habit.pausesMs.length < PAUSES_KEPT && !heard?.isAwake ? (known?.quietMs ?? 0) : 0;
    const patience = { ...learnt, arrivalMs: known?.arrivalMs, quietMs: Math.max(learnt.quietMs, knownMs) };
    if (habit.pausesMs.length >= PATIENCE && (known === undefined || differs(known, patience)))
      kept.set(id, patience);
    return patience;
  };

  /** A board that stays awake connects soon after a gateway's start, however seldom it sends readings. */
  const learnArrival = ({ id }: DeviceRow, { cameMs }: Habit, { isAwake, atMs }: Heard): void => {
    const [known, arrivalMs] = [kept.get(id), isAwake ? 2 * ARRIVAL_MS : undefined];
    if (arrivalMs !== known?.arrivalMs && (isAwake || atMs - cameMs > AWAKE_MS.within))
      kept.set(id, { quietMs: NO_RHYTHM_MS, goneMs: NO_RHYTHM_MS, ...known, arrivalMs });
  };

  /** Returns how long the site has listened for a device in vain, and stores that if it is long. */
  const countWait = ({ id, lastSeenMs }: DeviceRow, habit: Habit, heard: Heard | undefined): number => {
    const limitMs = kept.get(id)?.quietMs ?? NO_RHYTHM_MS;
    let waitedMs = clock.monotonicMs() - (heard?.atMs ?? habit.servedMs);
    if (heard === undefined) {
      habit.storedWaitMs ??= waits.storedMs(id);
      waitedMs += earlierWaitMs(clock.wallMs() - waitedMs - lastSeenMs, habit.storedWaitMs, limitMs);
    }
    waits.update(id, waitedMs, limitMs);
    return waitedMs;
  };

  /**
   * A full disk cuts off no device, and neither does an outage that began later. One that is over explains
   * only a device that is slow to reconnect, and not one behind a bridge.
   */
  const mayHaveCut = (key: string, cutMs: number, mayBeSlow = false): boolean => {
    const outage = findings.conditions.get(key);
    if (key === findings.own("disk-full")) return false;
    return outage === undefined ? mayBeSlow : outage.sinceMs <= cutMs + SAME_FAULT_MS;
  };

  const lookForSilence = (row: DeviceRow, habit: Habit, floorMs: number, isTroubled: boolean): void => {
    const heard = host.heard(row.id);
    const isOnline = host.presence(row.id) === "online";
    const isWell = isOnline && !isTroubled;
    const isReported = isTroubled && findings.has(`silent ${row.id}`);
    if (isReported) waits.forget(row.id);
    const waitedMs = isReported ? 0 : countWait(row, habit, heard);
    if (isOnline && heard && row.model === undefined) learnArrival(row, habit, heard);
    // There is nothing to learn until the device is heard again.
    if (isWell && heard?.atMs === habit.heardMs) return;
    if (heard !== undefined) learn(habit, heard);
    if (isOnline && (heard?.atMs ?? 0) - habit.cameMs >= AWAKE_MS_MAX) habit.stays = true;
    if (isWell && habit.pausesMs.length === PAUSES_KEPT && clock.monotonicMs() < habit.relearnMs) return;
    habit.relearnMs = clock.monotonicMs() + RELEARN_MS;
    const { quietMs, goneMs, arrivalMs = NEVER } = patienceOf(row, habit, heard);
    if (isWell) return;
    const [id, nowMs] = [`silent ${row.id}`, clock.monotonicMs()];
    if (isOnline) return findings.clear(id);
    if (findings.has(id)) return;
    const isUrgent = heard === undefined && hasOutputAtRisk(row.outputs);
    const isAwaited = heard === undefined && habit.cutOffMs === undefined;
    if (isAwaited && nowMs - habit.servedMs < (isUrgent ? URGENT_ARRIVAL_MS : ARRIVAL_MS)) return;
    const silent = silentFinding(row);
    // Nothing can come through a bridge that is offline, however seldom the device reports.
    if (habit.cutOffMs !== undefined) {
      if (nowMs - habit.cutOffMs < floorMs) return;
      const sinceMs = Math.round(clock.wallMs() - (nowMs - habit.cutOffMs));
      return findings.ofDevice(id, row, {
        ...silent,
        ...BEHIND_BRIDGE,
        ...(habit.isUnanswered && UNANSWERED),
        // The bridge may have been offline before this node's start, so the output has waited long enough.
        ...(isUrgent && { isUrgent }),
        sinceMs,
        follows: findings
          .outagesOf(row)
          .filter((key) => mayHaveCut(key, sinceMs, habit.isUnanswered && row.model?.via === undefined)),
      });
    }
    const isGone = host.isGone(row.id);
    // A device without readings has nothing to say, but a board that stays awake must answer when asked.
    const answerMs = heard && arrivalMs !== NEVER ? heard.limitMs + ARRIVAL_MS : NEVER;
    const switchesLoads = sources.switchesLoads(row.id);
    // Until its habits are learnt, a device may be a sleeper. But a load must not run for a day on that guess.
    const isGuess = switchesLoads && goneMs === NO_RHYTHM_MS && !("battery" in row.values);
    const isMissing = isGone || (isGuess && row.model === undefined);
    // One absence shows no sleep, because it may have been an outage of the device, its bridge or the broker.
    const [longestMs = 0, secondMs = 0] = habit.pausesMs
      .toSorted((a, b) => a - b)
      .map((ms) => Math.max(0, -ms));
    const isLone = switchesLoads && secondMs === 0 && longestMs < floorMs && goneMs === PATIENCE * longestMs;
    const awayMs = isGuess || isLone ? PATIENCE * secondMs : goneMs;
    const patienceMs = isMissing ? awayMs : row.counts.readings === 0 ? answerMs : quietMs;
    const awakeMs = isUrgent && arrivalMs !== NEVER ? URGENT_ARRIVAL_MS : arrivalMs;
    const limitMs = Math.min(patienceMs, heard === undefined || isGone ? awakeMs : NEVER);
    const silentMs = heard === undefined ? clock.wallMs() - row.lastSeenMs : nowMs - heard.atMs;
    // What it said while nobody listened is not known; and one that speaks seldom may have gone just now.
    const missedMs =
      heard === undefined ? nowMs - habit.servedMs : isGone ? nowMs - (habit.dropsMs.at(-1) ?? 0) : silentMs;
    const wasOverdue = heard === undefined && waitedMs >= Math.max(floorMs, patienceMs);
    if (missedMs < Math.max(floorMs, limitMs) && !wasOverdue) return;
    const slackMs = Math.round(usualMs(habit.pausesMs.map(Math.abs), habit));
    // A valve's last message may be hours older than its failure, which its last will dates better.
    const lostMs = heard && isGone ? Math.min(silentMs, missedMs + WILL_MS) : silentMs;
    const unreachable = host.isCabled(row.id) ? [] : partition.causesOf(lostMs, slackMs);
    if (unreachable === undefined) return;
    // The alert about a full disk would not say why a load has stopped.
    const outages = findings
      .outagesOf(row)
      .filter((key) => !switchesLoads || key !== findings.own("disk-full"));
    findings.ofDevice(id, row, {
      ...silent,
      sinceMs: Math.round(clock.wallMs() - (heard?.aliveMs === undefined ? silentMs : nowMs - heard.aliveMs)),
      slackMs,
      follows: [...outages, ...unreachable, ...(isGone ? [] : [`app ${row.id}`])],
      ...whySilent(row, heard === undefined || isGone),
    });
  };

  const lookAtSleeper = (row: DeviceRow, habit: Habit, sleepMs: number, floorMs: number): void => {
    const [id, nowMs, heard] = [`silent ${row.id}`, clock.monotonicMs(), host.heard(row.id)];
    // If the board stops sleeping, this time must not count as one of its pauses.
    delete habit.heardMs;
    habit.dropsMs.length = 0;
    findings.clear(`flapping ${row.id}`);
    if (findings.has(findings.own("broker")) && !host.isCabled(row.id)) habit.brokerLostMs = nowMs;
    // The last sign of life may have come through another node.
    const seenMs = clock.wallMs() - row.lastSeenMs;
    const heardMs = heard && nowMs - (heard.aliveMs ?? heard.atMs);
    const silentMs = heardMs === undefined || (row.heardBy && seenMs < heardMs) ? seenMs : heardMs;
    const listenedMs = nowMs - (habit.brokerLostMs ?? habit.servedMs);
    if (findings.has(id) || Math.abs(silentMs) < floorMs || !isOverdue(sleepMs, silentMs, listenedMs)) return;
    const unreachable = host.isCabled(row.id) ? [] : partition.causesOf(silentMs, sleepMs);
    if (unreachable === undefined) return;
    findings.ofDevice(id, row, {
      ...silentFinding(row),
      sinceMs: Math.round(clock.wallMs() - Math.max(silentMs, 0)),
      slackMs: sleepMs,
      follows: [...findings.outagesOf(row), ...unreachable],
      cause: `The board went to sleep for ${duration(sleepMs)}, and has not come back.`,
      advice: "Check its battery, and that it can reach its network.",
      ...whySilent(row, true),
    });
  };

  const lookForFlaps = (row: DeviceRow, { dropsMs, stays, servedMs }: Habit): void => {
    const [id, nowMs] = [`flapping ${row.id}`, clock.monotonicMs()];
    if (nowMs - (dropsMs.at(-1) ?? servedMs) >= FLAP_WINDOW_MS) return findings.clear(id);
    const forMs = nowMs - (dropsMs[0] ?? 0);
    if (dropsMs.length < FLAPS || forMs > FLAP_WINDOW_MS || !stays) return;
    findings.ofDevice(id, row, {
      ...{ code: "DEVICE_FLAPPING", group: "flapping", ofMany: "keep losing their connections" },
      summary: `${nameOf(row)} keeps losing its connection`,
      sinceMs: Math.round(clock.wallMs() - forMs),
      follows: [...findings.outagesOf(row), `resets ${row.id}`],
    });
  };

  /** A device that is online needs a look when it may go offline, and when its waiting time must be stored. */
  const dueMsOf = ({ id, sleep }: DeviceRow): number => {
    const heard = host.heard(id);
    if (heard === undefined || sleep !== undefined || host.presence(id) !== "online") return dueWhile(true);
    return (
      heard.atMs + Math.min(heard.limitMs, waits.nextStoredMs(id, kept.get(id)?.quietMs ?? NO_RHYTHM_MS))
    );
  };

  return {
    presence: (device, state) => {
      const habit = habits.of(device);
      if (state === "online") {
        habit.wasReported ||= findings.has(`silent ${device}`);
        habit.stayedMs ??= stayedMsOf(habit);
        habit.cameMs = clock.monotonicMs();
        habit.cutOffMs = undefined;
        findings.clear(`silent ${device}`);
      } else if (host.isGone(device) && host.row(device)?.sleep === undefined) {
        const heard = host.heard(device);
        if (heard !== undefined) learn(habit, heard);
        if (clock.monotonicMs() - habit.cameMs >= AWAKE_MS_MAX) habit.stays = true;
        habit.wasGone = true;
        if (habit.dropsMs.push(clock.monotonicMs()) > FLAPS) habit.dropsMs.shift();
      }
    },
    cutOff: (device, unansweredMs) => {
      if (host.presence(device) === "offline") return;
      const habit = habits.of(device);
      habit.cutOffMs = clock.monotonicMs() - (unansweredMs ?? 0);
      habit.isUnanswered = unansweredMs !== undefined;
    },
    dueMs: () => habits.earliest(dueMsOf),
    look: (served, due) => {
      habits.keepOnly(served);
      if (!alerting.site.records.isLoaded) return;
      partition.look();
      const floorMs = settings().silentSeconds * 1000;
      const troubled = findings.devices();
      for (const row of due) {
        const [habit, isTroubled] = [habits.of(row.id), troubled.has(row.id)];
        if (row.sleep !== undefined) {
          lookAtSleeper(row, habit, row.sleep.forMs, floorMs);
          continue;
        }
        lookForSilence(row, habit, floorMs, isTroubled);
        if (isTroubled || habit.dropsMs.length >= FLAPS) lookForFlaps(row, habit);
      }
      void kept.write();
      void waits.write();
    },
  };
}

function silentFinding(row: DeviceRow): Finding {
  return {
    code: "DEVICE_SILENT",
    group: "silent",
    summary: `${nameOf(row)} is silent`,
    ofMany: "are silent",
  };
}

function learn(habit: Habit, { atMs, hasRhythm }: Heard): void {
  const { pausesMs, wasGone, wasReported, stayedMs = stayedMsOf(habit) } = habit;
  const pauseMs = atMs - (habit.heardMs ?? atMs);
  habit.heardMs = atMs;
  habit.stayedMs = undefined;
  if (pauseMs === 0) return;
  habit.wasGone = false;
  habit.wasReported = false;
  // Outages that are too short for an alert must not add up to a long patience either.
  const wasAwake = hasRhythm && stayedMs >= WAKING_MS_MAX;
  const longestMs = pausesMs.length > 0 ? Math.max(...pausesMs.map(Math.abs)) : pauseMs;
  const isOutage = wasReported || (wasAwake && (wasGone || pauseMs > PATIENCE * longestMs));
  if (isOutage) habit.missed ??= new MissedPauses();
  else habit.missed?.addUsual();
  for (const ms of (isOutage && habit.missed?.addMissed(pauseMs, stayedMs)) || [pauseMs])
    if (pausesMs.push(Math.ceil(ms) * (wasGone ? -1 : 1)) > PAUSES_KEPT) pausesMs.shift();
}

function stayedMsOf({ cameMs, heardMs = cameMs }: Habit): number {
  return heardMs - cameMs;
}

function learntPatience(habit: Habit, { hasRhythm, limitMs }: Heard): Patience | undefined {
  const { pausesMs, stays } = habit;
  if (!hasRhythm && !stays && pausesMs.length < PATIENCE) return undefined;
  const absencesMs = pausesMs.filter((ms) => ms < 0).map(Math.abs);
  return {
    stays,
    quietMs: Math.min(Math.max(limitMs, PATIENCE * usualMs(pausesMs.map(Math.abs), habit)), NEVER),
    goneMs: stays && absencesMs.length < PATIENCE ? 0 : PATIENCE * usualMs(absencesMs, habit),
  };
}

/** The longest, but for the one or two outages that a longer record may hold. */
function usualMs(someMs: number[], { pausesMs }: Habit): number {
  const sorted = someMs.sort((a, b) => b - a);
  const outages = Math.min(pausesMs.length >> 3, 2) || Number(isLoneOutage(sorted[0], sorted[1]));
  return sorted[outages] ?? 0;
}

function isFar(a: number, b: number): boolean {
  return Math.max(a, b) > 1.5 * Math.min(a, b) + MINUTE_MS;
}

function differs(one: Patience, other: Patience): boolean {
  return one.stays !== other.stays || isFar(one.quietMs, other.quietMs) || isFar(one.goneMs, other.goneMs);
}

function whySilent(row: DeviceRow, isGone: boolean): Pick<Finding, "cause" | "advice"> {
  const { battery } = row.values;
  if (battery?.unit === "%" && battery.value <= 20)
    return {
      cause: `The device's battery was at ${quantity(battery.value, "%")}.`,
      advice: "Replace or charge the battery.",
    };
  const weakSignal = weakSignalOf(row);
  if (weakSignal !== undefined) return weakSignal;
  if (isGone) return {};
  return {
    cause:
      "The device stopped sending without disconnecting, so it has probably hung or is out of radio range.",
    advice: "Switch the device off and on.",
  };
}
