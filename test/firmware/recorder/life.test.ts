/** The way of a recording from a virtual board to the gateway's disk, with outages, power cuts and crash loops. */
import { expect, test, vi } from "vitest";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import { isCrash } from "../../../host/model/service/crashes.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { OnceFlash } from "../../support/boards/once-flash.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { LOGGER_APP, placeOf, RecorderWorld } from "../../support/updates/recorder-world.ts";
import { APP } from "../../support/updates/releases.ts";

const app = await builtApp(LOGGER_APP);
const [OVERRUNS, RECURSES, POLLS, FLOODS, FLOODS_AND_TRAPS, GROWS] = [0.91, 0.92, 0.93, 0.94, 0.95, 0.96];
const SMALL_BACKLOG = { backlogBytes: 8 * 4096 };

async function open(options: Parameters<typeof RecorderWorld.onVirtual>[1] = {}): Promise<RecorderWorld> {
  const world = await RecorderWorld.onVirtual(app, options);
  await world.clock.advance(2000);
  return world;
}

function choose(world: RecorderWorld, level: number, ms = 200): Promise<void> {
  world.level = level;
  return world.clock.advance(ms);
}

/** Returns the counts that the gateway has. The app begins again with 1 after each crash. */
function counts({ gateway, clock }: RecorderWorld): number[] {
  const points = gateway.history({
    device: DEVICE,
    metric: "count",
    fromMs: 0,
    toMs: clock.wallMs() + 1,
    resolution: "raw",
    limit: 10_000,
  });
  return points.map(({ value }) => value);
}

const crashesOf = ({ gateway }: RecorderWorld) =>
  gateway.restarts({ device: DEVICE }).filter(({ reason }) => isCrash(reason));
const discardedBy = ({ gateway }: RecorderWorld): string | undefined =>
  gateway.errorMonitor.raised().find(({ code }) => code === "READINGS_DISCARDED")?.message;

test.each([
  ["overruns", OVERRUNS, "trap", /^index \d+ of 4$/],
  ["recurses", RECURSES, "stack-overflow", /stack/],
  ["polls", POLLS, "hang", /watchdog/],
])("an app that %s replays to that line", async (comment, level, reason, message) => {
  const world = await open();
  const { record, outcome } = await world.crashOf(() => choose(world, level));
  expect(record.reason).toBe(reason);
  expect(outcome.doubt).toBeUndefined();
  expect(outcome.failure).toMatchObject({
    place: placeOf(comment, LOGGER_APP),
    message: expect.stringMatching(message),
  });
});

test("a trap in setup() has a recording, although the app stays stopped", async () => {
  const world = await open();
  const { outcome } = await world.crashOf(() => {
    world.level = 0.97;
    world.board.reset();
  });
  expect(outcome).toMatchObject({ doubt: undefined, failure: { place: placeOf("refuses", LOGGER_APP) } });
  expect(outcome.replay.callbacks.map(({ name }) => name)).toEqual(["start", "setup"]);
});

test("a gateway with a full disk leaves the recording on the board, and fetches it later", {
  tags: "slow",
}, async () => {
  const world = await open();
  const { disk } = world;
  disk.capacityBytes = disk.usedBytes + 100;
  await choose(world, OVERRUNS, 60_000);
  expect(world.recordings).toEqual([]);
  const { outcome } = await world.crashOf(() =>
    Object.assign(disk, { capacityBytes: Number.POSITIVE_INFINITY }),
  );
  expect(outcome.doubt).toBeUndefined();
});

test("the output is off before the first write to flash, and the app runs again without a link", async () => {
  const levels: number[] = [];
  let isWatching = false;
  const world = await open({
    onFlashWrite: () => void (isWatching && levels.push(world.board.pins.level(6))),
  });
  world.line.unplug();
  isWatching = true;
  await choose(world, OVERRUNS, 250);
  expect(new Set(levels)).toEqual(new Set([0]));
  expect(world.board.pins.level(6)).toBe(1);
});

test("a running app writes nothing to flash, also when somebody asks for its recording", async () => {
  const world = await open();
  const writes = vi.spyOn(world.board.dataFlash, "range");
  await world.clock.advance(120_000);
  const { outcome } = await world.take();
  expect(outcome).toMatchObject({ doubt: undefined, failure: undefined, replay: { checkedSnapshots: 1 } });
  expect(writes).not.toHaveBeenCalled();
});

test("a power cut at any write of a recording costs no reading, and gives no damaged recording", async () => {
  for (let cutAt = 1, isCut = true; isCut; cutAt += 1) {
    let left = Number.POSITIVE_INFINITY;
    const onFlashWrite = () => (--left === 0 ? "cut-during" : undefined);
    const world = await open({ onFlashWrite, dataFlash: new DataFlash(SMALL_BACKLOG) });
    const { line, clock, board } = world;
    line.unplug();
    await clock.advance(8000);
    left = cutAt;
    await choose(world, OVERRUNS, 150);
    isCut = !board.isPowered;
    left = Number.POSITIVE_INFINITY;
    board.powerCut();
    board.powerOn();
    line.plug();
    await clock.advance(8000);
    // The last seconds were still in RAM.
    expect(counts(world).slice(0, 70)).toEqual(Array.from({ length: 70 }, (_, at) => at + 1));
    for (const { id } of world.recordings) expect((await world.replay(id)).outcome.doubt).toBeUndefined();
    if (!isCut) expect(world.recordings).toHaveLength(1);
    expect(JSON.stringify(world.gateway.errors())).not.toContain("RECORDING_INVALID");
  }
});

