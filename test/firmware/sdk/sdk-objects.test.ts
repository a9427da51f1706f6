/**
 * The SDK's detectors, statistics, limiters, clocks and calls to C, without a board. Each case is a piece of
 * AssemblyScript that shows some values, and all are compiled together.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { expect, test } from "vitest";
import { packageRoot } from "../../../boards/package-files.ts";
import { compile } from "../../../boards/toolchain/assemblyscript/compile.ts";
import { ERRORS, LIMITS } from "../../../protocols/table.ts";

/** These are the first and last characters of each width, in 19 bytes. */
const WIDTH_EDGES = "\x7f\x80\u07ff\u0800\uffff\u{10000}\u{10ffff}";
const ARGUMENT = -ERRORS.ARGUMENT.number;
const NOT_SUPPORTED = -ERRORS.NOT_SUPPORTED.number;

const CASES: Record<string, readonly [code: string, shown: readonly unknown[]]> = {
  "a Detector flags what is more than z deviations away, and skips NaN": [
    `for (let last: f32 = 16; last <= 17; last++) {
      const one = new sdk.Detector(0.5, 3, 2, 1);
      one.update(10); one.update(NaN);
      show(one.update(last)); show(one.z); show(one.mean);
    }
    show(new sdk.Detector(0, 3, 2, 1).status);`,
    [0, 3, 13, 1, 3.5, 13.5, ARGUMENT],
  ],
  "a Cusum alarms when its sum exceeds the threshold, and a reset forgets the sum": [
    `const one = new sdk.Cusum(10, 1, 4);
    for (let turn = 0; turn < 5; turn++) show(one.update(13));
    one.reset();
    show(one.update(13)); show(one.update(4)); show(new sdk.Cusum(10, 1, 0).status);`,
    [0, 0, 1, 0, 0, 0, -1, ARGUMENT],
  ],
  "a Hampel filter flags nothing until its window is full": [
    `const one = new sdk.Hampel(5, 3.5, 0), readings: f32[] = [1, 2, 4, 6, 900];
    for (let at = 0; at < 5; at++) show(one.update(readings[at]));
    show(one.median); show(one.deviation); show(one.update(15));
    const short = new sdk.Hampel(2, 3.5, 0);
    show(short.status); show(short.update(1));`,
    // The limit is 4 + 3.5 * 2 / 0.6745, which is 14.4.
    [0, 0, 0, 0, 0, 4, 2, 1, ARGUMENT, 0],
  ],
  "a Seasonal flags the day's usual value at night": [
    `const one = new sdk.Seasonal(2000, 2, 0.5, 3, 2, 2);
    for (let second = 0; second < 8; second++) { one.update(second % 2 ? 30 : 10); wait(1000); }
    show(one.update(30)); show(one.expected); show(one.deviation); show(one.z);
    const none = new sdk.Seasonal(2000, 1025, 0.5, 3, 2, 2);
    show(none.status); show(none.update(1)); show(none.expected);`,
    [1, 10, 2, 10, ARGUMENT, 0, 0],
  ],
  "an AnomalyMonitor is warm after three periods": [
    `const one = new sdk.AnomalyMonitor(1, 1000, 1);
    for (let period = 0; period < 4; period++) { one.update(5); show(one.isWarm); wait(1000); }
    show(new sdk.AnomalyMonitor(1, 1000, 0).update(5));`,
    [0, 0, 0, 1, ARGUMENT],
  ],
  "a Histogram keeps its exact mean and extremes until it is reset": [
    `const one = new sdk.Histogram(3);
    one.record(1, 3); one.record(u32.MAX_VALUE);
    show(one.mean); show(one.lowest); show(one.highest);
    one.reset();
    show(one.total); show(one.lowest); show(one.highest);
    show(one.merge(new sdk.Histogram(4))); show(new sdk.Histogram(11).merge(one));`,
    [(2 ** 32 + 2) / 4, 1, 2 ** 32 - 1, 0, 2 ** 32 - 1, 0, ARGUMENT, ARGUMENT],
  ],
  "merged Summaries have the sample variance of all values, even far from zero": [
    `const one = new sdk.Summary(), other = new sdk.Summary();
    one.update(1e9 + 4); show(one.variance);
    one.update(1e9 + 7); other.update(1e9 + 13); other.update(1e9 + 16);
    one.merge(other); show(one.mean); show(one.variance);
    one.reset(); show(one.count);`,
    [0, 1e9 + 10, 30, 0],
  ],
  "a Gcra queues as many calls as its burst, evenly spaced": [
    `const one = new sdk.Gcra(10, 1000, 2);
    for (let turn = 0; turn < 3; turn++) show(one.reserveUs());
    wait(40); show(one.waitUs());`,
    [0, 100_000, -ERRORS.RATE_LIMITED.number, 60_000],
  ],
  "a duration beyond 32 bits of microseconds does not wrap round to a short one": [
    `const ms: u32 = 4_294_968, bucket = new sdk.TokenBucket(1, ms, 1), gcra = new sdk.Gcra(1, ms, 1);
    const fixed = new sdk.FixedWindow(1, ms), log = new sdk.SlidingLog(1, ms), counter = new sdk.SlidingCounter(1, ms);
    bucket.take(); gcra.take(); fixed.take(); log.take(); counter.take();
    show(bucket.waitUs()); show(gcra.waitUs()); show(fixed.waitUs()); show(log.waitUs());
    show(new sdk.Retry(ms, ms, 3, 0).failed()); show(counter.waitUs());`,
    // A SlidingCounter's token keeps some weight for a second period.
    [1, 1, 1, 1, 1, 2].map((periods) => periods * 4_294_967_000),
  ],
  "a Gcra or a window with a limit of 0 grants nothing": [
    `show(new sdk.Gcra(0, 1000, 1).take());
    show(new sdk.FixedWindow(0, 1000).take()); show(new sdk.SlidingLog(0, 1000).take());
    show(new sdk.SlidingCounter(0, 1000).take());`,
    [0, 0, 0, 0],
  ],
  "a LamportClock refuses a timestamp that is too far ahead": [
    `const one = new sdk.LamportClock(7);
    show(one.receive(8 + (u64(1) << 40))); show(one.last); show(one.tick());`,
    [-ERRORS.CLOCK_DRIFT.number, 7, 8],
  ],
  "a HybridClock stops at its saved limit, and starts above it after a restart": [
    `const one = new sdk.HybridClock(), limit = one.reserve(1000, 50);
    one.boundKept(limit);
    show(one.tick(1050)); show(one.tick(1050)); show(one.last);
    show(new sdk.HybridClock(60_000, limit).tick(0));`,
    [1050 * 2 ** 16, 0, 1050 * 2 ** 16, 1050 * 2 ** 16 + 1],
  ],
  "a full VectorClock has room again when its oldest node is pruned": [
    `const one = new sdk.VectorClock(2), none = new sdk.VectorClock(0);
    one.tick(1, 200); one.tick(2, 100);
    show(one.tick(3, 300)); show(one.prune(1, 300)); show(one.count); show(one.get(2)); show(one.tick(3, 300));
    show(none.merge(one, 0)); show(none.compare(one)); show(one.compare(none));`,
    [-ERRORS.POOL_FULL.number, 1, 1, 0, 0, ARGUMENT, ARGUMENT, ARGUMENT],
  ],
  "a text is UTF-8, and is cut before the first character that does not fit": [
    `const text = new sdk.Text(21).text("${WIDTH_EDGES}€");
    for (let at = 0; at < text.length; at++) show(text.at(at));
    show(text.text("é!").length);`,
    [...Buffer.from(WIDTH_EDGES), 21],
  ],
  "a C function gets three numbers and the app's bytes": [
    `const bytes: StaticArray<u8> = [1, 2, 3];
    show(sdk.callHostWith("known", bytes, 4, 5, 6)); show(bytes[0]); show(sdk.callHost("known", 7));`,
    [456, 3, 700],
  ],
  "a call of a missing C function, or with a name of over 24 bytes, reports an error and gives NaN": [
    `show(sdk.callHost("${"n".repeat(24)}")); show(sdk.callHost("${"n".repeat(24)}😀")); show(sdk.callHost(""));`,
    [`${NOT_SUPPORTED} ${"n".repeat(24)}`, `${ARGUMENT} ${"n".repeat(24)}`, `${ARGUMENT} `].flatMap(
      (error) => [error, Number.NaN],
    ),
  ],
};

