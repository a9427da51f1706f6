// @module-tag slow
/** tardigrade/tasks on real threads; test/interleavings/tasks.test.ts searches its scheduler. */
import type { Worker } from "node:worker_threads";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { type PoolOptions, taskPool } from "../../../host/exports/tasks.ts";
import {
  code,
  expectLinearizable,
  KILLS,
  KILLS_MS,
  runExample,
  sharedWords,
} from "../../support/concurrency/rig.ts";
import type * as Tasks from "../../support/concurrency/tasks.ts";
import { until } from "../../support/until.ts";

const words = sharedWords(32);
let lastWord = 0;
const open = (options: PoolOptions) =>
  taskPool<typeof Tasks>(new URL("../../support/concurrency/tasks.ts", import.meta.url), {
    shared: words,
    idleMs: 60_000,
    graceMs: 60_000,
    ...options,
  });
const [one, two] = [open({ threads: 1 }), open({ threads: 2 })];
const reaches = (word: number, value: number) =>
  until(`word ${word} is ${value}`, () => Atomics.load(words, word) === value);
afterAll(() => Promise.all([one.close(), two.close()]));

test("values come back as structured clone gives them, from tasks and from forks", async () => {
  const values = [
    undefined,
    null,
    -0,
    "",
    "\ud800 ü",
    "x".repeat(124),
    "y".repeat(125),
    { a: [1, "b"] },
    { a: undefined },
    [Number.NaN, -0],
    new Array(2),
    new Date(5),
    new Map([[1, 2n]]),
  ];
  expect(await Promise.all(values.map((value) => two.run("echo", value)))).toStrictEqual(values);
  expect(await two.run("forkEchoes", values)).toStrictEqual(values);
  const bytes = Uint8Array.of(1, 2);
  expect([await two.run("double", bytes, { transfer: [bytes.buffer] }), bytes.length]).toEqual([
    Uint8Array.of(2, 4),
    0,
  ]);
});

test("forks are stolen, and join on one thread too, wider and deeper than there are slots", async () => {
  expect(await two.run("stolen", ++lastWord)).toBe(0);
  for (const pool of [one, two]) {
    expect(await pool.run("fibonacci", 14)).toBe(377);
    expect(await pool.run("wide", 1100)).toEqual(new Array(1100).fill(2));
    expect(await pool.run("deep", 1100)).toBe(1100);
  }
});

test("a history of more runs than slots is that of a counter: each ran once, between call and answer", async () => {
  const word = ++lastWord;
  let now = 0;
  const run = async () => ({
    input: 1,
    calledAt: now++,
    output: await two.run("count", word),
    returnedAt: now++,
  });
  expectLinearizable(await Promise.all(Array.from({ length: 1200 }, run)), {
    initial: 0,
    key: String,
    step: (count: number, _, output) => (output === count ? count + 1 : undefined),
  });
  expect(words[word]).toBe(1200);
});

test("higher priorities begin first; what is past its deadline, or its parent's end, never does", async () => {
  const [gate, word] = [++lastWord, ++lastWord];
  await one.run("forkAndLeave", word);
  expect(await new Promise((onProgress) => one.run("hold", gate, { onProgress }))).toBe(0.5);
  await expect(one.run("count", word, { timeoutMs: 1 })).rejects.toEqual(code("TIMED_OUT"));
  const runs = (["low", "normal", "high", "normal"] as const).map((priority) =>
    one.run("count", word, { priority }),
  );
  Atomics.store(words, gate, 2);
  expect(await Promise.all(runs)).toEqual([3, 1, 0, 2]);
});

test("an abort reaches the forks", async () => {
  const [word, abort] = [++lastWord, new AbortController()];
  const run = two.run("forkHold", word, abort);
  await reaches(word, 1);
  abort.abort("enough");
  await expect(run).rejects.toBe("enough");
  await reaches(word, 3);
});

test("errors keep type and code, and misuse is told with its remedy", async () => {
  await expect(two.run("forkFail", undefined)).rejects.toMatchObject({
    name: "RangeError",
    message: "too far",
    code: "E_FAR",
  });
  // @ts-expect-error: no such export
  await expect(two.run("toString", 1)).rejects.toEqual(code("NOT_FOUND"));
  await expect(two.run("echo", () => 0)).rejects.toEqual(code("ARGUMENT"));
  await expect(two.run("unclonable", undefined)).rejects.toEqual(code("ARGUMENT"));
  await expect(two.run("echo", 1, { idempotent: true, transfer: [] })).rejects.toThrow("copy or share");
  await expect(two.run("echo", 1, { priority: "top" as never })).rejects.toThrow("high, normal, low");
  await expect(taskPool("no-such-file.js").run("any", 1)).rejects.toEqual(code("FILE_UNREADABLE"));
  const small = open({ pendingMax: 1 });
  const runs = [1, 2].map((value) => small.run("echo", value).catch((error) => error.code));
  await small.close();
  expect(await Promise.all(runs)).toEqual(["SHARED_CLOSED", "QUEUE_FULL"]);
});

test("a task whose thread dies runs again only if it is idempotent, and three times at most", async () => {
  await expect(one.run("die", [++lastWord, 1])).rejects.toEqual(code("SHARED_PEER_GONE"));
  await expect(two.run("die", [++lastWord, 9], { idempotent: true })).rejects.toThrow("3 threads died");
  expect(words[lastWord]).toBe(3);
});

test("threads start with work, end without it, and are replaced when they ignore a cancel", async () => {
  await using pool = open({ threads: 1, idleMs: 1, graceMs: 10 });
  const abort = new AbortController();
  expect(pool.threadCount).toBe(0);
  await expect(
    pool.run("hang", undefined, { signal: abort.signal, onProgress: () => abort.abort("stop") }),
  ).rejects.toBe("stop");
  expect([await pool.run("echo", 1), pool.threadCount]).toEqual([1, 1]);
  await until("the thread has ended", () => pool.threadCount === 0);
});

test(`${KILLS} killed workers leave nobody hanging, and no result wrong`, { timeout: KILLS_MS }, async () => {
  const workers: Worker[] = [];
  const note = (worker: Worker) => workers.push(worker);
  process.on("worker", note);
  onTestFinished(() => void process.off("worker", note));
  await using pool = open({ threads: 2 });
  const parcels = Array.from({ length: 20 }, (_, index) => BigInt(index));
  const again = { idempotent: true };
  for (let kill = 0; kill < KILLS; kill += 1) {
    // Both threads are up when this is through.
    words[0] = 0;
    await pool.run("stolen", 0);
    const runs = parcels.map((_, index) =>
      index % 4 ? pool.run("fibonacci", 9, again) : pool.run("forkEchoes", parcels, again),
    );
    await runs[kill % 5];
    await (workers.shift() as Worker).terminate();
    expect(await Promise.all(runs)).toEqual(parcels.map((_, index) => (index % 4 ? 34 : parcels)));
  }
});

test("the example", async () => {
  expect(await runExample("tasks")).toBe("The freezer was too warm for 90 minutes.\n");
});
