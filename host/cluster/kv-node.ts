/**
 * One node of the replicated key-value store: the machine, run by the driver, with what the machine leaves
 * to its host. While it leads it keeps the leases (lease-keeper.ts), and it knows where the other
 * nodes are, which stands in the store itself, under keys that begin with `$` and that clients may read and
 * not write.
 *
 * ```
 *   $peers/<id>     host:port of a node's transport between nodes
 *   $clients/<id>   host:port at which it serves clients
 * ```
 *
 * and which nodes they are (identities.ts).
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../protocols/error.ts";
import type { Clock, Dispose } from "../io/seams.ts";
import type { StateStore } from "../store/state-store.ts";
import { type WriteBehindOptions, writeBehind } from "../store/write-behind.ts";
import { parseAddress } from "./address.ts";
import { dialledPeers } from "./dialled-peers.ts";
import { ConsensusDriver } from "./driver/driver.ts";
import { kvReplica } from "./driver/kv-replica.ts";
import type { DriverOptions, DriverStatus } from "./driver/options.ts";
import type { ProposalListener } from "./driver/proposals.ts";
import { Identities, replaced } from "./identities.ts";
import { encodeCommand } from "./kv/command.ts";
import { KvMachine, type KvMachineOptions } from "./kv/machine.ts";
import type { KvItem, KvRange, KvRangeOptions } from "./kv/read.ts";
import type { KvResult, KvResults } from "./kv/result.ts";
import type { Watcher, WatchOptions } from "./kv/watch.ts";
import { LeaseKeeper } from "./lease-keeper.ts";
import type { OpenReplica, Replica } from "./replica.ts";
import type { PeerTransport } from "./transport/peer-transport.ts";

export const RESERVED = "$";
/** The first text behind all reserved keys. */
export const RESERVED_END = "%";
const PEERS = "$peers/";
const PEERS_END = "$peers0";
const CLIENTS = "$clients/";
/** How often a leader looks for leases that are late. */
const LEASE_TICK_MS = 500;

export interface KvNodeOptions
  extends Omit<DriverOptions<KvResults>, "machine">,
    Pick<KvMachineOptions, "limits" | "watch"> {
  /** Durable after flush(). It is written behind the log: what it lacks after a crash comes from there. */
  readonly store: StateStore;
  /** How much of it is kept in memory alone. */
  readonly behind?: Pick<WriteBehindOptions, "keysMax" | "delayMs">;
  /** Addresses of nodes, until the store has them; a leader writes the missing ones there. */
  readonly nodes?: ReadonlyMap<number, NodeAddresses>;
  /** In place of `protocol`. The node then writes nothing of its own: no time, address or identity. */
  readonly replica?: OpenReplica;
}

/**
 * Raft has witnesses, too; a node of this store holds its data, or its reads would say that there is none.
 */
export type NodeRole = "voter" | "learner";

/** host:port each. */
export interface NodeAddresses {
  readonly peer: string;
  readonly client: string;
}

export interface KvNodeStatus extends DriverStatus {
  readonly revision: number;
  readonly keys: number;
  readonly leases: number;
  readonly sessions: number;
}

const utf8 = new TextEncoder();
const text = new TextDecoder();

export class KvNode {
  readonly id: number;
  readonly replica: Replica | undefined;
  readonly #machine: KvMachine;
  readonly #driver: ConsensusDriver<KvResults>;
  readonly #clock: Clock;
  readonly #store: StateStore;
  readonly #transport: PeerTransport;
  readonly #nodes: ReadonlyMap<number, NodeAddresses>;
  readonly #identities: Identities;
  #ownWatcher: Watcher;
  readonly #disposers: Dispose[];
  #tickAlarm: Dispose = () => undefined;
  /** It is present while this node leads. */
  #leases: LeaseKeeper | undefined;

