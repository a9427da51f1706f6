/**
 * Shadows: what a device should be (desired), what it says it is (reported), and the difference. A change of
 * desired is in the log before it is sent; it is sent whole, after each hello and each change, and again
 * until the device reports its version. In a site with copies changes merge by key (desired-replica.ts).
 *
 * A node that catches up passes through every earlier desired value, so it sends only its own changes.
 */

import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import { encodeMessage } from "../../../../protocols/message.ts";
import type { Message, Shadow, Value } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import { FIRST_VERSION } from "../../copies/versions.ts";
import type { LogAppender } from "../../ingest/log-appender.ts";
import { type Patch, problemOf } from "../../outside-values.ts";
import type { Applied } from "../../state/apply-message.ts";
import {
  contentOf,
  type DesiredKeys,
  fitKeys,
  mergeKeys,
  NO_KEYS,
  newcomerNode,
  writeKeys,
} from "../../state/desired-keys.ts";
import {
  conflictsOf,
  isMergeDue,
  isVersionAmbiguous,
  isVersionPartial,
  keysOf,
  writeWhole,
} from "../../state/desired-replica.ts";
import type { DeviceRow, Reported } from "../../state/device-row.ts";
import { entriesOf } from "../../state/device-row.ts";
import { numberHint, textHint } from "../commands/command-arguments.ts";
import type { Answering, GatewayHost } from "../feature.ts";
import { lockedStatesOf, refusalOf } from "./refusals.ts";
import type { ShadowService, ShadowView } from "./types.ts";

/** Desired is sent again after this long without the device reporting it. */
export const REPEAT_MS = 5000;
/** A stamp in a message: key, head, 64 bits. */
const STAMP_BYTES = 10;

/** What other features can ask of the shadows. */
export interface Deliveries {
  /** A board that has restarted gets no desired values from before this gateway's start while `isHeld`. */
  holdWhile(isHeld: (row: DeviceRow) => boolean): void;
}

/** Shadows of a gateway's devices. */
export function shadows(host: GatewayHost): Answering<keyof ShadowService> {
  const { appender, clock, ownership, events, copies, projection } = host;
  const startedMs = clock.wallMs();
  const open = new Shadows({
    appender,
    clock,
    row: (device) => host.row(device),
    send: (device, message) => host.send(device, message),
    isOpen: (device) => host.session(device) !== undefined,
    isProxied: (device) => host.isProxied(device),
    readOnly: (row) => lockedStatesOf(host.meanings, row),
    applied: () => projection.applied,
    copies,
    serves: (device) => ownership.serves(device),
    node: () => {
      const isByKey = (copies?.siteVersion ?? FIRST_VERSION) > FIRST_VERSION;
      const gateway = isByKey ? ownership.state()?.gateway : undefined;
      return gateway === undefined || projection.runs.isJoined ? gateway : newcomerNode(gateway, startedMs);
    },
    versionFloor: () => (ownership.isShared ? sharedVersion(clock.wallMs()) : 0),
  });
  const withReadOnly = (shadow: ShadowView): ShadowView => {
    const readOnly = host.readOnly(shadow.device);
    return readOnly.length === 0 ? shadow : { ...shadow, readOnly };
  };
  const view = (device: string): ShadowView => withReadOnly(open.view(device));
  const changed = (applied: readonly Applied[]): void => {
    for (const { type, offset, row } of applied) {
      if (type === "replica") open.merge(row);
      if (type === "partial") open.reconcile(row.id);
      if (type !== "hello" && type !== "desired" && type !== "reported") continue;
      open.reconcile(row.id);
      if (type !== "hello") events.emit({ type: "shadow", offset, shadow: view(row.id) });
    }
  };
  /** Also for devices that are away, and after the site's last box was upgraded. */
  const mergeAll = (): void => {
    if (copies !== undefined) for (const row of projection.rows.values()) open.merge(row);
  };
  return {
    name: "shadows",
    service: open satisfies Deliveries,
    applied: changed,
    copied: changed,
    ownershipGained: mergeAll,
    tick: mergeAll,
    answers: {
      shadow: view,
      setDesired: async (device, patch, options) => {
        ownership.mustServe(device);
        const row = host.row(device);
        for (const [key, value] of Object.entries(patch)) {
          const refusal = row && value !== null && refusalOf(host.meanings, row, key, value);
          if (refusal) throw invalid(refusal, device);
        }
        return withReadOnly(await open.setDesired(device, patch, options));
      },
    },
    close: () => open.close(),
  };
}

