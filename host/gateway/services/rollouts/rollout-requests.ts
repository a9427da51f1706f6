/** What people ask of releases and rollouts. It changes the store only; the drivers see that. */

import { TardigradeError } from "../../../../protocols/error.ts";
import { keyIdOf } from "../../../../protocols/manifest.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import {
  type FirmwareView,
  isOpen,
  type KeptRelease,
  type ReleaseInspection,
  type ReleaseTools,
  type RolloutAction,
  type RolloutRequest,
  type RolloutService,
  type RolloutView,
} from "../../../model/service/rollouts.ts";
import { isGroup, tagOf } from "../../../model/tags.ts";
import { LARGE_TABLES_VERSION } from "../../data/copies/versions.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { newId } from "../../feature-api/neighbours.ts";
import { devicesWith } from "../groups/groups.ts";
import { isDowngrade, planOf, runs, whyAsk, whyNot } from "./plan.ts";
import { must, policyOf } from "./policy.ts";
import type { Rollout } from "./records.ts";
import { refusal } from "./refusals.ts";
import type { RolloutStore } from "./rollout-store.ts";
import { steered } from "./saga.ts";
import { viewOf } from "./view.ts";

/** Beyond it the oldest goes that no device runs and no rollout names. */
export const RELEASES_MAX = 64;
/** Beyond it the oldest goes that has ended. */
export const ROLLOUTS_MAX = 20;

export class RolloutRequests implements RolloutService {
  readonly #host: GatewayHost;
  readonly #store: RolloutStore;
  readonly #tools: ReleaseTools;
  /** Views of ended rollouts, by id and step: their reports need not be read again. */
  #ended = new Map<string, RolloutView>();
  /** By release: its file never changes. */
  readonly #inspections = new Map<string, Promise<ReleaseInspection>>();

  constructor(host: GatewayHost, store: RolloutStore, tools: ReleaseTools) {
    this.#host = host;
    this.#store = store;
    this.#tools = tools;
  }

