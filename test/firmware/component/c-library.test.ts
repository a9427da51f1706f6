/** What firmware/c-library/index.ts adds to the core. firmware/component/core.test.ts runs the library as C. */
import { expect, test } from "vitest";
import { compileAssembly } from "../../../scripts/build-wasm.ts";

const FLAGS = [
  "--noAssert",
  "--runtime",
  "stub",
  "--use",
  "abort=",
  "--enable",
  "threads",
  "--initialMemory",
  "1",
];
const module = await WebAssembly.compile(await compileAssembly(["firmware/c-library/index.ts"], FLAGS));

/** As in C, the object is at address 0 of a memory that nobody has cleared. */
function open() {
  const { exports } = new WebAssembly.Instance(module);
  const call = (name: string, ...values: (number | bigint)[]) =>
    Number((exports[name] as (...all: unknown[]) => unknown)(...values) ?? 0);
  return { call, memory: Buffer.from((exports.memory as WebAssembly.Memory).buffer).fill(0xa5) };
}

test.each<[string, Record<string, (number | bigint)[]>]>([
  ["breaker", { breakerInit: [1, 1], breakerWindowByCount: [256] }],
  ["retry", { retryInit: [0, 1, 1, 1, 0] }],
  ["bucket", { bucketInit: [1, 1, 1, 0n] }],
  ["gcra", { gcraInit: [1, 1, 1] }],
  ["window", { windowInit: [1, 1, 0n] }],
  ["hlc", { hlcInit: [1, 0n] }],
  ["lamport", { lamportInit: [0n] }],
])("a %s fills the words that the header gives it, and no more", (name, calls) => {
  const { call, memory } = open();
  for (const [one, values] of Object.entries(calls)) expect(call(one, 0, ...values), one).toBe(0);
  // A breaker writes its window only as calls end.
  for (let turn = 0; name === "breaker" && turn < 300; turn += 1)
    call("breakerReturn", 0, call("breakerAcquire", 0, 0n), 0, 0, 0n);
  const usedBytes = memory.findLastIndex((byte) => byte !== 0xa5) + 1;
  expect(Math.ceil(usedBytes / 8)).toBe(Math.ceil(call(`${name}Bytes`) / 8));
});

test("a restored Raft node shows its saved state, and then that it has elected itself", () => {
  const { call, memory } = open();
  const [id, term, index, members] = [7, 2 ** 33, 2 ** 34, 60_000];
  const fields = () =>
    ["Term", "Vote", "Leader", "Last", "LastApplied"].map((name) => call(`raft${name}`, 0));
  // The configuration has one member, which is a voter.
  new Uint32Array(memory.buffer, members).set([1, 0, id, 1]);
  call("raftInit", 0, id, 32, 1024, 1, 2048, 512);
  call("raftConfigure", 0, 3000, 1000, 0, 8, 512);
  expect(call("raftRestore", 0, BigInt(term), 3, BigInt(index), 1n, members, 16)).toBe(0);
  expect(fields()).toEqual([term, 3, 0, index, index]);
  call("raftBegin", 0, 0n, 0);
  call("raftTick", 0, 10_000n, 0);
  call("raftSaved", 0, BigInt(index), 1n, call("raftStateSequence", 0));
  // A new leader appends an empty entry.
  expect(fields()).toEqual([term + 1, id, id, index + 1, index]);
});
