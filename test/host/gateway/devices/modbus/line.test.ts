/** The circuit breaker of a Modbus line. */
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