test("recordings work on flash that is written once, also after a power cut in the middle of one", {
  tags: "slow",
}, async () => {
  const dataFlash = new OnceFlash({ unit: 32, storageSectors: 2, backlogSectors: 12 });
  let left = Number.POSITIVE_INFINITY;
  const world = await open({ dataFlash, onFlashWrite: () => (--left === 0 ? "cut-during" : undefined) });
  for (const cutAt of [1, 2, 20]) {
    // The recording then takes more than one sector.
    await world.clock.advance(60_000);
    left = cutAt;
    await choose(world, OVERRUNS, 150);
    expect(world.board.isPowered).toBe(false);
    world.board.powerOn();
    await world.clock.advance(60_000);
    const { outcome } = await world.crashOf(() => choose(world, OVERRUNS));
    expect(outcome).toMatchObject({ doubt: undefined, failure: { place: placeOf("overruns", LOGGER_APP) } });
  }
  expect(dataFlash.faults).toEqual([]);
  expect(JSON.stringify(world.gateway.errors())).not.toContain("RECORDING_INVALID");
});

test("in a long outage the readings take the recording's flash", async () => {
  const world = await open({ dataFlash: new DataFlash(SMALL_BACKLOG) });
  const { line, clock } = world;
  line.unplug();
  await choose(world, OVERRUNS, 900_000);
  line.plug();
  await clock.advance(60_000);
  expect(world.recordings).toEqual([]);
  expect(JSON.stringify(world.gateway.errors())).not.toContain("RECORDING_INVALID");
  expect(discardedBy(world)).toMatch(/has dropped \d+ readings/);
  const { outcome } = await world.crashOf(() => choose(world, OVERRUNS));
  expect(outcome.doubt).toBeUndefined();
});

test("a recording that the backlog erases raises an alert, and its crash says so", async () => {
  const world = await open({ dataFlash: new DataFlash(SMALL_BACKLOG) });
  world.line.unplug();
  await choose(world, OVERRUNS);
  const marks = () =>
    Array.from({ length: 8 }, (_, at) => Buffer.from(world.board.dataFlash.range(1, at * 4096, 4)));
  while (marks().some((mark) => mark.toString() === "REC1")) await world.clock.advance(10_000);
  world.line.plug();
  await world.clock.advance(60_000);
  expect(discardedBy(world)).toMatch(/has dropped 1 recording from /);
  expect(crashesOf(world)).toMatchObject([{ isRecordingDropped: true }]);
});

test("of three crashes in an outage, the first has a recording, and the others say that theirs is dropped", {
  tags: "slow",
}, async () => {
  const world = await open();
  world.line.unplug();
  for (const level of [OVERRUNS, RECURSES, POLLS]) await choose(world, level, 30_000);
  world.line.plug();
  await world.clock.advance(60_000);
  expect(
    crashesOf(world).map((one) => [one.reason, one.recording !== undefined, one.isRecordingDropped]),
  ).toEqual([
    ["hang", false, true],
    ["stack-overflow", false, true],
    ["trap", true, undefined],
  ]);
  expect(discardedBy(world)).toMatch(/has dropped 2 recordings from \d{4}-.* to /);
});

test("a recording follows the readings of an outage, and outlasts a crash of the gateway", {
  tags: "slow",
}, async () => {
  const world = await open();
  const { line, clock } = world;
  await clock.advance(60_000);
  line.unplug();
  await choose(world, OVERRUNS, 30_000);
  line.plug();
  await world.until(() => (world.gateway.device(DEVICE)?.counts.readings ?? 0) > 850);
  expect(world.recordings).toEqual([]);
  await clock.advance(200);
  await world.crashGateway("power");
  await world.until(() => world.recordings.length > 0);
  await world.crashGateway("power");
  const [crash] = world.gateway.restarts({ device: DEVICE });
  expect((await world.replay(crash?.recording as string)).outcome.doubt).toBeUndefined();
});

test("a callback that overfills the recorder leaves no gap in a later recording", async () => {
  const world = await open();
  await choose(world, FLOODS, 1000);
  const { outcome } = await world.crashOf(() => choose(world, OVERRUNS));
  expect(outcome.doubt).toBeUndefined();
  expect(outcome.replay.callbacks.length).toBeLessThan(15);
});

test("a replay says where the recorder was full", async () => {
  const world = await open();
  const { outcome } = await world.crashOf(() => choose(world, FLOODS_AND_TRAPS));
  expect(outcome.doubt).toContain("The recorder was full in tick()");
  expect(outcome.failure).toBeUndefined();
});

test("an app that outgrows its recorder goes on, and the replay names the size that it needs", async () => {
  const world = await open();
  await choose(world, GROWS, 60_000);
  await expect(world.take()).rejects.toThrow(/had grown to \d{4} bytes.* "recorder": \d{5} /);
  expect(counts(world).at(-1)).toBeGreaterThan(550);
});

test("a board without a recorder says so", async () => {
  const world = await RecorderWorld.onVirtual(await builtApp(APP));
  await expect(world.take()).rejects.toMatchObject({ code: "NOT_SUPPORTED" });
});
