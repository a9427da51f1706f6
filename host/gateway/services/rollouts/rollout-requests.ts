/** What people ask of releases and rollouts. It changes the store only; the drivers see that. */

import { isTardigradeError, messageOf, requestError, TardigradeError } from "../../../../protocols/error.ts";
import { keyIdOf } from "../../../../protocols/manifest.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { RolloutPlan } from "../../../model/service/rollout-plan.ts";
import {
  type FirmwareView,
  isOpen,
  type KeptRelease,
  type ReleaseInspection,
  type ReleaseTools,
  type RolloutAction,
  type RolloutPolicy,
  type RolloutRequest,
  type RolloutService,
  type RolloutView,
  type SteerOptions,
} from "../../../model/service/rollouts.ts";
import { isGroup, tagOf } from "../../../model/tags.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { newId } from "../../feature-api/neighbours.ts";
import { devicesWith } from "../groups/groups.ts";
import { CatchUp } from "./catch-up.ts";
import { findingsOf, type Plan, planOf } from "./plan/plan.ts";
import { runs } from "./plan/unit.ts";
import { must, policyOf } from "./policy.ts";
import { isInForce, nextIdOf, type PlanNotes, type Rollout } from "./records.ts";
import { refusal } from "./refusals.ts";
import type { RolloutStore } from "./rollout-store.ts";
import { listWith, steered, unkept } from "./saga.ts";
import { type SiteUnit, unitsOf } from "./site-units.ts";
import type { Transfers } from "./transfers.ts";
import { flashedOf, stillLeftOut, viewOf, withLeftOut } from "./view.ts";
import { wavesOf } from "./waves.ts";

/** Beyond it the oldest goes that no device runs and no rollout names. */
export const RELEASES_MAX = 64;
/** Beyond it the oldest goes that has ended, and whose release no tag keeps. */
export const ROLLOUTS_MAX = 20;

interface Planned extends Plan<SiteUnit> {
  readonly policy: RolloutPolicy;
  readonly release: KeptRelease;
  readonly kept: readonly KeptRelease[];
}

export class RolloutRequests implements RolloutService {
  readonly #host: GatewayHost;
  readonly #store: RolloutStore;
  readonly #tools: ReleaseTools;
  readonly #transfers: Transfers;
  readonly #catchUp: CatchUp;
  /** Views of ended rollouts, by id and step: their reports need not be read again. */
  #ended = new Map<string, RolloutView>();
  /** By release: its file never changes. */
  readonly #inspections = new Map<string, Promise<ReleaseInspection>>();

  constructor(host: GatewayHost, store: RolloutStore, tools: ReleaseTools, transfers: Transfers) {
    this.#host = host;
    this.#store = store;
    this.#tools = tools;
    this.#transfers = transfers;
    this.#catchUp = new CatchUp(host, store);
  }

