// @module-tag slow
/** Computed values, and alert rules over several values, on a simulated gateway or site. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../../../host/config/load.ts";
import type { Overrides } from "../../../../../host/config/overrides.ts";
import { PlainSource } from "../../../../../host/gateway/devices/plain/plain-source.ts";
import { ruleDecoder } from "../../../../../host/gateway/devices/plain/rule.ts";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";
import { openedPlain } from "../../../../support/gateway/plain-world.ts";
import { byTier } from "../../../../support/tier.ts";

const TOTAL = { name: "total", formula: 'sum(tag("meter").power)' };
const ENERGY = {
  name: "energy",
  device: "one",
  formula: "power",
  integrateOver: "hours",
  unit: "W.h",
} as const;

async function rig(settings: Overrides, nodes = 1) {
  const site = new AutomatedSite({}, nodes);
  const [one, two] = ["one", "two"].map((id) => site.board(id, { metrics: [{ name: "power", unit: "W" }] }));
  if (one === undefined || two === undefined) throw new Error("The boards are missing.");
  /** A board whose power is undefined sends nothing. */
  const power: { one?: number | undefined; two?: number | undefined } = { one: 100, two: 20 };
  await site.open();
  for (const id of ["one", "two"])
    await site.settle(Promise.resolve(site.ownerOf(id)?.gateway.note(id, { tags: ["meter"] })));
  site.world.every(10_000, () => {
    if (power.one !== undefined) one.telemetry([power.one]);
    if (power.two !== undefined) two.telemetry([power.two]);
  });
  await Promise.all([Object.keys(settings).length > 0 && site.configure(settings), site.pass(61)]);
  const points = (device: string, metric: string) =>
    site.gateway.history({
      device,
      metric,
      fromMs: 0,
      toMs: site.world.nowMs + 1e8,
      limit: 10_000,
      resolution: "raw",
    });
  const values = (device: string, metric: string) => points(device, metric).map(({ value }) => value);
  const newest = (device: string, metric: string) =>
    site.gateway.device(device)?.metrics.find(({ name }) => name === metric);
  return { site, one, two, power, points, values, newest };
}

test("a computed metric belongs to its device, and has history, alerts and forwarding", async () => {
  const computed = [
    { name: "double", tag: "meter", formula: "true_power * 2" },
    { name: "true-power", tag: "meter", formula: "power", offset: -0.5 },
  ];
  const { site, points, newest } = await rig({
    computed,
    "alerts.rules": [{ name: "high", metric: "double", above: 150 }],
  });
  const forwarded: unknown[] = [];
  site.onForwarded = (_topic, payload) =>
    forwarded.push(...(JSON.parse(new TextDecoder().decode(payload)).readings ?? []));
  site.file.forward = { url: "mqtt://receiver.invalid", kinds: ["telemetry"] };
  site.cutPower(100);
  await site.pass(200);
  expect(newest("two", "true-power")).toMatchObject({ value: 19.5, unit: "W" });
  expect(points("one", "double").map(({ timeMs }) => timeMs)).toEqual(
    points("one", "power").map(({ timeMs }) => timeMs),
  );
  expect(site.openAlerts()).toEqual(["THRESHOLD double of one is 199, above 150 (high)"]);
  expect(forwarded.length).toBe(6 * points("one", "power").length);
});

test("a stale input makes a sum unknown, and never smaller", async () => {
  const { site, power, values, newest } = await rig({
    computed: [
      { ...TOTAL, maxAgeSeconds: 30 },
      { name: "own", device: "two", formula: "power", maxAgeSeconds: 30 },
    ],
  });
  const { lastSeenMs } = site.gateway.device("two") ?? {};
  power.two = undefined;
  await site.pass(50);
  expect(site.gateway.device("two")?.lastSeenMs).toBe(lastSeenMs);
  await site.pass(150);
  expect([newest("computed", "total")?.value, newest("two", "own")?.value]).toEqual([Number.NaN, Number.NaN]);
  power.two = 30;
  await site.pass(30);
  expect(new Set(values("computed", "total").filter(Number.isFinite))).toEqual(new Set([120, 130]));
});

