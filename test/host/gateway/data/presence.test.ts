/** After which silence a device is missed. */
import { describe, expect, test } from "vitest";
import { NO_RHYTHM_MS, Rhythm, UNKNOWN_MS } from "../../../../host/gateway/data/presence/presence-rhythm.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

const MINUTE_MS = 60_000;

function rhythm(...pausesMs: readonly number[]): Rhythm {
  const made = new Rhythm();
  for (const pauseMs of pausesMs) made.add(pauseMs);
  return made;
}

describe("silence that is long for a device", () => {
  test.each([
    ["nothing known yet", [], UNKNOWN_MS],
    ["each second", [1000, 1000, 1000, 1000], MINUTE_MS],
    ["every three minutes", [180_000, 181_000, 180_000], 543_000],
    ["every three minutes, once away for a day", [180_000, 180_000, 86_400_000, 180_000], 540_000],
    ["every three minutes, once away for 20", [...Array(7).fill(180_000), 1_200_000], 540_000],
    ["every three minutes, and twice after 20", [...Array(6).fill(180_000), 1_200_000, 1_200_000], 3_600_000],
  ])("%s", (_, pausesMs, silenceMs) => {
    expect(rhythm(...pausesMs).silenceMs(MINUTE_MS)).toBe(silenceMs);
  });

  test("of one that speaks when it likes", () => {
    expect(rhythm(5000, 900_000, 40_000).silenceMs(MINUTE_MS, true)).toBe(NO_RHYTHM_MS);
    expect(rhythm(...Array(8).fill(60_000)).silenceMs(MINUTE_MS, true)).toBe(600_000);
  });
});

test("a board that reads every three minutes is online; one that stops is missed", async () => {
  const world = new GatewayWorld();
  await world.open();
  const board = await world.device("well");
  board.connect();
  const states = new Set();
  for (let times = 0; times < 10; times += 1) {
    await world.clock.advance(3 * MINUTE_MS);
    board.telemetry([times]);
    await world.clock.advance(500);
    states.add(world.gateway.device("well")?.state);
  }
  expect([...states]).toEqual(["online"]);
  // A board that has hung does not answer the gateway either.
  world.devices.delete("well");
  await world.clock.advance(15 * MINUTE_MS);
  expect(world.gateway.device("well")?.state).toBe("offline");
});
