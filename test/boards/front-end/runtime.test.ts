// @module-tag slow
// @module-tag checked
/** What apps in TypeScript do beyond the language: timers, the heap, failures, and the SDK's callbacks. */

import { describe, expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { Button, SerialDevice } from "../../../host/exports/testing.ts";
import { BOARDS_BY_TIER } from "../../support/boards/tier-boards.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { collectingDraft, quickFirmware } from "../../support/typescript/drafts.ts";

const writeApp = appWriter();
const write = (lines: readonly string[], more = {}) => writeApp(lines, { language: "typescript", ...more });
const SLOW = { timeout: 120_000 };

const TIMERS = write([
  'import { after, cancel, exactNow, now, sleep } from "tardigrade/firmware";',
  'import { Button } from "tardigrade/firmware/drivers/button";',
  "const start = now();",
  'const say = (text: string) => console.log(text, "at", Math.round((now() - start) / 1000));',
  "export async function setup() {",
  "  for (const pin of [14, 15]) new Button(pin).onClick(() => console.log('click', pin));",
  '  clearTimeout(setTimeout(() => say("cleared"), 5));',
  '  setTimeout(() => Promise.resolve().then(() => say("job")), 10);',
  '  setTimeout(() => say("second"), 10);',
  "  let turns = 0;",
  "  const interval = setInterval(() => {",
  "    if (++turns === 3) clearInterval(interval);",
  '    say("turn " + turns);',
  "  }, 40);",
  "  const asleep = exactNow();",
  "  await sleep(200);",
  "  const woken = now();",
  // More callbacks than the pool has entries, so each must be released again.
  "  for (let n = 0; n < 50; n++) {",
  '    cancel(after(5, () => say("cancelled " + n)));',
  "    await new Promise<void>((resolve) => after(2, () => resolve()));",
  "  }",
  '  console.log("done after", (now() - woken) / 1000, Math.floor((woken - asleep) / 1000));',
  "}",
]);

const HEAP = write(
  [
    'import { every, heapPeak, heapSize, onCommand } from "tardigrade/firmware";',
    "const recent = new Map<number, { text: string; read: () => number }>();",
    "const kept: string[] = [];",
    "let tick = 0;",
    "export function setup() {",
    "  every(10, () => {",
    "    const born = ++tick;",
    '    recent.set(born, { text: "x".repeat(born % 50) + born, read: () => born });',
    "    recent.delete(born - 10);",
    "  });",
    '  onCommand("check", (args) => {',
    '    const isRight = [...recent].every(([key, { text, read }]) => read() === key && text === "x".repeat(key % 50) + key);',
    "    args.answer(isRight && recent.size === 10 && heapSize() === 8000 ? heapPeak() : -1);",
    "  });",
    '  onCommand("leak", () => {',
    '    kept.push("y".repeat(400));',
    "  });",
    '  onCommand("throw", () => {',
    '    throw new RangeError("tick " + (tick > 0));',
    "  });",
    "}",
  ],
  { heapBytes: 8000 },
);

describe.each(BOARDS_BY_TIER)("on the board %s", (board) => {
  test("timers, sleep and closures for the SDK run at their times and in Node's order", SLOW, async () => {
    const app = await quickFirmware(TIMERS, board);
    const {
      gateway,
      clock,
      board: device,
    } = await app.start({ parts: { a: new Button({ pin: 14 }), b: new Button({ pin: 15 }) } });
    await clock.advance("1s");
    await device.press("b");
    await device.press("a");
    expect(gateway.logs()).toEqual([
      ...["job at 10", "second at 10", "turn 1 at 40", "turn 2 at 80", "turn 3 at 120", "done after 100 200"],
      ...["click 15", "click 14"],
    ]);
  });

  test("sleep lasts its whole time after slow work in the same callback", SLOW, async () => {
    const path = write([
      'import { every, exactNow, sleep, waitMicroseconds } from "tardigrade/firmware";',
      "export function setup() {",
      "  every(1000, async () => {",
      "    waitMicroseconds(4000);",
      "    const before = exactNow();",
      "    await sleep(9);",
      "    console.log(Math.floor((exactNow() - before) / 1000));",
      "  });",
      "}",
    ]);
    const { gateway, clock } = await (await quickFirmware(path, board)).start();
    await clock.advance("1s");
    expect(gateway.logs()).toEqual(["9"]);
  });

  test("garbage is collected for ever, and a leak warns and then names its line", SLOW, async () => {
    const { gateway, clock } = await (await quickFirmware(HEAP, board)).start({ allowTraps: true });
    // Without a collector, 1,000 turns would need 25 times the heap.
    await clock.advance("10s");
    const peak = await gateway.command("check");
    expect(peak).toBeGreaterThan(1500);
    expect(peak).toBeLessThan(6000);
    expect(gateway.errors()).toEqual([]);
    await expect(async () => {
      for (let leak = 0; leak < 10; leak += 1) await gateway.command("leak");
    }).rejects.toThrow();
    await clock.advance("1s");
    expect(gateway.errors().slice(0, 2)).toEqual(["APP_HEAP_HIGH", "APP_OUT_OF_MEMORY"]);
    expect(gateway.records.find(({ name }) => name === "APP_OUT_OF_MEMORY")?.text).toContain("app.ts:16");
    expect(gateway.logs()[0]).toMatch(/^app\.ts:16: out of memory: needs 808 bytes, has \d+$/);
  });

  test("a table at the top level has its first values again after the app has restarted", SLOW, async () => {
    const path = write(
      [
        'import { onCommand } from "tardigrade/firmware";',
        "const counts = Uint8Array.of(5, 0);",
        "export function setup() {",
        '  onCommand("count", (args) => args.answer(counts[0]++));',
        '  onCommand("list", () => void (0.5).toString(counts[0]));',
        "}",
      ],
      { capabilities: ["commands", "log"] },
    );
    const { gateway, clock } = await (await quickFirmware(path, board)).start({ allowTraps: true });
    expect([await gateway.command("count"), await gateway.command("count")]).toEqual([5, 6]);
    await expect(gateway.command("list")).rejects.toThrow();
    await clock.advance("61s");
    expect(gateway.logs()[0]).toMatch(/^app\.ts:5: toString with a radix other than 10/);
    expect(await gateway.command("count")).toBe(5);
  });

  test("an exception that nothing catches reaches the gateway with its line and message", SLOW, async () => {
    const { gateway, clock } = await (await quickFirmware(HEAP, board)).start({ allowTraps: true });
    await expect(gateway.command("throw")).rejects.toThrow();
    await clock.advance("1s");
    expect(gateway.errors()).toEqual(["APP_EXCEPTION", "APP_TRAP"]);
    expect(gateway.logs()).toEqual(["app.ts:19: tick true"]);
  });
});

test("a test on the virtual board fails with the line and message of an exception", SLOW, async () => {
  const path = write([
    'import { every } from "tardigrade/firmware";',
    "const rooms = [{ celsius: 20 }];",
    "function read(index: number) {",
    "  return rooms[index].celsius;",
    "}",
    "export function setup() {",
    "  let index = 0;",
    "  every(1000, () => read(index++));",
    "}",
  ]);
  const { clock } = await (await quickFirmware(path)).start();
  await expect(clock.advance("3s")).rejects.toThrow(
    /app\.ts:4, TypeError: Cannot read properties of null or undefined/,
  );
  // Neither the closure nor the error needs a heap.
  expect((await buildApp({ path, board: "virtual", isDraft: true })).heapBytes).toBeUndefined();
});

test("a rejection that nothing handles stops the app", SLOW, async () => {
  const path = write([
    'import { every, sleep } from "tardigrade/firmware";',
    "export function setup() {",
    "  every(1000, async () => {",
    "    await sleep(5);",
    '    throw new Error("no sensor");',
    "  });",
    "}",
  ]);
  const { clock } = await (await collectingDraft(path)).start();
  await expect(clock.advance("2s")).rejects.toThrow(/app\.ts:5, no sensor/);
});

test(
  "a declaration after the first await gets a warning and throws, instead of doing nothing",
  SLOW,
  async () => {
    const path = write([
      'import { every, sleep } from "tardigrade/firmware";',
      "export async function setup() {",
      "  every(1000, () => {});",
      "  await sleep(2000);",
      "  every(1000, () => {});",
      "}",
    ]);
    expect((await buildApp({ path, board: "virtual", isDraft: true })).warnings).toEqual([
      expect.stringMatching(/app\.ts:5: .*Move it before the first `await`/),
    ]);
    const { clock } = await (await collectingDraft(path)).start();
    await expect(clock.advance("3s")).rejects.toThrow(/app\.ts:5, .*before its first await/);
  },
);

test("the SDK reads and writes a part of a typed array", SLOW, async () => {
  const path = write([
    'import { every, Uart } from "tardigrade/firmware";',
    "const port = new Uart(8, 9, 9600);",
    "const bytes = Uint8Array.of(1, 2, 3, 4, 5);",
    "export function setup() {",
    "  every(1000, () => {",
    "    port.read(bytes.subarray(3));",
    "    port.write(bytes.subarray(2), 3);",
    "  });",
    "}",
  ]);
  const { clock, parts } = await (await collectingDraft(path)).start({
    parts: { peer: new SerialDevice({ tx: 8, rx: 9, baud: 9600 }) },
  });
  parts.peer.send([40, 50]);
  await clock.advance("1s");
  expect(parts.peer.received).toEqual([3, 40, 50]);
});

test(
  "the SDK's objects and console can be used as values, and timers get collections between them",
  SLOW,
  async () => {
    const path = write([
      'import { Output } from "tardigrade/firmware";',
      "const debug = console.log;",
      'const switches: { write(on: boolean): unknown }[] = [new Output(15), { write: (on) => debug("fake", on) }];',
      "export function setup() {",
      "  for (const one of switches) one.write(true);",
      "  for (let n = 0; n < 4; n++) setTimeout(() => debug(n, new Uint8Array(10_000).length), 10);",
      "}",
    ]);
    const { gateway, board } = await (await collectingDraft(path)).start();
    expect([board.pin(15), ...gateway.logs()]).toEqual([
      1,
      "fake true",
      "0 10000",
      "1 10000",
      "2 10000",
      "3 10000",
    ]);
  },
);

test("a string or a buffer that the SDK keeps follows the collector's moves", SLOW, async () => {
  const path = write([
    'import { every, Nodes, Uart } from "tardigrade/firmware";',
    "const nodes = new Nodes(4);",
    "const numbers = [5, 3, 7, 6];",
    "export function setup() {",
    "  const frame = new Uint8Array(4);",
    "  new Uart(8, 9, 9600).onFrame(frame, (count) => console.log(frame.subarray(0, count).join()));",
    // Nodes refuses a name that does not follow the one before it.
    '  every(1000, () => console.log(nodes.add("node" + numbers.shift()) >= 0));',
    "}",
  ]);
  const { clock, gateway, parts } = await (await collectingDraft(path)).start({
    parts: { peer: new SerialDevice({ tx: 8, rx: 9, baud: 9600 }) },
  });
  await clock.advance("4s");
  parts.peer.send([40, 50]);
  await clock.advance(200);
  expect(gateway.logs()).toEqual(["true", "false", "true", "false", "40,50"]);
});

test("a constructor of the SDK takes two closures, one of which gets bytes", SLOW, async () => {
  const path = write([
    'import { Synod } from "tardigrade/firmware";',
    "export function setup() {",
    "  let [sent, kept] = [0, 0];",
    "  const synod = new Synod(1, 3, (message) => (sent += [...message].length), () => ++kept > 0);",
    "  synod.propose(7);",
    "  console.log(synod.status, sent > 0, kept > 0);",
    "}",
  ]);
  expect((await (await collectingDraft(path)).start()).gateway.logs()).toEqual(["0 true true"]);
});

test("sized numbers wrap where they are declared, and the SDK's arguments saturate", SLOW, async () => {
  const path = write([
    'import { Pwm, Text } from "tardigrade/firmware";',
    "class Counter { value: u8 = 250; }",
    "const half = (n: i32): i32 => n / 2;",
    "const [fan, lamp] = [new Pwm(2), new Pwm(6)];",
    "export function setup() {",
    "  const counter = new Counter();",
    "  counter.value += 10;",
    "  let hash: u32 = 0;",
    "  hash -= 1;",
    "  console.log(counter.value, hash, half(7.9), i8(200), 300 as u8, f32(0.1), i64(2 ** 40 + 0.5));",
    "  fan.write(-100.5);",
    "  lamp.write(0.5 * 65535);",
    '  console.log(new Text(20).text("é😀").append("°C").toString(), "ä".repeat(100));',
    "}",
  ]);
  const { gateway, board } = await (await collectingDraft(path)).start();
  const [numbers, ...parts] = gateway.logs();
  expect(numbers).toBe("4 4294967295 3 -56 44 0.10000000149011612 1099511627776");
  // A line of more than 160 bytes continues in the next record.
  expect([parts.length, parts.join("")]).toEqual([2, `é😀°C ${"ä".repeat(100)}`]);
  expect([board.pin(2), board.pin(6)]).toEqual([0, 32767]);
});
