/**
 * Replicas of PBFT alone, in steps of 10 ms, under loss, delay, partitions, slow disks and power cuts, with f
 * of them hostile: as in the worlds, or as twins, two honest copies with one key (Bano et al., "Twins",
 * 2021). Held: agreement, validity, that no honest replica votes twice, and progress once the faults are
 * over; the hostile ones go on then.
 */

import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { BYZANTINE_KINDS, Stranger } from "../../../host/simulation/workloads/cluster/byzantine.ts";
import { decode, PBFT } from "../../../host/simulation/workloads/cluster/pbft-messages.ts";
import { simulatedSigner } from "../../../host/simulation/workloads/cluster/signers.ts";
import { Replica, requestOf } from "./replica.ts";

const KINDS = [...BYZANTINE_KINDS, "twins"] as const;
const STEP_MS = 10;
const FAULTY_STEPS = 500;
const HEALED_STEPS = 4_000;
const PERIOD = 4;

interface Node {
  readonly replica: Replica;
  readonly isHonest: boolean;
  readonly stranger: Stranger | undefined;
  /** Nodes reach those of their own side. */
  side: number;
  diskFromStep: number;
}

export interface StormReport {
  readonly violation: string | undefined;
  readonly slots: number;
  readonly views: number;
}

export function storm(seed: number, module?: WebAssembly.Module): StormReport {
  const weather = new Storm(seed, module);
  let violation: string | undefined;
  try {
    weather.run();
  } catch (error) {
    violation = (error as Error).message;
  }
  return { violation, slots: weather.decided.size, views: weather.views };
}

class Storm {
  readonly decided = new Map<number, string>();
  readonly #random: SeededRandom;
  readonly #nodes: Node[] = [];
  readonly #honest: Node[];
  /** By the step in which they arrive. */
  readonly #flying = new Map<number, (readonly [from: Node, to: Node, message: Uint8Array])[]>();
  readonly #votes = new Map<string, string>();
  readonly #asked = new Set<string>();
  /** Requests that are not answered, and who has applied each. */
  readonly #open = new Map<string, Set<number>>();
  readonly #faulty: number;
  readonly #crashRate: number;
  #step = 0;
  #loss = 0;
  #delaySteps = 1;
  /** Messages of this kind are mostly lost, which leaves slots half done. */
  #lostKind = 0;

  constructor(seed: number, module: WebAssembly.Module | undefined) {
    const random = seededRandom(seed);
    const [kind, replicas] = [KINDS[seed % KINDS.length] as (typeof KINDS)[number], seed % 11 === 0 ? 7 : 4];
    const first = random.chance(0.5) ? 0 : random.below(replicas);
    this.#random = random;
    this.#faulty = Math.floor(replicas / 3);
    this.#crashRate = random.chance(0.5) ? 0.005 : 0.05;
    for (let id = 1; id <= replicas; id += 1) {
      const isHonest = (id - 1 - first + replicas) % replicas >= this.#faulty;
      const signer = simulatedSigner(id, replicas);
      const stranger =
        isHonest || kind === "twins" ? undefined : new Stranger(kind, signer, random.fork(`${id}`));
      for (let copy = !isHonest && kind === "twins" ? 2 : 1; copy > 0; copy -= 1) {
        const replica = new Replica({ id, replicas, period: PERIOD, module });
        this.#nodes.push({ replica, isHonest, stranger, side: 0, diskFromStep: 0 });
      }
    }
    this.#honest = this.#nodes.filter(({ isHonest }) => isHonest);
  }

