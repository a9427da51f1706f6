// @module-tag hunt
// @module-tag release
// @needs arm-gcc cmake python
/** A project of the Pico SDK with an exported component, built for both chips and run on rp2350js. */

import { expect, test } from "vitest";
import { Circuit } from "../../../boards/parts/circuit.ts";
import { Dht22 } from "../../../boards/parts/dht22.ts";
import { Ds18b20 } from "../../../boards/parts/ds18b20.ts";
import { Ws2812 } from "../../../boards/parts/ws2812.ts";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { crashFrames } from "../../../host/server/tasks/release-tasks.ts";
import { readCrashNote } from "../../../protocols/crash-note.ts";
import { ERRORS, PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { word12 } from "../../support/boards/target.ts";
import {
  type Chip,
  connectCircuit,
  type PicoBoardName,
  picoProgram,
  picoSdkBoard,
} from "../../support/component/pico-sdk.ts";
import { BROKEN_APP, KEY, releaseOf, updateOf } from "../../support/updates/releases.ts";
import { UpdateSender } from "../../support/updates/sender.ts";

const DRIVERS_APP = "test/fixtures/apps/sdk-drivers/app.ts";
const I2C_TX_EMPTY = 1 << 4;
const FUNCTION_I2C = 3;
const LINE = "a line that is longer than the UART's FIFO holds";

/** Each program compiles the whole SDK again, so both tests of the RP2040 share one. */
const OPTIONS = { pico: { key: KEY.publicKey }, pico2: {} };

test.for<PicoBoardName>(["pico", "pico2"])(
  "on a %s, an app sends readings and uses the SDK's drivers",
  { timeout: 900_000 },
  async (name) => {
    const { files } = await buildAppComponent(DRIVERS_APP, "pico-sdk", OPTIONS[name]);
    let chip!: Chip;
    let echoed = "";
    let stuckClocks = 0;
    let onFlashBusy = () => 0;
    const strip = new Ws2812({ pin: 22, length: 2 });
    const circuit = new Circuit([new Ds18b20({ pin: 20, serial: 0x5a17c3 }), new Dht22({ pin: 21 }), strip]);
    const wire = (wired: Chip) => {
      chip = wired;
      connectCircuit(chip, circuit);
      chip.adc.channelValues[1] = 1024;
      chip.uart[1].onByte = (byte) => {
        echoed += String.fromCharCode(byte);
      };
      const [i2c, spi] = [chip.i2c[1], chip.spi[0]];
      if (!i2c || !spi) throw new Error("The chip lacks a controller.");
      const [sda, scl] = chip.gpio.slice(2);
      for (const line of [sda, scl]) line?.setInputValue(true);
      scl?.addListener(() => {
        if (scl.outputEnable && --stuckClocks === 0) sda?.setInputValue(true);
      });
      let register = 0;
      i2c.onConnect = (address) => {
        const isAcknowledged = address === 0x40 && stuckClocks <= 0 && sda?.functionSelect === FUNCTION_I2C;
        i2c.completeConnect(isAcknowledged);
        // An abort empties the FIFO, which the emulator does not signal.
        if (!isAcknowledged) i2c.intRaw |= I2C_TX_EMPTY;
      };
      i2c.onWriteByte = (byte) => {
        register = byte;
        i2c.completeWrite(true);
      };
      i2c.onReadByte = () => i2c.completeRead(register++);
      const isSelected = () => chip.gpio[17]?.outputEnable && !chip.gpio[17].outputValue;
      spi.onTransmit = (byte) => spi.completeTransmit(isSelected() ? byte + 0x10 : 0xff);
    };
    const board = await picoSdkBoard(await picoProgram(name, files), wire, () => onFlashBusy());
    const rig = new StreamRig(board);
    await board.powerOn();
    await rig.open();
    expect(rig.hello).toMatchObject({
      board: name === "pico" ? "cortex-m0" : name,
      app: "sdk-drivers",
      boot: 1,
    });

    const readings = () => rig.accepted.flatMap((one) => (one.kind === "telemetry" ? one.readings : []));
    await rig.until(3000, () => readings().length >= 3);
    expect(readings().slice(0, 3)).toMatchObject(Array(3).fill({ value: word12(1024 / 4095) }));

    expect(board.pinLevel(15)).toBe(0);
    expect(await rig.command("lamp", { on: 1 })).toMatchObject({ code: 0 });
    expect(board.pinLevel(15)).toBe(1);
    for (const level of [1, 0, 1] as const) {
      board.drivePin?.(13, level);
      await rig.run(2);
    }
    // The emulator decodes the RP2350's interrupt registers for pins wrongly, so no edge arrives there.
    if (name === "pico") expect((await rig.command("edges")).result).toBe(121);
    expect((await rig.command("i2c", { address: 0x41 })).result).toBe(-ERRORS.PART_MISSING.number);
    expect((await rig.command("i2c", { address: 0x40 })).result).toBe(0x2122);
    // The part answers only the controller, so the transfer that frees it finds nobody.
    stuckClocks = 8;
    board.drivePin?.(2, 0);
    expect((await rig.command("i2c", { address: 0x40 })).result).toBe(-ERRORS.PART_MISSING.number);
    expect((await rig.command("i2c", { address: 0x40 })).result).toBe(0x2122);
    expect((await rig.command("spi")).result).toBe(0x1112);
    for (const byte of Buffer.from(`${LINE}\n`)) {
      chip.uart[1].feedByte(byte);
      await rig.run(1);
    }
    await rig.until(1000, () => echoed === LINE);
    expect(echoed).toBe(LINE);

    expect((await rig.command("serial")).result).toBe(0x5a17c3);
    // Ten pulses: the second is the DHT22's answer of 80 µs, and the last is a one of 70 µs.
    expect(`${(await rig.command("pulses")).result}`).toMatch(/^10(79|8[01])(69|7[01])$/);
    expect(strip.colors).toEqual([0x341256, 0x00ff81]);

    expect(await rig.command("value")).toMatchObject({ code: 0, result: 0 });
    expect(await rig.command("setting", { to: 42 })).toMatchObject({ code: 0, result: 7 });

    // The valve may be open for 5 ms. Meanwhile the flash is busy for 45 ms, and 40 edges arrive.
    const switchedMs: number[] = [];
    chip.gpio[12]?.addListener(() => switchedMs.push(board.nowMs()));
    for (const _dose of [1, 2]) {
      const edgesBefore = Number((await rig.command("edges", { count: 1 })).result);
      onFlashBusy = () => {
        onFlashBusy = () => 0;
        for (let ms = 1; ms <= 40; ms += 1)
          chip.clock.createAlarm(() => board.drivePin?.(13, ms % 2 === 0 ? 1 : 0)).schedule(ms * 1e6);
        return 45;
      };
      expect(await rig.command("value", { open: 1 })).toMatchObject({ code: 0 });
      const [openedMs = 0, closedMs = 0] = switchedMs.splice(0);
      expect(closedMs - openedMs).toBeGreaterThan(5);
      expect(closedMs - openedMs).toBeLessThan(7);
      await rig.run(100);
      if (name === "pico") expect((await rig.command("edges", { count: 1 })).result).toBe(edgesBefore + 40);
    }
    await rig.command("restart-app");
    expect((await rig.command("i2c", { address: 0x40 })).result).toBe(0x2122);
    await board.powerCut();
    await board.powerOn();
    expect(await rig.until(10_000, () => rig.hello?.boot === 2)).toBe(true);
    expect((await rig.command("setting", { to: 42 })).result).toBe(42);
    expect(await rig.command("value")).toMatchObject({ code: 0, result: 3 });
  },
);

test("an RP2040 takes a Pico W's signed update, and rolls back one that traps", {
  timeout: 900_000,
}, async () => {
  const { files } = await buildAppComponent(DRIVERS_APP, "pico-sdk", OPTIONS.pico);
  const board = await picoSdkBoard(await picoProgram("pico", files), () => {});
  const sender = new UpdateSender(board);
  const { rig } = sender;
  rig.minor = PROTOCOL_MINOR;
  await board.powerOn();
  await rig.open();
  expect(rig.hello).toMatchObject({ board: "cortex-m0", app: "sdk-drivers" });

  const good = await releaseOf(5, { boards: ["pico-w"] });
  expect(await sender.update(await prepareUpdate(good, "cortex-m0"))).toBe("1.5.0");
  const file = await releaseOf(6, { boards: ["pico-w"] }, BROKEN_APP);
  expect(await sender.update(await prepareUpdate(file, "cortex-m0"))).toBe("1.5.0 APP_TRAP");
  const { detail = 0, crash } = rig.of("error").find(({ code }) => code === ERRORS.APP_TRAP.number) ?? {};
  const places = [{ detail, callers: readCrashNote(crash)?.callers ?? [] }];
  expect(places[0]?.callers.length).toBeGreaterThan(0);
  expect(await crashFrames({ file, board: "cortex-m0", places })).toEqual([
    [{ name: "tick()", file: "app.ts", line: 9 }],
  ]);

  await board.powerCut();
  const later = new StreamRig(board);
  await board.powerOn();
  await later.open();
  await later.until(5000, () => later.of("telemetry").length >= 2);
  expect(later.hello?.version).toBe("1.5.0");
  expect(later.of("telemetry")[1]?.readings).toMatchObject([{ value: 2 }]);
});

test("a pico2 takes a signed update, and runs it from its flash", { timeout: 900_000 }, async () => {
  const { files } = await buildAppComponent(DRIVERS_APP, "pico-sdk", { key: KEY.publicKey });
  const program = await picoProgram("pico2", files);
  // The emulator lacks QMI's register ATRANS0, which says in sectors which part of the flash is mapped.
  const mapping = (first: number, count: number) => (chip: Chip) => {
    const read = chip.readUint32.bind(chip);
    chip.readUint32 = (address) => (address === 0x400d_0034 ? (count << 16) | first : read(address));
  };
  const inPartition = await picoSdkBoard(program, mapping(2, 500));
  let printed = "";
  inPartition.onBytes = (bytes) => (printed += Buffer.from(bytes));
  await inPartition.powerOn();
  await inPartition.run(1000, () => printed.endsWith("."));
  expect(printed).toContain("does not run in a partition");
  const board = await picoSdkBoard(program, mapping(0, 1024));
  const boot = async () => {
    const sender = new UpdateSender(board);
    await board.powerOn();
    await sender.rig.open();
    return sender;
  };
  expect(await (await boot()).send(await updateOf("cortex-m4f", 5))).toBeUndefined();
  await board.powerCut();
  const updated = await boot();
  expect(await updated.settled()).toBe("1.5.0");
  expect(updated.rig.of("telemetry")[1]?.readings).toMatchObject([{ value: 2 }]);
});
