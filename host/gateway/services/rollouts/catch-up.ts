/**
 * A tag keeps the release of a finished rollout, and its new and returning devices catch up. They get an ordinary
 * rollout of their own, so that a failure among them reverts only them. When that catch-up ends well, or has nobody
 * left to wait for, it joins the kept rollout as its last wave. So the list stays short, and one revert reaches all.
 */
import type { PlanFinding } from "../../../model/service/rollout-plan.ts";
import { isOpen, type KeptRelease } from "../../../model/service/rollouts.ts";
import { isAsleep } from "../../../model/sleep.ts";
import { tagOf } from "../../../model/tags.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { newId } from "../../feature-api/neighbours.ts";
import { type Standing, standingOf } from "./plan/awaiting.ts";
import { findingsOf } from "./plan/plan.ts";
import { runs } from "./plan/unit.ts";
import { isEndedCatchUp, isInForce, nextIdOf, type Report, type Rollout } from "./records.ts";
import type { RolloutStore } from "./rollout-store.ts";
import { type SiteUnit, unitsOf } from "./site-units.ts";
import { wavesOf } from "./waves.ts";

/** They do not count among the other rollouts. Beyond it the oldest reverted one goes, or else devices wait. */
export const CATCH_UPS_MAX = 8;
/** A device that has just connected gets this time to report its pins and values, and to be given its settings. */
const ARRIVAL_MS = 5000;

interface Straggler {
  readonly unit: SiteUnit;
  readonly standing: Standing;
}

export class CatchUp {
  readonly #host: GatewayHost;
  readonly #store: RolloutStore;
  /** Since when each device has been online and awaited a release. */
  #awaitingSinceMs = new Map<string, number>();
  #isBusy = false;

  constructor(host: GatewayHost, store: RolloutStore) {
    this.#host = host;
    this.#store = store;
  }

  /** The node that speaks for the site calls this at each tick. */
  async look(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      const list = await this.#store.changeList((all) => this.joined(all, isEndedCatchUp));
      const [before, nowMs] = [this.#awaitingSinceMs, this.#host.clock.monotonicMs()];
      this.#awaitingSinceMs = new Map();
      for (const kept of list.filter(isInForce)) {
        const awaiting = (await this.#stragglers(kept, list, { isOnline: true })).filter(
          ({ unit, standing }) => standing.state === "awaits" && !unit.firmware?.isOnTrial,
        );
        for (const { unit } of awaiting) this.#awaitingSinceMs.set(unit.id, before.get(unit.id) ?? nowMs);
        const due = awaiting.filter(({ unit }) => nowMs - (before.get(unit.id) ?? nowMs) >= ARRIVAL_MS);
        if (due.length > 0) await this.#begin(kept, due);
      }
    } finally {
      this.#isBusy = false;
    }
  }

  /** Says which devices of a kept rollout's tag do not catch up, and why. */
  async leftOut(kept: Rollout, list: readonly Rollout[]): Promise<readonly PlanFinding[]> {
    const stragglers = await this.#stragglers(kept, list, { isOnline: false });
    return findingsOf(
      stragglers.flatMap(({ unit, standing }) => ("notes" in standing ? { unit, ...standing } : [])),
    );
  }

  /** Returns the list after the chosen catch-ups have joined their rollouts. The caller must store it. */
  async joined(
    list: readonly Rollout[],
    isChosen: (catchUp: Rollout) => boolean | Promise<boolean>,
  ): Promise<readonly Rollout[]> {
    let changed = list;
    for (const late of list) {
      const kept = changed.find(({ id }) => id === late.catchesUp);
      const isGoingBack = late.state === "reverting" || late.state === "reverted";
      if (kept === undefined || isOpen(kept) || isGoingBack || !(await isChosen(late))) continue;
      const whole = await this.#join(kept, late);
      changed = changed.flatMap((one) => (one === late ? [] : one === kept ? whole : one));
    }
    return changed;
  }

  /** The reports are written first. Until the list names their devices, nothing reads them. */
  async #join(kept: Rollout, late: Rollout): Promise<Rollout> {
    const store = this.#store;
    const reached = (await store.devices(late)).slice(0, late.ends[late.wave]);
    const [reports, former] = [await store.reports(late), await store.reports(kept)];
    for (const device of reached) {
      // The device's node may be about to send, so even an untouched one must be asked in a revert.
      const { settled: _settled, ...report }: Report = reports.get(device) ?? { phase: "untouched" };
      const is = {
        ...report,
        phase: report.phase === "untouched" ? "waiting" : report.phase,
        settled: kept.step,
      } as const;
      await store.swapReport(kept, device, { was: former.get(device), is });
    }
    const earlier = await store.devices(kept);
    const devices = [...new Set([...earlier, ...reached])];
    const joined = { ...kept, step: kept.step + 1, lastCatchUp: Math.max(kept.lastCatchUp ?? 0, late.id) };
    if (devices.length === earlier.length) return joined;
    const plan = newId(this.#host.random);
    await store.putPlan(plan, devices);
    const lateWave = kept.lateWave ?? (earlier.length === 0 ? 0 : kept.ends.length);
    return {
      ...joined,
      plan,
      lateWave,
      wave: lateWave,
      ends: [...kept.ends.slice(0, lateWave), devices.length],
    };
  }

