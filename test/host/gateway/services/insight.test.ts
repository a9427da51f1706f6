// @module-tag slow
// @module-tag release
/** What a gateway knows of itself, in virtual time, with the models that ship. */
import { expect, test } from "vitest";
import { every } from "../../../../host/io/every.ts";
import { changeText } from "../../../../host/model/service/insight.ts";
import { forecast, oddOnes } from "../../../../host/server/tasks/learning-tasks.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { alertRig, HOUR, MINUTE } from "../../../support/gateway/alert-rig.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { IS_HUNT } from "../../../support/tier.ts";

const learning = { forecast, oddOnes };
const WARM = { rules: [{ name: "warm", metric: "temperature", device: "freezer", above: 10 }] };

test("a setting that was changed just before stands first, and the alert carries it; an old one does not", async () => {
  const { world, phone, pass, open, device } = await alertRig(WARM);
  let celsius = 4;
  await device("freezer", { value: () => celsius + world.random.unit() });
  await pass(MINUTE);
  void world.gateway.setDesired("freezer", { lamp: true });
  await pass(HOUR);
  void world.gateway.setDesired("freezer", { target: 14 });
  await pass(MINUTE);
  celsius = 14;
  await pass(3 * MINUTE);
  const causes = world.gateway.causes(open()[0]?.id ?? "");
  expect(causes.map(({ cause }) => cause)).toEqual([
    "freezer got the setting target 14.",
    "The reading is outside the limits of an alert rule.",
  ]);
  expect(phone.got[0]?.alert.suspect).toMatch(
    /^freezer got the setting target 14\. That was \d+ s before the problem began\.$/,
  );
  expect(() => world.gateway.causes("nothing")).toThrow(/tardi alerts/);
});

test("an alert names a suspect only while that change is in place", async () => {
  const { world, pass, open, device } = await alertRig(WARM);
  let celsius = 4;
  await device("freezer", { value: () => celsius });
  const set = async (target: number | null): Promise<void> => {
    void world.gateway.setDesired("freezer", { target });
    await pass(MINUTE);
  };
  await pass(MINUTE);
  await set(14);
  celsius = 14;
  await pass(2 * MINUTE);
  expect(open()[0]?.suspect).toContain("got the setting target 14.");
  await set(null);
  expect(open()).toMatchObject([{ code: "THRESHOLD" }]);
  expect(open()[0]).not.toHaveProperty("suspect");
});

test("an update that was undone before the alert began is no suspect", async () => {
  const { world, pass, open } = await alertRig();
  const board = await world.device("pump");
  for (const version of ["1.0.0", "1.1.0", "1.0.0", "1.1.0"]) {
    board.version = version;
    board.powerCut();
    board.connect();
    await pass(5000);
  }
  board.error(ERRORS.APP_TRAP.number, { component: "system", severity: 3 });
  await pass(15_000);
  expect(open().find(({ code }) => code === "APP_TRAP")?.suspect).toMatch(/1\.0\.0 to \S+ 1\.1\.0\./);
});

test("the same change again and again is one cause", async () => {
  const { world, pass, open, device } = await alertRig(WARM);
  let celsius = 4;
  await device("freezer", { value: () => celsius });
  for (const lamp of [true, false, true, false]) {
    await pass(MINUTE);
    void world.gateway.setDesired("freezer", { lamp });
  }
  celsius = 14;
  await pass(3 * MINUTE);
  expect(world.gateway.causes(open()[0]?.id ?? "").map(({ cause }) => cause)).toEqual([
    "freezer got the setting lamp false.",
    "freezer got the setting lamp true.",
    "The reading is outside the limits of an alert rule.",
  ]);
});