test.each(byTier({ short: [1], hunt: [1, 3] }))(
  "a backlog and a kill leave the same sums as a calm run on %d nodes",
  async (nodes) => {
    const play = async (hasFaults: boolean) => {
      const { site, two, power, points } = await rig({ computed: [TOTAL] }, nodes);
      if (hasFaults) two.disconnect();
      for (let round = 0; round < 50; round += 1) {
        power.two = round;
        if (hasFaults && round === 20) two.connect();
        if (hasFaults && round === 30) site.cutPower(40, site.ownerOf("computed"));
        await site.pass(10);
      }
      expect(site.openAlerts()).toEqual([]);
      return points("computed", "total")
        .filter(({ value }) => Number.isFinite(value))
        .map(({ timeMs, value }) => `${Math.round(timeMs / 1000)} ${value}`);
    };
    const calm = await play(false);
    expect(calm.length).toBeGreaterThan(50);
    expect(await play(true)).toEqual(calm);
  },
);

test("late input corrects results that were stored already, and the energy", async () => {
  const { site, two, power, points, values } = await rig({
    computed: [TOTAL, { ...TOTAL, name: "joules", integrateOver: "seconds" }],
  });
  power.two = undefined;
  // Nobody can expect the next reading of a device without a period.
  two.telemetry([20]);
  await site.pass(10);
  two.disconnect();
  two.telemetry([50]);
  const changedMs = site.world.nowMs;
  await site.pass(100);
  two.connect();
  await site.pass(30);
  const bySecond = new Map(
    points("computed", "total").map(({ timeMs, value }) => [timeMs - (timeMs % 1000), value]),
  );
  for (const [timeMs, value] of bySecond) expect(value).toBe(timeMs < changedMs ? 120 : 150);
  const [first, ...rest] = points("computed", "joules");
  const truth =
    (120 * (changedMs - (first?.timeMs ?? 0)) + 150 * ((rest.at(-1)?.timeMs ?? 0) - changedMs)) / 1000;
  expect((values("computed", "joules").at(-1) ?? 0) - (first?.value ?? 0)).toBeCloseTo(truth, 0);
});

test("power adds up to energy through a power cut and a step of the clock", async () => {
  const { site, values, newest } = await rig({ computed: [ENERGY] });
  site.stepClocks(3_600_000);
  await site.pass(600);
  site.cutPower(600);
  await site.pass(2950);
  expect(newest("one", "energy")).toMatchObject({ value: expect.closeTo(100, 2), kind: "counter" });
  expect(values("one", "energy")).toEqual(values("one", "energy").toSorted((a, b) => a - b));
});

test("an integral becomes a total when its power is negative, and stays one", async () => {
  const { site, power, newest } = await rig({ computed: [ENERGY] });
  const kinds = [newest("one", "energy")?.kind];
  for (const watts of [-300, 500]) {
    power.one = watts;
    await site.pass(60);
    kinds.push(newest("one", "energy")?.kind);
  }
  expect(kinds).toEqual(["counter", "total", "total"]);
});

test("moving windows agree with a direct calculation, also after a restart", async () => {
  const kinds = ["movingMean", "movingMin", "movingMax", "change"];
  const { site, power, values } = await rig({
    computed: kinds.map((kind) => ({
      name: kind.toLowerCase(),
      device: "one",
      formula: `${kind}(power, "95s")`,
    })),
  });
  for (let round = 0; round < 100; round += 1) {
    power.one = site.random.below(1000);
    if (round === 50) site.cutPower(1);
    await site.pass(10);
    const all = values("one", "power").slice(-11);
    const [oldest = 0, last = 0] = [all[0], all[10]];
    const mean = (all.reduce((a, b) => a + b) - last - oldest / 2) / 9.5;
    if (round > 10)
      expect(kinds.map((kind) => values("one", kind.toLowerCase()).at(-1))).toEqual([
        expect.closeTo(mean, 0),
        Math.min(...all),
        Math.max(...all),
        last - oldest,
      ]);
  }
});

test("a computed state follows its inputs, and its device goes and comes with the setting", async () => {
  const computed = [
    { name: "busy", state: "busy", formula: 'max(tag("meter").power) > 150', maxAgeSeconds: 60 },
  ];
  const { site, power } = await rig({ computed });
  const after = async (seconds: number) => {
    await site.pass(seconds);
    return site.gateway.devices().find(({ id }) => id === "computed")?.reported?.busy;
  };
  expect(await after(0)).toBe(false);
  power.two = 200;
  expect(await after(10)).toBe(true);
  await site.configure({ computed: [] });
  expect(await after(20)).toBeUndefined();
  await site.configure({ computed });
  expect(await after(30)).toBe(true);
  power.two = undefined;
  expect(await after(80)).toBeUndefined();
});

