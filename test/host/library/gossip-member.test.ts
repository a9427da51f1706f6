/** A member of a gossiping group around a machine that the test plays: its options, seeds and listeners. */
import { expect, test, vi } from "vitest";
import type { GossipModule } from "../../../host/core/gossip.ts";
import { Gossip, type MemberOptions } from "../../../host/library/gossip/gossip.ts";
import { bytesOf, codeOf, countingRandom, FakeClock, range, textOf } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const EFFECTS_AT = 2000;
const recordOf = (state: number, key: string, value: string, version: number) => [
  ...[state, key.length, value.length, version % 256, version >> 8, ...range(10).fill(0)],
  ...bytesOf(key + value),
];
const effectOf = (kind: number, body: number[] = [], to = "") => [
  kind,
  to.length,
  body.length,
  0,
  ...bytesOf(to),
  ...body,
];

function open(options: Partial<MemberOptions> = {}) {
  const clock = new FakeClock(700);
  clock.nowMs = 50;
  const memory = new WebAssembly.Memory({ initial: 1 });
  const bytes = new Uint8Array(memory.buffer);
  const put = (effects: number[]) => {
    bytes.set(effects, EFFECTS_AT);
    return effects.length;
  };
  const greeted: string[] = [];
  const wasm = {
    memory,
    input: () => 0,
    effects: () => EFFECTS_AT,
    create: vi.fn(),
    tick: vi.fn((_machine: number, _nowMs: number) => 0),
    find: vi.fn(() => 0),
    tell: vi.fn(() => 0),
    leave: () => put(effectOf(1, [9], "peer")),
    // A packet of this machine is the effects that it causes.
    receive: (_machine: number, _nowMs: number, length: number) => put([...bytes.subarray(0, length)]),
    greet: () => greeted.push(textOf(bytes.subarray(15, 15 + (bytes[2] ?? 0)))) * 0,
  };
  const stopPackets = vi.fn();
  const onPacket = vi.fn((_listener: (packet: Uint8Array) => void) => stopPackets);
  const datagrams = { address: "self", onPacket, send: vi.fn(), close: vi.fn(async () => undefined) };
  const onError = vi.fn();
  const member = new Gossip(
    { clock, wasm: standIn<GossipModule>(wasm), random: countingRandom(), datagrams: standIn(datagrams) },
    { name: "a", onError, ...options },
  );
  const cause = (...effects: number[][]) => onPacket.mock.lastCall?.[0](Uint8Array.from(effects.flat()));
  const toldVersion = () => Number(new DataView(memory.buffer).getBigUint64(3, true));
  return { clock, wasm, datagrams, stopPackets, member, onError, greeted, cause, put, toldVersion };
}

test.each([
  [{}, [16_384, 0b01111, 1000, 604_800_000]],
  [{ spread: "pull", recordsMax: 8, periodMs: 20, forgetMs: 1200 }, [8, 0b10111, 20, 1200]],
  [
    { spread: "push-pull", lifeguard: false, recordsMax: 65_536, periodMs: 60_000 },
    [65_536, 0b11000, 60_000, 604_800_000],
  ],
] as const)("the options %j give the machine %j", (options, expected) => {
  expect(open(options).wasm.create.mock.lastCall?.slice(0, 4)).toEqual(expected);
});

test.each([
  { periodMs: 19 },
  { periodMs: 60_001 },
  { periodMs: 20.5 },
  { recordsMax: 7 },
  { recordsMax: 65_537 },
  { forgetMs: 59_999 },
  { forgetMs: 315_360_000_001 },
  { name: "" },
  { name: "é".repeat(65) },
  { seeds: [""] },
])("the options %j are refused", (options) => {
  expect(codeOf(() => open(options))).toBe("ARGUMENT");
});

test("a member ticks ten times a period, and greets a seed each period until it has met somebody", async () => {
  const { clock, wasm, greeted, cause } = open({ seeds: ["self", "x", "y"], name: "n".repeat(128) });
  await clock.pass(2000);
  expect([greeted.join(""), wasm.tick.mock.calls.length, wasm.tick.mock.lastCall?.[1]]).toEqual([
    "xyx",
    21,
    2000,
  ]);
  cause(effectOf(2, recordOf(0, "b", "x", 0)));
  await clock.pass(27_999);
  expect(greeted.length).toBe(3);
  await clock.pass(1);
  expect(greeted.length).toBe(4);
});

test("listeners hear of members and facts until they stop, and packets go out", () => {
  const { member, datagrams, cause } = open();
  const [onMember, onFact] = [vi.fn(), vi.fn()];
  const stops = [member.onMember(onMember), member.onFact(onFact)];
  const changes = [effectOf(2, recordOf(1, "b", "x", 3)), effectOf(2, recordOf(4, "k", "v", 300))];
  cause(...changes, effectOf(1, [5, 6], "x"));
  for (const stop of stops) stop();
  cause(...changes);
  expect(onMember.mock.calls).toEqual([[{ name: "b", address: "x", state: "suspect", incarnation: 3 }]]);
  expect(onFact.mock.calls).toEqual([[{ key: "k", value: "v", atMs: 300 }]]);
  expect(datagrams.send.mock.calls).toEqual([["x", Uint8Array.of(5, 6)]]);
});

test("a namesake is reported at its fourth sign, and a full table once", () => {
  const { onError, cause } = open();
  const counts = range(5).map(() => {
    cause(effectOf(3, recordOf(0, "a", "x", 0)), effectOf(5));
    return onError.mock.calls.length;
  });
  expect([counts, onError.mock.calls.map(([{ code }]) => code)]).toEqual([
    [1, 1, 1, 2, 2],
    ["POOL_FULL", "ARGUMENT"],
  ]);
});

test("a fact gets the wall time, or a later one than the fact that it replaces", () => {
  const { member, wasm, put, toldVersion } = open();
  member.set("k", "");
  expect(toldVersion()).toBe(750);
  wasm.find.mockImplementation(() => put(effectOf(2, recordOf(4, "k", "v", 900))));
  member.set("k", "w");
  expect(toldVersion()).toBe(901);
  const codes = [-1, 0, 2 ** 52, 2 ** 52 + 1].map((atMs) => codeOf(() => member.set("k", "v", atMs)));
  expect(codes).toEqual(["ARGUMENT", undefined, undefined, "ARGUMENT"]);
  expect([codeOf(() => member.set("", "v")), codeOf(() => member.set("k", "v".repeat(129)))]).toEqual([
    "ARGUMENT",
    "ARGUMENT",
  ]);
  wasm.tell.mockImplementation(() => put([...effectOf(4), ...effectOf(5)]));
  expect(codeOf(() => member.set("k", "v"))).toBe("POOL_FULL");
});

test("a member that leaves says so once, stops, and takes no more facts", async () => {
  const { clock, member, datagrams, stopPackets } = open();
  await clock.pass(0);
  await Promise.all([member.close(), member[Symbol.asyncDispose]()]);
  expect([datagrams.send, datagrams.close, stopPackets].map(({ mock }) => mock.calls.length)).toEqual([
    1, 1, 1,
  ]);
  expect([clock.waiting, codeOf(() => member.set("k", "v"))]).toEqual([[], "ARGUMENT"]);
});
