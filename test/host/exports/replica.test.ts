// @module-tag slow
/** The CRDTs of assembly/replica through their entry point: the laws of a merge, and models that keep all. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  type Replica,
  type ReplicaOptions,
  replicatedCounter,
  replicatedMap,
  replicatedRegister,
  replicatedSet,
} from "../../../host/exports/replica.ts";
import { byTier } from "../../support/tier.ts";

const RUNS = { numRuns: byTier({ short: 60, hunt: 5_000 }) };
const NODES = ["a", "ab", "b"] as const;
const KEYS = ["", "k", "kü"] as const;
const ARGUMENT = expect.objectContaining({ code: "ARGUMENT" });

const steps = fc.array(
  fc.record({
    at: fc.nat(2),
    from: fc.option(fc.nat(2), { freq: 2 }),
    key: fc.constantFrom(...KEYS),
    value: fc.option(fc.integer({ min: -3, max: 3 }), { nil: undefined, freq: 3 }),
    time: fc.nat(6),
  }),
  { maxLength: 30, size: "max" },
);
type Steps = typeof steps extends fc.Arbitrary<infer Drawn> ? Drawn : never;

/** The model: a replica is the set of events that it has heard of. */
interface Event {
  readonly node: string;
  readonly key: string;
  readonly value: number | undefined;
  readonly rank: number;
  readonly past: ReadonlySet<Event>;
}

/** Those of a key that no other has seen, the winner first. */
function newest(events: readonly Event[], key: string): Event[] {
  const own = events.filter((event) => event.key === key);
  return own
    .filter((event) => !own.some(({ past }) => past.has(event)))
    .sort((a, b) => b.rank - a.rank || (a.node < b.node ? -1 : 1));
}
function conflictOf(events: readonly Event[]): unknown[] {
  return new Set(events.map(({ value }) => value)).size > 1
    ? events.map(({ node, value }) => ({ node, value }))
    : [];
}

interface Kind<Made extends Replica> {
  make(options: ReplicaOptions): Made;
  readonly isKeyless?: boolean;
  apply(replica: Made, event: Event): void;
  shown(replica: Made): unknown;
  modelled(events: readonly Event[]): unknown;
}

function suite<Made extends Replica>(name: string, kind: Kind<Made>): void {
  const play = (
    all: Steps,
    nodes: readonly string[],
    look?: (made: Made, events: Event[]) => void,
  ): Uint8Array[] => {
    let now = 0;
    const sides = nodes.map((node) => ({
      node,
      made: kind.make({ node, now: () => now }),
      events: new Set<Event>(),
    }));
    const side = (at: number) => sides[at] as (typeof sides)[number];
    for (const { at, from, value, time, ...step } of all) {
      const { node, made, events } = side(at);
      if (from === null) {
        now = time;
        const key = kind.isKeyless ? "" : step.key;
        const rank = Math.max(time, ...newest([...events], key).map((event) => event.rank + 1));
        const event = {
          node,
          key,
          value: kind.isKeyless ? (value ?? 0) : value,
          rank,
          past: new Set(events),
        };
        kind.apply(made, event);
        events.add(event);
      } else {
        made.merge(side(from).made.bytes());
        for (const event of side(from).events) events.add(event);
      }
      look?.(made, [...events]);
    }
    return sides.map(({ made }) => made.bytes());
  };
  const join = (...states: Uint8Array[]): Uint8Array => {
    const made = kind.make({ node: "joiner" });
    for (const state of states) made.merge(state);
    return made.bytes();
  };
  describe(name, () => {
    test("shows what its model does", () => {
      const look = (made: Made, events: Event[]): void =>
        expect(kind.shown(made)).toEqual(kind.modelled(events));
      fc.assert(
        fc.property(steps, (all) => void play(all, NODES, look)),
        RUNS,
      );
    });
    test("merges commutatively, associatively and idempotently, also where a name is used twice", () => {
      const laws = fc.property(steps, fc.boolean(), (all, isTwice) => {
        const [a, b, c] = play(all, isTwice ? ["a", "a", "b"] : NODES) as [
          Uint8Array,
          Uint8Array,
          Uint8Array,
        ];
        expect(join(a, b).join()).toBe(join(b, a).join());
        expect(join(join(a, b), c).join()).toBe(join(a, join(b, c)).join());
        expect(join(a, a).join()).toBe(a.join());
      });
      fc.assert(laws, RUNS);
    });
  });
}

