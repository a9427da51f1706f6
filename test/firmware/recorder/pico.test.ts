// @module-tag hunt
// @module-tag release
/** Bugs crash an emulated Pico after a while. A real gateway gets each recording, which then replays to the same place. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { inspect } from "../../../boards/toolchain/inspect/inspect.ts";
import { momentsOf } from "../../../host/develop/replay/happenings.ts";
import { planOf, tryPlan } from "../../../host/develop/replay/starter-test.ts";
import { storyText } from "../../../host/develop/replay/story.ts";
import { variablesAtEnd } from "../../../host/develop/replay/variables.ts";
import { createAppFolder } from "../../support/boards/app-folder.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { BUGS } from "../../support/updates/recorded-bugs.ts";
import { LOGGER_APP, placeOf, RECORDED_APP, RecorderWorld } from "../../support/updates/recorder-world.ts";

const app = await builtApp(RECORDED_APP);

test.each(BUGS)("$name replays to its line", { timeout: 300_000 }, async (bug) => {
  const world = await RecorderWorld.onPico(app);
  const { clock, line, pico } = world;
  // The recorder has dropped its first generation by then, so the replay begins with a snapshot.
  await clock.advance(bug.reason === "hang" ? 300_000 : 12_000);
  const { record, outcome } = await world.crashOf(async () => {
    if (bug.reason !== "hang") return bug.cause(world);
    line.unplug();
    await bug.cause(world);
    await clock.advance(5000);
    pico.powerCut();
    pico.powerOn();
    await clock.advance(5000);
    line.plug();
  });

  const place = bug.place ?? record.place;
  expect(record).toMatchObject({ reason: bug.reason, ...(bug.reason !== "hang" && { place }) });
  expect(outcome).toMatchObject({ doubt: undefined, failure: { place } });
  expect(outcome.replay.checkedSnapshots).toBe(bug.reason === "hang" ? 1 : 0);
  const moments = momentsOf(outcome.replay.callbacks, outcome.facts.declared);
  const story = storyText({ outcome, moments, variables: variablesAtEnd(outcome) }, 10_000);
  for (const part of bug.told) expect(story).toMatch(part);
  const { crash } = await tryPlan(planOf(outcome, moments), outcome);
  expect(crash ?? "none").toContain(bug.isReproduced ? `${place},` : "none");
});

/** The emulator needs ten seconds or more for each hang, because it runs until the watchdog ends it. */
const LOADERS = [
  { board: "pico", layout: "large" },
  { board: "pico2", layout: "classic" },
  { board: "pico2", layout: "large" },
] as const;

test.each(LOADERS.filter(({ board }) => IS_HUNT || board === "pico"))(
  "the recording of a hang outlasts the loader of a $board in the $layout layout",
  async ({ board, layout }) => {
    await using stack = new AsyncDisposableStack();
    const folder = stack.adopt(createAppFolder(`logger ${layout}`), (one) =>
      rmSync(one, { recursive: true }),
    );
    const manifest = JSON.parse(readFileSync(LOGGER_APP.replace(/ts$/, "json"), "utf8"));
    writeFileSync(join(folder, "app.json"), JSON.stringify({ ...manifest, layout }));
    // Without its large array, the app ends where the loader still works.
    writeFileSync(join(folder, "app.ts"), readFileSync(LOGGER_APP, "utf8").replace("(2048)", "(16)"));
    const world = await RecorderWorld.onPico(await buildApp({ path: join(folder, "app.ts"), board }), {
      board,
    });
    await world.clock.advance(3000);
    const { outcome } = await world.crashOf(() => Object.assign(world, { level: 0.93 }));
    expect(outcome).toMatchObject({ doubt: undefined, failure: { place: placeOf("polls", LOGGER_APP) } });
  },
);

test("an inspection sees through the recorder of an app with a heap", async () => {
  const { entries } = await inspect(app);
  expect(entries.flatMap(({ touches }) => touches.map(({ verb, what }) => `${verb} ${what}`))).toContain(
    "drives pin 6",
  );
});
