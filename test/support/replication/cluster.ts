/** Replicating members in simulated time, each on a simulated disk. Ids begin at 1. */

import { FolderStore } from "../../../host/cluster/records/folder-store.ts";
import { type LeaderFollowers, leaderFollowers } from "../../../host/library/replication/leader-followers.ts";
import { leaderless } from "../../../host/library/replication/leaderless.ts";
import { multiLeader } from "../../../host/library/replication/multi-leader.ts";
import type { Parts, Replicated } from "../../../host/library/replication/replicated.ts";
import type { WithSiblings } from "../../../host/library/replication/versioned-copy.ts";
import type { Merge } from "../../../host/library/replication/versions.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { PeerNetwork } from "../../../host/simulation/machine/peer-network.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";

export type Member<Value> = Replicated<Value> & Partial<LeaderFollowers<Value> & WithSiblings<Value>>;

/** By name; `merge` counts where there can be siblings. */
export const MODES = {
  async: <Value>(parts: Parts) => leaderFollowers<Value>(parts, { leader: 1, sync: "async" }),
  "semi-sync": <Value>(parts: Parts) => leaderFollowers<Value>(parts, { leader: 1, sync: "semi-sync" }),
  sync: <Value>(parts: Parts) => leaderFollowers<Value>(parts, { leader: 1, sync: "sync" }),
  "multi-leader": <Value>(parts: Parts, merge?: Merge<Value>) => multiLeader(parts, { merge }),
  quorum: <Value>(parts: Parts, merge?: Merge<Value>) =>
    leaderless(parts, { n: 3, r: 2, w: 2, sloppy: false, merge }),
  sloppy: <Value>(parts: Parts, merge?: Merge<Value>) =>
    leaderless(parts, { n: 3, r: 2, w: 2, sloppy: true, merge }),
};
export type Mode = keyof typeof MODES;

export interface Machine<Value> {
  readonly id: number;
  disk: SimulatedDisk;
  /** Of its present life. */
  clock: SkewedClock;
  /** Undefined while it is down or starts. */
  member: Member<Value> | undefined;
  end(): void;
}

export interface ClusterOptions<Value> {
  readonly seed?: number;
  readonly size: number;
  readonly mode: Mode;
  readonly merge?: Merge<Value> | undefined;
  readonly repairMs?: number;
}

export class Cluster<Value> {
  readonly clock = new SimulatedClock({ isPure: true });
  readonly random: SeededRandom;
  readonly network: PeerNetwork;
  readonly machines: readonly Machine<Value>[];
  /** Of members that live. */
  readonly errors: unknown[] = [];
  readonly #options: ClusterOptions<Value>;
  onPowerCut: (id: number) => void = (id) => this.crash(id);

  constructor(options: ClusterOptions<Value>) {
    this.#options = options;
    this.random = seededRandom(options.seed ?? 1);
    this.network = new PeerNetwork({ clock: this.clock, random: this.random });
    this.machines = Array.from({ length: options.size }, (_, index) => ({
      ...{ id: index + 1, disk: this.#newDisk(index + 1), clock: new SkewedClock(this.clock) },
      ...{ member: undefined, end: () => undefined },
    }));
    for (const { id } of this.machines) this.start(id);
  }

  at(id: number): Machine<Value> {
    return this.machines[id - 1] as Machine<Value>;
  }

  start(id: number): void {
    const { mode, merge, repairMs = 1000 } = this.#options;
    const { random } = this;
    const machine = this.at(id);
    const clock = new SkewedClock(this.clock, 0.98 + 0.04 * random.unit());
    const transport = this.network.transport(id, (call) => clock.run(call));
    let isLive = true;
    machine.clock = clock;
    machine.end = () => {
      isLive = false;
      clock.end();
      void transport.close();
    };
    const onError = (error: unknown): void => void clock.alarm(1, () => this.errors.push(error));
    const send = (to: number, message: Uint8Array): boolean => isLive && transport.send(to, message);
    const members = this.machines.map((one) => one.id);
    const parts = {
      id,
      members,
      clock,
      random,
      transport: { ...transport, send },
      timeoutMs: 1000,
      repairMs,
      onError,
    };
    FolderStore.open({ clock, random, disk: machine.disk.mount(), folder: "log", segmentBytes: 16_384 })
      .then((store): Promise<Member<Value>> => MODES[mode]({ ...parts, store }, merge))
      .then((member) => {
        if (isLive) machine.member = member;
      }, onError);
  }

  /** What was not synced may be lost. */
  crash(id: number): void {
    const machine = this.at(id);
    machine.end();
    machine.member = undefined;
    machine.disk.powerCut();
  }

  replaceDisk(id: number): void {
    this.crash(id);
    this.at(id).disk = this.#newDisk(id);
  }

  split(side: readonly number[]): void {
    for (const one of side)
      for (const { id } of this.machines.filter(({ id }) => !side.includes(id))) {
        this.network.cut(one, id);
        this.network.cut(id, one);
      }
  }

  /** Lets time pass until it is settled. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    work.then(settle, settle);
    await this.clock.runUntil(() => isSettled, { limitMs: 60_000 });
    return work;
  }

  started(): Promise<void> {
    return this.clock.runUntil(() => this.machines.every(({ member }) => member) || this.errors.length > 0, {
      limitMs: 60_000,
    });
  }

  #newDisk(id: number): SimulatedDisk {
    const disk = new SimulatedDisk({ clock: this.clock, random: this.random.fork(`disk ${id}`), syncMs: 15 });
    disk.onCrash = () => this.onPowerCut(id);
    return disk;
  }
}
