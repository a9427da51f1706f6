/** What each fault of a simulated site does, for how long, and that it is undone. */
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { CLEAN } from "../../../../../host/simulation/machine/serial.ts";
import { CLEAN_PATH } from "../../../../../host/simulation/workloads/delivery/lossy-path.ts";
import { SiteFaults } from "../../../../../host/simulation/workloads/delivery/site-faults.ts";
import { SITE_FAULTS, type SiteFault } from "../../../../../host/simulation/workloads/delivery/types.ts";
import { loadedDice, standIn } from "../../../../support/stand-in.ts";

const MEAN = 1 - 1 / Math.E;
const OWN = { ownBrokers: true };
type Way = (from: string, to: string) => boolean;

/** The site has two nodes, two boards of which the second has a serial line, and a meter. */
function site(kinds: readonly SiteFault[], draws: readonly number[], more: object = {}) {
  const clock = new SimulatedClock();
  const calls: string[] = [];
  const notes: string[] = [];
  const words = (value: unknown) =>
    typeof value === "object" ? (Object(value).name ?? JSON.stringify(value)) : value;
  const say =
    (what: string) =>
    (...args: unknown[]) =>
      void calls.push([what, ...args.map(words)].join(" "));
  const state = (what: string) => ({
    begin: () => {
      say(`${what} begins`)();
      return say(`${what} ends`);
    },
  });
  const nodes = ["n1", "n2"].map((name, at) => ({
    name,
    address: name,
    number: at + 1,
    running: {},
    stop: say(`${name} stops`),
    process: { clock: { jumpWall: say(`${name} jumps`) } },
    fullDisk: state(`${name} full`),
    frozen: state(`${name} frozen`),
    storage: {
      disk: {
        syncMs: 5,
        usedBytes: 70,
        capacityBytes: Infinity,
        crashAfter: say("crash after"),
        failSyncs: say("fail syncs"),
        disarm: say("disarm"),
      },
    },
  }));
  const device = (id: string) => ({
    id,
    cutOff: say(`${id} cut off`),
    reset: say(`${id} resets`),
    powerCut: say(`${id} unpowered`),
  });
  const line = { faults: CLEAN };
  const ways = new Set<Way>();
  const lan = {
    onConnection: (_link: object, _protocol: string) => {},
    cut: (way: Way) => ways.add(way) && (() => ways.delete(way)),
  };
  const paths = { mqtt: { ...CLEAN_PATH }, copies: { ...CLEAN_PATH } };
  const gateways = {
    nodes,
    paths,
    syncMs: 5,
    versions: new Map(),
    crash: say("crash"),
    sites: [{ lan, ownerOf: () => nodes[0] }],
  };
  const operator = {
    isRestoring: false,
    loseDisk: say("lose"),
    removeAndJoin: say("replace"),
    restore: (_node: object, cut: (isCutOff: boolean) => void) => cut(true),
  };
  const world = {
    random: loadedDice(...draws),
    get nowMs() {
      return clock.monotonicMs();
    },
    after: (ms: number, call: () => void) => clock.alarm(ms, call),
    pass: (ms: number) => new Promise<void>((resolve) => clock.alarm(ms, resolve)),
  };
  const options = {
    faults: kinds,
    gateways: 2,
    boards: 40,
    copies: true,
    faultEveryMs: { all: 1e7 },
    ...more,
  };
  const run = { world, options, isHealed: false, note: (what: string) => notes.push(what) };
  const faults = new SiteFaults(
    standIn(run),
    standIn({
      gateways,
      operator,
      boards: [device("b1"), { ...device("b2"), line }],
      meters: [device("m1")],
    }),
  );
  faults.start();
  /** Goes to the next alarm, and returns how long that took. */
  const step = async (): Promise<number> => {
    const ms = (clock.nextAlarmMs ?? 0) - clock.monotonicMs();
    await clock.advance(ms + 1e-6);
    return Math.round(ms);
  };
  const places = ["n1", "n2", "b1", "m1"];
  const cuts = () =>
    places
      .flatMap((a) =>
        places.filter((b) => a !== b && [...ways].some((way) => way(a, b))).map((b) => `${a}>${b}`),
      )
      .join(" ");
  return {
    faults,
    run,
    clock,
    calls,
    notes,
    step,
    cuts,
    lan,
    line,
    paths,
    operator,
    gateways,
    disk: nodes[1]?.storage.disk,
  };
}

