/** The clock state and the step event that the gateway's layers and features share. */
import { expect, test } from "vitest";
import { GatewayTime } from "../../../../../host/gateway/data/time/gateway-time.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";

const NOTHING = { stepMs: 0, gainedMs: 0, hasJumped: false, hasMoved: false };

function open() {
  const clock = new SimulatedClock({ wallMs: 0 });
  const moves = { count: 3, last: undefined, lastLarge: undefined };
  const time = new GatewayTime(clock, { moves, isSettled: () => true });
  return { clock, moves, time, takeStep: time.follow() };
}

test("a clock counts as set from 1980 on", () => {
  const { clock, time } = open();
  clock.setWallMs(Date.UTC(1979, 11));
  expect(time.isSet).toBe(false);
  clock.setWallMs(Date.UTC(1980, 0));
  expect(time.isSet).toBe(true);
});

test("each follower gets the steps since it last asked, and none from before it began", () => {
  const { clock, time, takeStep } = open();
  const takeRarely = time.follow();
  clock.setWallMs(60_000);
  expect(time.follow()()).toEqual(NOTHING);
  expect(takeStep()).toEqual({ ...NOTHING, stepMs: 60_000, gainedMs: 60_000, hasJumped: true });
  clock.setWallMs(58_000);
  expect(takeStep()).toEqual({ ...NOTHING, stepMs: -2000 });
  expect(takeStep()).toEqual(NOTHING);
  expect(takeRarely().stepMs).toBe(58_000);
});

test("a step that was undone before a follower asked is none", () => {
  const { clock, time, takeStep } = open();
  clock.setWallMs(60_000);
  time.follow();
  clock.setWallMs(1);
  expect(takeStep()).toEqual(NOTHING);
});

test("sleep and a move of stored times are reported once, and not as a step of this clock", () => {
  const { clock, moves, takeStep } = open();
  clock.sleep(60_000);
  expect(takeStep()).toEqual({ ...NOTHING, hasJumped: true });
  moves.count += 1;
  expect(takeStep()).toEqual({ ...NOTHING, hasMoved: true });
  expect(takeStep()).toEqual(NOTHING);
});