  get views(): number {
    return Math.max(...this.#honest.map(({ replica }) => replica.node.term));
  }

  run(): void {
    while (this.#step < FAULTY_STEPS) {
      this.#harm();
      if (this.#random.chance(0.2) && this.#open.size < 20) this.#ask(0.8);
      this.#round();
    }
    [this.#loss, this.#delaySteps, this.#lostKind] = [0, 1, 0];
    for (const node of this.#nodes) node.side = 0;
    // More than a window of slots, one after the other.
    for (let left = 3 * PERIOD; left > 0 || this.#open.size > 0; this.#round()) {
      if (this.#step > FAULTY_STEPS + HEALED_STEPS) throw new Error("progress: a request was never answered");
      if (this.#open.size > 0) continue;
      this.#ask(1);
      left -= 1;
    }
  }

  #harm(): void {
    const random = this.#random;
    const node = this.#nodes[random.below(this.#nodes.length)] as Node;
    if (random.chance(this.#crashRate)) node.replica.restart(this.#step * STEP_MS);
    if (random.chance(0.03)) node.diskFromStep = this.#step + random.below(12);
    if (!random.chance(0.03)) return;
    this.#loss = random.chance(0.5) ? 0 : random.unit() * 0.3;
    this.#delaySteps = random.chance(0.6) ? 1 : 2 + random.below(8);
    this.#lostKind = [0, 0, PBFT.commit, PBFT.commit, PBFT.prepare, PBFT.checkpoint][
      random.below(6)
    ] as number;
    const isSplit = random.chance(0.5);
    for (const other of this.#nodes) other.side = isSplit ? random.below(2) : 0;
  }

  #ask(share: number): void {
    const word = `r${this.#asked.size}`;
    this.#asked.add(word);
    this.#open.set(word, new Set());
    this.#submit(word, share);
  }

  #submit(word: string, share: number): void {
    for (const { replica } of this.#nodes)
      if (this.#random.chance(share) && !this.#open.get(word)?.has(replica.id))
        replica.node.submit(requestOf(word), this.#step * STEP_MS);
  }

  #round(): void {
    this.#step += 1;
    const nowMs = this.#step * STEP_MS;
    for (const [from, to, message] of this.#flying.get(this.#step) ?? [])
      to.replica.node.step(from.replica.id, message, nowMs);
    this.#flying.delete(this.#step);
    if (this.#step % 50 === 0) for (const word of this.#open.keys()) this.#submit(word, 1);
    for (const node of this.#nodes) {
      const { replica } = node;
      replica.node.tick(nowMs);
      replica.node.flush();
      if (this.#step >= node.diskFromStep) replica.sync();
      replica.apply((sequence, words) => node.isHonest && this.#applied(replica.id, sequence, words));
      if (this.#step % 10 === 0) replica.fetch(this.#honest.map((peer) => peer.replica));
      replica.node.takeMessages((to, message) => this.#send(node, to, message.slice()));
      if (node.isHonest && replica.node.counts.violations > 0)
        throw new Error(`agreement: replica ${replica.id} has seen two outcomes of a slot`);
    }
  }

  #applied(id: number, sequence: number, words: readonly string[]): void {
    const known = this.decided.get(sequence) ?? words.join();
    if (known !== words.join())
      throw new Error(`agreement: slot ${sequence} is [${known}], and [${words}] at replica ${id}`);
    this.decided.set(sequence, known);
    for (const word of words) {
      if (!this.#asked.has(word))
        throw new Error(`validity: slot ${sequence} holds what no client has asked`);
      if ((this.#open.get(word)?.add(id).size ?? 0) > this.#faulty) this.#open.delete(word);
    }
  }

  #send(from: Node, to: number, message: Uint8Array): void {
    const random = this.#random;
    if (from.isHonest && (message[0] === PBFT.prepare || message[0] === PBFT.prePrepare)) {
      const { signer, view, sequence, digest } = decode(message);
      const [key, vote] = [`${signer} in view ${view} for slot ${sequence}`, digest.subarray(0, 8).join()];
      if ((this.#votes.get(key) ?? vote) !== vote) throw new Error(`two votes of the honest replica ${key}`);
      this.#votes.set(key, vote);
    }
    for (const sent of from.stranger?.rewrite(to, message) ?? [message])
      for (const node of this.#nodes) {
        if (
          node.replica.id !== to ||
          (node.side !== from.side && from.stranger === undefined && node.stranger === undefined)
        )
          continue;
        if (random.chance(sent[0] === this.#lostKind ? 0.8 : this.#loss)) continue;
        const due = this.#step + 1 + random.below(this.#delaySteps);
        if (!this.#flying.has(due)) this.#flying.set(due, []);
        this.#flying.get(due)?.push([from, node, sent]);
      }
  }
}
