/**
 * A setting for all devices of a group or for none, by two-phase commit. A device's participant is the
 * gateway that serves it at that moment: it votes yes for one that is online and has such a setting, and
 * commits by making it desired, on two disks. One more participant is the site's turn: the next change waits
 * until this has ended.
 *
 * A step carries only the id, and reads in the store what is to be done. So one that comes late, or from a
 * coordinator that has been replaced, cannot undo a later change.
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { nearest } from "../../../../protocols/nearest.ts";
import { FolderStore } from "../../../cluster/records/folder-store.ts";
import type { Store } from "../../../cluster/records/store.ts";
import { problemOf } from "../../../model/outside-values.ts";
import { codeOf } from "../../../model/ports.ts";
import type { ApplyReport, ApplyRequest } from "../../../model/service/apply.ts";
import { tagOf } from "../../../model/tags.ts";
import { numberHint } from "../../../model/wording/hints.ts";
import { Coordinator } from "../../../transactions/coordinator.ts";
import { ID, type Reply, type Request, reasonOf } from "../../../transactions/messages.ts";
import type { Transaction } from "../../../transactions/transaction.ts";
import { refusalOf } from "../../control/outputs/refusals.ts";
import { desiredKeysMax } from "../../data/state/app-states.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { Neighbours } from "../../feature-api/neighbours.ts";
import { devicesWith } from "../groups/groups.ts";

/** Their names fit one value of the store. */
export const DEVICES_MAX = 1_000;
/** Longer than a takeover. */
const VOTE_MS = 25_000;
/** Between two failures a device may have an owner for only a second or two. */
const RETRY_MS_MAX = 500;
const DAY_MS = 86_400_000;
/** Its key has the id of the transaction whose turn it is, or was last. No device has a space in its name. */
const TURN = "the site";

type Desired = ApplyRequest["desired"];

export async function openGroupTransactions(
  host: GatewayHost,
  where: Store | string,
): Promise<GroupTransactions> {
  const { disk, clock, random } = host;
  return new GroupTransactions(
    host,
    typeof where === "string" ? await FolderStore.open({ disk, clock, random, folder: where }) : where,
  );
}

export class GroupTransactions {
  readonly #host: GatewayHost;
  readonly #store: Store;
  readonly #neighbours: Neighbours;
  readonly #coordinator: Coordinator;
  readonly #reads = new Map<string, Promise<Transaction | undefined>>();
  /**
   * Devices that could not take a committed change, with the version of their desired shadow at that time.
   */
  readonly #lacking = new Map<string, number>();
  #isRecovered = false;