  async firmware(): Promise<FirmwareView> {
    const views = new Map<string, RolloutView>();
    for (const rollout of await this.#store.list()) {
      const key = `${rollout.id} ${rollout.step}`;
      views.set(key, this.#ended.get(key) ?? (await this.#view(rollout)));
    }
    this.#ended = new Map([...views].filter(([, view]) => !isOpen(view)));
    return { releases: await this.#releases(), rollouts: [...views.values()] };
  }

  async addRelease(file: Uint8Array): Promise<KeptRelease> {
    const release = await this.#tools.read(file);
    const kept = await this.#releases();
    if (kept.some(({ id }) => id === release.id)) return release;
    const keyId = keyIdOf(release.key);
    // Before a stranger's file reaches the compiler.
    must(
      this.#host.queries.devices().some(({ firmware }) => firmware?.keyId === keyId),
      `No device trusts the key ${keyId} that signed this release. Sign it with the key that they trust, ` +
        "or flash them once with --trust.",
    );
    must(
      !kept.some(({ name, sequence }) => name === release.name && sequence === release.sequence),
      `Another release of ${release.name} already has the sequence number ${release.sequence}; build this one again.`,
    );
    // A release has images for many boards, and a newer one may name boards that this gateway does not know.
    const present = new Set(this.#host.queries.devices().map(({ board }) => board));
    await Promise.all(
      release.boards
        .filter((board) => present.has(board))
        .map((board) => this.#tools.prepare(file, board, release.needs?.[0]?.revision)),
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

  async startRollout(
    { release: id, target: typed, force, ...given }: RolloutRequest,
    by: string,
  ): Promise<RolloutView> {
    const policy = policyOf(given);
    const target = isGroup(typed) ? `tag:${tagOf(typed)}` : typed.trim().toLowerCase();
    const same = (await this.#store.list()).find(
      (one) => isOpen(one) && one.release === id && one.target === target,
    );
    if (same !== undefined && JSON.stringify(same.policy) === JSON.stringify(policy)) return this.#view(same);
    const kept = await this.#store.releases();
    const release = kept.find((one) => one.id === id);
    must(
      release !== undefined,
      `There is no release "${id.slice(0, 40)}" here; \`tardi rollout\` lists them.`,
    );
    const firmware = `${release.name} ${release.version}`;
    const devices = this.#devicesOf(target).filter((device) => !runs(device, release));
    if (devices.length === 0) throw refusal("ALREADY_INSTALLED", `${target} runs ${firmware} already.`);
    must(
      !release.needsLargeTablesOn ||
        (this.#host.copies?.siteVersion ?? LARGE_TABLES_VERSION) >= LARGE_TABLES_VERSION,
      `${firmware} has more metrics, settings or commands than an older node of this site can read. Update all nodes first.`,
    );
    const unfit = devices.flatMap((device) => {
      const why = whyNot(device, release) ?? (force === true ? undefined : whyAsk(device, release, kept));
      return why === undefined ? [] : `${device.id} ${why}.`;
    });
    must(
      unfit.length === 0,
      `${unfit[0]}${unfit.length > 1 ? ` ${unfit.length - 1} more devices cannot be updated either.` : ""}`,
    );
    const metrics = new Set(devices.flatMap((device) => device.metrics.map(({ name }) => name)));
    must(
      policy.metric === undefined || metrics.has(policy.metric.name),
      `${target} has no such metric. Its metrics are: ${[...metrics].join(", ")}.`,
    );
    const { devices: order, ends } = planOf(devices, policy.waves);
    const newer = force === true ? undefined : devices.find((device) => isDowngrade(device, release));
    if (newer !== undefined) await this.#checkDowngrade(newer, release);
    const compared = await this.#comparison(release, kept, devices);
    const comparison =
      newer === undefined
        ? compared
        : {
            before: compared?.before ?? `${newer.app} ${newer.version}`,
            changes: [
              `is a downgrade for ${newer.id}, which runs ${newer.version}`,
              ...(compared?.changes ?? []),
            ],
          };
    const nowMs = this.#host.clock.wallMs();
    return this.#add(order, {
      ...{ release: id, sequence: release.sequence, firmware, target, by, policy, ends, comparison },
      ...{
        plan: newId(this.#host.random),
        state: "updating",
        wave: 0,
        step: 0,
        startedMs: nowMs,
        sinceMs: nowMs,
      },
    });
  }

  async steerRollout(id: number, action: RolloutAction, by: string): Promise<RolloutView> {
    const changed = await this.#store.changeList(async (list) => {
      const rollout = list.find((one) => one.id === id);
      if (rollout === undefined)
        throw new TardigradeError("NOT_FOUND", `There is no rollout ${id}; \`tardi rollout\` lists them.`);
      const next = steered(rollout, action, { by, nowMs: this.#host.clock.wallMs() });
      if (!isOpen(rollout)) await this.#mustBeFree(await this.#store.devices(rollout), list);
      return list.with(list.indexOf(rollout), next);
    });
    return this.#view(changed.find((one) => one.id === id) as Rollout);
  }

  /** Version 0.2.0 installed a lower version without `force`, so its projects get only a warning. */
  async #checkDowngrade({ id, version }: DeviceSummary, release: KeptRelease): Promise<void> {
    const isStrict = await this.#tools.isStrict?.(await this.#store.file(release.id));
    const problem = `${id} runs ${version}, and ${release.version} is a lower version`;
    must(isStrict !== true, `${problem}: add --force to install it anyway.`);
    this.#host.logger.warn("a rollout to a lower version was requested", { device: id, problem });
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
    const changes = await this.#tools
      .changes({ before, after })
      .catch(() => ["could not be inspected; `tardi inspect` on both files says why"]);
    return { before: `${usual.name} ${usual.version}`, changes };
  }

  async #add(devices: readonly string[], fresh: Omit<Rollout, "id">): Promise<RolloutView> {
    let oldest: Rollout | undefined;
    const [added] = await this.#store.changeList(async (list) => {
      await this.#mustBeFree(devices, list);
      must(
        list.filter(isOpen).length < ROLLOUTS_MAX,
        `${ROLLOUTS_MAX} rollouts are already under way; wait for one to finish.`,
      );
      oldest = list.length < ROLLOUTS_MAX ? undefined : list.findLast((one) => !isOpen(one));
      await this.#store.putPlan(fresh.plan, devices);
      return [{ ...fresh, id: (list[0]?.id ?? 0) + 1 }, ...list.filter((one) => one !== oldest)];
    });
    // Thousands of writes, for which nobody should wait; what a crash leaves of them does no harm.
    if (oldest !== undefined) this.#store.removeRollout(oldest).catch(() => undefined);
    return this.#view(added as Rollout);
  }

  async #mustBeFree(devices: readonly string[], list: readonly Rollout[]): Promise<void> {
    const wanted = new Set(devices);
    for (const other of list.filter(isOpen)) {
      const taken = (await this.#store.devices(other)).find((device) => wanted.has(device));
      must(
        taken === undefined,
        `${taken} is in rollout ${other.id}, which is ${other.state}. Wait for that rollout to finish, or revert it.`,
      );
    }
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

  async #releases(): Promise<FirmwareView["releases"]> {
    const fleet = this.#host.queries.devices();
    return (await this.#store.releases()).map((release) => ({
      ...release,
      devices: fleet.filter((device) => runs(device, release)).length,
    }));
  }

  async #view(rollout: Rollout): Promise<RolloutView> {
    const [devices, reports] = await Promise.all([
      this.#store.devices(rollout),
      this.#store.reports(rollout),
    ]);
    return viewOf(rollout, { devices, reports, nowMs: this.#host.clock.wallMs() });
  }
}
