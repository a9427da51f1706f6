/** A gateway's wrong clock neither repeats nor skips a scheduled time, and a clock that is really wrong is corrected. */
import { expect, test } from "vitest";
import { ERRORS } from "../../../protocols/table.ts";
import {
  ClockStory,
  DAY,
  HOUR,
  MEALS,
  MINUTE,
  SETUPS,
  wrongOrders,
} from "../../support/boards/clock-stories.ts";

test.each(SETUPS)("every order of two events keeps the true times: %j", async (setup) => {
  expect(await wrongOrders(setup, 2)).toEqual([]);
});

test("an unsynchronised gateway never changes the chip, and the board reports the dispute once", async () => {
  const story = new ClockStory({ gateway: "honest", chipMs: 0, gatewayMs: -2 * HOUR });
  await story.clock.advance(DAY + 2 * HOUR);
  expect(story.events).toEqual([...MEALS, ...MEALS]);
  expect(story.chipErrorMs).toBeLessThan(2000);
  expect(story.errors).toEqual([ERRORS.TIME_DISPUTED.number]);
});

test("an unsynchronised gateway cannot move the chip in small steps either", async () => {
  const story = new ClockStory({ gateway: "honest", chipMs: 0, gatewayMs: -MINUTE });
  await story.clock.advance(2 * HOUR);
  expect(story.chipErrorMs).toBeLessThan(2000);
});

test.each([-5 * HOUR, 40_000, 5 * HOUR, 400 * DAY])(
  "a synchronised gateway corrects a chip that is %i ms ahead",
  async (chipMs) => {
    const story = new ClockStory({ gateway: "honest", chipMs });
    await story.clock.advance(25 * MINUTE);
    expect([story.events, story.errors]).toEqual([MEALS, []]);
    expect(story.chipErrorMs).toBeLessThan(2000);
  },
);

test.each(["unaware", "old"] as const)("an %s gateway corrects a wrong chip after a day", async (gateway) => {
  const story = new ClockStory({ gateway, chipMs: 5 * HOUR });
  await story.clock.advance(23 * HOUR);
  expect(story.chipErrorMs).toBeGreaterThan(HOUR);
  await story.clock.advance(2 * HOUR);
  expect(story.chipErrorMs).toBeLessThan(2000);
  // The day's meals were given five hours early, so the correction must not bring them again.
  expect(story.events).toEqual(MEALS.map((meal) => meal.replace("08:", "03:")));
});

test("without a chip, a time that has lasted three minutes gives way after three more", async () => {
  const story = new ClockStory({ gateway: "unaware", gatewayMs: -2 * HOUR });
  await story.clock.advance(3 * MINUTE);
  story.setGateway(0);
  await story.clock.advance(22 * MINUTE);
  expect(story.events).toEqual([expect.stringMatching(/^08:0[45] fed/), ...MEALS.slice(1)]);
});

test.each([-3 * DAY, -2 * HOUR])(
  "without a chip, a start with a clock that is %i ms ahead repeats nothing",
  async (ms) => {
    const story = new ClockStory({ gateway: "honest" });
    await story.clock.advance(4 * MINUTE);
    story.gatewayMs = ms;
    story.cutPower();
    await story.clock.advance(2 * MINUTE);
    story.setGateway(0);
    await story.clock.advance(20 * MINUTE);
    expect(story.events).toEqual(MEALS);
  },
);

test("without a chip, the day goes on where it was after a start with a clock that showed the next night", async () => {
  const story = new ClockStory({ gateway: "honest" });
  await story.clock.advance(4 * MINUTE);
  story.gatewayMs = 18 * HOUR;
  story.cutPower();
  await story.clock.advance(2 * MINUTE);
  story.setGateway(0);
  await story.clock.advance(20 * MINUTE);
  expect(story.events).toEqual(MEALS.toSpliced(1, 0, "08:01 plan-missed"));
});
