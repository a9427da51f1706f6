/** Runs a gossiping machine on the seams: its ticks, its packets, its seeds, and who listens to it. */
import { TardigradeError } from "../../../protocols/error.ts";
import {
  FLAGS,
  type GossipEffect,
  GossipMachine,
  type GossipModule,
  type GossipRecord,
  TEXT_BYTES_MAX,
} from "../../core/gossip.ts";
import { argument } from "../../core/policy/policy.ts";
import type { Clock, Datagrams, Dispose, Random } from "../../io/seams.ts";

export interface GroupMember {
  readonly name: string;
  readonly address: string;
  /** The member's state. A suspect has missed a probe, but can still prove that it is alive. */
  readonly state: "alive" | "suspect" | "dead" | "left";
  /** A counter that the member raises each time that it refutes a suspicion. */
  readonly incarnation: number;
}

export interface Fact {
  readonly key: string;
  readonly value: string;
  /** The fact's timestamp. If two facts have the same key, all members keep the later one. */
  readonly atMs: number;
}

export interface MemberOptions {
  /** This member's name, which must be unique in the group and have at most 128 bytes. */
  readonly name: string;
  /**
   * The HOST:PORT of some other members. They are contacted until one answers, and occasionally after that.
   */
  readonly seeds?: readonly string[];
  /**
   * How rumours spread. The default, "push", sends nothing while there is no news. The other modes poll five
   * times in each period.
   */
  readonly spread?: "push" | "pull" | "push-pull";
  /**
   * Milliseconds between two probes, from 20 to 60,000 (default 1,000). It must be longer than four round
   * trips, and the same on all members.
   */
  readonly periodMs?: number;
  /**
   * Milliseconds after which dead members and unchanged facts are dropped (default a week). It must be the
   * same on all members.
   */
  readonly forgetMs?: number;
  /**
   * The maximum number of members and facts, from 8 to 65,536 (default 16,384). Each takes 320 bytes, and
   * facts may use at most three quarters of them.
   */
  readonly recordsMax?: number;
  /** Whether to use Lifeguard's local health, dynamic suspicion and buddy system. The default is true. */
  readonly lifeguard?: boolean;
  /**
   * Called for problems that need an operator: a duplicate name, a full table, or packets with another token.
   */
  readonly onError?: (error: TardigradeError) => void;
}

export interface GossipSeams {
  readonly wasm: GossipModule;
  readonly clock: Clock;
  readonly random: Random;
  readonly datagrams: Datagrams;
}

export const FORGET_MS = 7 * 86_400_000;
export const RECORDS_MAX = 65_536;
const TICKS_A_PERIOD = 10;
/** Two groups that know nothing of each other meet by their seeds. */
const PERIODS_A_GREETING = 30;
/** One is what a member that has moved hears of its earlier life. */
const NAMESAKES_TOLD = 4;
const utf8 = new TextEncoder();

export class Gossip {
  /** The address at which others reach this member. */
  readonly address: string;
  readonly #seams: GossipSeams;
  readonly #options: MemberOptions;
  readonly #machine: GossipMachine;
  readonly #beganMs: number;
  readonly #memberListeners = new Set<(member: GroupMember) => void>();
  readonly #factListeners = new Set<(fact: Fact) => void>();
  readonly #stopPackets: Dispose;
  #stopTick: Dispose;
  #ticks = 0;
  #namesakes = 0;
  #hasMet = false;
  #wasFull = false;
  #closed: Promise<void> | undefined;

  constructor(seams: GossipSeams, options: MemberOptions) {
    const { name, spread = "push", lifeguard = true } = options;
    const { periodMs = 1000, forgetMs = FORGET_MS, recordsMax = 16_384 } = options;
    const { wasm, clock, random, datagrams } = seams;
    checkText("name", name, 1);
    for (const address of [datagrams.address, ...(options.seeds ?? [])]) checkText("An address", address, 1);
    checkWhole("periodMs", periodMs, 20, 60_000);
    checkWhole("forgetMs", forgetMs, 60 * periodMs, 3650 * 86_400_000);
    checkWhole("recordsMax", recordsMax, 8, RECORDS_MAX);
    const flags =
      (lifeguard ? FLAGS.localHealth | FLAGS.dynamicSuspicion | FLAGS.buddy : 0) |
      (spread === "pull" ? 0 : FLAGS.push) |
      (spread === "push" ? 0 : FLAGS.pull);
    const { address } = datagrams;
    this.address = address;
    this.#seams = seams;
    this.#options = options;
    this.#beganMs = clock.monotonicMs();
    const seed = random.u32();
    this.#machine = new GossipMachine(wasm, { name, address, recordsMax, flags, periodMs, forgetMs, seed });
    this.#stopPackets = datagrams.onPacket((packet) => this.#act(this.#machine.receive(this.#nowMs, packet)));
    const tick = (): void => {
      this.#stopTick = clock.alarm(periodMs / TICKS_A_PERIOD, tick);
      this.#greetSeed();
      this.#act(this.#machine.tick(this.#nowMs));
    };
    this.#stopTick = clock.alarm(0, tick);
  }