test.runIf(IS_HUNT)(
  "a setting that is changed all day is no suspect, unless its value is new or the alert has followed it",
  async () => {
    const { world, pass, open, device } = await alertRig(WARM);
    let celsius = 4;
    await device("freezer", { value: () => celsius + world.random.unit() });
    await device("fridge", { everyMs: 50_000 });
    await device("oven", { app: "oven", everyMs: 50_000 });
    await pass(MINUTE);
    for (const lamp of [10, 90, 30, 70]) {
      void world.gateway.setDesired("fridge", { lamp });
      void world.gateway.setDesired("oven", { fan: lamp });
      await pass(15 * MINUTE);
    }
    const warmedAfter = async (patch: Record<string, number>) => {
      void world.gateway.setDesired("freezer", patch);
      await pass(MINUTE);
      celsius = 14;
      await pass(3 * MINUTE);
      const causes = world.gateway.causes(open()[0]?.id ?? "");
      celsius = 4;
      await pass(HOUR);
      const rank = causes.findIndex(({ cause }) => cause.includes("got the setting"));
      return [rank + 1, causes[rank]?.evidence.split("; ")[1]];
    };
    expect(await warmedAfter({ lamp: 50 })).toEqual([
      2,
      "a similar change happened 4 times before, and no such alert followed.",
    ]);
    expect(await warmedAfter({ lamp: 100 })).toEqual([
      1,
      "a similar change happened once before, and such an alert followed once.",
    ]);
    // Among the harmless, but it has done harm.
    expect((await warmedAfter({ lamp: 50 }))[0]).toBe(1);
    expect(await warmedAfter({ fan: 50 })).toEqual([1, undefined]);
    for (const target of [12, 16]) await warmedAfter({ target });
    expect(await warmedAfter({ target: 14 })).toEqual([
      1,
      "a similar change happened 2 times before, and such an alert followed 2 times.",
    ]);
  },
);

test("a neighbour that moves first is the cause; one elsewhere, or one that follows, is none", async () => {
  const { world, pass, open, device } = await alertRig(WARM);
  const heat = (lateMs: number) => () =>
    4 +
    0.2 * world.random.unit() +
    3 * [30, 31.5, 35].filter((at) => world.clock.monotonicMs() > at * MINUTE + lateMs).length;
  const lates = { freezer: 2 * MINUTE, oven: 0, far: 0, shelf: 3 * MINUTE };
  for (const [id, lateMs] of Object.entries(lates)) await device(id, { value: heat(lateMs) });
  await pass(MINUTE);
  for (const id of ["freezer", "oven", "shelf"]) void world.gateway.note(id, { place: "kitchen" });
  await pass(40 * MINUTE);
  expect(world.gateway.causes(open()[0]?.id ?? "")).toMatchObject([
    { part: "device:oven", evidence: expect.stringContaining("2 min earlier") },
    { part: "device:freezer" },
  ]);
});

test("a place whose devices are all silent has failed, and that is one change", async () => {
  const { world, pass, open, device } = await alertRig();
  const [a, b] = [await device("a"), await device("b"), await device("c")];
  await pass(MINUTE);
  for (const id of ["a", "b"]) void world.gateway.note(id, { place: "barn" });
  await pass(10 * MINUTE);
  a.die();
  b.die();
  await pass(3 * MINUTE);
  const { parts } = world.gateway.topology();
  expect(parts.filter(({ state }) => state !== "ok").map(({ id }) => id)).toEqual([
    "device:a",
    "device:b",
    "place:barn",
  ]);
  expect(parts.find(({ id }) => id === "device:a")?.needs).toEqual(["link:MQTT", "place:barn"]);
  expect(world.gateway.causes(open()[0]?.id ?? "")[0]).toMatchObject({ part: "place:barn" });
  expect(world.gateway.changes().map(changeText)).toEqual(["a, b went offline"]);
});

