/** What a rule's alert says while its breach lasts, when it has ended, and when it arrives late. */
import { expect, test } from "vitest";
import type { AlertSettings } from "../../../../host/model/alerts/settings.ts";
import { messageOf } from "../../../../host/observe/alert-text.ts";
import { alertRig, HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";
import { ModelledDevices } from "../../../support/gateway/modelled-devices.ts";

const WARM = { name: "warm", metric: "air", above: -15, forSeconds: 1200 };
const MODEL = { metrics: [{ name: "air", unit: "Cel" }] };
const PAST = "resolved air of chest was above -15 °C for 30 min, and reached -5 °C (warm)";

async function freezer(more: Partial<AlertSettings> = {}) {
  const [settings, devices] = [{ rules: [WARM], ...more }, new ModelledDevices()];
  const rig = await alertRig(settings, { sources: [devices], timeZone: "UTC" });
  const stay = async (minutes: number, celsius: number, ids = ["chest"]): Promise<void> => {
    for (let minute = 0; minute < minutes; minute += 1) {
      for (const id of ids) devices.port(id, MODEL).reading("air", celsius);
      await rig.pass(MINUTE);
    }
  };
  /** Delivers a breach of half an hour that began three hours ago. */
  const deliverLate = (id = "chest"): void => {
    const port = devices.port(id, MODEL);
    for (const [at, celsius] of [-9, -5, -7, -20].entries())
      port.reading("air", celsius, rig.world.clock.wallMs() - 3 * HOUR + at * 10 * MINUTE, true);
  };
  await stay(1, -20);
  return { ...rig, settings, devices, stay, deliverLate };
}

test("an escalation has the current value, the worst one and the start, also after a restart", async () => {
  const boss = pager("boss", { afterMinutes: 45 });
  const { stay, world, powerCut } = await freezer({ receivers: [boss] });
  const sinceMs = world.clock.wallMs();
  await stay(22, -14);
  await stay(2, 8);
  await stay(35, 3);
  await powerCut();
  await stay(10, 2);
  expect(boss.lines()).toEqual(["firing air of chest is 2 °C, above -15 °C, and has reached 8 °C (warm)"]);
  expect(boss.got[0]?.alert).toMatchObject({ sinceMs, values: [{ value: 2, worst: 8 }] });
});

test("a breach that has ended is not escalated, and a relapse is", async () => {
  const boss = pager("boss", { afterMinutes: 3 });
  const { stay, open, phone } = await freezer({ receivers: [boss] });
  await stay(22, -5);
  await stay(4, -20);
  expect([boss.got, open()[0]?.endedMs]).toEqual([[], expect.any(Number)]);
  await stay(1, -5);
  expect([boss.got.length, phone.got.length, open()[0]?.endedMs]).toEqual([1, 1, undefined]);
});

test.each([
  [42, []],
  [47, ["firing", "resolved"]],
])("a defrost of %i minutes in a window of 45 sends %j", async (minutes, sent) => {
  const { stay, phone, world } = await freezer();
  await world.settle(
    world.gateway.silence({ kind: "maintenance", match: {}, forMs: 45 * MINUTE, by: "ana" }),
  );
  await stay(minutes, -5);
  await stay(10, -20);
  expect(phone.got.map(({ status }) => status)).toEqual(sent);
});

test("a late breach is sent once as past, even if the gateway dies just after storing it", async () => {
  const { stay, pass, phone, powerCut, deliverLate } = await freezer();
  deliverLate();
  await pass(2000);
  for (let restart = 0; restart < 2; restart += 1) {
    await powerCut();
    await stay(2, -20);
  }
  expect(phone.lines()).toEqual([PAST]);
  expect(phone.got.map(messageOf)[0]?.title).toContain("Past breach");
});

test("late breaches that began together are one alert, and none is sent again when it has been pruned", async () => {
  const rules = [WARM, { name: "bell", event: "ring", holdSeconds: 1 }];
  const { stay, phone, deliverLate, devices, world, pass, powerCut } = await freezer({ rules });
  for (const id of ["chest", "island"]) deliverLate(id);
  await stay(1, -20);
  for (let count = 250; count > 0; count -= 1) {
    devices.port("door").event("ring", undefined, world.clock.wallMs() - (count + 5) * MINUTE, true);
    await pass(200);
  }
  await stay(1, -20);
  devices.port("door").event("ring", undefined);
  await stay(1, -20);
  expect(world.gateway.alerts().filter(({ code }) => code === "THRESHOLD")).toEqual([]);
  await powerCut();
  await stay(2, -20);
  expect(phone.lines().filter((line) => line.includes("warm"))).toEqual([
    "resolved 2 devices broke the rule warm: chest, island",
  ]);
});

test("a late breach inside a maintenance window of its own time is listed, and not sent", async () => {
  const { stay, phone, world, settings, deliverLate } = await freezer();
  const clockAt = (agoMs: number): string =>
    new Date(world.clock.wallMs() - agoMs).toISOString().slice(11, 16);
  settings.maintenance = [{ name: "defrost", from: clockAt(3 * HOUR), to: clockAt(2 * HOUR) }];
  deliverLate();
  await stay(2, -20);
  expect([phone.got, world.gateway.alerts()]).toMatchObject([[], [{ isPast: true, state: "resolved" }]]);
});

test.each([
  [-20, PAST],
  [-4, "firing air of chest is -4 °C, above -15 °C (warm)"],
])(
  "a receiver that was down during a breach hears of it as it is afterwards, at %i °C",
  async (celsius, line) => {
    const { stay, phone } = await freezer();
    phone.isDown = true;
    await stay(30, -5);
    await stay(1, -20);
    phone.isDown = false;
    await stay(2, -20);
    await stay(5, celsius);
    expect(phone.lines().filter((one) => one.includes("warm"))).toEqual([line]);
  },
);

test("a new rule counts the time of a breach that lasts, and does not report one that is over", async () => {
  const { stay, phone, settings, powerCut } = await freezer({ rules: [] });
  await stay(25, -5, ["chest", "island"]);
  await stay(6, -20);
  settings.rules = [WARM];
  await powerCut();
  await stay(2, -20);
  expect(phone.lines()).toEqual(["firing air of island is -5 °C, above -15 °C (warm)"]);
});

test.each([10 * HOUR, -10 * HOUR])(
  "a step of the clock by %i ms neither shortens nor repeats a breach",
  async (ms) => {
    const { stay, phone, jumpWall } = await freezer({ ignore: [{ code: "CLOCK_SET" }] });
    await stay(10, -5);
    jumpWall(ms);
    await stay(9, -5);
    expect(phone.got).toEqual([]);
    await stay(3, -5);
    jumpWall(ms);
    await stay(8, -5);
    await stay(6, -20);
    expect(phone.lines()).toEqual(["firing air of chest is -5 °C, above -15 °C (warm)", PAST]);
  },
);

test("an alert outlasts a start with a clock that is behind, and ends with the breach", async () => {
  const { stay, phone, powerCut } = await freezer();
  await stay(25, -5);
  await powerCut(-5 * HOUR);
  await stay(10, -5);
  expect(phone.got).toHaveLength(1);
  await stay(6, -20);
  expect(phone.got.map(({ status }) => status)).toEqual(["firing", "resolved"]);
});

test("a rule with staleSeconds stands through a restart until the next reading", async () => {
  const { stay, pass, phone, powerCut } = await freezer({ rules: [{ ...WARM, staleSeconds: 300 }] });
  await pass(6 * MINUTE);
  await powerCut();
  await pass(MINUTE);
  await stay(1, -20);
  expect(phone.lines()).toEqual([
    "firing air of chest is older than 5 min (warm)",
    "resolved air of chest was missing for 8 min (warm)",
  ]);
});

test("late readings from before a breach neither end it nor begin another", async () => {
  const { stay, phone, deliverLate } = await freezer();
  await stay(15, -4);
  deliverLate();
  await stay(7, -4);
  expect(phone.lines()).toEqual([PAST, "firing air of chest is -4 °C, above -15 °C (warm)"]);
});

test("an alert names a long gap in the readings of its breach", async () => {
  const { stay, pass, phone } = await freezer();
  await stay(5, -5);
  await pass(39 * MINUTE);
  await stay(6, -20);
  expect(phone.lines().at(-1)).toContain(
    "for 44 min, and reached -5 °C, with no reading for 40 min of that time",
  );
});
