// @module-tag slow
/** PBFT with honest replicas that are slower than its timeout, in steps of 10 ms. */
import { expect, test } from "vitest";
import { Replica, requestOf, TIMES } from "../../support/pbft/replica.ts";

const STEP_MS = 10;

/** Four replicas, and a client that sends its next request when two of them have applied the last. */
class Group {
  readonly #replicas = [1, 2, 3, 4].map((id) => new Replica({ id, replicas: 4, period: 16 }));
  readonly #flying = new Map<number, (readonly [from: number, to: number, message: Uint8Array])[]>();
  readonly #appliedBy = new Set<number>();
  #nowMs = 0;
  /** This replica is cut off. */
  silent = 0;
  answered = 0;

  get view(): number {
    return Math.max(...this.#replicas.map(({ node }) => node.term));
  }

  /** `delayMs` gives the time that a message takes while a request with this number is open. */
  run(forMs: number, delayMs: (request: number) => number): void {
    for (const endMs = this.#nowMs + forMs; this.#nowMs < endMs;) {
      this.#nowMs += STEP_MS;
      if (this.#appliedBy.size >= 2) {
        this.answered += 1;
        this.#appliedBy.clear();
      }
      for (const [from, to, message] of this.#flying.get(this.#nowMs) ?? [])
        if (from !== this.silent) this.#replicas[to - 1]?.node.step(from, message, this.#nowMs);
      this.#flying.delete(this.#nowMs);
      const dueMs = this.#nowMs + delayMs(this.answered);
      for (const replica of this.#replicas) this.#step(replica, dueMs);
    }
  }

  #step(replica: Replica, dueMs: number): void {
    const { id, node } = replica;
    const word = `r${this.answered}`;
    if (!this.#appliedBy.has(id)) node.submit(requestOf(word), this.#nowMs);
    node.tick(this.#nowMs);
    node.flush();
    replica.sync();
    replica.apply((_, words) => words.includes(word) && this.#appliedBy.add(id));
    replica.fetch(this.#replicas);
    node.takeMessages((to, message) => {
      this.#flying.getOrInsert(dueMs, []).push([id, to, message.slice()]);
    });
  }
}

test.each([
  ["every request", () => 100],
  ["every request, by far,", () => 400],
  ["every fourth request", (request: number) => (request % 4 === 0 ? 150 : STEP_MS)],
])("when %s outlasts the timeout, the replicas settle in one view", (_, delayMs) => {
  const group = new Group();
  group.run(20_000, delayMs);
  const { view, answered } = group;
  group.run(20_000, delayMs);
  expect([group.view, group.answered > answered]).toEqual([view, true]);
});

test("when they are fast again, a silent primary is replaced as soon as at the start", () => {
  const group = new Group();
  group.run(10_000, () => 150);
  group.run(30_000, () => STEP_MS);
  const { view } = group;
  group.silent = (view % 4) + 1;
  group.run(1.5 * TIMES.timeoutMs, () => STEP_MS);
  expect(group.view).toBe(view + 1);
});
