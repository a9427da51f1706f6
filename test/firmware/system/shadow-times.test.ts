// @module-tag slow
/** A board ends timed values by its own clock, and says when its app has changed a value. */
import { readFileSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { buildSystem } from "../../../boards/toolchain/build.ts";
import type { Shadow, Value } from "../../../protocols/messages.generated.ts";
import { changesIn, encodeTimers, type ShadowTimer } from "../../../protocols/shadow-times.ts";
import { statesDescribedIn } from "../../../protocols/state-descriptions.ts";
import { PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { boardRig } from "../../support/boards/board-rig.ts";
import { MICROBIT } from "../../support/boards/microbit-target.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const write = appWriter();
const appOf = (imports: string, ...lines: string[]) =>
  write([`import { ${imports} } from "tardigrade/firmware";`, ...lines], { language: "assemblyscript" });
const PIN = 6;
const PUMP = appOf(
  "onCommand, onShadow, Output, shadowBool, Sleep, stateNumber, stateText, Text",
  `const relay = new Output(${PIN});`,
  'const hand = new Text(4).text("hand");',
  "const power = new Sleep();",
  'const on = shadowBool("on", false);',
  'const speed = stateNumber("speed", 0).range(0, 10).settable();',
  'const mode = stateText("mode", "auto").settable();',
  "export function setup(): void {",
  "  speed.report(1);",
  "  onShadow(() => { relay.write(on.value); });",
  '  onCommand("knob", (args) => speed.report(args.number("to", 0)));',
  '  onCommand("hand", () => mode.report(hand));',
  '  onCommand("sleep", () => power.begin(0));',
  '  onCommand("trap", () => unreachable());',
  "}",
);
const DAY_MS = 86_400_000;
const compactSystem = async () => WebAssembly.compile((await buildSystem(MICROBIT)).wasm);
const valuesIn = ({ entries }: Shadow) => Object.fromEntries(entries.map(({ key, value }) => [key, value]));

/** Returns a message of version 7. Its last entry has the timer. */
function desired(values: Record<string, Value>, timer?: Omit<ShadowTimer, "index">): Shadow {
  const entries = Object.entries(values).map(([key, value]) => ({ key, value }));
  const timers = timer && { timers: encodeTimers([{ index: entries.length - 1, ...timer }]) };
  return { kind: "shadow", role: 0, version: 7, entries, ...timers };
}
const ON_FOR_5_S = desired({ unknown: 1, on: true }, { inMs: 5000, value: false });

async function started(options: Parameters<typeof boardRig>[1] = {}, app = PUMP) {
  const rig = await boardRig(app, { minor: PROTOCOL_MINOR, ...options });
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(1000);
  const reportAfter = async (ms: number) => {
    await rig.clock.advance(ms);
    const report = rig.of("shadow").at(-1) as Shadow;
    const changes = changesIn(report);
    return { ...valuesIn(report), version: report.version, changes: changes && Object.fromEntries(changes) };
  };
  let id = 0;
  const run = (name: string, to?: number) =>
    rig.send({ kind: "command", id: ++id, name, args: to === undefined ? [] : [{ key: "to", value: to }] });
  return { ...rig, reportAfter, run };
}

describe.each(["full", "compact"])("the %s system", (build) => {
  const start = async () => started(build === "compact" ? { system: await compactSystem() } : {});

  test("keeps a change at the knob when the gateway repeats its last message", async () => {
    const { send, run, reportAfter } = await start();
    send(desired({ speed: 3 }));
    await reportAfter(100);
    run("knob", 5);
    await reportAfter(100);
    send(desired({ speed: 3 }));
    expect(await reportAfter(100)).toMatchObject({ speed: 5, changes: { speed: expect.any(Number) } });
    send({ ...desired({ speed: 3 }), version: 8 });
    expect(await reportAfter(100)).toMatchObject({ speed: 3, changes: undefined });
  });

  test.each([5000, 2 ** 32 - 1])("ends a timer of %i ms without a link, and reports later", async (inMs) => {
    const { board, clock, send, reportAfter } = await start();
    send(desired({ on: true }, { inMs, value: false }));
    board.setLink(false);
    await clock.advance(inMs - 1);
    expect(board.pins.level(PIN)).toBe(1);
    await clock.advance(3);
    expect(board.pins.level(PIN)).toBe(0);
    board.setLink(true);
    expect(await reportAfter(1000)).toMatchObject({ on: false, version: 7, changes: undefined });
  });

  test("lets a later entry with the same value replace or cancel the timer", async () => {
    const { send, reportAfter } = await start();
    send(ON_FOR_5_S);
    send(desired({ on: true }, { inMs: 9000, value: false }));
    expect(await reportAfter(8000)).toMatchObject({ on: true });
    send(desired({ on: true }));
    expect(await reportAfter(8000)).toMatchObject({ on: true });
  });

  test("keeps a timer through other entries and the app's own change", async () => {
    const { send, run, reportAfter } = await start();
    send(desired({ speed: 9 }, { inMs: 7000, value: 0.1 }));
    send(ON_FOR_5_S);
    run("knob", 4);
    expect(await reportAfter(6000)).toMatchObject({ on: false, speed: 4, changes: { speed: 1000 } });
    expect(await reportAfter(1100)).toMatchObject({ speed: 0.1, changes: undefined });
  });

  test("lets the app's own change cancel a timer that yields, and no other", async () => {
    const { send, run, reportAfter } = await start();
    send(desired({ speed: 9 }, { inMs: 3000, value: 2, yields: true }));
    send(desired({ on: true }, { inMs: 3000, value: false, yields: true }));
    run("knob", 4);
    expect(await reportAfter(2900)).toMatchObject({ on: true, speed: 4 });
    expect(await reportAfter(200)).toMatchObject({ on: false, speed: 4, changes: { speed: 1000 } });
  });

  test("ignores a timer that is out of range, for a text, or cut short", async () => {
    const { send, reportAfter } = await start();
    send(desired({ speed: 9 }, { inMs: 0, value: 11 }));
    send(desired({ mode: "eco" }, { inMs: 0, value: 1 }));
    send({ ...desired({ on: true }), timers: new Uint8Array(12) });
    expect(await reportAfter(100)).toEqual({ on: true, speed: 9, mode: "eco", version: 7 });
  });

  test("lists only the app's own changes, until the gateway sets the value", async () => {
    const { board, clock, send, run, reportAfter } = await start();
    run("knob", 1);
    expect((await reportAfter(100)).changes).toBeUndefined();
    run("knob", 2);
    board.setLink(false);
    await clock.advance(60 * DAY_MS);
    board.setLink(true);
    await clock.advance(900);
    run("knob", 2);
    run("hand");
    const mode = 60 * DAY_MS + 2000;
    expect((await reportAfter(100)).changes).toEqual({ speed: 1100, mode });
    send(desired({ speed: 2 }));
    expect((await reportAfter(100)).changes).toEqual({ mode });
  });

  test.each(["restart-app", "trap"])("forgets version, timers and changes after %s", async (command) => {
    const { send, run, reportAfter } = await start();
    send(desired({ speed: 9 }, { inMs: 5000, value: 3 }));
    run("hand");
    run(command);
    expect(await reportAfter(3000)).toEqual({ on: false, speed: 1, mode: "auto", version: 0 });
    send(desired({ on: true }));
    expect(await reportAfter(9000)).toMatchObject({ speed: 1 });
  });
});

test("a stopped app has no version, and no timer calls it", async () => {
  const { board, send, run, reportAfter } = await started();
  for (let traps = 0; traps < 9; traps += 1) {
    send(desired({ on: false }, { inMs: 5000, value: true }));
    run("trap");
    await reportAfter(1000);
  }
  send(desired({ on: true }));
  expect(await reportAfter(9000)).toMatchObject({ on: false, version: 0 });
  expect(board.pins.level(PIN)).not.toBe(1);
});

test("a board that has powered down restarts when the timer would have ended", async () => {
  const source = [
    'import { onCommand, shadowBool, Sleep } from "tardigrade/firmware";',
    'const power = new Sleep(), on = shadowBool("on", false);',
    'export function setup(): void { onCommand("down", () => power.powerDownFor(3600000)); }',
  ];
  const app = write(source, { board: "esp32-c3" });
  const { board, clock, send, run } = await started({}, app);
  send(ON_FOR_5_S);
  run("down");
  await clock.advance(4900);
  expect(board.uptimeUs).toBeGreaterThanOrEqual(4_900_000);
  await clock.advance(1000);
  expect(board.uptimeUs).toBeLessThan(1_000_000);
});

test("a board saves its totals before it powers down", async () => {
  const source = [
    'import { onCommand, Sleep, stateNumber, stored } from "tardigrade/firmware";',
    'const power = new Sleep(), count = stored("count", 0), shown = stateNumber("count", count.value);',
    'export function setup(): void { onCommand("down", () => { count.add(1); return power.powerDownFor(2000); }); }',
  ];
  const { reportAfter, run } = await started({}, write(source, { board: "esp32-c3" }));
  run("down");
  expect(await reportAfter(6000)).toMatchObject({ count: 1 });
});

async function opened(board: StreamRig["board"]): Promise<StreamRig> {
  const rig = new StreamRig(board);
  onTestFinished(() => board.close());
  rig.minor = PROTOCOL_MINOR;
  rig.time = { wallMs: 1_795_000_000_000 };
  await board.powerOn();
  await rig.open();
  return rig;
}

test.each([
  ["virtual board", virtualTarget],
  ["Pico", picoTarget],
])("a %s dates a change, and ends a timer in its sleep", { timeout: 120_000 }, async (_, target) => {
  const rig = await opened(await target({ app: PUMP }));
  await rig.run(500);
  await rig.command("knob", { to: 3 });
  const turnedMs = rig.board.nowMs();
  rig.send(ON_FOR_5_S);
  await rig.command("sleep");
  await rig.run(4900);
  expect(changesIn(rig.of("shadow").at(-1) as Shadow)?.get("speed")).toBeCloseTo(turnedMs, -2.3);
  expect(rig.board.pinLevel(PIN)).toBe(1);
  await rig.run(200);
  expect(rig.board.pinLevel(PIN)).toBe(0);
});

test.each([16, 8])("a report of %i entries arrives if it has no room for the changes", async (count) => {
  const names = Array.from({ length: count }, (_, at) => `s${at}`.padEnd(24, "n"));
  const isText = (at: number) => at < count / 4;
  const app = appOf(
    "after, stateNumber, stateText, Text",
    `const long = new Text(48).text("${"t".repeat(48)}");`,
    ...names.map((name, at) => {
      const state = isText(at) ? `stateText("${name}", "")` : `stateNumber("${name}", 0)`;
      return `const ${name} = ${state}.label("${name.slice(0, 20)}");`;
    }),
    "export function setup(): void { after(500, () => {",
    ...names.map((name, at) => `${name}.report(${isText(at) ? "long" : 0.1});`),
    "}); }",
  );
  const rig = await opened(
    await virtualTarget({ app, ...(count === 8 && { system: await compactSystem() }) }),
  );
  await rig.run(1000);
  const report = rig.of("shadow").at(-1) as Shadow;
  expect(report.entries.at(-1)?.value).toBe(0.1);
  expect(report.changes).toBeUndefined();
  expect(statesDescribedIn(report).map(({ label }) => label)).toEqual(names.map((name) => name.slice(0, 20)));
});

const PLAIN = appOf("shadowBool", 'export function setup(): void { shadowBool("on", false); }');

test.each(["0.1.0", "0.2.0", "0.3.0", "0.4.0"])("a base of %s skips the timers", async (version) => {
  const system = await WebAssembly.compile(readFileSync(`test/firmware/released/base-${version}.wasm`));
  const { board, send, reportAfter } = await started({ system }, PLAIN);
  const entries = [..."abcdefghijklmno", "on"].map((key) => ({ key, value: true }));
  const timers = encodeTimers(entries.map((_, index) => ({ index, inMs: 10, value: false })));
  send({ kind: "shadow", role: 0, version: 7, entries, timers, hlc: 1n });
  expect(await reportAfter(100)).toEqual({ on: true, version: 7 });
  expect(board.figures()).toMatchObject({ messagesRefused: 0 });
});

test("a timer's time is clamped, and a change of no entry or that is cut short is skipped", () => {
  const timeOf = (inMs: number) => Buffer.from(encodeTimers([{ index: 0, inMs, value: 0 }])).readUInt32LE(1);
  expect([-1, 0.5, 2 ** 32].map(timeOf)).toEqual([0, 1, 2 ** 32 - 1]);
  const changes = Buffer.from("090100000000000200000001000300", "hex");
  expect(changesIn({ ...desired({ on: true }), changes })).toEqual(new Map([["on", 2 ** 32 + 2]]));
});
