/**
 * A gossiping group through a storm of all faults, after which it must agree on the truth; then through one
 * fault at a time, for what SWIM and Lifeguard promise of each.
 */
import type { Fact, GroupMember, MemberOptions } from "../../../host/library/gossip/gossip.ts";
import { GOOD_LINK } from "../../../host/simulation/machine/peer-network.ts";
import { Group, type Running } from "../gossip/group.ts";

const STATES = ["alive", "suspect", "dead", "left"];
const SPREADS = ["push", "pull", "push-pull"] as const;
const FORGET_MS = 60_000;

class Violation extends Error {}

export function run(seed: number, compiled?: WebAssembly.Module): { readonly violation: string | undefined } {
  try {
    new World(seed, compiled).play();
    return { violation: undefined };
  } catch (error) {
    if (error instanceof Violation) return { violation: error.message };
    throw error;
  }
}

class World {
  readonly #group: Group;
  readonly #options: Partial<MemberOptions>;
  readonly #size: number;
  readonly #forgets: boolean;
  readonly #seeds = ["h0"];
  readonly #told = new Set<string>();
  #names = 0;
  /** What no member may come to think just now. */
  #forbidden: ((observer: Running, member: GroupMember) => string | false) | undefined;

  constructor(seed: number, compiled: WebAssembly.Module | undefined) {
    this.#group = new Group(seed, compiled);
    this.#size = 4 + this.#group.random.below(4);
    this.#forgets = seed % 4 === 0;
    const forgetMs = this.#forgets ? FORGET_MS : 86_400_000;
    this.#options = { spread: SPREADS[seed % 3] ?? "push", recordsMax: 128, seeds: this.#seeds, forgetMs };
  }

  play(): void {
    for (let host = 0; host < this.#size; host += 1) this.#start(host, `m${this.#names++}`);
    this.#storm();
    this.#settle("after the storm");
    if (this.#forgets) return this.#forgetting();
    this.#seeds.length = 0;
    const faults = [this.#brokenLink, this.#shortPause, this.#deafMember, this.#partition, this.#death];
    for (let round = 0; round < 2; round += 1) {
      this.#quiet();
      faults.splice(this.#group.random.below(faults.length), 1)[0]?.call(this);
      this.#group.network.heal();
      this.#settle("after one fault");
      this.#forbidden = undefined;
    }
  }

  get #all(): Running[] {
    return [...this.#group.running.values()];
  }

  #pick(): Running {
    return this.#all[this.#group.random.below(this.#group.running.size)] as Running;
  }

  #check(holds: unknown, what: string): void {
    if (!holds) throw new Violation(`${what} (at ${Math.round(this.#group.clock.monotonicMs())} ms)`);
  }

  #start(host: number, name: string): void {
    const running = this.#group.start(
      host,
      { ...this.#options, name },
      0.98 + 0.04 * this.#group.random.unit(),
    );
    const ranks = new Map<string, number>();
    const rise = (key: string, rank: number): void => {
      this.#check(
        this.#forgets || rank >= (ranks.get(key) ?? 0),
        `${name} goes back to older news of ${key}`,
      );
      ranks.set(key, rank);
    };
    running.gossip.onMember((member) => {
      rise(member.name, 4 * member.incarnation + STATES.indexOf(member.state));
      const wrong = this.#forbidden?.(running, member);
      this.#check(!wrong, `${name} holds ${member.name} for ${member.state} ${wrong}`);
    });
    running.gossip.onFact(({ key, value, atMs }) => {
      rise(key, atMs);
      this.#check(this.#told.has(`${key} ${value}`), `${name} has a fact that nobody told`);
    });
  }

  #storm(): void {
    const group = this.#group;
    const { random, network, clock } = group;
    const down: Running[] = [];
    const stop = (how: "crash" | "leave") => () => {
      if (group.running.size <= 2) return;
      const one = this.#pick();
      down.push(one);
      group[how](one.host);
    };
    // As itself, at a new address, or as another member at its address.
    const restart = (): void => {
      const one = down.shift();
      const how = one?.host === 0 ? 0 : random.below(3);
      if (one)
        this.#start(how === 1 ? 100 + this.#names++ : one.host, how === 2 ? `m${this.#names++}` : one.name);
    };
    const pause = (own = this.#pick().clock): void => {
      own.pause();
      clock.alarm(8000 * random.unit(), () => own.resume());
    };
    const faults = [
      ...[stop("crash"), stop("leave"), restart, restart, pause, () => network.heal()],
      () => group.split(this.#all.filter(() => random.chance(0.4)).map(({ host }) => host)),
      () => network.cut(this.#pick().host, this.#pick().host),
      () => this.#pick().clock.jumpWall(20_000 * (random.unit() - 0.5)),
      () => {
        const delayMsMax = random.chance(0.3) ? 8000 : 100;
        network.conditions = { loss: 0.5 * random.unit(), duplication: 0.2, delayMsMin: 1, delayMsMax };
      },
    ];
    for (let step = 0; step < 30; step += 1) {
      faults[random.below(faults.length)]?.();
      this.#tell(`k${random.below(6)}`);
      clock.advanceSync(3000 * random.unit());
    }
    while (down.length > 0 && (group.running.size < 4 || !group.running.has(0))) restart();
    network.heal();
    network.conditions = GOOD_LINK;
    clock.advanceSync(8000);
  }

  /** Now and then two members tell different things for one moment. */
  #tell(key: string): void {
    const { gossip, name } = this.#pick();
    const value = `v${this.#told.size}`;
    const sameMs = this.#group.random.chance(0.3) ? gossip.get(key)?.atMs : undefined;
    this.#told.add(`${key} ${value}`);
    gossip.set(key, value, sameMs);
    this.#check(sameMs !== undefined || gossip.get(key)?.value === value, `${name} drops its own fact`);
  }