export interface ShadowsOptions {
  readonly appender: LogAppender;
  readonly clock: Clock;
  readonly row: (device: string) => DeviceRow | undefined;
  readonly send: (device: string, message: Message) => void;
  /** True when the device has a session, so that sending makes sense. */
  readonly isOpen: (device: string) => boolean;
  /** False for boards, whose keys keep their types. */
  readonly isProxied: (device: string) => boolean;
  readonly readOnly: (row: DeviceRow) => readonly string[];
  /**
   * Versions are above it: where another gateway may have set the device's state meanwhile, sharedVersion()
   * of the wall clock, which this one has in common with it. 0 for one that is alone.
   */
  readonly versionFloor: () => number;
  /** Offset of the last record that the rows have. */
  readonly applied: () => number;
  readonly copies: { readonly hearsAll: boolean; readonly isCatchingUp: boolean } | undefined;
  readonly serves: (device: string) => boolean;
  /** This gateway's name where shadows merge by key; undefined where they are written whole. */
  readonly node: () => string | undefined;
}

interface Written extends Reported {
  readonly offset: number;
  readonly keys: DesiredKeys | undefined;
}

/** The keys of a device's last change, and of those before it that the device had not yet confirmed. */
interface Change {
  readonly version: number;
  readonly keys: readonly string[];
}

export class Shadows {
  readonly #options: ShadowsOptions;
  /** Desired that is in the log but perhaps not yet in the row; a further change builds on it. */
  readonly #written = new Map<string, Written>();
  /** Devices whose reported version is behind, and when desired was last sent to them. */
  readonly #behind = new Map<string, number>();
  /** The devices whose desired values were changed here since the start. */
  readonly #changed = new Map<string, Change>();
  #isHeld: (row: DeviceRow) => boolean = () => false;
  #timer: Dispose | undefined;

  constructor(options: ShadowsOptions) {
    this.#options = options;
  }

  holdWhile(isHeld: (row: DeviceRow) => boolean): void {
    this.#isHeld = isHeld;
  }

  view(device: string): ShadowView {
    const row = this.#row(device);
    const delta: Record<string, Value> = {};
    for (const [key, value] of Object.entries(row.desired.entries)) {
      if (row.reported.entries[key] !== value) delta[key] = value;
    }
    return {
      device,
      desired: row.desired.entries,
      reported: row.reported.entries,
      delta,
      version: row.desired.version,
      reportedVersion: row.reported.version,
      ...conflictsOf(row),
    };
  }

  /**
   * Resolves when the change is on disk. Rejects with SHADOW_INVALID, SHADOW_VERSION, DEVICE_UNKNOWN,
   * QUEUE_FULL.
   */
  async setDesired(
    device: string,
    patch: Patch,
    options: { readonly ifVersion?: number } = {},
  ): Promise<ShadowView> {
    const row = this.#row(device);
    const before = this.#pending(device) ?? row.desired;
    if (options.ifVersion !== undefined && options.ifVersion !== before.version) {
      throw new TardigradeError(
        "SHADOW_VERSION",
        `The shadow of ${device} has version ${before.version}, not ${options.ifVersion}; read it and try again.`,
        { context: { component: "shadows", device } },
      );
    }
    if (!this.#options.isProxied(device)) refuseOtherTypes(patch, row);
    const isOutdated = row.reported.version > before.version && !this.#options.isProxied(device);
    const written = this.#write(row, { ...(isOutdated && changedElsewhere(row)), ...patch });
    this.#noteChange(row, patch, written);
    await this.#options.appender.durable(written.offset);
    // The row may not have it yet.
    const { conflicts: _, ...view } = this.view(device);
    const { conflicts } = contentOf(written.keys ?? NO_KEYS);
    return { ...view, ...viewOf(written, row), ...(conflicts.length === 0 ? {} : { conflicts }) };
  }

  #noteChange({ id, reported }: DeviceRow, patch: Patch, { version, entries }: Written): void {
    const before = this.#changed.get(id);
    const unconfirmed = before !== undefined && before.version > reported.version ? before.keys : [];
    const keys = Object.keys(entries).filter((key) => Object.hasOwn(patch, key) || unconfirmed.includes(key));
    this.#changed.set(id, { version, keys });
  }

