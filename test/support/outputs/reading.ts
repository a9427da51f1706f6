/** Reads an output's ledger as docs/guides/rules.md#which-decision-wins tells a user to, and turns it into claims. */
import { CLOSE_MS, type Claim, createClaim, findWinners, mayHold, mustHold, RANK } from "./claims.ts";
import {
  BAND,
  type Entry,
  type InputLedger,
  LATE_MS,
  type Level,
  NEVER,
  type OutputLedger,
  type Request,
  type SiteLedger,
} from "./ledger.ts";

/** A device gets a decision within this time after it or its gateway has returned. */
export const RETURN_MS = 60_000;
/** A device and its gateway have told each other their news within this time after an outage. */
const GREETING_MS = 15_000;

/** A gateway notices that a device has been away for this long. */
const NOTICED_MS = 60_000;
const LASTING: readonly string[] = ["set", "command", "enforce", "head office", "heat", "rest"];

export function readClaims(site: SiteLedger, output: OutputLedger): readonly Claim[] {
  return new Reading(site, output).claims;
}

interface Run {
  readonly on: Claim;
  readonly end: Claim;
  /** When the end would be certain if no other run shared the output. */
  readonly endMustFromMs: number;
}

class Reading {
  readonly claims: Claim[] = [];
  readonly #site: SiteLedger;
  readonly #output: OutputLedger;
  /** Until when each automation may have a run, and so may skip a trigger. */
  readonly #busyUntilMs = new Map<string, number>();
  readonly #paused = new Set<string>();
  readonly #runs: Run[] = [];
  #temperature = 20;

  constructor(site: SiteLedger, output: OutputLedger) {
    this.#site = site;
    this.#output = output;
    if (output.floor) this.#readInterlock(output.floor);
    if (output.thermometer) this.#readCondition(output.thermometer);
    if (output.writers.heating === "pair") for (const { toMs } of site.losses) this.#rearm(toMs);
    for (const entry of output.entries) {
      this.#settleEnds();
      this.#read(entry);
    }
    this.#settleEnds();
  }