  /** Returns the tag's devices that do not run the release, and that no open rollout has. */
  async #stragglers(
    kept: Rollout,
    list: readonly Rollout[],
    { isOnline }: { readonly isOnline: boolean },
  ): Promise<readonly Straggler[]> {
    const { projection, queries, clock } = this.#host;
    const releases = await this.#store.releases();
    const release = releases.find(({ id }) => id === kept.release) as KeptRelease;
    const tag = tagOf(kept.target);
    const isBehind = (row: DeviceRow): boolean =>
      !row.isRemoved && row.tags?.includes(tag) === true && !runs(row, release);
    const behind = [...projection.rows.values()]
      .filter(isBehind)
      .flatMap(({ id }) => queries.device(id) ?? [])
      .filter((device) => !isOnline || device.state === "online" || isAsleep(device, clock.wallMs()));
    if (behind.length === 0) return [];
    const busy = await this.#busyIn(list);
    const reports = await this.#store.reports(kept);
    const rivals = list
      .filter((one) => one.isKept && one.release !== kept.release)
      .map(({ target }) => tagOf(target));
    const free = behind.filter(({ id }) => !busy.has(id));
    return unitsOf(this.#host, free, release).map((unit) => {
      const former = reports.get(unit.id);
      const report = former?.chipId === unit.chipId ? former : undefined;
      const hasFailed = report?.phase === "failed" || report?.phase === "refused";
      const standing = standingOf(unit, {
        release,
        kept: releases,
        // The operator has allowed that for the boards in the plan, and has not seen those that came later.
        ...(report !== undefined && { force: kept.force === true }),
        ...(report !== undefined && kept.revision !== undefined && { revision: kept.revision }),
        rivalTag: rivals.find((rival) => unit.tags?.includes(rival)),
        setback: hasFailed ? `${report.problem} To try again, run \`tardi update\`.` : undefined,
      });
      return { unit, standing };
    });
  }

  async #busyIn(list: readonly Rollout[]): Promise<ReadonlySet<string>> {
    const unsettled = list.filter((one) => isOpen(one) || isEndedCatchUp(one));
    return new Set((await Promise.all(unsettled.map((one) => this.#store.devices(one)))).flat());
  }

  async #begin({ id: keptId }: Rollout, due: readonly Straggler[]): Promise<void> {
    const { clock, random, logger } = this.#host;
    const [added] = await this.#store.changeList(async (list) => {
      const kept = list.find((one) => one.id === keptId && isInForce(one));
      const busy = await this.#busyIn(list);
      const free = due.filter(({ unit }) => !busy.has(unit.id));
      const others = list.filter(({ catchesUp }) => catchesUp !== undefined);
      const dropped =
        others.length < CATCH_UPS_MAX ? undefined : others.findLast(({ state }) => state === "reverted");
      if (kept === undefined || free.length === 0 || (others.length >= CATCH_UPS_MAX && !dropped))
        return list;
      const { release, sequence, firmware, target, by, policy } = kept;
      const { devices, ends } = wavesOf(
        free.map(({ unit }) => unit),
        policy,
      );
      const revisions = free.flatMap(({ unit, standing }) =>
        standing.state === "awaits" && standing.revision !== unit.revision
          ? [[unit.id, standing.revision as string] as const]
          : [],
      );
      const [plan, nowMs] = [newId(random), clock.wallMs()];
      await this.#store.putPlan(plan, devices);
      const late: Rollout = {
        id: nextIdOf(list),
        release,
        sequence,
        ...(kept.bringsFirmware && { bringsFirmware: true }),
        // No plan can check the settings of a C program, which a forced firmware gives up (program-settings.ts).
        ...(kept.bringsFirmware && kept.force && { force: true }),
        firmware,
        target,
        by,
        policy,
        plan,
        ends,
        ...(await this.#store.putNotes(plan, { leftOut: [], revisions })),
        catchesUp: keptId,
        state: "updating",
        wave: 0,
        step: 0,
        startedMs: nowMs,
        sinceMs: nowMs,
      };
      return [late, ...list.filter((one) => one !== dropped)];
    });
    if (added?.catchesUp === keptId && added.step === 0)
      logger.info(`rollout ${added.id} catches up with rollout ${keptId}`, { devices: added.ends.at(-1) });
  }
}