suite("a register", {
  make: replicatedRegister<unknown>,
  isKeyless: true,
  apply: (register, { value }) => register.set(value),
  shown: (register) => [register.get(), register.conflict()],
  modelled: (events) => [newest(events, "")[0]?.value, conflictOf(newest(events, ""))],
});
suite("a map", {
  make: replicatedMap<number>,
  apply: (map, { key, value }) => (value === undefined ? map.delete(key) : map.set(key, value)),
  shown: (map) => KEYS.map((key) => [map.get(key), map.entries().has(key), map.conflicts().get(key) ?? []]),
  modelled: (events) =>
    KEYS.map((key) => newest(events, key)).map((last) => [
      last[0]?.value,
      last[0]?.value !== undefined,
      conflictOf(last),
    ]),
});
suite("a counter", {
  make: replicatedCounter,
  isKeyless: true,
  apply: (counter, { value }) => counter.add(value),
  shown: (counter) => counter.get(),
  modelled: (events) => events.reduce((sum, { value = 0 }) => sum + value, 0),
});
suite("a set", {
  make: replicatedSet,
  apply: (set, { key, value }) => (value === undefined ? set.delete(key) : set.add(key)),
  shown: (set) => [set.values(), KEYS.filter((key) => set.has(key))],
  modelled: (events) =>
    Array(2).fill(KEYS.filter((key) => newest(events, key).some(({ value }) => value !== undefined))),
});

test("the bytes are those of the drawing: they are stored, and must stay", () => {
  const map = replicatedMap({ node: "n", now: () => 258 });
  map.set("ke", 123);
  expect(Buffer.from(map.bytes()).toString("hex")).toBe(
    "02" + "0201000000000000" + "0300020100" + "6b656e313233",
  );
});

test("damaged bytes are refused and change nothing, or leave a state that can be read", () => {
  const source = replicatedMap({ node: "a", now: () => 1 });
  for (const key of KEYS) source.set(key, { key });
  const whole = source.bytes();
  for (const at of whole.keys())
    for (const bytes of [whole.slice(0, at), whole.with(at, 0xff), whole.with(at, 1)]) {
      const map = replicatedMap({ node: "b" });
      try {
        map.merge(bytes);
      } catch (error) {
        expect([error, map.bytes().length]).toEqual([ARGUMENT, 1]);
      }
      expect(map.entries().size).toBeLessThanOrEqual(KEYS.length);
    }
  expect(() => source.merge(Uint8Array.of(...whole, ...whole.slice(1)))).toThrow(ARGUMENT);
  expect(() => replicatedSet({ node: "b" }).merge(whole)).toThrow(/not the state of a set/);
});

test("what is out of range is refused", () => {
  const [map, counter] = [replicatedMap({ node: "a" }), replicatedCounter({ node: "a" })];
  counter.add(Number.MAX_SAFE_INTEGER);
  for (const wrong of [
    () => replicatedMap({ node: "" }),
    () => map.set("k".repeat(256), 1),
    () => map.set("k", undefined),
    () => map.set("k", "v".repeat(65_534)),
    () => counter.add(0.5),
    () => counter.add(),
  ])
    expect(wrong).toThrow(ARGUMENT);
  expect(counter.get()).toBe(Number.MAX_SAFE_INTEGER);
});

test("a state ends at 16 MiB", () => {
  const map = replicatedMap({ node: "a" });
  const cells = Array.from({ length: 256 }, (_, index) => {
    const one = replicatedMap({ node: "a" });
    one.set(`${1000 + index}`, "v".repeat(65_516));
    return one.bytes().subarray(index === 0 ? 0 : 1);
  });
  map.merge(Buffer.concat(cells));
  expect(() => map.set("more", 1)).toThrow(expect.objectContaining({ code: "POOL_FULL" }));
});