  #read(entry: Entry): void {
    switch (entry.kind) {
      case "leak":
        return;
      case "temperature":
        return this.#readThermostat(entry.value, entry.atMs);
      case "run":
        return this.#readRun(entry.automation, entry.forMs, entry.atMs, entry.isAlways !== false);
      case "pause":
        return void this.#paused.add(entry.automation);
      case "resume":
      case "rename":
        if (entry.kind === "resume") this.#paused.delete(entry.automation);
        if (entry.automation === "heat" || entry.automation === "rest") this.#rearm(entry.atMs);
        return;
      case "press":
      case "default":
        return this.#readChange(entry.kind, entry.value, entry.atMs);
      default:
        return this.#readRequest(entry);
    }
  }

  #add(...parts: Parameters<typeof createClaim>): Claim {
    const made = createClaim(...parts);
    const before = this.#findOrdinary(made.earliestMs, made.latestMs);
    const claim = {
      ...made,
      mayRepeat: before.some((one) => one.value === made.value && mayBeAutomatic(one)),
    };
    const keepsEnforced = (one: Claim): boolean =>
      made.isAutomatic === true && /heat|rest|thermostat/.test(made.by) && one.value === made.value;
    claim.isEnforced ||= before.length > 0 && before.every((one) => one.isEnforced && keepsEnforced(one));
    this.claims.push(claim);
    return claim;
  }

  #readInterlock({ unheard, named }: InputLedger): void {
    const edges = this.#output.entries.filter((entry) => entry.kind === "leak");
    const rank = RANK.interlock;
    for (const [index, { value, atMs }] of edges.entries()) {
      const dryMs = edges[index + 1]?.atMs ?? NEVER;
      if (value)
        this.#add("interlock", false, atMs, {
          rank,
          mustFromMs: unheard.clearAt(atMs),
          mustUntilMs: dryMs,
          mayUntilMs: unheard.clearAt(dryMs),
        });
    }
    for (const { toMs } of this.#site.losses)
      this.#add("interlock on old data", false, toMs, {
        rank,
        mustFromMs: NEVER,
        mayUntilMs: unheard.clearAt(toMs),
      });
    for (const { fromMs, toMs } of named.all)
      this.#add("interlock on an unknown floor", false, fromMs, {
        rank,
        mustFromMs: NEVER,
        mayUntilMs: toMs,
      });
  }

  #readCondition({ unheard }: InputLedger): void {
    const readings = this.#output.entries.filter((entry) => entry.kind === "temperature");
    const rank = RANK.condition;
    this.#add("condition", false, 0, { rank });
    for (const [index, { value, atMs }] of readings.entries()) {
      if (value >= BAND.cold && value <= BAND.warm) continue;
      const nextMs = readings[index + 1]?.atMs ?? NEVER;
      // The first report after each gap states the value again.
      const repeats = unheard.all.map(({ toMs }) => toMs).filter((toMs) => atMs < toMs && toMs < nextMs);
      for (const madeMs of [atMs, ...repeats]) {
        const isHeard = unheard.clearAt(madeMs) === madeMs && nextMs > madeMs + CLOSE_MS;
        this.#add("condition", value < BAND.cold, madeMs, { rank, mustFromMs: isHeard ? madeMs : NEVER });
      }
    }
    // The last reading can grow too old in a gap, and a backup can bring an older one back.
    for (const { fromMs } of unheard.all)
      this.#add("condition on an unknown room", false, fromMs, { rank, mustFromMs: NEVER });
    for (const { fromMs, toMs } of this.#site.losses)
      if (
        findWinners(
          this.claims.filter((claim) => claim.rank === rank),
          fromMs,
        ).some(({ value }) => value)
      )
        this.#add("condition from a backup", true, toMs, {
          rank,
          mustFromMs: NEVER,
          inTruth: { mayUntilMs: 0 },
        });
  }

  #readThermostat(temperature: number, atMs: number): void {
    const isEdge = temperature !== this.#temperature && (temperature < BAND.cold || temperature > BAND.warm);
    const isOn = temperature < BAND.cold;
    const name = isOn ? "heat" : "rest";
    const { troubled, deaf } = this.#site;
    const { device, writers, entries } = this.#output;
    this.#temperature = temperature;
    if (writers.heating !== "pair" || !isEdge || (this.#paused.has(name) && !deaf.find(atMs, atMs + 3000)))
      return;
    // Switching off needs no disk.
    const hindered = isOn ? troubled : deaf;
    const latestMs = hindered.clearAt(atMs);
    const beforeMs =
      entries.findLast((entry) => entry.kind === "temperature" && entry.atMs < atMs)?.atMs ?? 0;
    const hasStarted =
      latestMs === atMs && hindered.clearAt(beforeMs) + CLOSE_MS < atMs && this.#isIdle(name, atMs);
    const doneMs = this.#deliveredAt(latestMs);
    const mayBeGivenUp = isOn && (doneMs > atMs + LATE_MS || troubled.find(atMs, doneMs) !== undefined);
    const outage = device.unpowered.find(atMs);
    const givenUpMs = troubled.clearAt(latestMs + LATE_MS + GREETING_MS);
    this.#busyUntilMs.set(name, doneMs);
    this.#add(name, isOn, atMs, {
      isAutomatic: true,
      latestMs,
      mustFromMs: hasStarted && !mayBeGivenUp ? atMs : NEVER,
      mayUntilMs: isOn && outage && outage.toMs > givenUpMs ? givenUpMs : NEVER,
    });
  }

  /** An automation that is new, resumed or restored may start for a condition that was true already. */
  #rearm(atMs: number): void {
    const readings = this.#output.entries.filter((entry) => entry.kind === "temperature");
    const value = readings.findLast((entry) => entry.atMs <= atMs)?.value ?? 20;
    if (value < BAND.cold || value > BAND.warm)
      this.#add("rearmed thermostat", value < BAND.cold, atMs, {
        isAutomatic: true,
        latestMs: this.#site.troubled.clearAt(atMs),
        mustFromMs: NEVER,
      });
  }

  #readRun(name: string, forMs: number, atMs: number, isAlways: boolean): void {
    const { troubled } = this.#site;
    const latestMs = troubled.clearAt(atMs);
    if (this.#paused.has(name) && latestMs === atMs) return;
    const isOverruled = this.claims.some(
      (claim) => claim.rank < RANK.ordinary && mayHold(claim, atMs - CLOSE_MS, atMs + CLOSE_MS),
    );
    const isContested =
      this.#output.entries.filter((entry) => Math.abs(entry.atMs - atMs) < CLOSE_MS).length > 1;
    // The wait begins when the device has confirmed the first step.
    const begunMs = Math.min(this.#deliveredAt(latestMs), latestMs + LATE_MS);
    const isCertain = begunMs === atMs && !isOverruled && !isContested && this.#isIdle(name, atMs);
    // Without always, a run that is stopped still ends at its time.
    const stop = this.#output.entries.find(
      (entry) =>
        isAlways &&
        (entry.kind === "pause" || entry.kind === "rename") &&
        entry.automation === name &&
        entry.atMs > atMs,
    );
    const firstEndMs = isCertain ? Math.min(atMs + forMs, stop?.atMs ?? NEVER) : atMs;
    const lastEndMs = begunMs + forMs + CLOSE_MS;
    const endedMs = stop?.kind === "pause" ? Math.min(lastEndMs, troubled.clearAt(stop.atMs)) : lastEndMs;
    const on = this.#add(name, true, atMs, {
      isAutomatic: true,
      latestMs,
      mustUntilMs: Math.min(firstEndMs, this.#findCut(atMs, endedMs)),
      mayUntilMs: endedMs,
      timerMs: lastEndMs,
    });
    const end = this.#add(`end of ${name}`, false, firstEndMs, {
      isAutomatic: true,
      earliestMs: Math.min(firstEndMs, this.#findCut(atMs, endedMs)),
      latestMs: endedMs,
      mustFromMs: isCertain ? endedMs : NEVER,
    });
    this.#busyUntilMs.set(name, this.#deliveredAt(troubled.clearAt(endedMs)));
    this.#runs.push({ on, end, endMustFromMs: end.mustFromMs });
  }

  /** If two runs share an output, it stays on until the later end, unless somebody has switched it off. */
  #settleEnds(): void {
    for (const { on: own, end, endMustFromMs } of this.#runs) {
      const others = this.#runs.flatMap(({ on }) =>
        on !== own && mayHold(on, end.mayFromMs, end.latestMs) ? on : [],
      );
      if (others.length === 0) continue;
      const rest = this.claims.filter(
        (claim) =>
          claim.rank === RANK.ordinary && claim !== own && !this.#runs.some((run) => run.end === claim),
      );
      const moments = [end.mayFromMs - CLOSE_MS, end.latestMs + CLOSE_MS];
      const values = [
        ...moments.flatMap((atMs) => findWinners(rest, atMs)),
        ...rest.filter(({ mayFromMs }) => mayFromMs >= end.mayFromMs - CLOSE_MS && mayFromMs <= end.latestMs),
      ].map(({ value }) => value);
      const isKeptOn =
        !values.includes(false) && others.some((on) => mustHold(on, end.mayFromMs - CLOSE_MS, end.latestMs));
      end.mayUntilMs = isKeptOn ? 0 : NEVER;
      end.mustFromMs = Math.max(
        endMustFromMs,
        ...(values.includes(true) ? others.map((on) => on.mayUntilMs) : []),
      );
    }
  }

  /** Returns when a run may have been cut short. Its end then counts from that time. */
  #findCut(fromMs: number, toMs: number): number {
    const restart = this.#site.changing.find(fromMs, toMs);
    const isTold = this.#isToldUncertain(fromMs, toMs);
    // A new decision ends the alert, perhaps before anybody has seen it.
    const backMs = this.#output.device.unpowered.find(fromMs, toMs)?.toMs ?? NEVER;
    const isDecidedAgain = this.#output.entries.some(
      ({ atMs }) => atMs > backMs && atMs < backMs + RETURN_MS,
    );
    const isRestored = this.#site.losses.some(
      (loss) => loss.fromMs < loss.toMs && fromMs < loss.toMs && loss.toMs < toMs,
    );
    return restart && (isTold || isRestored || isDecidedAgain) ? Math.max(restart.fromMs, fromMs) : NEVER;
  }

  #readRequest({ kind, value, atMs, answeredMs, outcome, forMs = 0 }: Entry<Request>): void {
    const isDone = outcome === "done";
    // A request without an answer may still wait in a node that is frozen or cut off.
    const latestMs = isDone ? answeredMs : this.#site.troubled.clearAt(answeredMs);
    const made = { latestMs, mustFromMs: isDone ? latestMs : NEVER };
    if (kind === "head office") {
      const before = this.#findOrdinary(atMs, latestMs);
      if (
        before.every((claim) => claim.isAutomatic && claim.value !== value) &&
        !this.#mayBeForgotten(before, atMs)
      )
        return;
      const mayYield =
        before.some(mayBeAutomatic) ||
        this.claims.some((claim) => claim.rank < RANK.ordinary && mayHold(claim, atMs, latestMs));
      this.#add(kind, value, atMs, mayYield ? { latestMs, mustFromMs: NEVER } : made);
      return;
    }
    const holds = this.claims.filter(({ rank }) => rank === RANK.interlock);
    if (
      kind === "command" &&
      value &&
      !isDone &&
      holds.some((hold) => mustHold(hold, atMs - CLOSE_MS, latestMs))
    )
      return;
    this.#endOverrides(atMs, made.mustFromMs);
    if (kind === "override") {
      const lostMs =
        this.#site.losses.find(({ fromMs, toMs }) => fromMs < latestMs && atMs < toMs)?.toMs ?? NEVER;
      this.#add(kind, value, atMs, {
        ...made,
        rank: RANK.override,
        // Like a run, an override is cut short with an alert, unless it keeps the output off.
        mustUntilMs: Math.min(
          atMs + forMs,
          lostMs,
          value === false ? NEVER : this.#findCut(atMs, atMs + forMs),
        ),
        mayUntilMs: latestMs + forMs,
      });
      if (value === false) this.#readRestoredOverride(atMs, latestMs + forMs);
    } else if (kind !== "release") this.#add(kind, value, atMs, { ...made, isEnforced: kind === "enforce" });
  }

  /** A backup cannot know that its override to off was ended later. That needs an alert until the end. */
  #readRestoredOverride(atMs: number, endMs: number): void {
    for (const { fromMs, toMs } of this.#site.losses) {
      if (fromMs < atMs || toMs >= endMs) continue;
      let mayUntilMs = toMs + RETURN_MS;
      if (!this.#isToldUncertain(toMs, mayUntilMs)) continue;
      while (mayUntilMs < endMs && this.#isToldUncertain(mayUntilMs, mayUntilMs)) mayUntilMs += 1000;
      this.#add("restored override", false, toMs, {
        rank: RANK.override,
        mustFromMs: NEVER,
        mayUntilMs: Math.min(mayUntilMs, endMs),
      });
    }
  }

  /** Reads a press, or the default of a device that does not show its restart. */
  #readChange(kind: string, value: Level, atMs: number): void {
    const { device, isBoard } = this.#output;
    const heardMs = device.unreachable.clearAt(atMs, GREETING_MS);
    const outage = device.unreachable.all.find(
      ({ fromMs }) => device.unreachable.clearAt(fromMs, GREETING_MS) === heardMs,
    );
    const earliestMs = isBoard ? atMs : Math.min(atMs, (outage?.fromMs ?? NEVER) - GREETING_MS);
    // A polled device is heard at its next poll.
    const latestMs = atMs + this.#output.pollMs;
    const during = [earliestMs - CLOSE_MS, Math.max(heardMs, latestMs) + CLOSE_MS] as const;
    const holds = this.claims.filter(({ rank }) => rank === RANK.interlock || rank === RANK.condition);
    const before = this.#findOrdinary(earliestMs, latestMs);
    const isOverridden = this.claims.some(
      (claim) => claim.rank === RANK.override && mayHold(claim, ...during),
    );
    const isEnforced = before.every((claim) => claim.isEnforced) && !this.#mayBeForgotten(before, heardMs);
    if (!isOverridden && (isEnforced || holds.some((hold) => mustHold(hold, ...during)))) return;
    // A second change before the first was heard can hide both.
    const isHidden =
      !isBoard &&
      this.#output.pin.some(
        (change) =>
          Math.abs(change.atMs - atMs) > 1 &&
          change.atMs > during[0] - this.#output.pollMs &&
          change.atMs < heardMs + this.#output.pollMs,
      );
    // A write before the change was heard looks like its cause.
    const isOverwritten =
      !isBoard && this.#output.entries.some((entry) => entry.atMs > atMs && entry.atMs < during[1]);
    const isFree =
      kind === "press" &&
      !device.unpowered.find(...during) &&
      !before.some((claim) => this.#mayBeEnforced(claim)) &&
      !this.#isEnforcedByBackup(before, atMs) &&
      !holds.some((hold) => mayHold(hold, ...during));
    const isCertain = isFree && !isOverwritten && (isBoard || heardMs === atMs) && !isHidden;
    const isDuring = (ms: number): boolean => ms > during[0] && ms < during[1];
    const isAlone =
      this.#output.entries.filter((entry) => isDuring(entry.atMs)).length === 1 &&
      !this.claims.some((claim) => isDuring(claim.mayFromMs) || isDuring(claim.latestMs));
    this.#endOverrides(atMs, isCertain ? heardMs : NEVER, earliestMs);
    // After a long absence, the gateway must undo a default of "on". An "off" may be a person's, so it may stay.
    const isUndone =
      kind === "default" &&
      value !== false &&
      device.unpowered.find(atMs - NOTICED_MS) !== undefined &&
      before.every(({ by }) => LASTING.includes(by)) &&
      !this.#mayBeForgotten(before, heardMs + RETURN_MS) &&
      !this.claims.some((claim) => claim.rank < RANK.ordinary && mayHold(claim, ...during));
    this.#add(kind, value, atMs, {
      earliestMs,
      latestMs,
      mustFromMs: isCertain ? atMs : NEVER,
      mayUntilMs: isUndone ? heardMs : NEVER,
      inTruth:
        isFree && isAlone && !isCertain
          ? { earliestMs: atMs, mustFromMs: atMs }
          : this.#findTruth(kind, atMs),
    });
  }

  /** Nobody has decided a default. But a power cut between two polls cannot be told from a press. */
  #findTruth(kind: string, atMs: number): Claim["inTruth"] {
    const { device, pollMs } = this.#output;
    const wasVisible = pollMs === 0 || device.unpowered.find(atMs - pollMs - 3000, atMs - pollMs - 3000);
    return kind === "default" && wasVisible ? { mayUntilMs: 0 } : undefined;
  }

  #mayBeEnforced({ isEnforced, isAutomatic, timerMs, value, earliestMs, latestMs }: Claim): boolean {
    if (isEnforced || !isAutomatic || timerMs !== undefined) return isEnforced === true;
    return this.#findOrdinary(earliestMs, latestMs - 2 * CLOSE_MS).some(
      (one) => one.value === value && one.latestMs < latestMs && this.#mayBeEnforced(one),
    );
  }

  /** A restore brings back a value that was enforced at the backup. It needs an open alert. */
  #isEnforcedByBackup(before: readonly Claim[], atMs: number): boolean {
    return (
      this.#isToldUncertain(atMs, atMs) &&
      this.#site.losses.some(
        ({ fromMs, toMs }) =>
          toMs <= atMs &&
          before.some(({ earliestMs }) => fromMs < earliestMs && earliestMs < toMs) &&
          this.#findOrdinary(fromMs, fromMs).some((claim) => this.#mayBeEnforced(claim)),
      )
    );
  }

  #isToldUncertain(fromMs: number, toMs: number): boolean {
    return [...this.#output.device.alerts].some(
      ([alert, spans]) => alert.startsWith("OUTPUT_UNCERTAIN") && spans.find(fromMs, toMs),
    );
  }

  #endOverrides(mayMs: number, mustMs: number, madeMs = mayMs): void {
    for (const claim of this.claims.filter(({ rank }) => rank === RANK.override)) {
      claim.mustUntilMs = Math.min(claim.mustUntilMs, mayMs);
      if (claim.latestMs + CLOSE_MS < madeMs) claim.mayUntilMs = Math.min(claim.mayUntilMs, mustMs);
    }
  }

  #findOrdinary(fromMs: number, toMs: number): Claim[] {
    const ordinary = this.claims.filter(({ rank }) => rank === RANK.ordinary);
    return [...findWinners(ordinary, fromMs - CLOSE_MS), ...findWinners(ordinary, toMs + CLOSE_MS)];
  }

  #mayBeForgotten(claims: readonly Claim[], atMs: number): boolean {
    return this.#site.losses.some(
      ({ toMs }) => toMs <= atMs && claims.some(({ earliestMs }) => earliestMs < toMs),
    );
  }

  #deliveredAt(atMs: number): number {
    return this.#output.device.unreachable.clearAt(atMs, RETURN_MS);
  }

  #isIdle(name: string, atMs: number): boolean {
    return (this.#busyUntilMs.get(name) ?? 0) + GREETING_MS < atMs;
  }
}

function mayBeAutomatic({ isAutomatic, mayRepeat }: Claim): boolean {
  return isAutomatic === true || mayRepeat === true;
}