  /** Writes the merged shadow where that is due, and this gateway's to do. True until the row has it. */
  merge(row: DeviceRow): boolean {
    const { serves, node, copies } = this.#options;
    const isInPart = isVersionPartial(row);
    // Written anew, a whole shadow would replace what a gateway that is not heard has changed since.
    const needsVersion = (isVersionAmbiguous(row) || isInPart) && copies?.hearsAll === true;
    const isDue = needsVersion || ((isMergeDue(row) || isInPart) && node() !== undefined);
    if (!isDue || !serves(row.id) || copies?.isCatchingUp === true) return false;
    if (this.#pending(row.id) === undefined) tryToAppend(() => this.#write(row, {}));
    return true;
  }

  #write(row: DeviceRow, patch: Patch): Written {
    const { appender, versionFloor } = this.#options;
    const { id: device, desired, reported, replica, rivalVersion = 0, partialVersion = 0 } = row;
    const pending = this.#pending(device);
    const before = pending ?? desired;
    const used = [before.version, desired.version, reported.version, replica?.versionMax ?? 0, rivalVersion];
    const version = Math.max(...used, partialVersion, versionFloor()) + 1;
    const node = this.#options.node();
    let entries: Reported["entries"];
    let keys: DesiredKeys | undefined;
    if (node === undefined) entries = patched(before.entries, patch, device);
    else {
      const base = fitKeys(baseOf(row, pending), before.entries, version);
      entries = patched(contentOf(base).entries, patch, device);
      keys = writeKeys(base, patch, { node, version });
      appender.append({ type: "edit", edit: { replica: { ...keys, version } } }, { device });
    }
    const offset = appender.append({ type: "desired", shadow: messageOf({ version, entries }) }, { device });
    const written = { version, entries, keys, offset };
    this.#written.set(device, written);
    return written;
  }

  #pending(device: string): Written | undefined {
    const written = this.#written.get(device);
    if (written !== undefined && written.offset > this.#options.applied()) return written;
    this.#written.delete(device);
    return undefined;
  }

  /** After a hello, a change of desired, or a report of the device. */
  reconcile(device: string): void {
    const row = this.#options.row(device);
    // One side's shadow would undo the other's changes for a moment.
    if (row !== undefined && this.merge(row)) return;
    if (row === undefined || !this.#isBehind(row)) {
      this.#behind.delete(device);
      return;
    }
    if (row.desired.version > row.reported.version) this.#send(row);
    // Its report, or the record of its version, is most likely on its way.
    else if (!this.#behind.has(device)) this.#behind.set(device, this.#options.clock.monotonicMs());
    this.#arm();
  }

  /**
   * Also a board that has booted, whose one report of that may be lost; and in a site one that has a version
   * which no gateway knows, since the disk that had it died.
   */
  #isBehind({ id, desired, reported, isReportStale }: DeviceRow): boolean {
    if (desired.version > reported.version) return true;
    const isAhead = reported.version > desired.version && this.#options.copies !== undefined;
    return (isReportStale || isAhead) && desired.version > 0 && !this.#options.isProxied(id);
  }

  close(): void {
    this.#timer?.();
    this.#timer = undefined;
  }

  #send(row: DeviceRow): void {
    this.#behind.set(row.id, this.#options.clock.monotonicMs());
    if (!this.#options.isOpen(row.id)) return;
    const hasRestarted = row.isReportStale || row.reported.version === 0;
    const isOld = !this.#changed.has(row.id) || this.#pending(row.id) !== undefined;
    if (hasRestarted && isOld && this.#isHeld(row)) return;
    // The gateway that is not heard may know the device's version: its change is not to be undone.
    const isAhead = row.reported.version > row.desired.version;
    if (isAhead && this.#options.copies?.hearsAll !== true) return;
    const current = this.#options.copies?.isCatchingUp ? this.#ownChange(row) : messageOf(row.desired);
    if (current === undefined) return;
    // A value may have been desired before its state became read-only.
    const readOnly = this.#options.readOnly(row);
    const shadow = { ...current, entries: current.entries.filter(({ key }) => !readOnly.includes(key)) };
    // At or above the stamp of its record. A shadow of sixteen of the longest names and texts has no room for
    // it.
    const hasRoom = encodeMessage(shadow).length + STAMP_BYTES <= LIMITS.MESSAGE_BYTES_MAX;
    this.#options.send(row.id, hasRoom ? { ...shadow, hlc: this.#options.appender.lastStamp } : shadow);
  }

  /**
   * Returns what this node has changed, unless it or the device knows of a later change. If that is only a
   * part of the shadow, the log must say so first, so that the rest follows also after a crash or a takeover.
   */
  #ownChange(row: DeviceRow): Shadow | undefined {
    const { id, desired, reported } = row;
    const change = this.#changed.get(id);
    if (change?.version !== desired.version || reported.version > desired.version) return undefined;
    const whole = messageOf(desired);
    const entries = whole.entries.filter(({ key }) => change.keys.includes(key));
    if (entries.length === whole.entries.length || isVersionPartial(row)) return { ...whole, entries };
    const edit = { partialVersion: desired.version };
    tryToAppend(() => this.#options.appender.append({ type: "edit", edit }, { device: id }));
    return undefined;
  }

  #arm(): void {
    if (this.#timer !== undefined || this.#behind.size === 0) return;
    this.#timer = this.#options.clock.alarm(
      REPEAT_MS,
      () => {
        this.#timer = undefined;
        this.#repeat();
        this.#arm();
      },
      { background: true },
    );
  }

  #repeat(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [device, sentMs] of this.#behind) {
      const row = this.#options.row(device);
      if (row === undefined || !this.#isBehind(row)) this.#behind.delete(device);
      else if (nowMs - sentMs >= REPEAT_MS && !this.merge(row)) this.#send(row);
    }
  }