const ENTRY = `import * as sdk from "tardigrade/firmware";
export { on_timer } from "tardigrade/firmware/sdk/dispatch";
@external("test", "show") declare function showNumber(value: f64): void;
@external("test", "wait") declare function wait(ms: i32): void;
function show<T>(value: T): void { showNumber(f64(value)); }
export function listen(): i32 {
  sdk.onHostCall("ask", (a, b, c) => sdk.callHost("known", c, b, a));
  sdk.onHostCall("add", (a, b, c) => a + b + c);
  return sdk.onHostCall("", (a, b, c) => 0);
}
${Object.values(CASES)
  .map(([code], index) => `export function case${index}(): void { ${code} }`)
  .join("\n")}`;

const entry = join(packageRoot(), "sdk-entry.ts");
const built = await compile({
  entry,
  root: packageRoot(),
  virtual: new Map([[entry, ENTRY]]),
  isDraft: true,
});
assert.deepEqual(built.diagnostics, []);
const module = await WebAssembly.compile(built.wasm);

/** The offsets in `struct call` of firmware/component/calls.c. */
const CALL = { result: 24, bytes: 32, length: 36, nameLength: 40, isHandled: 44, name: 48 };

function start() {
  const shown: unknown[] = [];
  const state = { nowMs: 0, inbox: 0 };
  const textAt = (at: number, length: number) => memory.toString("utf8", at, at + length);
  const { exports } = new WebAssembly.Instance(module, {
    test: { show: (value: number) => shown.push(value), wait: (ms: number) => (state.nowMs += ms) },
    tardi: {
      random: () => 0,
      now_us: () => BigInt(1000 * state.nowMs),
      error: (code: number, _: number, at: number, length: number) =>
        shown.push(`${-code} ${textAt(at, length)}`),
      host_listen(at: number) {
        state.inbox = at;
        return 0;
      },
      // The only C function joins its three digits, and reverses its bytes.
      host_call(at: number) {
        const word = (offset: number) => memory.readUInt32LE(at + offset);
        if (textAt(at + CALL.name, word(CALL.nameLength)) !== "known") return NOT_SUPPORTED;
        memory.writeDoubleLE(Number(new Float64Array(memory.buffer, at, 3).join("")), at + CALL.result);
        memory.subarray(word(CALL.bytes), word(CALL.bytes) + word(CALL.length)).reverse();
        return 0;
      },
    },
  });
  const memory: Buffer = Buffer.from((exports.memory as WebAssembly.Memory).buffer);
  const call = (name: string, value = 0) => (exports[name] as (value: number) => number)(value);
  call("start");
  return { call, shown, memory, state };
}

for (const [index, [title, [, expected]]] of Object.entries(CASES).entries())
  test(title, () => {
    const { call, shown } = start();
    call(`case${index}`);
    expect(shown).toEqual(expected);
  });

test("a call from C reaches the handler of exactly its name, which may call C again", () => {
  const { call, memory, state } = start();
  expect(call("listen")).toBe(ARGUMENT);
  const block = memory.subarray(state.inbox);
  const results = ["add", "ask", "ad", "adds"].map((name) => {
    new Float64Array(memory.buffer, state.inbox).set([1, 2, 3]);
    block.writeUInt32LE(block.write(name, CALL.name), CALL.nameLength);
    block.writeUInt32LE(0, CALL.isHandled);
    call("on_timer", LIMITS.TIMERS_MAX + 2);
    return block[CALL.isHandled] === 1 ? block.readDoubleLE(CALL.result) : "not handled";
  });
  expect(results).toEqual([6, 321, "not handled", "not handled"]);
});
