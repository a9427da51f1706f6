/** The clock is set after a restart, when the gateway knows its timed decisions only from its disk. */
import { expect, test } from "vitest";
import { OFF, ON, rig, whenWet } from "../../../../support/outputs/plug-rig.ts";

const MINUTE_MS = 60_000;

async function restartDuringRun() {
  const all = await rig(whenWet(ON, { waitSeconds: 600 }, OFF));
  await all.wet(true, 10);
  all.site.cutPower(10);
  await all.site.pass(50);
  return all;
}

test("a run keeps its length when the clock is set back and forward again", async () => {
  const { site, plug, alerts } = await restartDuringRun();
  site.stepClocks(-5 * MINUTE_MS);
  await site.pass(30);
  site.stepClocks(5 * MINUTE_MS);
  await site.pass(500);
  expect([plug.isOn, alerts()]).toEqual([true, []]);
  await site.pass(20);
  expect(plug.isOn).toBe(false);
});

test.each([
  [8, false],
  [5, true],
])(
  "the alert about a step of %i min lists the output whose run it has shortened",
  { tags: "slow" },
  async (minutes, isOn) => {
    const { site, plug } = await restartDuringRun();
    const alertsOf = (wanted: string) => site.gateway.alerts().filter(({ code }) => code === wanted);
    site.stepClocks(minutes * MINUTE_MS);
    await site.pass(100);
    expect(plug.isOn).toBe(isOn);
    expect(alertsOf("CLOCK_SET")).toMatchObject([
      { effects: [expect.stringContaining('"power" of tasmota-plug')] },
    ]);
    // People get no second message when the first alert ends after an hour.
    await site.pass(isOn ? 3900 : 1);
    expect(alertsOf("OUTPUT_UNCERTAIN")).toMatchObject([{ isEffect: true }]);
  },
);

test("the alert about a run that a start without the time has cut short lists the output", async () => {
  const { site, plug, wet } = await rig(whenWet(ON, { waitSeconds: 600 }, { ...OFF, always: true }));
  const alertsOf = (wanted: string) => site.gateway.alerts().filter(({ code }) => code === wanted);
  await wet(true, 10);
  site.cutPower(10);
  site.inject("power cut", { at: plug, for: "10s" });
  site.stepClocks(-600 * MINUTE_MS);
  await site.pass(100);
  expect([plug.isOn, alertsOf("OUTPUT_UNCERTAIN")]).toMatchObject([false, [{ isEffect: true }]]);
  expect(alertsOf("AUTOMATION_FAILED")).toMatchObject([
    { effects: [expect.stringContaining("may not be what was last decided")] },
  ]);
});

test("a step forwards does not shorten an override to off", async () => {
  const { site, plug, set, override } = await rig();
  await set(true);
  await override(false, 600);
  site.cutPower(10);
  await site.pass(60);
  site.stepClocks(60 * MINUTE_MS);
  await site.pass(500);
  expect(plug.isOn).toBe(false);
  await site.pass(60);
  expect(plug.isOn).toBe(true);
});

test.each([0, 3600])(
  "a state from %i s after the start looks no newer when the clock is set back",
  { tags: "slow" },
  async (seconds) => {
    const { site, plug, wet, heat } = await rig();
    await site.pass(seconds);
    await wet(true, 10);
    site.cutPower(10);
    await site.pass(60);
    await site.settle(site.configure(whenWet(ON)));
    await heat(20, 120);
    site.stepClocks(-62 * MINUTE_MS);
    for (let count = 0; count < 6; count += 1) await heat(20, 20);
    expect(plug.isOn).toBe(false);
  },
);
