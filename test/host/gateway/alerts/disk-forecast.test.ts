// @module-tag slow
/** The alert that comes from the forecast of free disk space. */
import { expect, test, vi } from "vitest";
import { forecast, oddOnes } from "../../../../host/server/tasks/learning-tasks.ts";
import { alertRig, HOUR, MINUTE } from "../../../support/gateway/alert-rig.ts";
import { settle } from "../../../support/manual-clock.ts";

async function diskRig(freeGbAt: (hours: number) => number) {
  let hours = (): number => 0;
  const learning = { forecast: vi.fn(forecast), oddOnes };
  const machine = () => ({ diskFreeBytes: 1e9 * freeGbAt(hours()) + 1e7 * Math.sin(hours() ** 2) });
  const rig = await alertRig({}, { machine, insight: { learning }, tickMs: MINUTE });
  hours = () => rig.world.clock.monotonicMs() / HOUR;
  const passHours = async (count: number): Promise<void> => {
    await rig.pass(count * HOUR + 5 * MINUTE);
    await Promise.all(learning.forecast.mock.results.map(({ value }) => value));
    await settle();
    await rig.pass(MINUTE);
  };
  return { ...rig, learning, passHours };
}

test("a disk that keeps filling raises one alert days ahead, which ends when space is freed", async () => {
  const { phone, passHours } = await diskRig((hours) => (hours < 24.5 ? 76 - hours : 900));
  await passHours(24);
  expect(phone.lines()).toEqual([
    expect.stringMatching(/^firing The disk will be full in about 2 days, around 20/),
  ]);
  await passHours(1);
  expect(phone.got.map(({ status, alert }) => `${status} ${alert.code}`)).toEqual([
    "firing DISK_FILLING",
    "resolved DISK_FILLING",
  ]);
});

test("one large download raises no alert, and no model is fitted", async () => {
  const { phone, learning, passHours } = await diskRig((hours) => (hours < 20 ? 76 : 10));
  await passHours(25);
  expect([phone.got, learning.forecast.mock.calls]).toEqual([[], []]);
});