  /** All come to hold the living for alive and the others for gone, and to have the latest facts. */
  #settle(when: string): void {
    const latest = new Map<string, number>();
    for (const { key, atMs } of this.#all.flatMap(({ gossip }) => gossip.facts()))
      latest.set(key, Math.max(atMs, latest.get(key) ?? 0));
    const truth = this.#all
      .map(({ name, host }) => `${name} h${host} alive`)
      .sort()
      .join();
    const isLatest = (facts: readonly Fact[]): boolean =>
      this.#forgets || facts.filter(({ key, atMs }) => latest.get(key) === atMs).length === latest.size;
    const whatLacks = (): string | undefined => {
      const views = new Set<string>();
      for (const { name, gossip } of this.#all) {
        const [members, facts] = [gossip.members(), gossip.facts()];
        const live = members.filter(({ state }) => state === "alive" || state === "suspect");
        const seen = live
          .map((one) => `${one.name} ${one.address} ${one.state}`)
          .sort()
          .join();
        if (seen !== truth) return `${name} sees ${seen}, not ${truth}`;
        if (!isLatest(facts)) return `${name} lacks a fact`;
        if (gossip.strain > 0) return `${name} still doubts itself`;
        views.add(JSON.stringify([members, facts]));
      }
      return views.size > 1 ? `members disagree: ${[...views].join(" and ")}` : undefined;
    };
    for (let steps = 0; steps < 60 && whatLacks() !== undefined; steps += 1)
      this.#group.clock.advanceSync(5000);
    this.#check(whatLacks() === undefined, `${when} ${whatLacks()}`);
  }

  /** Rumours die out: a probe is a header and its sender's record. */
  #quiet(): void {
    const group = this.#group;
    this.#forbidden = () => "without a fault";
    group.clock.advanceSync(8000);
    group.onSend = (_, __, packet) =>
      this.#check(packet.length < 36 || packet.length > 512, "a rumour goes on");
    group.clock.advanceSync(2000);
    group.onSend = () => undefined;
    this.#forbidden = undefined;
  }

  #brokenLink(): void {
    this.#forbidden = () => "although others reach it";
    this.#group.network.cut(this.#pick().host, this.#pick().host);
    this.#group.clock.advanceSync(15_000);
  }

  #shortPause(): void {
    const { clock } = this.#pick();
    this.#forbidden = (_, { state }) => state === "dead" && "after a pause of 3 s";
    clock.pause();
    this.#group.clock.advanceSync(3000);
    clock.resume();
  }

  /**
   * One hears nothing for 20 s: it doubts itself, and its accusations, which nobody confirms, kill nobody.
   */
  #deafMember(): void {
    const deaf = this.#pick();
    this.#forbidden = (_, { name, state }) =>
      state === "dead" && name !== deaf.name && "on a deaf one's word";
    for (const { host } of this.#all) this.#group.network.cut(host, deaf.host);
    this.#group.clock.advanceSync(20_000);
    this.#check(deaf.gossip.strain >= 4, "a deaf member trusts itself");
  }

  /** For so long that each side buries the other. Meeting again kills nobody. */
  #partition(): void {
    const side = this.#all.slice(0, 1 + this.#group.random.below(2)).map(({ host }) => host);
    this.#group.split(side);
    this.#tell("k0");
    this.#group.clock.advanceSync(120_000);
    this.#forbidden = (_, { state }) => state === "dead" && "when the partition is over";
  }

  /** Two rounds of probes at the worst, the confirmations, and the shortest suspicion. */
  #death(): void {
    const { host, name } = this.#pick();
    this.#group.crash(host);
    this.#group.clock.advanceSync(28_000);
    for (const one of this.#all)
      this.#check(
        one.gossip.members().some((member) => member.name === name && member.state === "dead"),
        `${one.name} does not know of a death after 28 s`,
      );
  }

  #forgetting(): void {
    this.#group.clock.advanceSync(FORGET_MS + 25_000);
    for (const { name, gossip } of this.#all)
      this.#check(
        gossip.facts().length === 0 && gossip.members().length === this.#all.length,
        `${name} has not forgotten`,
      );
    this.#tell("k0");
    this.#settle("after forgetting");
  }
}