test("a computed value never mixes with one that the device reports", async () => {
  const { site, values } = await rig({
    computed: [{ name: "power", device: "one", formula: 'device("two").power' }],
  });
  await site.pass(700);
  expect(new Set(values("one", "power"))).toEqual(new Set([100]));
  expect(site.openAlerts()).toEqual(["RULE_IDLE The computed value power cannot work"]);
});

test.each([{ metric: "power", above: 10, unless: "defrosting" }, { when: "power > 10 && !defrosting" }])(
  "the rule %j judges each device of its tag, and a restart does not reset it",
  async (condition) => {
    const { site, one, two } = await rig({});
    const rule = { tag: "meter", forSeconds: 1200, ...condition };
    for (const board of [one, two]) report(board, { defrosting: true });
    await site.configure({ "alerts.rules": [{ name: "warm", ...rule }] });
    await site.pass(1500);
    report(one, { defrosting: false });
    await site.pass(600);
    site.cutPower(5);
    await site.pass(590);
    expect(site.openAlerts()).toEqual([]);
    await site.pass(60);
    expect(site.phoneLines()).toEqual([expect.stringMatching(/^firing .*one .*100.*\(warm\)$/)]);
    expect(await site.settle(site.gateway.previewRule(rule))).toMatchObject({ devices: 2, count: 1 });
    report(one, { defrosting: true });
    await site.pass(330);
    expect(site.openAlerts()).toEqual([]);
  },
);

test("a missing value does not excuse a breach, and a rule that it blinds raises an alert", async () => {
  const rules = [
    { name: "a", metric: "power", above: 50, unless: "defrosting" },
    { name: "b", tag: "meter", when: "power > 50 && !defrosting" },
  ];
  const { site, two } = await rig({ "alerts.rules": rules });
  report(two, { defrosting: false });
  await site.pass(700);
  expect(site.openAlerts()).toEqual([
    "VALUE_UNKNOWN The alert rule b has no result for one",
    "THRESHOLD power of one is 100 W, above 50 W (a)",
  ]);
});

test("a rule about the whole site reports a breach in a backlog as past", async () => {
  const { site, two, power } = await rig({
    "alerts.rules": [{ name: "load", when: `${TOTAL.formula} > 200` }],
  });
  two.disconnect();
  for (const watts of [500, 20]) {
    power.two = watts;
    await site.pass(300);
  }
  two.connect();
  await site.pass(60);
  expect(site.phoneLines().filter((line) => line.includes("load"))).toEqual([
    expect.stringMatching(/^resolved The site met the condition .* for 5 min/),
  ]);
});

test("a tag with many devices is evaluated in steps, for all three uses", async () => {
  const when = `${TOTAL.formula} > 100`;
  const site = new AutomatedSite({
    computed: [TOTAL],
    "alerts.rules": [{ name: "load", when }],
    automations: [{ name: "a", when, steps: [{ notify: "High" }] }],
  });
  const boards = Array.from({ length: 70 }, (_, at) =>
    site.board(`m${at}`, { metrics: [{ name: "power", unit: "W" }] }),
  );
  await site.open();
  await site.settle(Promise.all(boards.map((_, at) => site.gateway.note(`m${at}`, { tags: ["meter"] }))));
  await site.pass(10.3);
  for (const board of boards) board.telemetry([2]);
  await site.pass(1.5);
  expect(site.phoneLines()).toEqual(["firing High"]);
  await site.pass(80);
  expect(site.gateway.device("computed")?.metrics).toMatchObject([{ value: 140 }]);
  expect(site.openAlerts().join()).toContain("is 140 (load)");
});

test("a decoding rule adds its offset after its scale", async () => {
  const fields = [{ path: "t", metric: "temperature", scale: 0.1, offset: -0.5 }];
  const { plain } = loadConfig(
    JSON.stringify({ plain: { rules: [{ family: "probe", topic: "probes/{device}", fields }] } }),
    "t.yaml",
  );
  const { say, metrics } = await openedPlain(() => [new PlainSource([ruleDecoder(plain)])]);
  await say("probes/a", { t: 215 });
  expect(metrics("probe-a").temperature?.[0]).toBe(21);
});
