/** When a Modbus line is opened. */
import { expect, test, vi } from "vitest";
import { ModbusLine } from "../../../../../host/gateway/devices/modbus/line.ts";
import { modbusSerial } from "../../../../../host/io/devices/modbus.ts";
import { ManualClock } from "../../../../support/manual-clock.ts";

test("a line that cannot be opened fails at once for a second, with the same reason", async () => {
  const clock = new ManualClock();
  const open = vi.fn(() => Promise.reject(new Error("The port is busy.")));
  const settings = { name: "bus", isNetwork: true, timeoutMs: 100, pauseMs: 0, open };
  const line = new ModbusLine(settings, modbusSerial(), { clock } as never);
  line.use("meter");
  const attempts: number[] = [];
  for (const waitMs of [0, 999, 1, 999, 1, 61_500, 3_600_000, 0]) {
    await clock.advance(waitMs);
    await expect(
      line.ask({ table: "holding", start: 0, count: 1 }, { unitId: 1, isUrgent: false, beforeSending() {} }),
    ).rejects.toMatchObject({ code: "MODBUS_CONNECTION", message: "The port is busy." });
    attempts.push(open.mock.calls.length);
  }
  expect(attempts).toEqual([1, 1, 2, 2, 3, 4, 5, 5]);
});

test("a serial port at which all units are silent is closed and then opened again, at most every ten seconds", async () => {
  const clock = new ManualClock();
  const steps: string[] = [];
  const open = async () => {
    const closers: (() => void)[] = [];
    steps.push("open");
    const close = () =>
      clock.alarm(5, () => {
        steps.push("closed");
        for (const closer of closers) closer();
      });
    return Object({ write() {}, onData() {}, onClose: (closer: () => void) => closers.push(closer), close });
  };
  const serial = { baud: 9600, parity: "even", stopBits: 1 };
  const settings = { name: "bus", serial, isNetwork: false, timeoutMs: 100, pauseMs: 0, open };
  const line = new ModbusLine(settings, modbusSerial(), { clock } as never);
  const pollFor = async (seconds: number): Promise<string[]> => {
    for (let second = 0; second < seconds; second += 1) {
      const asking = { unitId: 1, isUrgent: false, beforeSending() {} };
      const failure = line.ask({ table: "holding", start: 0, count: 1 }, asking).catch(({ code }) => code);
      for (let step = 0; step < 10; step += 1) await clock.advance(100);
      expect(await failure).toBe("MODBUS_SILENT");
    }
    return steps.splice(0);
  };
  for (const device of ["meter", "pump"]) line.use(device);
  line.silent.add("meter");
  expect(await pollFor(12)).toEqual(["open"]);
  line.silent.add("pump");
  expect(await pollFor(15)).toEqual(["closed", "open", "closed", "open"]);
});