async function site(options: Parameters<GatewayWorld["open"]>[0] = {}) {
  const world = new GatewayWorld(1, { isPure: true });
  await world.open({ insight: { learning }, ...options });
  const device = async (
    id: string,
    everyMs: number,
    metrics: Record<string, [unit: string, value: () => number]>,
  ) => {
    const model = await world.device(id, {
      metrics: Object.entries(metrics).map(([name, [unit]]) => ({ name, unit })),
    });
    model.connect();
    every(everyMs, world.clock, () =>
      model.telemetry(
        Object.values(metrics).map(([, value]) => value()),
        { areMetrics: true },
      ),
    );
    return model;
  };
  return { world, device };
}

test("disk and battery run out when they will", async () => {
  let minutes = (): number => 0;
  const { world, device } = await site({
    machine: () => ({ diskFreeBytes: 2e10 - 1e8 * minutes() + 5e7 * Math.sin(minutes() ** 2) }),
  });
  minutes = () => world.clock.monotonicMs() / MINUTE;
  await device("door", MINUTE, { battery: ["%", () => 80 - minutes() / 2 + world.random.unit()] });
  await world.clock.advance(MINUTE / 2);
  expect((await world.gateway.outlook()).map(({ verdict }) => verdict)).toContainEqual(
    expect.stringMatching(/^Too few values/),
  );
  await world.clock.advance(90 * MINUTE);
  const [disk, battery] = await world.gateway.outlook();
  expect([disk?.verdict, battery?.verdict]).toEqual([
    expect.stringMatching(/^Disk full in 1\d\d min \(.* to .*\)\.$/),
    expect.stringMatching(/^Battery empty in \d+ min/),
  ]);
  for (const [outlook, left] of [
    [disk, 110],
    [battery, 61],
  ] as const) {
    expect(outlook?.earliestMs).toBeLessThanOrEqual((left + 1) * MINUTE);
    expect(outlook?.latestMs).toBeGreaterThanOrEqual((left - 1) * MINUTE);
    expect(Math.abs((outlook?.inMs ?? 0) / MINUTE - left)).toBeLessThan(6);
  }
  await expect(world.gateway.forecast({ device: "door", metric: "constructor" })).rejects.toThrow(
    "it has battery",
  );
  await expect(world.gateway.forecast({ device: "gate", metric: "battery" })).rejects.toMatchObject({
    code: "DEVICE_UNKNOWN",
  });
});

test("a pump is odd whose current does not go with its flow, though each is usual; a counter counts for nothing", async () => {
  const { world, device } = await site();
  let isBroken = false;
  for (const id of ["p1", "p2", "p3", "p4", "p5", "p6"]) {
    const phase = world.random.unit() * 7;
    const flow = () =>
      id === "p3" && isBroken ? 12 : 25 + 15 * Math.sin(phase + world.clock.monotonicMs() / 1e5);
    const current = () => (id === "p3" && isBroken ? 3.8 : flow() / 10 + 0.1 * world.random.unit());
    await device(id, 10_000, {
      flow: ["l/min", flow],
      current: ["A", current],
      hours: ["h", () => world.clock.monotonicMs()],
    });
  }
  await world.clock.advance(40 * MINUTE);
  expect(await world.gateway.oddities()).toMatchObject([
    { devices: 6, metrics: ["flow", "current"], odd: [] },
  ]);
  isBroken = true;
  await world.clock.advance(MINUTE);
  expect((await world.gateway.oddities())[0]?.odd).toMatchObject([
    { device: "p3", why: "Each reading is normal by itself, but their combination is unusual." },
  ]);
});

