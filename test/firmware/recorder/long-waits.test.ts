// @module-tag hunt
// @module-tag release
/** The cases of life.test.ts in which a board runs for minutes or an hour. */
import { expect, test } from "vitest";
import { builtApp } from "../../support/boards/board-rig.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { LOGGER_APP, RecorderWorld } from "../../support/updates/recorder-world.ts";

/** At this level of its input, the app writes beyond an array. */
const OVERRUNS = 0.91;

async function open(): Promise<RecorderWorld> {
  const world = await RecorderWorld.onVirtual(await builtApp(LOGGER_APP));
  await world.clock.advance(2000);
  return world;
}

function overrun(world: RecorderWorld, ms: number): Promise<void> {
  world.level = OVERRUNS;
  return world.clock.advance(ms);
}

test("the recorder goes on if the link fails while it sends a running app's recording", async () => {
  const world = await open();
  const { gateway, clock, line } = world;
  await clock.advance(60_000);
  const asked = gateway.takeRecording(DEVICE).catch((error) => error.code);
  await clock.advance(60);
  line.unplug();
  await clock.advance(200_000);
  expect(await asked).toBe("TIMED_OUT");
  line.plug();
  const { outcome } = await world.crashOf(() => overrun(world, 200));
  expect(outcome.doubt).toBeUndefined();
});

test("a crash loop writes three recordings, and then one an hour", async () => {
  const world = await open();
  const seen = new Set<string>();
  for (let minute = 0; minute < 70; minute += 1) {
    await overrun(world, 60_000);
    for (const { id } of world.recordings) seen.add(id);
    if (minute === 60) expect(seen.size).toBe(3);
  }
  expect(seen.size).toBe(4);
  expect(world.recordings).toHaveLength(3);
});
