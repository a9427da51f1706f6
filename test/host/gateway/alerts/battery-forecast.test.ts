// @module-tag hunt
// @module-tag release
/** The alert for a battery that will be empty soon. */
import { expect, test } from "vitest";
import { dailyLoss } from "../../../../host/gateway/alerts/watches/battery-forecast.ts";
import { alertRig, HOUR, MINUTE } from "../../../support/gateway/alert-rig.ts";

const DAY = 24 * HOUR;
const coldNights = (days: number): number => 6 * Math.sin(2 * Math.PI * days);

test.each<[string, (days: number) => number, number | undefined]>([
  ["falls steadily", (days) => 90 - 8 * days, 8],
  ["falls, and recovers each noon", (days) => 90 - 8 * days + coldNights(days), 8],
  ["only has cold nights", (days) => 30 + coldNights(days), 0],
  ["reports in coarse steps", (days) => (days < 2.5 ? 100 : 30), 0],
  ["was replaced an hour ago", (days) => (days < 3.95 ? 100 - 20 * days : 100), 0],
  ["had no readings for a day", (days) => (Math.floor(days) === 1 ? Number.NaN : 90 - 8 * days), undefined],
])("the daily loss of a battery that %s", (_, level, expected) => {
  const times = Array.from({ length: 96 }, (_, hour) => (hour + 0.5) * HOUR);
  const loss = dailyLoss(
    times.map((timeMs) => ({ timeMs, value: level(timeMs / DAY) })),
    4 * DAY,
  );
  expect(loss).toEqual(expected === undefined ? undefined : expect.closeTo(expected));
});

test("a draining battery raises one alert, which outlasts a restart and ends with a new battery", async () => {
  const { world, phone, pass, powerCut, open } = await alertRig({}, { tickMs: 3 * MINUTE });
  const device = (id: string, name: string) => world.device(id, { metrics: [{ name, unit: "%" }] });
  const [door, window, tank] = [
    await device("door", "battery"),
    await device("window", "battery"),
    await device("tank", "level"),
  ];
  for (const one of [door, window, tank]) one.connect();
  const startMs = world.clock.wallMs();
  const report = async (hours: number, level: (days: number) => number): Promise<void> => {
    for (let hour = 0; hour < hours; hour += 1) {
      const days = (world.clock.wallMs() - startMs) / DAY;
      door.telemetry([level(days)]);
      window.telemetry([90 - days]);
      tank.telemetry([100 - 10 * days]);
      await pass(HOUR);
    }
  };
  await report(97, (days) => 100 - 10 * days);
  await powerCut();
  await report(2, (days) => 100 - 10 * days);
  const lines = () => phone.lines().filter((line) => line.includes("empty"));
  expect(lines()).toEqual([
    expect.stringMatching(/^firing battery of door loses (9|10) % a day, and will be empty/),
  ]);
  const emptyMs = Date.parse(lines()[0]?.slice(-10) ?? "");
  expect(Math.abs(emptyMs - (startMs + 10 * DAY))).toBeLessThanOrEqual(DAY);
  await report(2, () => 100);
  expect(lines()[1]).toMatch(/^resolved/);
  expect(open().map(({ code }) => code)).not.toContain("BATTERY_DRAINING");
});
