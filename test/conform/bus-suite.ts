/** Buses, edges and PWM of the boards that have wires and virtual time. */
import { describe, expect, test } from "vitest";
import { Bme280 } from "../../boards/parts/bme280.ts";
import { SpiTarget } from "../../boards/parts/buses/spi-target.ts";
import { Button } from "../../boards/parts/button.ts";
import { Ds18b20 } from "../../boards/parts/ds18b20.ts";
import { PulseMeter } from "../../boards/parts/pulse-meter.ts";
import { SerialDevice } from "../../boards/parts/serial-device.ts";
import { Servo } from "../../boards/parts/servo.ts";
import { Sht4x } from "../../boards/parts/sht4x.ts";
import { US } from "../../boards/parts/timeline.ts";
import type { BoardSuite } from "./board-suite.ts";
import { failed, I2C, peripheralsRig, UART } from "./peripherals-rig.ts";

export function busSuite(suite: BoardSuite): void {
  describe(`${suite.name}: buses`, () => {
    test("I2C: scan, registers, NACKs, stretching, time-out, a bus that hangs and one that is shorted", async () => {
      const part = new Bme280(I2C);
      const { rig, call, circuit } = await peripheralsRig(suite, part, new Sht4x(I2C));
      expect([await call("scan"), await call("scan", 0x44), await call("scan", 0x76)]).toEqual([
        0x44,
        0x76,
        failed("PART_MISSING"),
      ]);
      expect([await call("put", 0xf5, 0xa4), await call("get", 0xf5)]).toEqual([0, 0xa4]);
      expect([await call("get-many", 0x88, 256), await call("get-many", 0x88, 257)]).toEqual([
        0x706b,
        failed("ARGUMENT"),
      ]);
      const id = () => call("get", 0xd0);
      for (const [fault, answer] of [
        [{ nacks: "address" }, failed("PART_MISSING")],
        [{ nacks: "data" }, failed("PART_REFUSED")],
        [{ stretchUs: 12_000 }, 0x60],
        [{ stretchUs: 14_000 }, failed("BUS_TIMEOUT")],
        [{}, 0x60],
      ] as const) {
        Object.assign(part.i2c, { nacks: undefined, stretchUs: 0 }, fault);
        expect(await id(), JSON.stringify(fault)).toBe(answer);
      }
      await rig.run(50);
      part.i2c.hang();
      expect([part.leads.sda.level, await id()]).toEqual([0, 0x60]);
      for (const pin of [I2C.sda, I2C.scl]) {
        const mend = circuit.short(pin);
        expect([await id(), await call("scan")]).toEqual([failed("BUS_STUCK"), failed("BUS_STUCK")]);
        mend();
        expect(await id()).toBe(0x60);
      }
    });

    test("SPI: four parts in four modes share the wires", async () => {
      const answer = ([first]: readonly number[]) => (first === undefined ? 0x4d : first + 1);
      const parts = [0, 1, 2, 3].map(
        (mode) => new SpiTarget({ sck: 6, mosi: 7, miso: 10, cs: 11 + mode, mode, answer }),
      );
      const { call, circuit } = await peripheralsRig(suite, ...parts);
      for (const mode of [0, 2, 1, 3]) expect(await call("spi", mode, 0xa130 + mode)).toBe(0x4da2);
      expect(parts.map(({ received }) => received)).toEqual([0, 1, 2, 3].map((mode) => [0xa1, 0x30 + mode]));
      circuit.unplug(parts[0] as SpiTarget);
      expect(await call("spi", 0, 0)).toBe(0xffff);
    });

    test("1-Wire: the search finds each device once, none on an empty bus, and tells a short circuit", async () => {
      const parts = [1, 3, 2 ** 47 + 1, 0xfedc_ba98_7654, 2].map(
        (serial) => new Ds18b20({ pin: 15, serial }),
      );
      const { call, lines, circuit } = await peripheralsRig(suite, ...parts);
      expect(await call("search")).toBe(5);
      expect((await lines(5)).sort()).toEqual(
        parts.map(({ address }) => address.toString(16).padStart(16, "0")).sort(),
      );
      for (const part of parts) circuit.unplug(part);
      expect(await call("search")).toBe(0);
      circuit.short(15);
      expect(await call("search")).toBe(failed("BUS_STUCK"));
    });

    test("UART: lines, frames, full rings and a wrong parity", async () => {
      const [peer, odd] = [new SerialDevice(UART), new SerialDevice({ ...UART, parity: "odd" })];
      const { rig, call, lines, listenFor } = await peripheralsRig(suite, peer, odd);
      const lost = failed("INPUT_LOST");
      expect([await call("write", 0, "Grüße, and more than a FIFO holds\n"), await call("flush")]).toEqual([
        0, 0,
      ]);
      expect([peer.text, odd.text]).toEqual(["Grüße, and more than a FIFO holds\n", ""]);
      expect(await call("write-twice", 200)).toBe(failed("PART_BUSY"));
      peer.send("one\r\n\ntoo long a line\n12345678\r");
      expect(await lines(3)).toEqual(["line 0 one", `line ${lost} too long`, "line 0 12345678"]);
      await listenFor("frames");
      for (const [from, length, told] of [
        [peer, 40, 40],
        [peer, 41, lost],
        [odd, 3, lost],
        [peer, 7, 7],
      ] as const) {
        from.send(new Uint8Array(length).fill(length));
        expect(await lines(1)).toEqual([`frame ${told}`]);
      }
      await listenFor("nothing");
      for (const [length, told] of [
        [256, 256],
        [257, lost],
      ] as const) {
        peer.send(new Uint8Array(length));
        await rig.run(200);
        expect([await call("take"), await call("take")]).toEqual([told, 0]);
      }
    });

    test("a bus gets no pin that is in use, and keeps its own", async () => {
      const { call } = await peripheralsRig(suite);
      for (const refusal of [0, 1, 2, 3]) expect(await call("refusal", refusal)).toBe(failed("PIN_INVALID"));
      expect(await call("refusal", 4)).toBe(failed("POOL_FULL"));
    });
  });

  describe(`${suite.name}: timed pins`, () => {
    test("edges are timed, wait while the app is busy, and too many are told of", async () => {
      const [contact, meter] = [new Button({ pin: 22, bounceMs: 0 }), new PulseMeter({ pin: 28 })];
      const { rig, call, lines, errors, circuit } = await peripheralsRig(suite, contact, meter);
      await rig.run(100);
      contact.isPressed = true;
      circuit.time.after(137 * US, () => Object.assign(contact, { isPressed: false }));
      const [fell, rose] = (await lines(2)).map((line) => line.split(" "));
      expect([fell?.[0], rose?.[0]]).toEqual(["fell", "rose"]);
      // There an interrupt waits for an instruction that may miss the cache twice, 4 µs each.
      expect(Math.abs(Number(rose?.[1]) - 137)).toBeLessThanOrEqual(suite.name === "harsh pico" ? 10 : 1);
      for (const [busyUs, lost] of [
        [50_000, []],
        [90_000, [failed("INPUT_LOST")]],
      ] as const) {
        Object.assign(meter, { count: 0, hertz: 4000 });
        await call("block", busyUs);
        await rig.run(100);
        meter.hertz = 0;
        await rig.run(100);
        expect([(await call("pulses")) === meter.count, [...new Set(errors("system"))]]).toEqual([
          lost.length === 0,
          lost,
        ]);
      }
    });

    test("PWM has a frequency and a width in microseconds, and leaves its neighbour's alone", async () => {
      const probe = new Servo({ pin: 20 });
      const { call } = await peripheralsRig(suite, probe);
      for (const [what, value] of [
        ["us", 10],
        ["hz", 9],
        ["hz", 1_000_001],
      ] as const)
        expect(await call(what, value)).toBe(failed("ARGUMENT"));
      expect([await call("hz", 25_000), await call("us", 10), await call("us", 41)]).toEqual([
        0,
        0,
        failed("ARGUMENT"),
      ]);
      for (const hz of [10, 440, 1_000_000]) {
        expect(await call("hz", hz)).toBe(0);
        expect((probe.leads.signal.pwm?.hz ?? 0) / hz).toBeCloseTo(1, 3);
        expect(probe.leads.signal.pwm?.duty).toBeCloseTo(0.25, 2);
      }
      expect([await call("sibling-hz", 440), await call("sibling-hz", 50)]).toEqual([
        failed("PIN_INVALID"),
        0,
      ]);
    });

    test("a tripped PWM output that is off when high stays off at a lower frequency", async () => {
      const probe = new Servo({ pin: 29 });
      const { rig, call } = await peripheralsRig(suite, probe);
      expect([await call("horn-hz", 8000), await call("horn", 30_000)]).toEqual([0, 0]);
      await rig.run(30);
      expect([await call("horn-hz", 2000), probe.leads.signal.pwm?.duty]).toEqual([
        failed("OUTPUT_TRIPPED"),
        1,
      ]);
    });

    test("asleep it says nothing, until a pin wakes it", async () => {
      const contact = new Button({ pin: 22, bounceMs: 0 });
      const { rig, call, lines } = await peripheralsRig(suite, contact);
      await call("sleep", 0);
      await rig.run(400);
      const heard = () => rig.received.length + rig.credits.length;
      const before = heard();
      await rig.run(6000);
      expect(heard()).toBe(before);
      contact.isPressed = true;
      expect(await lines(2)).toContain("woken by 22, ticks 0");
      expect(rig.of("hello").map(({ boot }) => boot)).toEqual([1, 1]);
    });

    test("a stored number keeps to its writes a day, and none is forgotten", async () => {
      const { rig, call } = await peripheralsRig(suite);
      for (let write = 1; write <= 12; write += 1) expect(await call("set", write)).toBe(write <= 10 ? 0 : 1);
      expect(await call("saved")).toBe(10);
      await rig.run(10_000);
      await call("add", 3);
      expect(await call("saved")).toBe(12);
      await rig.run(10_010);
      expect(await call("saved")).toBe(15);
    });
  });
}
