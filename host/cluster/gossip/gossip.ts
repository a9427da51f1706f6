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
  /** A suspect has missed a probe, and may still object. */
  readonly state: "alive" | "suspect" | "dead" | "left";
  /** Raised by the member itself, each time that it objects. */
  readonly incarnation: number;
}

export interface Fact {
  readonly key: string;
  readonly value: string;
  /** Of two facts with one key, all members keep the later. */
  readonly atMs: number;
}

export interface MemberOptions {
  /** No other member's; at most 128 bytes. */
  readonly name: string;
  /** HOST:PORT of some members. They are asked until one answers, and now and then after that. */
  readonly seeds?: readonly string[];
  /** How rumours travel. Default "push", which is silent without news; the others ask five times a period. */
  readonly spread?: "push" | "pull" | "push-pull";
  /** Between two probes, 20 to 60,000; above four round trips, and the same on all members. Default 1,000. */
  readonly periodMs?: number;
  /**
   * The dead, and facts that nobody sets again, are dropped after it; the same on all members. Default a
   * week.
   */
  readonly forgetMs?: number;
  /** Members and facts, 320 bytes each; facts get three quarters at most. 8 to 65,536; default 16,384. */
  readonly recordsMax?: number;
  /** Lifeguard's local health, dynamic suspicion and buddy system. Default true. */
  readonly lifeguard?: boolean;
  /** Hears what needs a person: a name used twice, a full table, packets under another key. */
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
  /** Where others reach this member. */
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

  /** All that it knows, itself and the dead included, by name. */
  members(): GroupMember[] {
    return membersOf(this.#machine.records());
  }

  /** All facts, by key. */
  facts(): Fact[] {
    return factsOf(this.#machine.records());
  }

  /** The latest fact that has come here. */
  get(key: string): Fact | undefined {
    checkText("A key", key, 1);
    const record = this.#machine.fact(key);
    return record && factOf(record);
  }

  /**
   * Tells all members; key and value have 128 bytes at most. Without `atMs` it is later than what is known
   * here. Throws ARGUMENT, POOL_FULL.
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

  /** Another member came, is suspected, has objected, died or left. */
  onMember(listener: (member: GroupMember) => void): Dispose {
    this.#memberListeners.add(listener);
    return () => this.#memberListeners.delete(listener);
  }

  /** A fact is new here. */
  onFact(listener: (fact: Fact) => void): Dispose {
    this.#factListeners.add(listener);
    return () => this.#factListeners.delete(listener);
  }

  /** 0 to 8: how much this member doubts itself. Its probes take so many periods longer. */
  get strain(): number {
    return this.#machine.strain;
  }

  /** Tells the others that it leaves. */
  close(): Promise<void> {
    if (this.#closed !== undefined) return this.#closed;
    this.#stopTick();
    this.#stopPackets();
    this.#act(this.#machine.leave());
    this.#closed = this.#seams.datagrams.close();
    return this.#closed;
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
