/**
 * Writes the desired shadows to the log. In a site, their changes merge by key (state/desired-replica.ts).
 * The reconciler decides what is sent.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Shadow } from "../../../../protocols/messages.generated.ts";
import type { Patch } from "../../../model/outside-values.ts";
import { unlessFull } from "../../../model/ports.ts";
import { desiredKeysMax } from "../../data/state/app-states.ts";
import {
  contentOf,
  type DesiredKeys,
  fitKeys,
  mergeKeys,
  NO_KEYS,
  newcomerNode,
  writeKeys,
} from "../../data/state/desired-keys.ts";
import { isMergeDue, isVersionAmbiguous, keysOf, writeWhole } from "../../data/state/desired-replica.ts";
import { type DeviceRow, entriesOf, type Reported } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { invalid } from "./refusals.ts";

interface Written extends Reported {
  readonly offset: number;
  readonly keys: DesiredKeys | undefined;
}

export class DesiredStore {
  readonly #host: GatewayHost;
  readonly #startedMs: number;
  /** The shadows that are in the log, but perhaps not yet in the rows. A further change builds on them. */
  readonly #written = new Map<string, Written>();

  constructor(host: GatewayHost) {
    this.#host = host;
    this.#startedMs = host.clock.wallMs();
  }

  current(row: DeviceRow): Reported & Partial<Written> {
    return this.#pending(row.id) ?? row.desired;
  }

  /** Returns the record's offset. Throws SHADOW_INVALID, SHADOW_VERSION or QUEUE_FULL. */
  change(row: DeviceRow, patch: Patch, ifVersion: number | undefined): number {
    const { version } = this.current(row);
    if (ifVersion !== undefined && ifVersion !== version)
      throw new TardigradeError(
        "SHADOW_VERSION",
        `The shadow of ${row.id} has version ${version}, not ${ifVersion}; read it and try again.`,
        { context: { component: "shadows", device: row.id } },
      );
    return this.#write(row, patch).offset;
  }

  /** Works like change(), but returns undefined if the log refuses the record. The next pass tries again. */
  tryToChange(row: DeviceRow, patch: Patch): number | undefined {
    return unlessFull(() => this.#write(row, patch).offset);
  }

  /** Returns a new version above `used`. The shadow gets that version if this node can store it. */
  renew(row: DeviceRow, used: number): number {
    const written = this.#host.ownership.serves(row.id)
      ? unlessFull(() => this.#write(row, {}, used))
      : undefined;
    return written?.version ?? Math.max(used, this.current(row).version) + 1;
  }

  /** Writes the merged shadow if that is due, and is this node's to do. Returns true until the row has it. */
  merge(row: DeviceRow): boolean {
    const { ownership, copies } = this.#host;
    // Writing a whole shadow again would replace what a node that is not heard has changed since.
    const needsVersion = isVersionAmbiguous(row) && copies?.hearsAll === true;
    const isDue = needsVersion || (isMergeDue(row) && this.#node() !== undefined);
    if (!isDue || !ownership.serves(row.id) || copies?.isCatchingUp === true) return false;
    if (this.#pending(row.id) === undefined) this.tryToChange(row, {});
    return true;
  }

  /** Returns this node's name where shadows merge by key, and undefined where they are written whole. */
  #node(): string | undefined {
    const { copies, ownership, projection } = this.#host;
    const gateway = copies === undefined ? undefined : ownership.state()?.gateway;
    return gateway === undefined || projection.runs.isJoined
      ? gateway
      : newcomerNode(gateway, this.#startedMs);
  }

  #write(row: DeviceRow, patch: Patch, above = 0): Written {
    const { appender, ownership, clock } = this.#host;
    const { id: device, desired, reported, replica, rivalVersion = 0 } = row;
    const pending = this.#pending(device);
    const before = pending ?? desired;
    const used = [before.version, desired.version, reported.version, replica?.versionMax ?? 0, rivalVersion];
    // Another node may have written meanwhile, and the wall clock is all that the two have in common.
    const version = Math.max(...used, above, ownership.isShared ? sharedVersion(clock.wallMs()) : 0) + 1;
    const node = this.#node();
    let entries: Reported["entries"];
    let keys: DesiredKeys | undefined;
    if (node === undefined) entries = patched(before.entries, patch, row);
    else {
      const base = fitKeys(baseOf(row, pending), before.entries, version, desiredKeysMax(row));
      entries = patched(contentOf(base).entries, patch, row);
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
    if (written !== undefined && written.offset > this.#host.projection.applied) return written;
    this.#written.delete(device);
    return undefined;
  }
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

function patched(before: Reported["entries"], patch: Patch, row: DeviceRow): Reported["entries"] {
  const entries = Object.entries({ ...before, ...patch }).flatMap(([key, value]) =>
    value === null ? [] : { key, value },
  );
  if (entries.length > desiredKeysMax(row))
    throw invalid(`a shadow can have at most ${desiredKeysMax(row)} keys.`, row.id);
  return entriesOf(entries);
}

/** 2024-01-01, from which eighths of a second last in 32 bits until 2041. */
const SHARED_EPOCH_MS = 1_704_067_200_000;

/** The higher the later, at any gateway. */
export function sharedVersion(wallMs: number): number {
  return Math.min(Math.max(0, Math.floor((wallMs - SHARED_EPOCH_MS) / 125)), SHARED_VERSION_MAX);
}
/** Room for as many changes more. */
const SHARED_VERSION_MAX = 0xf000_0000;
