// @module-tag slow
/** What people are told of a breach that arrives late, or whose receiver or window delays its alert. */
import { expect, test } from "vitest";
import { messageOf } from "../../../../host/observe/alert-text.ts";
import { HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";
import { freezer, PAST, WARM } from "./freezer-rig.ts";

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

test("late readings from before a breach neither end it nor begin another", async () => {
  const { stay, phone, deliverLate } = await freezer();
  await stay(15, -4);
  deliverLate();
  await stay(7, -4);
  expect(phone.lines()).toEqual([PAST, "firing air of chest is -4 °C, above -15 °C (warm)"]);
});
