/**
 * Each mode of replication through a storm of all faults, with clients at every member. "n" keys are numbers
 * that are set and read; "list" keys grow by update(). Afterwards all must agree; where the mode promises it
 * the history is linearizable, and no acknowledged addition is lost.
 */
import { preferenceList } from "../../../host/library/replication/leaderless.ts";
import { isQuorumMissed } from "../../../host/library/replication/replicated.ts";
import { GOOD_LINK } from "../../../host/simulation/machine/peer-network.ts";
import {
  checkLinearizability,
  type Operation,
} from "../../../host/simulation/workloads/linearizability/checker.ts";
import { type RegisterInput, type RegisterOutput, registerModel } from "../lockfree/models.ts";
import { Cluster, type Machine, type Member, MODES, type Mode } from "../replication/cluster.ts";

type Value = number | readonly number[];
type Call = {
  -readonly [Key in keyof Operation<RegisterInput, RegisterOutput>]: Operation<
    RegisterInput,
    RegisterOutput
  >[Key];
};

const NAMES = Object.keys(MODES) as Mode[];
const LINEARIZABLE: readonly Mode[] = ["semi-sync", "sync", "quorum"];
const KEYS = ["n0", "n1", "list0", "list1"];
const STORM_STEPS = 24;

/** Lists become their union; of numbers the last writer's wins. */
function merge(siblings: readonly Value[]): Value {
  const [latest = 0] = siblings;
  return typeof latest === "number" ? latest : [...new Set(siblings.flat())].sort((a, b) => a - b);
}

class Violation extends Error {}

export function modeOf(seed: number): Mode {
  return NAMES[seed % NAMES.length] as Mode;
}

export async function run(
  seed: number,
): Promise<{ readonly violation: string | undefined; readonly done: number }> {
  const mode = modeOf(seed);
  const world = new World(seed, mode);
  try {
    await world.play();
    return { violation: undefined, done: world.done };
  } catch (error) {
    return { violation: `${mode}: ${error instanceof Violation ? error.message : error}`, done: world.done };
  }
}

class World {
  readonly #mode: Mode;
  readonly #cluster: Cluster<Value>;
  readonly #histories = new Map(KEYS.map((key) => [key, [] as Call[]]));
  readonly #added = new Map(KEYS.map((key) => [key, [] as number[]]));
  readonly #stopRestarts = new Map<number, () => void>();
  #numbers = 0;
  #isStormy = true;
  /** Operations that were acknowledged. */
  done = 0;

  constructor(seed: number, mode: Mode) {
    const size = { quorum: 4, sloppy: 5 }[mode as string] ?? (seed % 5 === 0 ? 4 : 3);
    this.#mode = mode;
    this.#cluster = new Cluster<Value>({ seed, size, mode, merge });
    this.#cluster.onPowerCut = (id) => this.#crash(id);
  }

  async play(): Promise<void> {
    const cluster = this.#cluster;
    for (const machine of cluster.machines) this.#client(machine);
    await this.#storm();
    if (this.#member(1).promote !== undefined) await this.#promoteLast();
    await this.#converge("after the storm");
    for (const key of KEYS) await this.#checkKey(key);
    await this.#newDisk();
    if (this.#mode === "sloppy" || this.#mode === "multi-leader") await this.#minority();
    this.#check(cluster.errors.length === 0, `${cluster.errors[0]}`);
  }

  #check(holds: unknown, what: string): void {
    if (!holds) throw new Violation(`${what} (at ${Math.round(this.#cluster.clock.monotonicMs())} ms)`);
  }

  #member(id: number): Member<Value> {
    return this.#cluster.at(id).member as Member<Value>;
  }