  async firmware(): Promise<FirmwareView> {
    const rollouts = await this.rollouts();
    const fleet = this.#host.queries.devices({ withoutMetrics: true });
    return { releases: await this.#releases(fleet), rollouts, flashed: flashedOf(fleet) };
  }

  async rollouts(): Promise<readonly RolloutView[]> {
    const views = new Map<string, RolloutView>();
    const rollouts: RolloutView[] = [];
    const list = await this.#store.list();
    for (const rollout of list) {
      const key = `${rollout.id} ${rollout.step} ${rollout.isKept}`;
      const view = this.#ended.get(key) ?? (await this.#view(rollout));
      views.set(key, view);
      rollouts.push(
        isInForce(rollout) ? withLeftOut(view, await this.#catchUp.leftOut(rollout, list)) : view,
      );
    }
    this.#ended = new Map([...views].filter(([, view]) => !isOpen(view)));
    return rollouts;
  }

  async addRelease(file: Uint8Array): Promise<KeptRelease> {
    const release = await this.#tools.read(file);
    const fleet = this.#host.queries.devices({ withoutMetrics: true });
    const kept = await this.#releases(fleet);
    if (kept.some(({ id }) => id === release.id)) return release;
    const keyId = keyIdOf(release.key);
    // Before a stranger's file is stored, or an earlier release is compiled.
    must(
      fleet.some(({ firmware }) => firmware?.keyId === keyId),
      `No device trusts the key ${keyId} that signed this release. Sign it with the key that they trust, ` +
        "or flash them once with --trust.",
    );
    must(
      !kept.some(({ name, sequence }) => name === release.name && sequence === release.sequence),
      `Another release of ${release.name} already has the sequence number ${release.sequence}; build this one again.`,
    );
    // A release has images for many boards, and a newer one may name boards that this gateway does not know.
    const present = new Set(fleet.map(({ board }) => board));
    // One build's images are checked now. The others are checked when they are sent.
    const revision = release.needs?.[0]?.revision;
    await Promise.all(
      release.boards
        .filter((board) => present.has(board))
        .map((board) => this.#tools.prepare(file, board, revision)),
    );
    if (kept.length >= RELEASES_MAX) {
      const named = (await this.#store.list()).map((rollout) => rollout.release);
      const unused = kept.findLast(({ id, devices }) => devices === 0 && !named.includes(id));
      must(
        unused !== undefined,
        `A site keeps at most ${RELEASES_MAX} releases, and all are in use: update the devices with older releases first.`,
      );
      await this.#store.removeRelease(unused.id);
    }
    await this.#store.putRelease(release, file);
    // Some boards may run this release already, and can now get a difference from it.
    this.#transfers.clear();
    return release;
  }

  async inspectRelease(id: string): Promise<ReleaseInspection> {
    const { inspect } = this.#tools;
    const kept = (await this.#store.releases()).map((release) => release.id);
    for (const one of this.#inspections.keys()) if (!kept.includes(one)) this.#inspections.delete(one);
    if (inspect === undefined || !kept.includes(id))
      throw new TardigradeError(
        "NOT_FOUND",
        `There is no release "${id.slice(0, 40)}" to inspect here; \`tardi rollout\` lists them.`,
      );
    const inspection = this.#inspections.get(id) ?? this.#store.file(id).then(inspect);
    this.#inspections.set(id, inspection);
    inspection.catch(() => this.#inspections.delete(id));
    return inspection;
  }

  async planRollout(request: RolloutRequest): Promise<RolloutPlan> {
    const { view, takers, policy } = await this.#plan(request);
    const list = await this.#store.list();
    const others = list.filter((one) => one.catchesUp === undefined && !isRepeated(one, request, policy));
    const ids = takers.map(({ unit }) => unit.id);
    const isOnlyKept = request.keep === true && takers.length + view.leftOut === 0;
    const { refusal: own, ...rest } = view;
    const why = (isOnlyKept ? undefined : own) ?? (await this.#whyTaken(ids, others));
    if (why !== undefined) return { ...rest, refusal: why };
    const sent = findingsOf(await this.#transfers.notes(request.release, takers));
    return { ...rest, findings: [...rest.findings, ...sent] };
  }

  async startRollout(request: RolloutRequest, by: string): Promise<RolloutView> {
    const { force, revision, ignoreHolds, keep } = request;
    const same = await this.#repeated(request, by);
    if (same !== undefined) return this.#view(same);
    const { view, takers, isUnfit, leftOut, policy, release, kept } = await this.#plan(request);
    const { firmware, target } = view;
    const isInstalled = takers.length + view.leftOut === 0;
    if (view.refusal !== undefined && !(isInstalled && keep)) {
      must(isInstalled || isUnfit, view.refusal);
      throw refusal(isInstalled ? "ALREADY_INSTALLED" : "NO_DEVICE_FITS", view.refusal);
    }
    const units = takers.map(({ unit }) => unit);
    const { devices, ends } = wavesOf(
      takers.map((one) => ({ ...one.unit, ...(one.revision !== undefined && { revision: one.revision }) })),
      policy,
    );
    const [plan, nowMs] = [newId(this.#host.random), this.#host.clock.wallMs()];
    const notes: PlanNotes = {
      leftOut,
      revisions: takers.flatMap(({ unit, revision: chosen }) =>
        chosen === undefined || unit.revision !== undefined ? [] : [[unit.id, chosen] as const],
      ),
    };
    return this.#add(devices, notes, {
      release: release.id,
      sequence: release.sequence,
      ...(release.bringsFirmware && { bringsFirmware: true }),
      firmware,
      target,
      by,
      policy,
      ends,
      comparison: await this.#comparison(release, kept, units),
      plan,
      state: isInstalled ? "done" : "updating",
      wave: 0,
      step: 0,
      startedMs: nowMs,
      sinceMs: nowMs,
      ...(force && { force }),
      ...(revision !== undefined && { revision }),
      ...(ignoreHolds && { ignoresHolds: true }),
      ...(keep && { isKept: true }),
    });
  }

  async steerRollout(
    id: number,
    action: RolloutAction,
    by: string,
    options: SteerOptions = {},
  ): Promise<RolloutView> {
    const changed = await this.#store.changeList(async (all) => {
      // The devices that are catching up go back with the others.
      const list = await this.#catchUp.joined(
        all,
        ({ catchesUp }) => action === "revert" && catchesUp === id,
      );
      const rollout = list.find((one) => one.id === id);
      if (rollout === undefined) throw notFound(id, list);
      if (action === "revert") await this.#mustBeLatest(rollout, list);
      const next = steered(rollout, action, { ...options, by, nowMs: this.#host.clock.wallMs() });
      const isReopened = isOpen(next) && !isOpen(rollout);
      return listWith(isReopened ? await this.#freed(await this.#store.devices(rollout), list) : list, next);
    });
    return this.#view(changed.find((one) => one.id === id) as Rollout);
  }

  /** A board returns only from the release that it runs, so a revert cannot reach one that has been updated since. */
  async #mustBeLatest(rollout: Rollout, list: readonly Rollout[]): Promise<void> {
    if (isOpen(rollout)) return;
    for (const [device, { phase }] of await this.#store.reports(rollout)) {
      const { app, version, firmware } = this.#host.queries.device(device) ?? {};
      if (phase !== "updated" || (firmware?.sequence ?? 0) <= rollout.sequence) continue;
      const later = list.find(({ sequence }) => sequence === firmware?.sequence);
      throw requestError(
        `Rollout ${rollout.id} cannot be reverted, because ${device} runs ${app} ${version} by now. ` +
          (later ? `Revert rollout ${later.id} first.` : "Roll out a new release instead."),
      );
    }
  }

  /** A request that is under way starts nothing new, but it can add `ignoreHolds` and `keep`. */
  async #repeated(request: RolloutRequest, by: string): Promise<Rollout | undefined> {
    const policy = checkedPolicy(request);
    const isSame = (one: Rollout): boolean => isRepeated(one, request, policy);
    const list = await this.#store.changeList(async (all) => {
      const same = all.find(isSame);
      if (same === undefined || same.state === "reverting") return all;
      const nowMs = this.#host.clock.wallMs();
      const next = request.ignoreHolds ? steered(same, "resume", { by, nowMs, ignoreHolds: true }) : same;
      return listWith(all, request.keep ? { ...next, isKept: true } : next);
    });
    return list.find(isSame);
  }

  async #plan(request: RolloutRequest): Promise<Planned> {
    const { release: id, force = false, skipUnfit, revision } = request;
    const [policy, target] = [checkedPolicy(request), targetOf(request)];
    const kept = await this.#store.releases();
    const release = kept.find((one) => one.id === id);
    must(
      release !== undefined,
      `There is no release "${id.slice(0, 40)}" here; \`tardi rollout\` lists them.`,
    );
    const firmware = `${release.name} ${release.version}`;
    const revisions = release.needs?.flatMap((build) => build.revision ?? []) ?? [];
    must(
      revision === undefined || revisions.includes(revision),
      `${firmware} has no build for that revision. ${revisions.length > 0 ? `It has ${revisions.join(", ")}.` : "Its app has no revisions."}`,
    );
    const devices = this.#devicesOf(target);
    const units = unitsOf(this.#host, devices, release);
    const terms = {
      failed: (await this.#store.list()).find((one) => one.firmware === firmware && hasFailed(one)),
      release,
      kept,
      target,
      force,
      skipUnfit,
      ...(revision !== undefined && { revision }),
    };
    const plan = planOf(units, terms);
    if (policy.metric !== undefined && plan.view.refusal === undefined) {
      const metrics = new Set(plan.takers.flatMap(({ unit }) => unit.metrics.map(({ name }) => name)));
      must(
        metrics.has(policy.metric.name),
        `${target} has no such metric. Its metrics are: ${[...metrics].join(", ")}.`,
      );
    }
    return { ...plan, policy, release, kept };
  }

  async #comparison(
    release: KeptRelease,
    kept: readonly KeptRelease[],
    devices: readonly DeviceSummary[],
  ): Promise<RolloutView["comparison"]> {
    const count = (one: KeptRelease) => devices.filter((device) => runs(device, one)).length;
    const [usual] = kept.filter(count).sort((a, b) => count(b) - count(a));
    if (usual === undefined || this.#tools.changes === undefined) return undefined;
    const [before, after] = await Promise.all([this.#store.file(usual.id), this.#store.file(release.id)]);
    // An app that is too tangled to inspect may still be rolled out.
    const changes = await this.#tools.changes({ before, after }).catch((error: unknown) => {
      if (isTardigradeError(error) && error.code === "TIMED_OUT")
        return ["took too long to compare; `tardi inspect OLD.wasm NEW.wasm` lists the differences"];
      this.#host.logger.warn(`${release.name} ${release.version} could not be compared: ${messageOf(error)}`);
      return ["could not be compared; the gateway's log says why"];
    });
    return { before: `${usual.name} ${usual.version}`, changes };
  }

  async #add(devices: readonly string[], notes: PlanNotes, fresh: Omit<Rollout, "id">): Promise<RolloutView> {
    const { plan, target, release } = fresh;
    const changed = await this.#store.changeList(async (all) => {
      const list = (await this.#freed(devices, all)).map((one) =>
        one.target === target ? unkept(one) : one,
      );
      const own = list.filter(({ catchesUp }) => catchesUp === undefined);
      // If the tag only gets to keep what it has, a revert should still reach the devices of the last rollout.
      const last = own.find((one) => one.target === target);
      if (devices.length === 0 && last?.release === release && last.state === "done")
        return listWith(list, { ...last, isKept: true });
      const isNeeded = (one: Rollout): boolean =>
        isOpen(one) || one.isKept === true || list.some((late) => late.catchesUp === one.id && isOpen(late));
      const oldest = own.length < ROLLOUTS_MAX ? undefined : own.findLast((one) => !isNeeded(one));
      must(
        own.length < ROLLOUTS_MAX || oldest !== undefined,
        `${ROLLOUTS_MAX} rollouts are already under way or kept. Wait for one to finish, or run \`tardi rollout unkeep\`.`,
      );
      await this.#store.putPlan(plan, devices);
      const added = { ...fresh, ...(await this.#store.putNotes(plan, notes)), id: nextIdOf(list) };
      return [
        added,
        ...list.filter((one) => oldest === undefined || ![one.id, one.catchesUp].includes(oldest.id)),
      ];
    });
    return this.#view(changed.find((one) => one.target === target && one.catchesUp === undefined) as Rollout);
  }

  /** Returns the list in which no open rollout has one of these devices. A catch-up gives way to a person's request. */
  async #freed(devices: readonly string[], all: readonly Rollout[]): Promise<readonly Rollout[]> {
    const list = await this.#catchUp.joined(
      all,
      async (late) => (await this.#whyTaken(devices, [late])) !== undefined,
    );
    const why = await this.#whyTaken(devices, list);
    if (why !== undefined) throw requestError(why);
    return list;
  }

  async #whyTaken(devices: readonly string[], list: readonly Rollout[]): Promise<string | undefined> {
    const wanted = new Set(devices);
    for (const other of list.filter(isOpen)) {
      const taken = (await this.#store.devices(other)).find((device) => wanted.has(device));
      if (taken !== undefined)
        return `${taken} is in rollout ${other.id}, which is ${other.state}. Wait for that rollout to finish${other.state === "reverting" ? "" : ", or revert it"}.`;
    }
    return undefined;
  }

  #devicesOf(target: string): readonly DeviceSummary[] {
    const { projection, queries } = this.#host;
    const devices = (isGroup(target) ? devicesWith(projection, tagOf(target)) : [target]).flatMap(
      (id) => queries.device(id) ?? [],
    );
    if (devices.length > 0) return devices;
    throw new TardigradeError(
      "DEVICE_UNKNOWN",
      `There is no device "${target.slice(0, 40)}"; to update a group, write tag:NAME.`,
    );
  }

  async #releases(fleet: readonly DeviceSummary[]): Promise<FirmwareView["releases"]> {
    return (await this.#store.releases()).map((release) => ({
      ...release,
      devices: fleet.filter((device) => runs(device, release)).length,
    }));
  }