  #row(device: string): DeviceRow {
    const row = this.#options.row(device);
    if (row !== undefined) return row;
    throw new TardigradeError("DEVICE_UNKNOWN", `No device "${device}" has connected to this gateway.`, {
      context: { component: "shadows", device },
    });
  }
}

/** Ignores a full queue, because the next tick or repetition tries again. */
function tryToAppend(append: () => void): void {
  try {
    append();
  } catch (error) {
    if (!isTardigradeError(error) || error.code !== "QUEUE_FULL") throw error;
  }
}

/**
 * Returns what a board has taken from a version that this node lacks, as after a partition. A board gets all
 * desired values with each change, so the old ones would switch it back.
 */
function changedElsewhere({ desired, reported }: DeviceRow): Patch {
  return Object.fromEntries(
    Object.entries(reported.entries).filter(
      ([key, value]) => Object.hasOwn(desired.entries, key) && desired.entries[key] !== value,
    ),
  );
}

function baseOf(row: DeviceRow, pending: Written | undefined): DesiredKeys {
  if (pending === undefined) return keysOf(row);
  if (pending.keys === undefined) return writeWhole(row.replica ?? NO_KEYS, pending);
  return mergeKeys(pending.keys, row.replica ?? NO_KEYS);
}

function messageOf({ version, entries }: Reported): Shadow {
  return {
    kind: "shadow",
    role: 0,
    version,
    entries: Object.entries(entries).map(([key, value]) => ({ key, value })),
  };
}

function viewOf(desired: Reported, row: DeviceRow): Pick<ShadowView, "desired" | "delta" | "version"> {
  const delta: Record<string, Value> = {};
  for (const [key, value] of Object.entries(desired.entries)) {
    if (row.reported.entries[key] !== value) delta[key] = value;
  }
  return { desired: desired.entries, delta, version: desired.version };
}

function patched(
  before: Readonly<Record<string, Value>>,
  patch: Patch,
  device: string,
): Readonly<Record<string, Value>> {
  const entries = new Map(Object.entries(before));
  for (const [key, value] of Object.entries(patch)) {
    const problem = problemOf(key, value);
    if (problem !== undefined) throw invalid(`"${key.slice(0, 40)}" ${problem}.`, device);
    if (value === null) entries.delete(key);
    else entries.set(key, value);
  }
  if (entries.size > LIMITS.SHADOW_ENTRIES_MAX) {
    throw invalid(`a shadow can have at most ${LIMITS.SHADOW_ENTRIES_MAX} keys.`, device);
  }
  return entriesOf([...entries].map(([key, value]) => ({ key, value })));
}

/** A text for what the board reports as a number or a boolean would differ for ever, and vice versa. */
function refuseOtherTypes(patch: Patch, { id, reported }: DeviceRow): void {
  for (const [key, value] of Object.entries(patch)) {
    const now = reported.entries[key];
    if (typeof now === "string" && (typeof value === "number" || typeof value === "boolean"))
      throw invalid(`"${key}" must be a string.${textHint(key, value)}`, id);
    if (typeof value !== "string" || now === undefined || typeof now === "string") continue;
    const kind = typeof now === "number" ? "a number" : "true or false";
    throw invalid(`"${key}" must be ${kind}, not "${value}".${numberHint(key, value)}`, id);
  }
}

function invalid(problem: string, device: string): TardigradeError {
  return new TardigradeError("SHADOW_INVALID", `The shadow of ${device} was not changed: ${problem}`, {
    context: { component: "shadows", device },
  });
}

/** 2024-01-01, from which eighths of a second last in 32 bits until 2041. */
const SHARED_EPOCH_MS = 1_704_067_200_000;

/** The higher the later, at any gateway. */
export function sharedVersion(wallMs: number): number {
  return Math.min(Math.max(0, Math.floor((wallMs - SHARED_EPOCH_MS) / 125)), SHARED_VERSION_MAX);
}
/** Room for as many changes more. */
const SHARED_VERSION_MAX = 0xf000_0000;