  #crash(id: number): void {
    const cluster = this.#cluster;
    cluster.crash(id);
    this.#stopRestarts.get(id)?.();
    this.#stopRestarts.set(
      id,
      cluster.clock.alarm(1500 * cluster.random.unit() ** 2, () => cluster.start(id)),
    );
  }

  async #storm(): Promise<void> {
    const cluster = this.#cluster;
    const { random, network, clock, machines } = cluster;
    const pick = (): Machine<Value> => machines[random.below(machines.length)] as Machine<Value>;
    const promote = ({ member, clock: own } = pick()): void =>
      own.run(() => void member?.promote?.().catch(() => 0));
    const faults = [
      () => this.#crash(pick().id),
      () => pick().disk.crashAfter(1 + random.below(6), "power"),
      ({ clock: own } = pick()) => [own.pause(), clock.alarm(2000 * random.unit(), () => own.resume())],
      () => pick().clock.jumpWall(20_000 * (random.unit() - 0.5)),
      () => cluster.split(machines.filter(() => random.chance(0.35)).map(({ id }) => id)),
      () => network.cut(pick().id, pick().id),
      () => {
        const delayMsMax = random.chance(0.25) ? 1500 : 60;
        network.conditions = { loss: 0.3 * random.unit(), duplication: 0.3, delayMsMin: 1, delayMsMax };
      },
      ...[promote, promote, () => network.heal(), () => network.heal()],
    ];
    network.conditions = { loss: 0.15, duplication: 0.1, delayMsMin: 1, delayMsMax: 20 };
    for (let step = 0; step < STORM_STEPS; step += 1) {
      await clock.advance(1200 * random.unit());
      faults[random.below(faults.length)]?.();
    }
    this.#isStormy = false;
    network.heal();
    network.conditions = GOOD_LINK;
    for (const { disk } of machines) disk.disarm();
    await clock.advance(5000);
    await cluster.started();
    this.#check(cluster.errors.length === 0, `${cluster.errors[0]}`);
  }

  /** It does not wait for its last call, so that one member has several under way. */
  #client(machine: Machine<Value>): void {
    const { clock, random } = this.#cluster;
    clock.alarm(1000 * random.unit(), () => {
      if (!this.#isStormy) return;
      const key = KEYS[random.below(KEYS.length)] as string;
      void this.#try(machine, key, random.chance(0.4));
      if (key.startsWith("n") && random.chance(0.5)) void this.#chase(key);
      this.#client(machine);
    });
  }

  /** Reads one after the other, while a write is on its way: a new value must not be followed by the old. */
  async #chase(key: string): Promise<void> {
    const { machines, random } = this.#cluster;
    for (let left = 4; left > 0 && this.#isStormy; left -= 1)
      await this.#try(machines[random.below(machines.length)] as Machine<Value>, key, true);
  }

  async #try({ member, clock }: Machine<Value>, key: string, isRead: boolean): Promise<void> {
    if (member === undefined || clock.isPaused) return;
    await this.#call(member, key, isRead).catch((error: unknown) => {
      // A member whose power was cut tells nobody.
      if (!isQuorumMissed(error)) clock.alarm(1, () => this.#cluster.errors.push(error));
    });
  }

  async #call(member: Member<Value>, key: string, isRead: boolean): Promise<void> {
    const { clock } = this.#cluster;
    const value = ++this.#numbers;
    const history = this.#histories.get(key) as Call[];
    const calledAt = clock.monotonicMs();
    if (isRead) {
      const found = await member.get(key);
      const output = typeof found === "number" ? found : null;
      if (key.startsWith("n"))
        history.push({ input: { kind: "read" }, output, calledAt, returnedAt: clock.monotonicMs() });
      // A list that was read must stay, as one that was acknowledged.
      else this.#added.get(key)?.push(...((found ?? []) as number[]));
    } else if (key.startsWith("n")) {
      const call: Call = {
        input: { kind: "write", value },
        output: undefined,
        calledAt,
        returnedAt: Infinity,
      };
      history.push(call);
      await member.set(key, value);
      Object.assign(call, { output: true, returnedAt: clock.monotonicMs() });
    } else {
      await member.update(key, (list) => [...((list ?? []) as number[]), value]);
      this.#added.get(key)?.push(value);
    }
    this.done += 1;
  }

  /** The storm may have left a promotion half done. */
  async #promoteLast(): Promise<void> {
    const cluster = this.#cluster;
    const id = 1 + cluster.random.below(cluster.machines.length);
    await cluster.finish(this.#member(id).promote?.() ?? Promise.resolve());
    await cluster.clock.advance(1500);
    this.#check(
      cluster.machines.every(({ member }) => member?.leader?.() === id),
      "not all follow the new leader",
    );
  }

  #homes(key: string): number[] {
    const ids = this.#cluster.machines.map(({ id }) => id);
    return this.#mode === "quorum" || this.#mode === "sloppy" ? preferenceList(ids, key).slice(0, 3) : ids;
  }

  /** Without a read, which would repair. */
  async #converge(when: string, keys = KEYS): Promise<void> {
    await this.#cluster.clock.advance(4000);
    for (const key of keys) {
      const copies = this.#homes(key).map((id) => JSON.stringify(this.#member(id).peek(key)));
      this.#check(new Set(copies).size === 1, `${when} the copies of ${key} differ: ${copies.join(" ")}`);
    }
  }

  async #checkKey(key: string): Promise<void> {
    const cluster = this.#cluster;
    const history = this.#histories.get(key) as Call[];
    await cluster.finish(this.#call(this.#member(2), key, true));
    if (key.startsWith("list")) {
      const list = ((await cluster.finish(this.#member(1).get(key))) ?? []) as number[];
      const lost = this.#added.get(key)?.find((one) => !list.includes(one));
      this.#check(
        this.#mode === "async" || lost === undefined,
        `${lost} was acknowledged or read, and ${key} lost it`,
      );
      this.#check(new Set(list).size === list.length, `${key} has an addition twice`);
      return;
    }
    const read = new Set(history.map(({ input, output }) => (input.kind === "read" ? output : null)));
    const written = new Set(history.map(({ input }) => (input.kind === "write" ? input.value : null)));
    this.#check(
      [...read].every((one) => written.has(one as number)),
      `${key} had a value that nobody wrote`,
    );
    if (!LINEARIZABLE.includes(this.#mode)) return;
    // A write that failed and that nobody read did not happen; left in, it only makes the search long.
    const known = history.filter(
      ({ input, output }) => output !== undefined || ("value" in input && read.has(input.value)),
    );
    const { verdict } = checkLinearizability(known, registerModel);
    this.#check(verdict === "linearizable", `the history of ${key} is not linearizable (${verdict})`);
  }

  /** A member with an empty disk writes at once. With several leaders, it has not heard of its earlier writes. */
  async #newDisk(): Promise<void> {
    const cluster = this.#cluster;
    const [id = 1] = this.#homes("list0");
    cluster.replaceDisk(id);
    if (this.#mode === "multi-leader") cluster.split([id]);
    cluster.start(id);
    await cluster.started();
    await cluster.finish(this.#call(this.#member(id), "list0", false));
    cluster.network.heal();
    await this.#converge("after a new disk");
    await this.#checkKey("list0");
    if (this.#member(id).siblings === undefined) return;
    await cluster.finish(this.#call(this.#member(id), "list0", false));
    await cluster.clock.advance(100);
    const siblings = await cluster.finish(
      this.#member(1 + (id % 3)).siblings?.("list0") ?? Promise.resolve([]),
    );
    this.#check(siblings.length === 1, `${siblings.length} siblings after a write that has seen all`);
  }

  /** Two of five, neither a home of the key, take a write; it reaches the homes, and the hint is dropped. */
  async #minority(): Promise<void> {
    const cluster = this.#cluster;
    const strangers = cluster.machines.map(({ id }) => id).filter((id) => !this.#homes("far").includes(id));
    const [writer = 1, other] = strangers;
    cluster.split([writer, ...strangers]);
    await cluster.finish(this.#member(writer).set("far", 7));
    await cluster.clock.advance(2500);
    cluster.network.heal();
    await this.#converge("after a minority wrote", ["far"]);
    this.#check(this.#member(this.#homes("far")[0] ?? 1).peek("far") === 7, "a minority's write is lost");
    this.#check(
      other === undefined || this.#member(other).peek("far") === undefined,
      "a hint stays for ever",
    );
  }
}
