// @module-tag release
// @needs arm-gcc
/** What fits into a micro:bit's 16 KB, and what the user is told about the rest. */
import { globSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { COMPACT_LIMITS } from "../../../boards/definitions/app-limits.ts";
import { intelHexOf } from "../../../boards/flashers/intel-hex.ts";
import { UNCHECKED_STACK_BYTES_MAX } from "../../../boards/toolchain/back-end/units.ts";
import { buildApp, buildSystem } from "../../../boards/toolchain/build.ts";
import { buildBase } from "../../../boards/toolchain/image/gcc.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { abiEntries } from "../../../boards/toolchain/slot/module.ts";
import { appStackBytes } from "../../../boards/toolchain/slot/stack.ts";
import { encodeMessage } from "../../../protocols/message.ts";
import type { Hello, Message } from "../../../protocols/messages.generated.ts";
import { encodeTimers } from "../../../protocols/shadow-times.ts";
import { ERRORS, LIMITS } from "../../../protocols/table.ts";
import { MICROBIT, qemuMicrobit } from "../../support/boards/microbit-target.ts";
import { stackBounds } from "../../support/boards/stack-bound.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { dialogue, scratchFolder } from "../../support/command-line.ts";
import { IS_HUNT } from "../../support/tier.ts";

const folder = scratchFolder();
const SIZES = readFileSync("firmware/system/sizes.ts", "utf8");
const sizeOf = (name: string) =>
  Number(new RegExp(` ${name}: \\w+ = IS_COMPACT \\? (\\d+)`).exec(SIZES)?.[1]);

test("the limits in the build's messages are those of the compact system", () => {
  for (const [name, limit] of Object.entries(COMPACT_LIMITS)) expect(sizeOf(name), name).toBe(limit);
});

describe.runIf(IS_HUNT)("the stack", () => {
  /** The schema has lists of maps, and no lists inside those. */
  const LEVELS: Record<string, number> = {
    "assembly/codec/message/encodeMap": 2,
    "assembly/codec/message/decodeFields": 2,
    "assembly/codec/cbor/skipNested": LIMITS.CBOR_SKIP_DEPTH_MAX + 1,
  };
  /** The processor saves eight registers, and may add a word for alignment. */
  const EXCEPTION_BYTES = 36;
  const ENTRY_STUB_BYTES = 24;

  test("holds the deepest chain of calls in the machine code, with an interrupt and a fault on top", async () => {
    const system = await buildSystem(MICROBIT);
    vi.stubEnv("TARDIGRADE_CACHE", join(folder, "cache"));
    onTestFinished(() => void vi.unstubAllEnvs());
    await buildBase(MICROBIT, system, "extended");
    const { deepest, untilApp } = stackBounds(
      globSync(join(folder, "cache/*/image.elf"))[0] as string,
      (symbol) => {
        const name = system.names[Number(/^system_f(\d+)/.exec(symbol)?.[1])] ?? symbol;
        return LEVELS[name] ?? expect.fail(`${name} is recursive`);
      },
    );
    // Both interrupts have the same priority, so they do not nest.
    const exceptions =
      2 * EXCEPTION_BYTES +
      Math.max(deepest("uart_interrupt"), deepest("timer_interrupt")) +
      deepest("fault");
    const systemCall = Math.max(...abiEntries().map((entry) => deepest(entry.function)));
    const { stackBytes, stackReserveBytes } = MICROBIT;
    const forApp = stackBytes - stackReserveBytes - untilApp("reset") - ENTRY_STUB_BYTES;
    expect(deepest("reset") + exceptions).toBeLessThanOrEqual(stackBytes);
    expect(systemCall + exceptions).toBeLessThanOrEqual(stackReserveBytes);
    expect(forApp).toBeGreaterThanOrEqual(Math.max(UNCHECKED_STACK_BYTES_MAX, appStackBytes(MICROBIT)));
    expect(forApp).toBeLessThan(stackBytes);
  });
});

describe.runIf(IS_HUNT)("on QEMU", () => {
  const RUN = "a-name-of-the-most-bytes";
  const [U32, LARGEST] = [0xffff_ffff, Number.MAX_SAFE_INTEGER];
  const start = async (path = "test/fixtures/apps/microbit-full/app.ts") => {
    const { base, app } = await buildNative(MICROBIT, await buildApp({ path, board: "microbit" }));
    const rig = new StreamRig(await qemuMicrobit(intelHexOf([base, app])));
    onTestFinished(() => rig.board.close());
    rig.time = { wallMs: 1_795_000_000_000 };
    await rig.board.powerOn();
    await rig.open();
    return rig;
  };
  const comes = async (rig: StreamRig, holds: () => unknown) =>
    expect(await rig.until(0, () => !!holds())).toBe(true);

  test("the unchanged blink app blinks", async () => {
    const rig = await start("firmware/apps/blink/app.ts");
    for (const level of [1, 0, 1]) await comes(rig, () => rig.board.pinLevel(25) === level);
  });

  test("the longest messages of an app with full tables arrive whole", async () => {
    const rig = await start();
    const hello = rig.hello as Hello;
    expect([hello.metrics, hello.commands, hello.arguments].map((list) => list?.length)).toEqual([8, 8, 4]);
    const counters = ["boot", "session", "oldestBoot", "oldestSeq", "lostBoot", "lostTo"].map((key) => [
      key,
      U32,
    ]);
    const aged = {
      ...hello,
      ...Object.fromEntries(counters),
      uptimeUs: LARGEST,
      capabilities: 0x7fff,
      journalId: U32,
      stopped: 999,
      textArguments: 1,
    };
    expect(encodeMessage(aged).length).toBeLessThanOrEqual(sizeOf("SENT_BYTES_MAX"));
    expect(rig.of("shadow")[0]?.entries).toHaveLength(8);
    await comes(rig, () => rig.of("pinStatus")[0]?.pins.length === 16);
    await rig.command(RUN, { readings: 1 });
    await comes(rig, () => rig.accepted.length === 3);
    expect(rig.accepted).toMatchObject([
      { readings: { length: 16 } },
      { readings: [{ value: 16.1 }] },
      { histogram: Uint8Array.from({ length: 512 }, (_, index) => index % 251) },
    ]);
  });

  test("a hanging app is restarted by the watchdog, and the longest crash log arrives", async () => {
    const rig = await start();
    await rig.command(RUN, { errors: 11 });
    rig.send({ kind: "command", id: 99, name: RUN, args: [{ key: "hang", value: 1 }] });
    const report = () => rig.of("error").find(({ code }) => code === ERRORS.RESTARTED.number);
    await comes(rig, report);
    expect(rig.hello).toMatchObject({ boot: 2, reason: 2 });
    expect(report()?.before).toHaveLength(11);
    // Only the last six errors have a time and a detail.
    const before = Array.from({ length: LIMITS.CRASH_LOG_MAX }, (_, index) => ({
      ...report()?.before?.[0],
      count: U32,
      uptimeUs: index < 6 ? LARGEST : 0,
      detail: index < 6 ? LARGEST : 0,
    }));
    const aged = { ...report(), boot: U32, seq: U32, count: U32, hlc: 1n << 60n, before } as Message;
    const frameBytes = 3 + LIMITS.FRAME_HEADER_BYTES + encodeMessage(aged).length + LIMITS.FRAME_CRC_BYTES;
    expect(frameBytes).toBeLessThanOrEqual(sizeOf("HELD_BYTES"));
    expect(Object.keys(aged).length - 1 + 6 * before.length).toBeLessThanOrEqual(sizeOf("TOKENS_MAX"));
  });

  test("the board takes the longest settings and commands that a gateway can send", async () => {
    const rig = await start();
    const entries = [..."abcdefghijklmnop"].map((letter) => ({
      key: letter.repeat(24),
      value: "x".repeat(48),
    }));
    rig.send({ kind: "shadow", role: 0, version: 5, entries });
    await comes(rig, () => rig.of("shadow").at(-1)?.version === 5);
    expect(rig.of("shadow").at(-1)?.entries.slice(0, 2)).toEqual(entries.slice(0, 2));
    const args = Object.fromEntries(entries.slice(0, 7).map(({ key, value }) => [key, value]));
    expect(await rig.command(RUN, { ...args, writes: 3 })).toMatchObject({ code: 0, result: 3 });
  });

  test("every number can have a timer", async () => {
    const rig = await start();
    const entries = [..."abcdefghijklmnop"].map((letter) => ({ key: letter.repeat(24), value: 1 }));
    const timers = encodeTimers(entries.map((_, index) => ({ index, inMs: 100 * index, value: 0.3 })));
    rig.send({ kind: "shadow", role: 0, version: 5, entries, timers });
    const numbers = () => rig.of("shadow").at(-1)?.entries.slice(2);
    await comes(rig, () => numbers()?.every(({ value }) => value === 0.3));
  });

  test("at most four messages are unacknowledged, whatever window the gateway grants", async () => {
    const rig = await start();
    rig.acknowledge = false;
    await rig.command(RUN, { errors: 6 });
    await comes(rig, () => rig.of("error").length >= 5);
    expect(
      rig
        .of("error")
        .slice(0, 5)
        .map(({ seq }) => seq),
    ).toEqual([1, 2, 3, 4, 1]);
  });

  test("a stored number survives a power cut after the journal has been through all its sectors", async () => {
    const rig = await start();
    for (let round = 1; round <= 12; round += 1) await rig.command(RUN, { writes: 500 + round });
    await rig.board.powerCut();
    await rig.board.powerOn();
    await comes(rig, () => rig.hello?.boot === 2);
    expect((await rig.command(RUN)).result).toBe(512);
  });
});

describe("the command line refuses", () => {
  const { fails, prints } = dialogue("--board microbit");
  const appWith = (body: string, more = {}) => {
    const at = mkdtempSync(join(folder, "app-"));
    const names = new Set(
      body.match(/\b(metric|shadow\w+|every|Input|Pwm|Analog|I2c|keepOffline|publish)\b/g),
    );
    const manifest = {
      name: "app",
      version: "1.0.0",
      language: "typescript",
      capabilities: ["log"],
      ...more,
    };
    writeFileSync(join(at, "app.json"), JSON.stringify(manifest));
    writeFileSync(
      join(at, "app.ts"),
      `import { ${[...names]} } from "tardigrade/firmware";\nexport function setup() { ${body} }`,
    );
    return join(at, "app.ts");
  };

  test.each([
    ['for (let n = 0; n < 9; n++) metric("m" + n, "1");', /app.ts:2: .*at most 8 metrics/],
    ['for (let n = 0; n < 9; n++) shadowNumber("s" + n, 1);', /at most 8 settings/],
    ["for (let n = 0; n < 17; n++) new Input(n);", /at most 16 pins in use/],
    ["new Input(26);", /can use pins 0 to 16, 19, 20, 25/],
    ["new Pwm(0);", /no driver for PWM. Remove this, or use a Pico/],
    ["new I2c(20, 19);", /no driver for buses/],
    ["keepOffline();", /uses keepOffline\(\), which the board microbit does not support/],
    ['every(9, () => { publish("a/b", "c"); });', /uses MQTT topics/],
    ["const all = new Uint8Array(4000); every(9, () => { all[0] += 1; });", /bytes more RAM.*smaller arrays/],
  ])("%s", async (body, message) => {
    await fails(`build ${appWith(body)}`, message);
  });

  test("a heap that is too large, and names a size that fits", async () => {
    const body = "let all: number[] = []; every(9, () => { all = [all.length]; });";
    const heapBytes = Number(await fails(`build ${appWith(body)}`, /set "heapBytes" in app.json to (\d+)/));
    await prints(`build ${appWith(body, { heapBytes })}`, `heap: ${heapBytes}`);
  });

  test("no heap that fitted with version 0.3.0, but warns that it is now smaller", async () => {
    const app = appWith("let all: number[] = []; every(9, () => { all = [all.length]; });", {
      heapBytes: 1976,
    });
    await prints(`build ${app}`, "has room for a heap of only");
  });

  test("no Analog, but warns that QEMU cannot read it", async () => {
    await prints(`build ${appWith("new Analog(2);")}`, "QEMU's micro:bit has no ADC");
  });

  test("updates and flashing", async () => {
    await fails("build firmware/apps/blink/app.ts --trust key.pub", /not a board that supports updates/);
    await fails("flash firmware/apps/blink/app.ts", /copy the .hex file/);
  });
});
