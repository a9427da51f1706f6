// @module-tag slow
/** The Pico's base at a USB host. Numbers are sections of USB 2.0. */
import { describe, expect, test } from "vitest";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import type { TargetBoard } from "../../support/boards/target.ts";
import { CONFORM, expectAllTicks } from "../../support/boards/ticks.ts";
import { type Request, UsbHost } from "../../support/boards/usb-host.ts";
import { IS_HUNT } from "../../support/tier.ts";

async function plugged({ app = CONFORM, harsh = false } = {}) {
  const uart = await picoTarget({ app, harsh });
  const { pico } = uart;
  const host = new UsbHost(pico);
  uart.run = async (ms, until) => host.run(ms, until);
  const usb: TargetBoard = { ...uart, write: (bytes) => host.write(bytes) };
  host.onBytes = (bytes) => usb.onBytes(bytes);
  const rig = new StreamRig(usb);
  const open = () => {
    host.open();
    return rig.greetAgain({ wallMs: 0 });
  };
  pico.powerOn();
  return {
    pico,
    host,
    uart,
    rig,
    open,
    ask: (...request: Request) => [...host.control(request)],
    ...host.enumerate(),
  };
}

describe("chapter 9", () => {
  test("9.6, CDC 5: it is a serial port whose number is the chip's", async () => {
    const { pico, device, descriptors, info } = await plugged();
    const ofType = (type: number) =>
      descriptors.filter((one) => one[1] === type).map((one) => one.toString("hex", 2));
    expect(device.toString("hex", 0, 7)).toBe("12010002ef0201");
    expect(info.serialNumber).toBe(pico.chipId.toString(16).padStart(16, "0").toUpperCase());
    expect(descriptors.map((one) => one[1])).toEqual([2, 11, 4, 0x24, 0x24, 0x24, 0x24, 5, 4, 5, 5]);
    expect(ofType(4)).toEqual(["00000102020000", "0100020a000000"]);
    expect(ofType(0x24)).toEqual(["002001", "010001", "0202", "060001"]);
    expect(ofType(5)).toEqual(["82031000ff", "0102400000", "8102400000"]);
  });

  test("9.3.5, 8.5.3.2: a reply is cut to what is asked, and the host may end it early", async () => {
    const { host, ask, descriptors } = await plugged();
    const all = [...Buffer.concat(descriptors)];
    for (const length of [0, 1, 63, 64, 65, 75, 256, 65_535]) {
      expect(host.control([0x80, 6, 0x200, 0, 255], { endsAfter: 64 })).toHaveLength(64);
      expect(ask(0x80, 6, 0x200, 0, length)).toEqual(all.slice(0, length));
    }
  });

  test("9.2.7: what it does not have stalls, and the next request is answered", async () => {
    const { ask } = await plugged();
    const refused: Record<string, Request> = {
      "device qualifier": [0x80, 6, 0x600, 0, 10],
      "second configuration": [0x80, 6, 0x201, 0, 9],
      "Microsoft's string": [0x80, 6, 0x3ee, 0, 18],
      "set descriptor": [0, 7, 0x100, 0, 18],
      "set configuration 2": [0, 9, 2, 0, 0],
      "remote wake-up": [0, 3, 1, 0, 0],
      "alternate setting": [1, 11, 1, 1, 0],
      "third interface": [0x81, 0, 0, 2, 2],
      "absent endpoint": [0x82, 0, 0, 2, 2],
      "synch frame": [0x82, 12, 0, 0x81, 2],
      "vendor's request": [0xc0, 6, 0x100, 0, 8],
      "long line coding": [0x21, 0x20, 0, 0, 64],
    };
    for (const [name, request] of Object.entries(refused)) {
      expect(() => ask(...request), name).toThrow("stall");
      expect(ask(0x80, 0, 0, 0, 2)).toEqual([0, 0]);
    }
  });

  test("9.1.1, 9.4: interfaces and endpoints exist while it is configured, its address until a reset", async () => {
    const { pico, host, ask } = await plugged();
    const { address } = host;
    expect([ask(0x80, 8, 0, 0, 1), ask(0x81, 10, 0, 1, 1), ask(0x81, 0, 0, 0, 2)]).toEqual([
      [1],
      [0],
      [0, 0],
    ]);
    ask(0, 9, 0, 0, 0);
    expect([ask(0x80, 8, 0, 0, 1), ask(0x82, 0, 0, 0, 2)]).toEqual([[0], [0, 0]]);
    expect(() => ask(0x81, 10, 0, 1, 1)).toThrow("stall");
    expect(() => ask(0x82, 0, 0, 0x81, 2)).toThrow("stall");
    expect(pico.usb?.in({ address, endpoint: 1 })).toBe("silence");
    host.reset();
    expect(pico.usb?.in({ address, endpoint: 0 })).toBe("silence");
  });

  test("9.4.5: an endpoint halts, and begins with DATA0 when that is cleared", async () => {
    const { host, ask, open, rig } = await plugged();
    await open();
    const sides = [
      [0x81, "in"],
      [0x01, "out"],
    ] as const;
    for (const [turn, [address, side]] of [...sides, ...sides].entries()) {
      await rig.command("runs");
      expect(await rig.until(10_000, () => host.toggles[side] === turn < 2)).toBe(true);
      ask(2, 3, 0, address, 0);
      expect(ask(0x82, 0, 0, address, 2)).toEqual([1, 0]);
      host.toggles[side] = false;
      ask(2, 1, 0, address, 0);
      expect(ask(0x82, 0, 0, address, 2)).toEqual([0, 0]);
    }
    await expectAllTicks(rig);
  });
});

