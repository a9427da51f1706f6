/**
 * Knows which disks of a copied site have synced what. So "durable" is checked at the moment when a board
 * hears it, and a disk is destroyed whenever the site has promised to survive that, not only when it is calm.
 */

import type { DeviceRow } from "../../../gateway/data/state/device-row.ts";
import { SavedRows } from "../../../gateway/data/state/saved-rows.ts";
import { isStored } from "../../../gateway/data/state/stored-numbers.ts";
import type { Feature, GatewayHost } from "../../../gateway/feature-api/feature.ts";
import { every } from "../../../io/every.ts";
import type { Clock } from "../../../io/seams.ts";
import type { SimulatedNode } from "../../tools/site/node.ts";
import type { SimulatedProcess } from "../../tools/site/process.ts";
import type { MessageId } from "./board-ledger.ts";

/** ONE_COPY lasts longer. */
const LOOK_MS = 400;
/** An acknowledgement is on its way for so long at most. */
const UNDER_WAY_MS = 5_000;

interface WatchedDisk {
  /** The last process on it. */
  host: GatewayHost;
  /** Rows of a later one that died while it started, and may have told the others what it recovered. */
  recovered?: readonly DeviceRow[];
  /** "device boot seq" of what was synced. */
  readonly messages: Set<string>;
  /** The last synced place of each run. */
  readonly places: Map<number, number>;
  /** Places that it may be the only one to have, through nobody's fault. */
  single: ReadonlyMap<number, number>;
  aloneMs: number;
}

export class DiskWatch {
  readonly #clock: Clock;
  readonly #gateways: number;
  readonly #disks = new Map<SimulatedNode, WatchedDisk>();
  readonly #lost: WatchedDisk[] = [];
  readonly #running = new Set<SimulatedNode>();
  readonly #opened = new WeakSet<SimulatedProcess>();

  constructor(clock: Clock, gateways: number) {
    this.#clock = clock;
    this.#gateways = gateways;
    every(LOOK_MS, clock, () => this.#look());
  }

  get lostCount(): number {
    return this.#lost.length;
  }

  /** Returns the feature that watches the node's present process. */
  feature(gateway: SimulatedNode): Feature {
    const { process } = gateway;
    return (host) => {
      if (!process.isAlive) return { name: "disk watch" };
      const disk: WatchedDisk = this.#disks.get(gateway) ?? {
        host,
        messages: new Set(),
        places: new Map(),
        single: new Map(),
        aloneMs: Number.NEGATIVE_INFINITY,
      };
      disk.host = host;
      this.#disks.set(gateway, disk);
      this.#running.add(gateway);
      host.appender.onDurable((entries) => {
        for (const { device, body, origin } of entries) {
          if (origin !== undefined) disk.places.set(origin.run, origin.place);
          if (body.type === "message" && "seq" in body.message)
            disk.messages.add(`${device} ${body.message.boot} ${body.message.seq}`);
        }
      });
      return { name: "disk watch" };
    };
  }

  opened({ process }: SimulatedNode): void {
    this.#opened.add(process);
  }

  /** Must be called before the node's state can lose anything. */
  dies(gateway: SimulatedNode): void {
    this.#look();
    this.#running.delete(gateway);
    const disk = this.#disks.get(gateway);
    if (disk === undefined || this.#opened.has(gateway.process)) return;
    const rows = [...new SavedRows().load(gateway.storage.state.mount()).values()];
    if (rows.length > 0) disk.recovered = rows;
  }

  lose(gateway: SimulatedNode): void {
    const disk = this.#disks.get(gateway);
    if (disk === undefined) return;
    this.#disks.delete(gateway);
    this.#lost.push(disk);
    for (const other of this.#disks.values()) other.single = new Map(placesOf(other));
  }

  /** Returns whether the node has raised ONE_COPY, or runs alone. */
  isAlone(gateway: SimulatedNode): boolean {
    const host = this.#disks.get(gateway)?.host;
    return host !== undefined && host.copies?.isAlone !== false;
  }

  /** What is wrong with a board's being told now that this message is durable. */
  judgeDurable(device: string, message: MessageId): string | undefined {
    const key = `${device} ${message.boot} ${message.seq}`;
    const holders = [...this.#disks.values(), ...this.#lost].filter(
      // What a killed process had written is synced at the next start, and then in the state.
      ({ messages, host, recovered }) =>
        messages.has(key) ||
        [host.row(device), recovered?.find(({ id }) => id === device)].some((row) =>
          isStored(row?.numbers ?? [], message),
        ),
    );
    if (holders.length >= 2) return undefined;
    this.#look();
    if (holders.some(({ aloneMs }) => this.#clock.monotonicMs() - aloneMs < UNDER_WAY_MS)) return undefined;
    return `${device}: message ${message.seq} of boot ${message.boot} was acknowledged while it was on ${holders.length} disks, without ONE_COPY`;
  }

  /**
   * False while it may have the only copy of something: after ONE_COPY, or after the loss of another disk.
   */
  mayLose(gateway: SimulatedNode): boolean {
    this.#look();
    const disk = this.#disks.get(gateway);
    if (disk === undefined || this.isAlone(gateway) || !this.areJoined) return false;
    return [...this.#disks.values()].some((other) => other !== disk && hasAll(other, disk.single));
  }

  /** Each disk has what any has. */
  get areInSync(): boolean {
    const disks = [...this.#disks.values()];
    return this.areJoined && disks.every((one) => disks.every((other) => hasAll(one, placesOf(other))));
  }

  get areJoined(): boolean {
    const joined = [...this.#disks.values()].filter(({ host }) => host.projection.runs.isJoined);
    return joined.length === this.#gateways;
  }

  #look(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [gateway, disk] of this.#disks) {
      if (!this.#running.has(gateway)) continue;
      if (this.isAlone(gateway)) disk.aloneMs = nowMs;
      // Also what it took between the last look and the alert's end.
      if (nowMs - disk.aloneMs <= 2 * LOOK_MS) disk.single = new Map(placesOf(disk));
    }
  }
}

function placesOf({ host, places }: WatchedDisk): ReadonlyMap<number, number> {
  for (const { run, place } of host.projection.runs.all)
    places.set(run, Math.max(place, places.get(run) ?? -1));
  return places;
}

function hasAll(disk: WatchedDisk, wanted: ReadonlyMap<number, number>): boolean {
  const places = placesOf(disk);
  const { runs } = disk.host.projection;
  const current = [...runs.all].filter(({ isOwn }) => isOwn).sort((a, b) => b.end - a.end)[0]?.run;
  // The state does not count introductions at the end of the run that goes on, which the others copy.
  const has = (run: number): number =>
    run === current ? disk.host.log.syncedEnd - 1 : (places.get(run) ?? -1);
  return [...wanted].every(([run, place]) => has(run) >= place);
}