async function tuned() {
  const rule = {
    device: "fan",
    setting: "pauseMs",
    min: 100,
    max: 900,
    metric: "noise",
    better: "less",
    readings: 5,
  } as const;
  const options = {
    insight: { tuning: [rule] },
    alerts: { settings: () => ({ rules: [{ name: "loud", metric: "noise", above: 95, forSeconds: 0 }] }) },
  };
  const { world, device } = await site(options);
  const values: number[] = [];
  const state = { pauseMs: 500, loudAt: 0 };
  const noise = () =>
    state.pauseMs === state.loudAt ? 99 : 40 + Math.abs(state.pauseMs - 250) / 10 + world.random.unit();
  const model = await device("fan", 10_000, { noise: ["dB", noise] });
  await world.clock.advance(1000);
  void world.gateway.setDesired("fan", { pauseMs: 500 });
  every(1000, world.clock, () => {
    state.pauseMs = Number(model.desired?.entries[0]?.value ?? 500);
    if (values.at(-1) === state.pauseMs) return;
    values.push(state.pauseMs);
    model.report();
  });
  const until = async (count: number) => {
    for (let seconds = 0; values.length < count && seconds < 600; seconds += 1)
      await world.clock.advance(1000);
  };
  return { world, values, state, options, until };
}

test("a setting is tuned within its bounds, and each trial says why it stays or goes", async () => {
  const { world, values } = await tuned();
  await world.clock.advance(HOUR);
  const [tuning] = world.gateway.tunings();
  expect([tuning?.state, values.at(-1), Math.min(...values), Math.max(...values)]).toEqual([
    "Done: 250.",
    250,
    100,
    700,
  ]);
  expect(tuning?.trials.at(-1)).toMatchObject({
    from: 500,
    to: 700,
    isKept: false,
    why: expect.stringMatching(/measured 85\.\d, compared with 65\.\d before/),
  });
});

async function tunedAmong(choices: readonly (string | boolean)[]) {
  const rule = {
    device: "fan",
    setting: "mode",
    choices,
    metric: "noise",
    better: "less",
    readings: 5,
  } as const;
  const { world, device } = await site({ insight: { tuning: [rule] } });
  const modes: unknown[] = [];
  const noise = () => (modes.at(-1) === "bursts" ? 40 : 50) + world.random.unit();
  const model = await device("fan", 10_000, { noise: ["dB", noise] });
  await world.clock.advance(1000);
  void world.gateway.setDesired("fan", { mode: "steady" });
  every(1000, world.clock, () => {
    if (modes.at(-1) === model.desired?.entries[0]?.value) return;
    modes.push(model.desired?.entries[0]?.value);
    model.report();
  });
  await world.clock.advance(10 * MINUTE);
  return { world, modes };
}

test("a value that the device never got is not judged", async () => {
  const { world, modes } = await tunedAmong(["steady", false]);
  expect([modes, world.gateway.tunings()[0]?.trials]).toEqual([["steady"], []]);
});

test("of a device's strategies the best stays, and one that is no choice stops the tuning", async () => {
  const { world, modes } = await tunedAmong(["steady", "bursts", "waves"]);
  expect([modes, world.gateway.tunings()[0]]).toMatchObject([
    ["steady", "bursts", "steady", "bursts", "waves", "bursts"],
    {
      state: "Done: bursts.",
      trials: [
        { from: "bursts", to: "waves", isKept: false },
        { from: "steady", to: "bursts", isKept: true },
      ],
    },
  ]);
  void world.gateway.setDesired("fan", { mode: "Bursts" });
  await world.clock.advance(MINUTE);
  expect(world.gateway.tunings()[0]?.state).toBe(
    'Stopped: mode is "Bursts", not one of the choices ["steady","bursts","waves"].',
  );
});

test("a trial is taken back by an alert, and after the gateway's death, which changes outlast", async () => {
  const { world, values, state, options, until } = await tuned();
  state.loudAt = 700;
  await until(3);
  expect([values, world.gateway.tunings()[0]?.trials[0]?.why]).toEqual([
    [500, 700, 500],
    "The trial value was rejected, because a monitored value (a guard) exceeded its limit during the trial.",
  ]);
  await until(4);
  await world.clock.advance(15_000);
  const changes = world.gateway.changes();
  await world.crash("power", { ...options, state: world.state });
  expect([changes.length, world.gateway.changes().slice(-4)]).toEqual([4, changes]);
  await world.clock.advance(25_000);
  expect(values).toEqual([500, 700, 500, 300, 500]);
});
