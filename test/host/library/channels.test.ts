// @module-tag slow
/** tardigrade/channels beside the Go specification: "Channel types", "Close" and "Select statements". */
import { EventEmitter } from "node:events";
import { threadId } from "node:worker_threads";
import { describe, expect, test } from "vitest";
import { attach, channel, select, sharedChannels, trySelect } from "../../../host/exports/channels.ts";
import { JOBS } from "../../support/concurrency/jobs.ts";
import {
  code,
  expectLinearizable,
  KILLS,
  KILLS_MS,
  runExample,
  sharedWords,
  startJob,
} from "../../support/concurrency/rig.ts";
import { sequenceModel } from "../../support/lockfree/models.ts";
import { settle } from "../../support/manual-clock.ts";

const shared = (capacity = 0) =>
  sharedChannels<{ a: unknown; b: unknown }>({ a: { capacity }, b: { capacity } }).channels;
const pipes = (capacity: number) =>
  sharedChannels<{ there: number; back: number }>({ there: { capacity }, back: { capacity } });
const waits = (promise: Promise<unknown>) =>
  Promise.race([promise.then(() => false), settle().then(() => true)]);

describe.each([
  ["local", (capacity = 0) => ({ a: channel(capacity), b: channel(capacity) })],
  ["shared", shared],
  ["mixed", (capacity = 0) => ({ a: shared(capacity).a, b: channel(capacity) })],
])("%s", (_, open) => {
  test.each([0, 2])("capacity %i: sends beyond it wait, and all keep their order", async (capacity) => {
    const { a } = open(capacity);
    const values = [0, null, "", { at: new Date(1) }, false];
    const sends = values.map((value) => a.send(value));
    expect(await Promise.all(sends.map(waits))).toEqual(values.map((_, index) => index >= capacity));
    expect([a.length, a.capacity, a.trySend(1)]).toEqual([capacity, capacity, false]);
    expect(values.map(() => a.tryReceive())).toEqual(values);
    await Promise.all(sends);
    const receives = values.map(() => a.receive());
    for (const value of values) expect(a.trySend(value)).toBe(true);
    expect(await Promise.all(receives)).toEqual(values);
  });

  test("close: the buffer is still received, receivers end, senders and a second close fail", async () => {
    const { a, b } = open(1);
    await a.send(1);
    const [sending, receiving] = [a.send(2), b.receive()];
    a.close();
    b.close();
    await expect(sending).rejects.toEqual(code("SHARED_CLOSED"));
    const left: unknown[] = [];
    for await (const value of a) left.push(value);
    expect([left, await receiving]).toEqual([[1], undefined]);
    await expect(a.send(3)).rejects.toEqual(code("SHARED_CLOSED"));
    for (const misuse of [() => a.close(), () => a.trySend(3), () => trySelect({ a: a.sending(3) })])
      expect(misuse).toThrow(code("SHARED_CLOSED"));
    expect(trySelect({ a: a.receiving() })).toEqual({ name: "a", value: undefined });
  });

  test.each([
    ["a", "b"],
    ["b", "a"],
  ] as const)("a waiting select takes one case only: %s before %s", async (first, second) => {
    const both = open();
    const selected = select({ a: both.a.receiving(), b: both.b.receiving() });
    expect([both[first].trySend(1), both[second].trySend(2)]).toEqual([true, false]);
    expect(await selected).toEqual({ name: first, value: 1 });
  });

  test("select chooses uniformly among ready cases, whatever stands between them", () => {
    const { a, b } = open();
    a.close();
    b.close();
    const cases = { a: a.receiving(), never: channel().receiving(), b: b.receiving(), nil: undefined };
    const names = Array.from({ length: 3000 }, () => trySelect(cases).name);
    // Seven standard deviations.
    for (const name of ["a", "b"])
      expect(Math.abs(names.filter((one) => one === name).length - 1500)).toBeLessThan(192);
  });

  test("a select does not meet itself, and what is given up has passed nothing", async () => {
    const { a } = open();
    const cases = { out: a.sending(1), in: a.receiving() };
    expect([trySelect(cases).name, (await select(cases, { timeoutMs: 1 })).name]).toEqual([
      "default",
      "timeout",
    ]);
    await expect(a.send(1, { timeoutMs: 1 })).rejects.toEqual(code("TIMED_OUT"));
    await expect(a.values({ signal: AbortSignal.abort("no") }).next()).rejects.toBe("no");
    expect(trySelect(cases).name).toBe("default");
  });

  test("an abort right behind a match loses no value", async () => {
    const [{ a }, abort] = [open(), new AbortController()];
    const [first, second] = [a.receive(abort), select({ a: a.receiving() }, abort)];
    a.trySend(1);
    abort.abort("enough");
    await expect(second).rejects.toBe("enough");
    expect(await first).toBe(1);
  });
});

test("a busy pipeline leaves the event loop its turns", async () => {
  const [numbers, abort] = [channel<number>(), new AbortController()];
  setImmediate(() => abort.abort("enough"));
  const pass = async () => {
    for (let n = 0; n < 5000; n += 1) await Promise.all([numbers.send(n, abort), numbers.receive(abort)]);
  };
  await expect(pass()).rejects.toBe("enough");
});

test("misuse is told with its remedy", async () => {
  expect(() => channel(-1)).toThrow("whole number");
  await expect(channel().send(undefined)).rejects.toThrow("send null");
  await expect(shared().a.send("x".repeat(300))).rejects.toThrow("raise bytesMax");
  await expect(shared().a.send(() => 0)).rejects.toThrow("plain data");
  await expect(select({ a: shared().a.receiving(), b: shared().b.receiving() })).rejects.toThrow(
    "declare them together",
  );
  await expect(select({ a: channel().receive() as never })).rejects.toThrow("receiving()");
  await expect(select({ timeout: undefined })).rejects.toThrow("rename");
  expect(() => attach(undefined as never)).toThrow("not a handle");
});

test("waiters are bounded, their room is used again, and an exit closes what was named", async () => {
  const { channels, abandonOnExit } = sharedChannels<{ a: number }>({ a: {} }, { waitersMax: 1 });
  const first = channels.a.receive();
  await expect(channels.a.receive()).rejects.toEqual(code("QUEUE_FULL"));
  await Promise.all([first, channels.a.send(1)]);
  const second = channels.a.receive();
  const worker = Object.assign(new EventEmitter(), { threadId: threadId + 1 });
  abandonOnExit(worker, ["a"]);
  worker.emit("exit");
  expect(await second).toBeUndefined();
});

test("a history of two threads, with waits and time-outs, is linearizable", async () => {
  const [{ handle }, words] = [pipes(2), sharedWords(2)];
  const { result } = await startJob<Awaited<ReturnType<typeof JOBS.queue>>>("queue", handle, words, 2);
  expectLinearizable([...(await JOBS.queue(handle, words, 1)), ...(await result)], sequenceModel("fifo", 2));
});

test(`${KILLS} killed workers leave no gap and nobody hanging`, { timeout: KILLS_MS }, async () => {
  for (let kill = 0; kill < KILLS; kill += 1) {
    const { handle, channels, abandonOnExit } = pipes(kill % 2 === 0 ? 0 : 512);
    const { worker } = await startJob("sendForEver", handle);
    abandonOnExit(worker, ["back"]);
    const got: number[] = [];
    for await (const value of channels.back) if (got.push(value) === 5 + (kill % 20)) void worker.terminate();
    expect(got).toEqual([...got.keys()]);
    expect(got.length).toBeGreaterThan(4);
  }
});

test("the example", async () => {
  expect(await runExample("channels")).toBe("250 readings uploaded\n");
});