  constructor(host: GatewayHost, store: Store) {
    this.#host = host;
    this.#store = store;
    this.#neighbours = new Neighbours(host);
    // A call waits in line at Neighbours, which has its own time-out.
    this.#coordinator = new Coordinator(host, {
      store,
      keepMs: DAY_MS,
      callMs: 120_000,
      retryMsMax: RETRY_MS_MAX,
      send: (to, request) => this.#send(to, request),
    });
  }

  async apply(tag: string, { desired, id }: ApplyRequest): Promise<ApplyReport> {
    checkRequest(desired, id);
    const before = id === undefined ? undefined : await this.#coordinator.get(id);
    // Asked again, it is about the devices of then.
    const branches =
      before?.branches ??
      [TURN, ...devicesWith(this.#host.projection, tagOf(tag))].map((participant) => ({ participant }));
    const devices = branches.length - 1;
    if (devices > DEVICES_MAX)
      throw requestError(
        `One change can apply to at most ${DEVICES_MAX} devices, not ${devices}: split the group.`,
      );
    const done = await this.#coordinator.twoPhase(branches, {
      data: { tag: tagOf(tag), desired },
      timeoutMs: VOTE_MS,
      ...(id && { id }),
    });
    return {
      id: done.id,
      devices,
      state: done.state as ApplyReport["state"],
      ...(done.reason && { reason: done.reason }),
    };
  }

  /** In a shared store, one that is undecided and still in time may have a living coordinator. */
  async recover(): Promise<void> {
    const last = this.#isRecovered
      ? await this.#coordinator.get((await this.#store.get(TURN)) ?? "")
      : undefined;
    const open = this.#isRecovered ? [last ?? []].flat() : await this.#coordinator.unfinished();
    this.#isRecovered = true;
    const isAlone = this.#store instanceof FolderStore;
    for (const { id, state, isEnded, deadlineMs } of open)
      if (!isEnded && (isAlone || state !== "running" || deadlineMs < this.#host.clock.wallMs()))
        this.#coordinator.resume(id).catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  /** Votes, or commits. A no is SHADOW_INVALID. */
  async step(device: string, id: string): Promise<void> {
    const { ownership, queries, copies, monitor } = this.#host;
    ownership.mustServe(device);
    // Before the store is asked: a change that comes between makes the write fail.
    const { version } = queries.shadow(device);
    const transaction = await this.#read(id);
    if (
      transaction === undefined ||
      transaction.isEnded ||
      !transaction.branches.some(({ participant }) => participant === device)
    )
      return;
    const { desired } = transaction.data as Pick<ApplyRequest, "desired">;
    if (transaction.state === "running") return this.#vote(device, desired);
    if (transaction.state === "aborted") return;
    monitor.clear(`apply ${device}`);
    await queries
      .setDesired(device, desired, { ifVersion: version, by: `the change ${id}` })
      .catch((error: unknown) => {
        if (codeOf(error) !== "SHADOW_INVALID") throw error;
        // Other firmware since its vote. It can never take this, and must not hold up every later change.
        const message = `${device} did not get the change ${id}, because the device has changed since it was checked. ${reasonOf(error)}`;
        this.#lacking.set(device, queries.shadow(device).version);
        monitor.raise(`apply ${device}`, { code: "SHADOW_INVALID", message });
      });
    if (copies !== undefined) await new Promise<void>((resolve) => copies.whenMirrored(resolve));
  }

  /** Ends the alert of a device that has been removed or given a later setting, on whichever node. */
  reviewAlerts(): void {
    const { queries, monitor } = this.#host;
    for (const [device, version] of this.#lacking) {
      if (this.#host.row(device)?.isRemoved !== true && queries.shadow(device).version === version) continue;
      this.#lacking.delete(device);
      monitor.clear(`apply ${device}`);
    }
  }

  /** Steps that went to a gateway which has died need not wait for their timeout. */
  ownersChanged(): void {
    this.#neighbours.repeat();
  }

  async close(): Promise<void> {
    this.#coordinator.close();
    this.#neighbours.close();
    if (this.#store instanceof FolderStore) await this.#store.close();
  }

  /** One read for the steps of a moment, begun after all of them. */
  #read(id: string): Promise<Transaction | undefined> {
    const read =
      this.#reads.get(id) ??
      new Promise<void>((resolve) => this.#host.clock.alarm(0, resolve)).then(() => {
        this.#reads.delete(id);
        return this.#coordinator.get(id);
      });
    this.#reads.set(id, read);
    return read;
  }

  async #send(device: string, request: Request): Promise<Reply> {
    const state = request.type === "decide" ? request.decision : "prepared";
    if (device === TURN) return state === "prepared" ? this.#takeTurn(request.id) : { state };
    if (state === "aborted") return { state };
    const gateway = this.#host.ownership.servedBy(device);
    try {
      if (gateway === undefined) await this.step(device, request.id);
      else
        await this.#neighbours.ask({
          verb: "config/step",
          device,
          gateway,
          request: { id: request.id },
          timeoutMs: 0,
          isRepeatable: true,
        });
      return { state };
    } catch (error) {
      if (state === "prepared" && codeOf(error) === "SHADOW_INVALID")
        return { state: "aborted", reason: reasonOf(error) };
      throw error;
    }
  }

  async #takeTurn(id: string): Promise<Reply> {
    const holder = await this.#store.get(TURN);
    const before = holder === undefined || holder === id ? undefined : await this.#coordinator.get(holder);
    const isFree = before === undefined || before.isEnded === true || before.state === "aborted";
    if (isFree && (await this.#store.swap(TURN, holder, id))) return { state: "prepared" };
    throw new TardigradeError(
      "QUEUE_FULL",
      "an earlier change has not reached all of its devices yet; try again.",
    );
  }

  #vote(device: string, wanted: Desired): void {
    const { presence, queries } = this.#host;
    const no = (why: string): TardigradeError => new TardigradeError("SHADOW_INVALID", why);
    if (presence(device) === "offline")
      throw no("it is offline. Bring it back online, or remove it from the group.");
    if (presence(device) === "unknown")
      throw new TardigradeError("TIMED_OUT", "it has sent nothing since its gateway started.");
    const { desired, reported, readOnly = [] } = queries.shadow(device);
    const row = this.#host.row(device);
    if (row?.stopped)
      throw no("its app is stopped. Send it the command restart-app, or remove it from the group.");
    const settings = Object.keys(reported).filter((key) => !readOnly.includes(key));
    for (const [key, value] of Object.entries(wanted)) {
      const refusal = row && refusalOf(this.#host.meanings, row, key, value);
      if (refusal) throw no(`its ${refusal}`);
      const near = nearest(key, settings);
      if (!settings.includes(key))
        throw no(
          `it has no setting "${key}"; ${near ? `did you mean "${near}"?` : `its settings are: ${settings.join(", ") || "none"}.`}`,
        );
      if (typeof value !== typeof reported[key])
        throw no(
          `its "${key}" is a ${typeof reported[key]}, not ${JSON.stringify(value)}.${typeof value === "string" ? numberHint(key, value) : ""}`,
        );
    }
    if (Object.keys({ ...desired, ...wanted }).length > desiredKeysMax(row))
      throw no("its shadow is full; remove desired keys that it does not report.");
  }
}

function checkRequest(desired: Desired, id: string | undefined): void {
  if (id !== undefined && !ID.test(id))
    throw requestError("An id must have 1 to 128 letters, digits or the characters _.:-");
  if (Object.keys(desired).length === 0)
    throw requestError("Give a setting and its value, such as fanOnC=27");
  for (const [key, value] of Object.entries(desired)) {
    const problem =
      value === null ? "needs a value; to remove a setting, use `tardi shadow set`" : problemOf(key, value);
    if (problem !== undefined) throw requestError(`"${key.slice(0, 40)}" ${problem}.`);
  }
}