test("the line coding is kept, and closing at 1200 baud, no other, starts the boot loader", async () => {
  const { pico, host, ask } = await plugged();
  host.open(9600);
  host.close();
  expect(ask(0xa1, 0x21, 0, 0, 7)).toEqual([0x80, 0x25, 0, 0, 0, 0, 8]);
  host.open(1200);
  host.run(5);
  expect(pico.state).toBe("running");
  host.close();
  host.run(5);
  expect(pico.state).toBe("usb-boot");
});

test.each(IS_HUNT ? [false, true] : [false])(
  "no reading is lost to a host that does not read, sleeps or is unplugged (harsh: %s)",
  async (harsh) => {
    const { pico, host, rig, open } = await plugged({ harsh });
    await open();
    for (const what of ["isReading", "isAwake"] as const) {
      await rig.command("burst", { lines: 10 });
      host[what] = false;
      const before = rig.received.length;
      await rig.run(6000);
      expect(rig.received).toHaveLength(before);
      host[what] = true;
      await expectAllTicks(rig);
    }
    expect(rig.errors).toEqual([]);
    host.isAwake = false;
    await rig.run(3000);
    host.enumerate();
    await open();
    await expectAllTicks(rig);
    expect(rig.accepted.filter((one) => one.kind === "log" && one.text.startsWith("burst"))).toHaveLength(20);
    expect(pico.boots).toBe(1);
  },
);

test("the UART has the link but while a gateway is at the USB port; a terminal is none", async () => {
  const { host, uart, open, rig } = await plugged();
  await open();
  expect(await rig.command("runs")).toMatchObject({ result: 1 });
  host.close();
  const wired = new StreamRig(uart);
  let text = "";
  host.onBytes = (bytes) => {
    text += Buffer.from(bytes).toString();
  };
  host.open();
  host.write(Buffer.from("AT\r"));
  await wired.greetAgain({ wallMs: 0 });
  await wired.run(1200);
  expect(text).toContain("wifi: off\r\n");
  expect(wired.of("telemetry")).not.toEqual([]);
});

test("a sleeping board stays with a host, and leaves the bus without one until it wakes", async () => {
  const { pico, host, ask } = await plugged({ app: "test/fixtures/apps/battery/app.ts" });
  const awakeHz = pico.flashHz;
  host.run(5000);
  expect(ask(0x80, 8, 0, 0, 1)).toEqual([1]);
  pico.advance(590e6);
  expect(pico.usb?.isAttached).toBe(false);
  expect(pico.flashHz).toBeLessThan(awakeHz);
  pico.advance(5e6);
  expect(host.enumerate().info.manufacturer).toBe("Tardigrade");
});
