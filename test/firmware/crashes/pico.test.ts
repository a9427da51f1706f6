// @module-tag hunt
// @module-tag release
/** Each way in which an emulated Pico can stop gives one right record at a real gateway. */
import { describe, expect, test } from "vitest";
import { frameText } from "../../../host/model/wording/crashes.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { type Choice, CRASHING_APP, CrashWorld, lineOf } from "../../support/updates/crash-world.ts";

const app = await builtApp(CRASHING_APP);
const world = await CrashWorld.onPico(app);
const { clock, pico, line } = world;

const at = (name: string, comment: string): string => `${name} at app.ts:${lineOf(comment)}`;
const choose = (choice: Choice) => (): void => {
  world.choice = choice;
};
const cutPower = (): void => {
  pico.powerCut();
  pico.powerOn();
};
const EXCEPTION = {
  reason: "exception",
  message: "pump 2 does not answer",
  // The compiler has merged balance() into its caller, and the line of that call is lost.
  frames: [at("startPump()", "throws"), at("balance()", "starts"), "an arrow function"],
};
const STORIES = [
  ["an exception", choose("exception"), { ...EXCEPTION, before: ["the level is 1", "highWater"] }],
  [
    "an endless loop",
    choose("hang"),
    { reason: "hang", frames: [at("waitForFlow()", "loops"), at("an arrow function", "waits")] },
  ],
  [
    "a full heap",
    choose("out-of-memory"),
    {
      reason: "out-of-memory",
      frames: [at("remember()", "fills"), expect.stringContaining("an arrow function")],
    },
  ],
  [
    "a stack overflow",
    choose("stack-overflow"),
    { reason: "stack-overflow", frames: expect.arrayContaining([at("search()", "recurses")]) },
  ],
  ["a reset", () => pico.reset("run"), { reason: "reset" }],
  ["a power cut", cutPower, { reason: "power" }],
] as const;

async function news() {
  return (await world.news()).map((one) => ({
    ...one,
    frames: one.frames?.map(frameText),
    before: one.before.map(({ text }) => text),
  }));
}

test("a board that was flashed with a release has its callers, and its update has a record", async () => {
  await world.addRelease(app, "1.0.0", 4);
  world.choice = "exception";
  expect(await news()).toMatchObject([{ reason: "first-boot" }, { ...EXCEPTION, version: "1.0.0" }]);
  await world.install(app, "1.1.0", 5);
  expect(await news()).toMatchObject([{ reason: "update", version: "1.1.0", formerVersion: "1.0.0" }]);
});

describe.each([
  { isAway: false, where: "with a gateway" },
  { isAway: true, where: "while the gateway is away" },
])("$where", ({ isAway }) => {
  // A hang takes the emulator ten seconds, and a later test has one in an outage.
  const stories = STORIES.filter(([, , { reason }]) => IS_HUNT || !isAway || reason !== "hang");
  test.each(stories)("%s gives one record", async (_, happen, expected) => {
    if (isAway) line.unplug();
    await clock.advance(1000);
    const startMs = clock.wallMs();
    happen();
    await clock.advance(8000);
    line.plug();
    const records = await news();
    const callback = "frames" in expected && { callback: "the timer of every 500 ms" };
    expect(records).toMatchObject([{ ...expected, ...callback, version: "1.1.0" }]);
    expect(records[0]?.timeMs).toSatisfy((ms) => ms >= startMs - 100 && ms < startMs + 5000);
    expect(records[0]?.uptimeMs).toBeGreaterThan(0);
  });
});

test.each([
  // The note in flash has only the stack.
  ["exception", { ...EXCEPTION, frames: [at("startPump()", "throws"), "an arrow function"] }],
  ["hang", STORIES[1][2]],
] as const)("the record of an %s survives an outage and a power cut", async (choice, expected) => {
  line.unplug();
  world.choice = choice;
  await clock.advance(10_000);
  cutPower();
  await clock.advance(1000);
  line.plug();
  expect(await news()).toMatchObject([expected, { reason: "power" }]);
  // The board has forgotten its copy.
  cutPower();
  expect(await news()).toMatchObject([{ reason: "power" }]);
});

test("the log has one entry for each crash, and the same crashes are one group", () => {
  const { entries } = world.gateway.logs({ device: DEVICE, text: "does not answer", limit: 100 });
  expect(entries.map(({ name }) => name)).toEqual(["APP_TRAP", "APP_TRAP", "APP_TRAP"]);
  const groups = world.gateway.crashes().crashes.map(({ reason, count }) => `${reason} ${count}`);
  expect(groups.sort()).toEqual([
    "exception 4",
    `hang ${IS_HUNT ? 3 : 2}`,
    "out-of-memory 2",
    "stack-overflow 2",
  ]);
});
