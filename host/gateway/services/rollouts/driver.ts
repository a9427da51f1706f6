/**
 * Drives the open rollouts, a round a second on every node: each does the part of the devices that it serves,
 * and the one that speaks for the site decides. All writes are conditional, so two that think so do no harm.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { PreparedUpdate } from "../../../../protocols/manifest.ts";
import type { Dispose } from "../../../io/seams.ts";
import { membershipIn } from "../../../model/board-groups.ts";
import { isOpen } from "../../../model/service/rollouts.ts";
import type { Span } from "../../../store/history/streams.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { isGrave } from "./device-figures.ts";
import { DeviceRun } from "./device-run.ts";
import { type Member, waitingOf } from "./group-turns.ts";
import { isInHours } from "./policy.ts";
import { isStoredAs, type Report, type Rollout } from "./records.ts";
import type { RolloutStore } from "./rollout-store.ts";
import { advanced, listWith } from "./saga.ts";
import type { Transfers } from "./transfers.ts";

const ROUND_MS = 1000;
/** Reports that a node writes in a round, and so the most devices that it begins with. */
const WRITES_MAX = 64;

interface Driven {
  readonly devices: readonly string[];
  /** The times and devices of the earlier rollouts that were reverted. */
  readonly reverted: readonly { readonly span: Span; readonly devices: ReadonlySet<string> }[];
  readonly runs: Map<string, DeviceRun>;
  /** The builds that the plan has chosen for the devices that report no revision. */
  readonly revisions: ReadonlyMap<string, string>;
}

/** What one round has read of a rollout. */
interface Part {
  readonly rollout: Rollout;
  readonly driven: Driven;
  readonly reports: Map<string, Report>;
  readonly isBehind: boolean;
}

export class RolloutDriver {
  readonly #host: GatewayHost;
  readonly #store: RolloutStore;
  readonly #transfers: Transfers;
  readonly #driven = new Map<number, Driven>();
  /** Set until its round has ended. */
  #alarm: Dispose | undefined;
  #isClosed = false;

  constructor(host: GatewayHost, store: RolloutStore, transfers: Transfers) {
    this.#host = host;
    this.#store = store;
    this.#transfers = transfers;
  }

