import { buildFirmware, type ModbusDevice, type PulseMeter } from "tardigrade/testing";
import { expect, test } from "vitest";

const app = await buildFirmware<{ s0: PulseMeter; sdm120: ModbusDevice }>(new URL("app.ts", import.meta.url));

test("voltage and power come over Modbus; a garbled answer is no reading", async () => {
  const { clock, parts, gateway } = await app.start();
  await clock.advance("11s");
  parts.sdm120.isNoisy = true;
  await clock.advance("30s");
  expect([gateway.values("voltage"), gateway.values("power")]).toEqual([[230.5], [720]]);
  expect(gateway.values("energy")).toHaveLength(4);
  expect(gateway.errors()).toHaveLength(1);
});

test("the total never runs backwards, and a power cut takes ten seconds of pulses at most", async () => {
  const { board, clock, parts, gateway } = await app.start();
  const livesMs = [35_000, 9_700, 9_750, 9_800, 3_000, 27_000, 61_000];
  parts.s0.hertz = 2;
  for (const ms of livesMs) {
    await clock.advance(ms);
    await board.powerCut(0);
  }
  await clock.advance("11s");
  const totals = gateway.values("energy");
  expect(totals).toEqual(totals.toSorted((a, b) => a - b));
  expect(totals.at(-1)).toBeLessThanOrEqual(parts.s0.count / 1000);
  expect(totals.at(-1)).toBeGreaterThan((parts.s0.count - livesMs.length * 20) / 1000);
});

test("`set-total` outlives a power cut", async () => {
  const { board, clock, gateway } = await app.start();
  await expect(gateway.command("set-total", { kwh: -1 })).rejects.toThrow("kwh must be 0 to");
  await gateway.command("set-total", { kwh: 4711.5 });
  await board.powerCut();
  await clock.advance("11s");
  expect(gateway.latest("energy")).toBe(4711.5);
});