  /** Throws what KvMachine.open() and the driver throw. */
  constructor(options: KvNodeOptions) {
    const { limits, watch, clock, nodes = new Map() } = options;
    const store = writeBehind({ ...options.behind, store: options.store, clock });
    this.id = options.id;
    this.#clock = clock;
    this.#store = store;
    this.#transport = options.transport;
    this.#nodes = nodes;
    this.#machine = KvMachine.open({
      store,
      ...(limits === undefined ? {} : { limits }),
      ...(watch === undefined ? {} : { watch }),
    });
    this.#identities = new Identities({
      ...{ id: options.id, log: options.log, store, machine: this.#machine },
      members: () => this.#driver.status.members,
      create: (key, value) => this.execute(encodeCommand({ op: "put", key, value, when: { revision: 0 } })),
    });
    const { onApplied, ...common } = options;
    this.replica = options.replica?.({
      ...{ machine: this.#machine, store, clock, onApplied },
      wake: () => this.#driver.wake(),
    });
    this.#driver = new ConsensusDriver(
      this.replica === undefined
        ? { ...options, machine: kvReplica(this.#machine, store) }
        : { ...common, machine: this.replica.machine, protocol: this.replica.protocol },
    );
    this.#ownWatcher = this.#watchOwn();
    this.#applyPeers();
    this.#applyIdentities();
    this.#disposers = [
      ...(this.replica === undefined ? this.#trustOthers() : []),
      () => this.#leading(false),
      () => this.#ownWatcher.close(),
      // Nobody is refused by a node that knows nothing any more.
      () => this.#transport.setGate(() => true),
    ];
  }

  get isLeader(): boolean {
    return this.#driver.isLeader;
  }
  get leader(): number {
    return this.#driver.leader;
  }
  get isStopped(): boolean {
    return this.#driver.isStopped;
  }
  get status(): KvNodeStatus {
    const { revision, keys, leases, sessions } = this.#machine.meta;
    return { ...this.#driver.status, revision, keys, leases, sessions };
  }
  get machine(): KvMachine {
    return this.#machine;
  }
  get driver(): ConsensusDriver<KvResults> {
    return this.#driver;
  }

  /** A command of kv/command.ts. Throws as ConsensusDriver.propose(). */
  propose(command: Uint8Array, listener: ProposalListener<KvResults>): void {
    if (this.#leases?.takes(command, listener) !== true) this.#driver.propose(command, listener);
  }

  /** Proposes and waits. Rejects as propose() throws, or as its listener is told. */
  execute(command: Uint8Array): Promise<KvResult> {
    return new Promise((resolve, reject) => {
      this.propose(command, {
        applied: (results, slot) => resolve(results.at(slot)),
        failed: reject,
      });
    });
  }

  /** Linearizable, at any node. Rejects as ConsensusDriver.read(). */
  async get(key: string): Promise<KvItem | undefined> {
    await this.#driver.read();
    return this.#machine.get(key);
  }
  async range(options: KvRangeOptions): Promise<KvRange> {
    await this.#driver.read();
    return this.#machine.range(options);
  }
  watch(options: WatchOptions): Watcher {
    return this.#machine.watch(options);
  }

  /** Address at which a node serves clients; undefined when the store has none. */
  clientAddress(id: number): string | undefined {
    const item = this.#machine.get(`${CLIENTS}${id}`);
    return item === undefined ? this.#nodes.get(id)?.client : text.decode(item.value);
  }

  /** Writes where a node is. Rejects as execute(). */
  async announce(id: number, { peer, client }: NodeAddresses): Promise<void> {
    parseAddress(peer);
    parseAddress(client);
    await this.#put(`${PEERS}${id}`, peer);
    await this.#put(`${CLIENTS}${id}`, client);
  }

  /**
   * Adds a node, which has been started to join: first as a learner, so that it catches up without a vote.
   * Promote it by the same call with another role. Rejects with RAFT_NOT_LEADER, RAFT_CHANGE_PENDING,
   * RAFT_NOT_READY, ARGUMENT.
   */
  add(id: number, role: NodeRole): void {
    const { members } = this.#driver.status;
    this.#driver.change([...members.filter((member) => member.id !== id), { id, role }]);
  }

  /** Throws as add(). */
  remove(id: number): void {
    const { members } = this.#driver.status;
    if (!members.some((member) => member.id === id))
      throw new TardigradeError(
        "ARGUMENT",
        `Node ${id} is not a member; \`tardi cluster status\` lists the members.`,
      );
    this.#driver.change(members.filter((member) => member.id !== id));
  }

  async stop(): Promise<void> {
    for (const dispose of this.#disposers) dispose();
    await this.#driver.stop();
    // What is lost here comes from the log.
    await this.#store.close().catch(ignoring(DISK_FAILURES));
  }

  /** Any peer's word that this node was replaced ends it, and as the leader it writes in its own name. */
  #trustOthers(): Dispose[] {
    return [
      this.#transport.onReplaced(() => this.#driver.fail(replaced(this.id))),
      this.#driver.onLeading((leading) => this.#leading(leading)),
    ];
  }

  #put(key: string, value: string): Promise<KvResult> {
    return this.execute(encodeCommand({ op: "put", key, value: utf8.encode(value) }));
  }

  // ---- where the others are, and who

  #watchOwn(): Watcher {
    return this.#machine.watch({
      prefix: RESERVED,
      onReady: () => {
        this.#ownWatcher.take();
        // A snapshot took the place of the state.
        if (this.#ownWatcher.ended === "KV_COMPACTED") this.#ownWatcher = this.#watchOwn();
        this.#applyPeers();
        this.#applyIdentities();
      },
    });
  }

  #applyIdentities(): void {
    if (this.replica !== undefined) return;
    try {
      this.#identities.mustBeOwn();
    } catch (error) {
      this.#driver.fail(error as Error);
      return;
    }
    this.#transport.setGate((peer, introduction) => {
      const isAdmitted = this.#identities.admits(peer, introduction);
      if (isAdmitted && this.isLeader) this.#identities.write();
      return isAdmitted;
    });
  }

  #applyPeers(): void {
    const { items } = this.#machine.range({ from: PEERS, to: PEERS_END });
    const peers = dialledPeers({
      id: this.id,
      configured: new Map([...this.#nodes].map(([id, { peer }]) => [id, peer])),
      announced: items
        .toSorted((a, b) => a.modRevision - b.modRevision)
        .map(({ key, value }) => [Number(key.slice(PEERS.length)), text.decode(value)] as const)
        .filter(([id]) => Number.isInteger(id) && id > 0),
      members: this.#driver.status.members.map(({ id }) => id),
    });
    this.#driver.setPeers(new Map([...peers].map(([id, address]) => [id, parseAddress(address)])));
  }

  // ---- the leader's work

  #leading(leading: boolean): void {
    this.#tickAlarm();
    this.#leases?.close();
    this.#leases = undefined;
    if (!leading) return;
    this.#leases = new LeaseKeeper({ driver: this.#driver, machine: this.#machine, clock: this.#clock });
    this.#armTick();
    // Leases do not age until the new leader's first tick.
    this.#leases.look();
    this.#identities.write();
    for (const [id, addresses] of this.#nodes) {
      if (this.#machine.get(`${CLIENTS}${id}`) !== undefined) continue;
      // Another leader will, when this one's time is over before it is done.
      this.announce(id, addresses).catch(ignoring(OUTAGES, "KV_REFUSED"));
    }
  }

  #armTick(): void {
    this.#tickAlarm = this.#clock.alarm(
      LEASE_TICK_MS,
      () => {
        this.#armTick();
        this.#identities.write();
        this.#leases?.look();
      },
      { background: true },
    );
  }
}

/** Whether a command's keys are the cluster's own. */
export function isReserved(key: string): boolean {
  return key.startsWith(RESERVED);
}
