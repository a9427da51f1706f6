/** What a rule's alert says while its breach lasts, and when it has ended. */
import { expect, test } from "vitest";
import { HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";
import { freezer, PAST, WARM } from "./freezer-rig.ts";

test("a breach that has ended is not escalated, and a relapse is", async () => {
  const boss = pager("boss", { afterMinutes: 3 });
  const { stay, open, phone } = await freezer({ receivers: [boss] });
  await stay(22, -5);
  await stay(4, -20);
  expect([boss.got, open()[0]?.endedMs]).toEqual([[], expect.any(Number)]);
  await stay(1, -5);
  expect([boss.got.length, phone.got.length, open()[0]?.endedMs]).toEqual([1, 1, undefined]);
});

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
  { tags: "slow" },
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

test("an alert outlasts a start with a clock that is behind, and ends with the breach", {
  tags: "slow",
}, async () => {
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

test("an alert names a long gap in the readings of its breach", { tags: "slow" }, async () => {
  const { stay, pass, phone } = await freezer();
  await stay(5, -5);
  await pass(39 * MINUTE);
  await stay(6, -20);
  expect(phone.lines().at(-1)).toContain(
    "for 44 min, and reached -5 °C, with no reading for 40 min of that time",
  );
});