  /** Rounds go on from now until no rollout is open. */
  wake(afterMs = 0): void {
    if (this.#isClosed) return;
    this.#alarm ??= this.#host.clock.alarm(afterMs, async () => {
      // A store that does not answer has its own alert.
      await this.#round().catch((error: unknown) => {
        if (!this.#isClosed) this.#host.logger.warn("a rollout step failed and will be retried", { error });
      });
      this.#alarm = undefined;
      if (this.#driven.size > 0) this.wake(ROUND_MS);
    });
  }

  /** Tells the runs which logs to read in the next round, and keeps an open call from going on with a new board. */
  applied(applied: readonly Applied[]): void {
    if (this.#driven.size === 0) return;
    for (const one of applied)
      for (const { runs } of this.#driven.values()) {
        if (one.type === "error" && isGrave(one.name)) runs.get(one.row.id)?.noteGraveError();
        if (one.type === "hello") runs.get(one.row.id)?.noteHello(one.row);
      }
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.();
    this.#keepOnly([]);
  }

  async #round(): Promise<void> {
    const all = await this.#store.list();
    const open = all.filter(isOpen);
    this.#keepOnly(open);
    const parts: Part[] = [];
    for (const rollout of open) {
      const driven = this.#driven.get(rollout.id) ?? {
        devices: await this.#store.devices(rollout),
        reverted: await this.#revertedOf(all),
        revisions: new Map((await this.#store.notes(rollout)).revisions),
        runs: new Map(),
      };
      const isBehind = await this.#lacksFigures(rollout);
      const reports = await this.#store.reports(rollout);
      if (this.#isClosed) return;
      this.#driven.set(rollout.id, driven);
      parts.push({ rollout, driven, reports, isBehind });
    }
    const waiting = waitingOf(parts.flatMap((part) => this.#membersOf(part)));
    for (const { rollout, driven, reports, isBehind } of parts) {
      if (this.#isClosed) return;
      if (!isBehind) await this.#serve(rollout, driven, reports, waiting);
      if (this.#host.ownership.isSpokesman) await this.#decide(rollout, reports);
    }
  }

  #revertedOf(all: readonly Rollout[]): Promise<Driven["reverted"]> {
    const reverted = all.filter(({ state }) => state === "reverted");
    return Promise.all(
      reverted.map(async (rollout) => ({
        span: { fromMs: rollout.startedMs, toMs: rollout.sinceMs },
        devices: new Set(await this.#store.devices(rollout)),
      })),
    );
  }

  /** A node that is catching up would judge by half of what the devices have said. */
  async #lacksFigures({ state, sinceMs, policy }: Rollout): Promise<boolean> {
    const { clock, copies } = this.#host;
    const isDue = state === "watching" && clock.wallMs() + ROUND_MS >= sinceMs + policy.watchMs;
    return isDue && copies !== undefined && (await copies.level()).isBehind;
  }

  #keepOnly(open: readonly Rollout[]): void {
    for (const [id, { runs }] of this.#driven) {
      if (open.some((rollout) => rollout.id === id)) continue;
      for (const run of runs.values()) run.stop();
      this.#driven.delete(id);
      if (open.length === 0) this.#transfers.clear();
    }
  }

  async #serve(
    rollout: Rollout,
    driven: Driven,
    reports: Map<string, Report>,
    waiting: ReadonlySet<string>,
  ): Promise<void> {
    const { devices, runs } = driven;
    const maySend = isInHours(rollout.policy, this.#host.clock.wallMs());
    const changes: { device: string; was: Report | undefined; is: Report }[] = [];
    for (const device of devices.slice(0, rollout.ends[rollout.wave])) {
      if (!this.#host.ownership.serves(device)) {
        runs.get(device)?.stop();
        runs.delete(device);
        continue;
      }
      if (changes.length === WRITES_MAX) continue;
      const run =
        runs.get(device) ??
        new DeviceRun(
          this.#host,
          device,
          () => this.#prepare(rollout, driven, device),
          driven.reverted.filter((one) => one.devices.has(device)).map(({ span }) => span),
        );
      runs.set(device, run);
      const was = reports.get(device);
      const is = run.next(rollout, was, maySend, !waiting.has(device));
      if (!isStoredAs(is, was)) changes.push({ device, was, is });
    }
    await Promise.all(
      changes.map(async ({ device, ...change }) => {
        if (await this.#store.swapReport(rollout, device, change)) reports.set(device, change.is);
      }),
    );
  }

  /** Returns the boards of groups that the rollout is ready to restart. */
  #membersOf({ rollout, driven, reports }: Part): readonly Member[] {
    const { clock, row: rowOf, queries } = this.#host;
    const isReverting = rollout.state === "reverting";
    if (!isReverting && (rollout.state === "paused" || !isInHours(rollout.policy, clock.wallMs()))) return [];
    return driven.devices.slice(0, rollout.ends[rollout.wave]).flatMap((device) => {
      const row = rowOf(device);
      const group = row?.isRemoved ? undefined : membershipIn(row?.reported.entries)?.id;
      if (group === undefined) return [];
      const isOnline = queries.device(device)?.state === "online";
      return { device, group, isOnline, isReverting, report: reports.get(device) };
    });
  }

  async #prepare({ release }: Rollout, { revisions }: Driven, device: string): Promise<PreparedUpdate> {
    const unit = this.#host.queries.device(device);
    if (unit === undefined) throw new TardigradeError("DEVICE_UNKNOWN", `There is no device ${device}.`);
    return this.#transfers.prepare(release, { unit, revision: unit.revision ?? revisions.get(device) });
  }

  async #decide(rollout: Rollout, reports: ReadonlyMap<string, Report>): Promise<void> {
    const next = advanced(rollout, reports, this.#host.clock.wallMs());
    if (next === undefined) return;
    const { id, step } = rollout;
    await this.#store.changeList(async (list) => {
      const present = list.find((one) => one.id === id && one.step === step);
      // Whether the tag keeps the release can change without a step.
      return present === undefined
        ? list
        : listWith(list, { ...next, isKept: next.state === "reverted" ? undefined : present.isKept });
    });
    this.#host.logger.info(`rollout ${id} is ${next.state}`, { wave: next.wave + 1, reason: next.reason });
  }
}
