/** The faults that a drill draws, and what each fault does to a site. */
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { drawnFaults, lull } from "../../../../../host/simulation/workloads/drill/drawn-faults.ts";
import { BOARDS, type DrillSite, IDLE } from "../../../../../host/simulation/workloads/drill/drill-site.ts";
import { type DrillFault, FAULTS } from "../../../../../host/simulation/workloads/drill/faults.ts";
import { loadedDice, standIn } from "../../../../support/stand-in.ts";

const MINUTE_MS = 60_000;

function drillSite() {
  const clock = new SimulatedClock({ startMs: 7000 });
  const calls: string[] = [];
  const say =
    (what: string) =>
    async (...args: unknown[]) =>
      void calls.push(
        [what, ...args.map((one) => (typeof one === "object" ? JSON.stringify(one) : one))].join(" "),
      );
  const boardOf = (id: string) => ({
    shows: (celsius: number) => celsius,
    hasBug: false,
    batteryPercent: 80,
    setPower: say(`${id} power`),
    setNetwork: say(`${id} network`),
    clock: { pause: say(`${id} pauses`), resume: say(`${id} resumes`) },
  });
  const barn = { resources: IDLE };
  const site = standIn<DrillSite>({
    boards: Object.fromEntries(BOARDS.map((id) => [id, boardOf(id)])),
    world: {
      clock,
      pass: (ms: number) => clock.advance(ms),
      after: (ms: number | "5s", call: () => void) => clock.alarm(ms === "5s" ? 5000 : ms, call),
      every: (_: "1m", call: () => void) => clock.alarm(MINUTE_MS, call),
    },
    ownerOf: () => ({ gateway: { note: say("note"), setDesired: say("desire") } }),
    nodeNamed: () => barn,
    setBroker: say("broker"),
    externalBroker: { publish: say("publish") },
  });
  const inject = (name: string, faults: readonly DrillFault[] = FAULTS) =>
    (faults.find((one) => one.name === name) as DrillFault).inject(site, say("certificate"));
  return { site, clock, calls, barn, inject };
}

test.each([1, 2, 3])(
  "seed %d draws thirteen different usual faults, and seven whose cause is elsewhere",
  (seed) => {
    const faults = drawnFaults(seededRandom(seed));
    const usual = faults.filter((fault) => FAULTS.includes(fault));
    expect([faults.length, new Set(usual).size, faults.filter(({ cause }) => cause).length]).toEqual([
      20, 13, 7,
    ]);
    expect(usual).not.toEqual(FAULTS.slice(0, 13));
  },
);

test("a setting warms the freezer some minutes later", () => {
  const { site, clock, calls, inject } = drillSite();
  const repair = inject("a setting warms the freezer", drawnFaults(loadedDice(0.25)));
  const after = (ms: number) => {
    clock.advanceSync(ms);
    return site.boards.freezer.shows(4);
  };
  expect([calls, after(MINUTE_MS - 1), after(1)]).toEqual([['desire freezer {"target":250}'], 4, 14]);
  repair();
  expect(after(0)).toBe(4);
});

test("a setting makes an app trap, until the board restarts with a corrected app", () => {
  const { site, calls, inject } = drillSite();
  const repair = inject("a setting makes an app trap", drawnFaults(loadedDice(0.5)));
  expect(site.boards["shelf-1"].hasBug).toBe(true);
  repair();
  expect([site.boards["shelf-1"].hasBug, calls]).toEqual([
    false,
    ['desire shelf-1 {"divisor":500}', "shelf-1 power false", "shelf-1 power true"],
  ]);
});

test("a neighbour warms in five bursts, and the freezer follows", () => {
  const { site, clock, inject } = drillSite();
  const repair = inject("a neighbour warms the freezer", drawnFaults(loadedDice(0.75)));
  const after = (ms: number) => {
    clock.advanceSync(ms);
    return [site.boards["shelf-2"].shows(4), site.boards.freezer.shows(4)];
  };
  expect([67_500, 1, 149_999, 1, 20 * MINUTE_MS].map(after)).toEqual([
    [4, 4],
    [7, 4],
    [10, 4],
    [10, 6],
    [19, 14],
  ]);
  repair();
  expect(after(0)).toEqual([4, 4]);
});

test("a lull of twenty minutes places two boards together, and has three harmless changes", async () => {
  const { site, clock, calls } = drillSite();
  await lull(site, loadedDice(0.75));
  expect(calls.filter((call) => call.includes("store"))).toEqual([
    'note freezer {"place":"store"}',
    'note shelf-2 {"place":"store"}',
  ]);
  expect([calls.slice(5), clock.monotonicMs()]).toEqual([
    Array(3).fill('desire shelf-2 {"brightness":750}'),
    20 * MINUTE_MS + 7000,
  ]);
});

test.each([
  ["board dead", ["freezer power false"], ["freezer power true"]],
  ["board frozen", ["fridge pauses"], ["fridge resumes"]],
  [
    "switch of three boards dead",
    [1, 2, 3].map((n) => `shelf-${n} network false`),
    [1, 2, 3].map((n) => `shelf-${n} network true`),
  ],
  ["link flapping", ["shelf-2 network false", "shelf-2 network true"], []],
  ["power supply weak", ["shelf-3 power false", "shelf-3 power true"], []],
  ["app traps", [], ["freezer power false", "freezer power true"]],
  ["plugin in a loop", ["publish radio/gate "], []],
  ["broker gone", ["broker false"], ["broker true"]],
  ["certificate near its end", ["certificate 5"], ["certificate 365"]],
])("the fault %s and its repair", (name, breaks, repairs) => {
  const { clock, calls, inject } = drillSite();
  const repair = inject(name);
  clock.advanceSync(2 * MINUTE_MS);
  expect(calls.splice(0)).toEqual(breaks);
  repair();
  expect(calls).toEqual(repairs);
});

test.each([
  ["sensor stuck", "shelf-2", [4, 4, 4]],
  ["sensor does not answer", "shelf-3", [127, 127, 127]],
  ["sensor cut off", "shelf-2", [-127, -127, -127]],
  ["freezer warm", "freezer", [15, 15, 15]],
  ["temperature climbs", "shelf-1", [5, 11, 17]],
  ["door open too often", "fridge", [11, 5, 11]],
] as const)("with the fault %s, %s shows 5 °C as %j in three minutes", (name, id, shown) => {
  const { site, clock, inject } = drillSite();
  const repair = inject(name);
  const after = (ms: number) => {
    clock.advanceSync(ms);
    return site.boards[id].shows(5);
  };
  expect([0, MINUTE_MS, MINUTE_MS].map(after)).toEqual(shown);
  repair();
  expect(after(0)).toBe(5);
});

test("a shortage and an empty battery last until their repair", () => {
  const { site, barn, inject } = drillSite();
  const repairs = [inject("memory short"), inject("battery empty")];
  expect([barn.resources, site.boards.fridge.batteryPercent]).toEqual([{ ...IDLE, memoryFreeBytes: 2e7 }, 7]);
  for (const repair of repairs) repair();
  expect([barn.resources, site.boards.fridge.batteryPercent]).toEqual([IDLE, 100]);
});