  /** Returns all known members, sorted by name. This includes the member itself and dead members. */
  members(): GroupMember[] {
    return membersOf(this.#machine.records());
  }

  /** Returns all facts, sorted by key. */
  facts(): Fact[] {
    return factsOf(this.#machine.records());
  }

  /** Returns the latest fact with this key that this member has received. */
  get(key: string): Fact | undefined {
    checkText("A key", key, 1);
    const record = this.#machine.fact(key);
    return record && factOf(record);
  }

  /**
   * Publishes a fact to all members. Key and value can have at most 128 bytes. Without `atMs`, the fact is
   * newer than any that this member knows. Throws ARGUMENT or POOL_FULL.
   */
  set(key: string, value: string, atMs?: number): void {
    if (this.#closed !== undefined)
      throw argument("gossip", "This member has left the group. Open a new member to join again.");
    checkText("A value", value, 0);
    const known = this.get(key)?.atMs ?? -1;
    const version = atMs ?? Math.max(Math.floor(this.#seams.clock.wallMs()), known + 1);
    checkWhole("atMs", version, 0, 2 ** 52);
    const effects = this.#machine.tell(this.#nowMs, { key, value, version });
    if (effects.some(({ kind }) => kind === "full")) throw full();
    this.#act(effects);
  }

  /** Calls the listener when another member joins, is suspected, refutes a suspicion, dies or leaves. */
  onMember(listener: (member: GroupMember) => void): Dispose {
    this.#memberListeners.add(listener);
    return () => this.#memberListeners.delete(listener);
  }

  /** Calls the listener when this member learns a new fact. */
  onFact(listener: (fact: Fact) => void): Dispose {
    this.#factListeners.add(listener);
    return () => this.#factListeners.delete(listener);
  }

  /**
   * Lifeguard's local health score, from 0 (healthy) to 8. This member's probes take that many periods
   * longer.
   */
  get strain(): number {
    return this.#machine.strain;
  }

  /** Notifies the other members, and leaves the group. */
  close(): Promise<void> {
    if (this.#closed !== undefined) return this.#closed;
    this.#stopTick();
    this.#stopPackets();
    this.#act(this.#machine.leave());
    this.#closed = this.#seams.datagrams.close();
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #nowMs(): number {
    return this.#seams.clock.monotonicMs() - this.#beganMs;
  }

  #greetSeed(): void {
    if (this.#ticks++ % (TICKS_A_PERIOD * (this.#hasMet ? PERIODS_A_GREETING : 1)) !== 0) return;
    const seeds = (this.#options.seeds ?? []).filter((seed) => seed !== this.address);
    const seed = seeds[this.#seams.random.u32() % seeds.length];
    if (seed !== undefined) this.#act(this.#machine.greet(seed));
  }

  /** Packets first: a listener that throws must not cost an ack. */
  #act(effects: readonly GossipEffect[]): void {
    for (const effect of effects)
      if (effect.kind === "send") this.#seams.datagrams.send(effect.to, effect.packet);
    for (const effect of effects) {
      if (effect.kind === "changed") this.#tell(effect.record);
      else if (effect.kind === "namesake" && ++this.#namesakes === NAMESAKES_TOLD) {
        const { key, value } = effect.record;
        const message = `The member at ${value} is called "${key}" too; give each a name of its own.`;
        this.#options.onError?.(argument("gossip", message));
      } else if (effect.kind === "full" && !this.#wasFull) {
        this.#wasFull = true;
        this.#options.onError?.(full());
      }
    }
  }

  #tell(record: GossipRecord): void {
    if (record.state === "fact") for (const listener of this.#factListeners) listener(factOf(record));
    else {
      this.#hasMet = true;
      for (const listener of this.#memberListeners) listener(memberOf(record));
    }
  }
}

const byKey = (one: GossipRecord, other: GossipRecord): number => (one.key < other.key ? -1 : 1);

export function membersOf(records: readonly GossipRecord[]): GroupMember[] {
  return records
    .filter(({ state }) => state !== "fact")
    .sort(byKey)
    .map(memberOf);
}

export function factsOf(records: readonly GossipRecord[]): Fact[] {
  return records
    .filter(({ state }) => state === "fact")
    .sort(byKey)
    .map(factOf);
}

function memberOf({ key, value, state, version }: GossipRecord): GroupMember {
  return { name: key, address: value, state: state as GroupMember["state"], incarnation: version };
}

function factOf({ key, value, version }: GossipRecord): Fact {
  return { key, value, atMs: version };
}

function full(): TardigradeError {
  return new TardigradeError(
    "POOL_FULL",
    "The table of members and facts is full; raise recordsMax on all members, or lower forgetMs.",
  );
}

export function checkText(what: string, value: unknown, bytesMin: number): void {
  const bytes = typeof value === "string" ? utf8.encode(value).length : -1;
  if (bytes < bytesMin || bytes > TEXT_BYTES_MAX)
    throw argument("gossip", `${what} must be a string of ${bytesMin} to ${TEXT_BYTES_MAX} bytes.`);
}

function checkWhole(name: string, value: number, least: number, most: number): void {
  if (!Number.isInteger(value) || value < least || value > most)
    throw argument("gossip", `${name} must be a whole number from ${least} to ${most}, not ${value}.`);
}
