// @module-tag slow
/** The life of an app that crashes, on a virtual board at a real gateway. pico.test.ts tries machine code. */
import { expect, test } from "vitest";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import type { GatewayEvent } from "../../../host/model/service/service.ts";
import { frameText } from "../../../host/model/wording/crashes.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { CRASHING_APP, CrashWorld, lineOf } from "../../support/updates/crash-world.ts";

const app = await buildApp({ path: CRASHING_APP, board: "virtual", isDraft: true });
const place = (comment: string): string => `app.ts:${lineOf(comment)}`;

async function started(dataFlash?: DataFlash): Promise<CrashWorld> {
  const world = await CrashWorld.onVirtual(app, dataFlash);
  await world.news();
  return world;
}

test("a crash of flashed firmware and of a release are one group, and outlast a restart of the gateway", async () => {
  const world = await started();
  const told: GatewayEvent[] = [];
  world.gateway.events((event) => event.type === "restart" && told.push(event));
  world.choice = "exception";
  const [flashed] = await world.news();
  expect(flashed).toMatchObject({ version: "1.0.0", place: place("throws") });
  expect(flashed?.frames).toBeUndefined();
  await world.install(app, "1.1.0", 5);
  world.choice = "exception";
  const [, updated] = await world.news();
  expect(updated?.frames?.map(frameText)).toEqual([
    `startPump() at ${place("throws")}`,
    `balance() at ${place("starts")}`,
    `an arrow function at ${place("balances")}`,
  ]);
  expect(told).toMatchObject([{}, { restart: { reason: "update" } }, { restart: updated }]);
  const { crashes } = world.gateway.crashes();
  expect(crashes).toMatchObject([
    { count: 2, units: 1, releases: [{ version: "1.0.0" }, { version: "1.1.0" }] },
  ]);
  expect(world.gateway.restarts({ crash: crashes[0]?.id })).toHaveLength(2);
  expect(world.gateway.alerts().map(({ code }) => code)).not.toContain("CRASH_NEW");

  const records = world.gateway.restarts({});
  await world.clock.advance(120_000);
  world.serial.kill();
  await world.crash("power", { ...world.serialOptions(), releases: world.releases });
  await world.news();
  expect([world.gateway.crashes().crashes, world.gateway.restarts({})]).toEqual([crashes, records]);
});

test("a crash that a release has brought is told once, also after a restart of the gateway", async () => {
  const world = await started();
  await world.install(app, "1.1.0", 5);
  for (let times = 0; times < 3; times += 1) {
    world.choice = "out-of-memory";
    await world.clock.advance(30_000);
    world.serial.kill();
    await world.crash("kill", { ...world.serialOptions(), releases: world.releases });
  }
  await world.clock.advance(60_000);
  const alerts = () => world.gateway.alerts().filter(({ code }) => code === "CRASH_NEW");
  expect(alerts()).toMatchObject([
    { message: expect.stringMatching(`^crashing 1.1.0 .* ${place("fills")}`) },
  ]);
  expect(world.gateway.crashes().releases).toMatchObject([{ version: "1.1.0", crashes: 3 }, { crashes: 0 }]);
});

test("a loop of nine crashes gives nine records, and nine entries in the log", async () => {
  const world = await started();
  Object.assign(world, { choice: "exception", repeats: true });
  expect((await world.news()).map(({ reason }) => reason)).toEqual(Array(9).fill("exception"));
  const { entries } = world.gateway.logs({ device: DEVICE, level: "warning", limit: 100 });
  expect(entries.map(({ name }) => name)).toEqual(["APP_ISOLATED", ...Array(9).fill("APP_TRAP")]);
  // A stopped app cannot crash, so its time does not count.
  const runningMs = () => world.gateway.crashes().releases[0]?.runningMs;
  const before = runningMs();
  await world.clock.advance(60_000);
  expect(runningMs()).toBe(before);
});

test("a hang names its command, and a full outbox does not lose it", async () => {
  const world = await started(new DataFlash({ backlogBytes: 0 }));
  world.gateway.command(DEVICE, { name: "wait", args: {}, timeoutMs: 1000 }).catch(() => undefined);
  await world.until(() => world.board.figures().sessionOpen === false);
  world.line.unplug();
  Object.assign(world, { choice: "chatter", repeats: true });
  await world.clock.advance(600_000);
  expect(world.board.figures().readingsDropped).toBeGreaterThan(0);
  world.line.plug();
  await world.clock.advance(30_000);
  expect(await world.news()).toMatchObject([{ reason: "hang", callback: "the command wait" }]);
});

test("each power cut of an outage has its record, also between other restarts", async () => {
  const world = await started();
  world.line.unplug();
  for (const event of ["exception", "cut", "cut", "hang"] as const) {
    if (event === "cut") {
      world.board.powerCut();
      world.board.powerOn();
    } else world.choice = event;
    await world.clock.advance(20_000);
  }
  world.line.plug();
  await world.clock.advance(30_000);
  const reasons = (await world.news()).map(({ reason }) => reason);
  expect(reasons).toEqual(["exception", "power", "power", "hang"]);
});

test.each(["exception", "hang"] as const)(
  "the %s of a trial belongs to the release that failed",
  async (choice) => {
    const world = await started();
    world.inTrial = choice;
    expect(await world.install(app, "1.1.0", 5)).toMatch(/^reverted/);
    const records = await world.news();
    expect(records.find(({ reason }) => reason === choice)).toMatchObject({
      version: "1.1.0",
      place: expect.any(String),
    });
    expect(records.at(-1)).toMatchObject({ reason: "rollback", version: "1.0.0" });
    expect(world.gateway.crashes().releases).toMatchObject([
      { version: "1.1.0", units: 0, restarts: 0 },
      { version: "1.0.0", units: 1, crashes: 0, restarts: 0 },
    ]);
  },
);