async function struck(kind: SiteFault, draws: readonly number[], more: object = {}) {
  const world = site([kind], draws, more);
  await world.step();
  return world;
}

test("a site has only the faults whose needs it meets", () => {
  const count = (options: object) => site(SITE_FAULTS, [0.5], options).clock.pendingAlarms;
  expect([count({ copies: undefined }), count({}), count(OWN)]).toEqual([15, 20, 23]);
});

test.each([
  ["kill", {}, 0.9, 12_500],
  ["cut-link", {}, 0.9, 1500],
  ["cut-link", { boards: 3 }, 0.9, 6000],
  ["noise", {}, 0.9, 2500],
  ["kill", OWN, 0.9, 12_500],
  ["kill", OWN, 0.1, 100_000],
  ["partition", OWN, 0.1, 75_000],
  ["kill", { faultEveryMs: { all: 50, kill: 70 } }, 0.9, 70],
] as const)(
  "%s in a site with %j and the draw %d comes every %d ms",
  async (kind, options, pace, everyMs) => {
    const draws = "ownBrokers" in options ? [pace, MEAN] : [MEAN];
    expect(await site([kind], draws, { faultEveryMs: undefined, ...options }).step()).toBe(everyMs);
  },
);

test("no fault comes during a restore, or after the healing", async () => {
  const { faults, run, operator, step, clock } = await struck("kill", [0.5]);
  operator.isRestoring = true;
  await step();
  expect(faults.count).toBe(1);
  operator.isRestoring = false;
  await step();
  run.isHealed = true;
  await step();
  expect([faults.count, clock.pendingAlarms]).toEqual([2, 0]);
});

test.each([
  ["board-reset", 0.25, {}, ["b1"], ["b1 resets"]],
  ["board-power-cut", 0.75, {}, ["b2"], ["b2 unpowered 3750"]],
  ["clock-jump", 0.75, {}, ["n2"], ["n2 jumps 1800000"]],
  ["kill", 0.25, {}, ["n1"], ["crash n1"]],
  ["power-cut", 0.25, {}, ["n1"], ['crash n1 {"hasPower":false}']],
  ["crash-in-disk-operation", 0.25, {}, ["n1"], ["crash after 6 power"]],
  ["crash-in-disk-operation", 0.99, {}, ["n2"], ["crash after 20 kill"]],
  ["failed-sync", 0.25, {}, ["n1"], ["fail syncs 1"]],
  ["lost-disk", 0.25, {}, [], ["lose n1 1000"]],
  ["version", 0.1, {}, ["n1 to 7"], ["n1 stops", "crash n1"]],
  ["version", 0.99, {}, ["n2 to 8"], ["n2 stops", "crash n2"]],
  ["roaming", 0.25, OWN, ["m1"], ["m1 cut off true", "m1 cut off false"]],
  ["remove-and-join", 0.25, OWN, [], ["replace n1 5000"]],
  ["restore", 0.25, OWN, [], ["b1 cut off true", "b2 cut off true", "m1 cut off true"]],
] as const)("%s with the draw %d", async (kind, draw, options, details, expected) => {
  const { calls, notes, gateways } = await struck(kind, [draw], options);
  expect([notes, calls, gateways.versions.size]).toEqual([
    details.map((one) => `${kind}: ${one}`),
    expected,
    kind === "version" ? 2 : 0,
  ]);
});

test.each([
  ["cut-link", {}, "b2", 15_000, ["b2 cut off true", "b2 cut off false"]],
  ["unplug", {}, "b2", 2250, ["b2 cut off true", "b2 cut off false"]],
  ["lasting-full-disk", OWN, "n2, 35000 ms", 35_000, ["n2 full begins", "n2 full ends"]],
] as const)("%s ends by itself", async (kind, options, detail, ms, expected) => {
  const { calls, notes, step } = await struck(kind, [0.75], options);
  expect([await step(), notes, calls]).toEqual([ms, [`${kind}: ${detail}`], expected]);
});