  async #view(rollout: Rollout): Promise<RolloutView> {
    const [devices, reports, { leftOut }] = await Promise.all([
      this.#store.devices(rollout),
      this.#store.reports(rollout),
      this.#store.notes(rollout),
    ]);
    const view = viewOf(rollout, { devices, reports, nowMs: this.#host.clock.wallMs() });
    return withLeftOut(view, stillLeftOut(leftOut, devices));
  }
}

/** A person's revert keeps no reason but their name. */
function hasFailed({ state, reason = "" }: Rollout): boolean {
  return state === "reverted" && !reason.startsWith("Reverted by ");
}

function notFound(id: number, list: readonly Rollout[]): TardigradeError {
  const mayHaveJoined = list.some((kept) => kept.id < id && id <= (kept.lastCatchUp ?? 0));
  const hint = mayHaveJoined ? " A catch-up becomes part of its kept rollout when it ends." : "";
  return new TardigradeError("NOT_FOUND", `There is no rollout ${id}; \`tardi rollout\` lists them.${hint}`);
}

function targetOf({ target }: RolloutRequest): string {
  return isGroup(target) ? `tag:${tagOf(target)}` : target.trim().toLowerCase();
}

function checkedPolicy(request: RolloutRequest): RolloutPolicy {
  must(
    request.keep !== true || isGroup(request.target),
    "Only a tag can keep a release. Write tag:NAME, or leave out --keep.",
  );
  return policyOf(request);
}

function isRepeated(rollout: Rollout, request: RolloutRequest, policy: RolloutPolicy): boolean {
  const { release, target, catchesUp } = rollout;
  const isSame = release === request.release && target === targetOf(request) && catchesUp === undefined;
  return isSame && isOpen(rollout) && JSON.stringify(rollout.policy) === JSON.stringify(policy);
}