test.each([
  ["loss", "mqtt", { dropProbability: expect.closeTo(0.245, 6) }],
  ["duplication", "mqtt", { duplicateProbability: expect.closeTo(0.275, 6) }],
  ["delay", "mqtt", { latencyMs: 620 }],
  [
    "lossy-gateways",
    "copies",
    { dropProbability: expect.closeTo(0.225, 6), duplicateProbability: 0.1, jitterMs: 50 },
  ],
] as const)("%s spoils the path of %s for a while", async (kind, path, spoiled) => {
  const { paths, notes, step } = await struck(kind, [0.75]);
  expect([notes, paths[path]]).toEqual([[`${kind}: for 4700 ms`], { ...CLEAN_PATH, ...spoiled }]);
  expect([await step(), paths[path]]).toEqual([4700, CLEAN_PATH]);
});

test("healing ends the lasting faults at once, and only once", async () => {
  const { faults, disk, line, calls, clock, step } = site(
    ["slow-disk", "full-disk", "noise", "unplug"],
    [0.75],
  );
  await step();
  expect([disk?.syncMs, disk?.capacityBytes, line.faults]).toEqual([
    150,
    70,
    { lost: 0.0075, corrupted: 0.0075 },
  ]);
  faults.heal();
  expect([disk?.syncMs, disk?.capacityBytes, line.faults]).toEqual([5, Infinity, CLEAN]);
  await clock.advance(10_000);
  expect(calls).toEqual(["b2 cut off true", "b2 cut off false", "disarm", "disarm"]);
});

test.each([
  ["partition", [0.25], OWN, "n1, both ways, 15000 ms", "n1>n2 n2>n1", 15_000],
  ["partition", [...Array(7).fill(0.75), 0.25], OWN, "n2, outgoing, 35000 ms", "n2>n1", 35_000],
  ["partition", [0.75], OWN, "n2, incoming, 35000 ms", "n1>n2", 35_000],
  ["isolated-owner", [0.75], {}, "n1, both ways, 14000 ms", "n1>n2 n2>n1", 14_000],
  ["cut-gateways", [...Array(5).fill(0.25), 0.75], {}, "1 to 2", "n1>n2", 15_000],
  ["cut-gateways", [...Array(5).fill(0.75), 0.25], {}, "2 and 1", "n1>n2 n2>n1", 5000],
] as const)(
  "%s with the draws %j cuts nodes apart, but not from their devices",
  async (kind, draws, options, detail, cut, ms) => {
    const { notes, cuts, step } = await struck(kind, draws, options);
    expect([notes, cuts(), await step(), cuts()]).toEqual([[`${kind}: ${detail}`], cut, ms, ""]);
  },
);

test("a site has one partition at a time", async () => {
  const { clock, notes } = site(["partition"], [MEAN], { ...OWN, faultEveryMs: { all: 20_000 } });
  await clock.advance(70_000);
  expect(notes).toHaveLength(2);
});

test("only a live link between brokers gets stuck", async () => {
  const { lan, step, notes } = site(["stuck-connection"], [0.1], OWN);
  const links = [{}, { isClosed: true }, {}, {}].map((link) => ({ isStuck: false, ...link }));
  for (const [at, link] of links.entries()) lan.onConnection(link, at === 0 ? "mqtt" : "tardigrade-brokers");
  const stuck = async () => (await step()) && links.map(({ isStuck }) => Number(isStuck)).join("");
  expect([await stuck(), await stuck(), await stuck(), notes[0]]).toEqual([
    "0010",
    "0011",
    "0011",
    "stuck-connection: between two brokers",
  ]);
});

test("a starved node runs only for moments", async () => {
  const { step, calls, notes, clock } = await struck("starvation", [0.75], OWN);
  expect([await step(), await step(), notes]).toEqual([
    expect.closeTo(9187.5, -0.1),
    245,
    ["starvation: n2, 35000 ms"],
  ]);
  await clock.advance(100_000);
  expect(calls).toEqual(Array(4).fill(["n2 frozen begins", "n2 frozen ends"]).flat());
});
