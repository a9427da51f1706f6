// @module-tag slow
/** Rules see all values of a payload or none, whatever its QoS and the order of its keys. */
import { expect, test } from "vitest";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { readAgain } from "../../../../../host/gateway/services/forwarding/resend.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { AutomatedSite } from "../../../../support/automations/site.ts";
import { byTier, seedsByTier } from "../../../../support/tier.ts";

/** The sensor always sends one number as two readings and as a state. */
const TORN = "light != copy || light != code";
const fields = [
  { path: "at", time: true },
  { path: "motion", state: "motion" },
  { path: "code", state: "code" },
  { path: "press", event: "press" },
  { path: "*", metric: "{1}" },
];
const automation = (name: string, trigger: object) => ({
  name,
  tag: "hall",
  ...trigger,
  steps: [{ publish: `out/${name}` }],
});
const SETTINGS = {
  "plain.rules": [{ family: "hall", topic: "hall/{device}", fields }],
  "alerts.rules": [{ name: "torn", tag: "hall", when: TORN, forSeconds: 0 }],
  automations: [
    automation("torn", { when: TORN }),
    automation("dark", { when: "motion", onlyIf: "light < 20" }),
    automation("both", { when: "motion && copy < 20" }),
    automation("press", { event: "press", onlyIf: "code < 20" }),
  ],
};

const CASES = seedsByTier({ short: 2, hunt: 40 }).map((seed) => ({ seed, nodes: seed % 4 === 0 ? 3 : 1 }));

test.each(CASES)("seed $seed on $nodes nodes gives each payload one verdict", async ({ seed, nodes }) => {
  const random = seededRandom(seed);
  const site = await new AutomatedSite(SETTINGS, nodes).open();
  const sensor = site.addMqttDevice("sensor");
  let runs: string[] = [];
  site.onPublished = (topic) => topic.startsWith("out/") && runs.push(topic.slice(4));
  // With 40 more readings, a payload takes two records. Every other sensor's clock is behind.
  const others = Array.from({ length: seed % 3 === 0 ? 0 : 40 }, (_, at) => [`other${at}`, at]);
  const behindMs = seed % 2 === 0 ? 8000 : 0;
  const send = (qos: 0 | 1, light: number, more: object) => {
    const values = { at: site.world.clock.wallMs() - behindMs, light, copy: light, code: light, ...more };
    const entries = [...Object.entries(values), ...others]
      .map((entry) => ({ entry, order: random.unit() }))
      .sort((a, b) => a.order - b.order);
    const payload = JSON.stringify(Object.fromEntries(entries.map(({ entry }) => entry)));
    expect(sensor.send(`hall/qos${qos}`, Buffer.from(payload), { qos })).toBe(true);
  };
  await site.pass(2);
  for (const qos of [0, 1] as const) {
    send(qos, 300, { motion: false, press: "first" });
    await site.pass(5);
    await site.settle(site.gateway.note(`hall-qos${qos}`, { tags: ["hall"] }));
  }
  await site.pass(30);

  let last = { light: 300, motion: false };
  const seen = new Set<string>();
  for (let count = 0; count < 40; count += 1) {
    const light = random.u32() % 40;
    const motion = random.unit() < 0.5;
    const isPressed = random.unit() < 0.4;
    const meant = {
      both: motion && !(last.motion && last.light < 20),
      dark: motion && !last.motion,
      press: isPressed,
    };
    const expected = Object.entries(meant).flatMap(([name, isDue]) => (isDue && light < 20 ? name : []));
    for (const qos of [0, 1] as const) {
      runs = [];
      send(qos, light, { motion, ...(isPressed && { press: "short" }) });
      await site.pass(1 + random.unit());
      expect(runs.sort(), `payload ${count} at QoS ${qos}`).toEqual(expected);
    }
    for (const name of expected) seen.add(name);
    last = { light, motion };
  }
  expect(seen.size).toBeGreaterThan(1);

  // A burst fills the adapter's window.
  runs = [];
  for (let light = 100; light < 160; light += 1) {
    for (const qos of [0, 1] as const) send(qos, light, { motion: false });
    if (random.unit() < 0.1) await site.pass(0.002);
  }
  await site.pass(30);
  expect(runs).toEqual([]);
  expect(site.gateway.alerts().filter(({ id }) => id.includes("torn"))).toEqual([]);
  const replay = (when: string) =>
    site.settle(site.gateway.previewRule({ tag: "hall", when, forSeconds: 0 }));
  expect(await replay(TORN)).toMatchObject({ checked: 2, count: 0 });
  expect(await replay("light == 159 && code == 159")).toMatchObject({ count: 2 });
});

test.each(byTier<readonly (0 | 1)[]>({ short: [1], hunt: [0, 1] }))(
  "no rule sees half of a payload of QoS %i that enters at another node",
  async (qos) => {
    const automations = [automation("torn", { when: TORN }), automation("last", { when: "code == 12" })];
    const site = await new AutomatedSite({ "plain.rules": SETTINGS["plain.rules"], automations }, 3).open();
    const sensor = site.addMqttDevice("sensor");
    const runs: string[] = [];
    site.onPublished = (topic) => topic.startsWith("out/") && runs.push(topic);
    // Each node owns some of them.
    const names = Array.from({ length: 45 }, (_, at) => `s${at}`);
    const send = (light: number): void => {
      const payload = Buffer.from(
        JSON.stringify({ light, copy: light, code: light, motion: "x".repeat(200) }),
      );
      for (const name of names) expect(sensor.send(`hall/${name}`, payload, { qos })).toBe(true);
    };
    await site.pass(2);
    send(0);
    await site.pass(10);
    const notes = names.map((name) =>
      site.request("device/note", { device: `hall-${name}`, tags: ["hall"] }),
    );
    await site.settle(Promise.all(notes));
    await site.pass(30);
    for (const [at, seconds] of [5, 0, 0.002, 0.02, 0.3, 0.99, 1, 1.01, 0.5, 2, 0, 20].entries()) {
      send(at + 1);
      await site.pass(seconds);
    }
    expect(runs).toEqual(names.map(() => "out/last"));
    const span = { state: "code", fromMs: 0, toMs: 2e12, limit: 99 };
    for (const name of names) {
      const { changes } = site.gateway.stateHistory({ ...span, device: `hall-${name}` });
      expect(changes.map(({ value }) => value)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
    }
  },
);

test("a slow clock does not shorten the time for which a state must hold", async () => {
  const lasting = { device: "hall-slow", forSeconds: 40 };
  const site = await new AutomatedSite({
    ...SETTINGS,
    "alerts.rules": [
      { name: "plain", state: "motion", equals: true, ...lasting },
      { name: "combined", when: "motion", ...lasting },
    ],
    automations: [{ name: "run", when: "motion", ...lasting, steps: [{ notify: "run" }] }],
  }).open();
  const sensor = site.addMqttDevice("sensor");
  await site.pass(2);
  const alertsAfter = async (motion: boolean, seconds: number) => {
    sensor.publish("hall/slow", { at: site.world.clock.wallMs() - 45_000, light: 1, motion });
    await site.pass(seconds);
    return site.gateway
      .alerts()
      .map(({ rule, summary }) => rule ?? summary)
      .sort();
  };
  await alertsAfter(false, 200);
  await alertsAfter(true, 30);
  expect(await alertsAfter(false, 100)).toEqual([]);
  expect(await alertsAfter(true, 60)).toEqual(["combined", "plain", "run"]);
});

async function timedSensor() {
  const site = await new AutomatedSite({ "plain.rules": SETTINGS["plain.rules"] }).open();
  const sensor = site.addMqttDevice("sensor");
  await site.pass(2);
  const span = { device: "hall-a", fromMs: 0, toMs: 2e12, limit: 9 };
  return {
    site,
    send: async (at: number, motion: boolean) => {
      sensor.publish("hall/a", { at, light: 1, motion });
      await site.pass(20);
    },
    states: () => site.gateway.stateHistory({ ...span, state: "motion" }).changes,
    readings: () => site.gateway.history({ ...span, metric: "light", resolution: "raw" }),
  };
}

test("correcting a clock that was ahead moves neither the readings nor the states of a timed payload", async () => {
  const { site, send, states, readings } = await timedSensor();
  const trueMs = site.world.clock.wallMs() - 3_600_000;
  await send(trueMs, true);
  site.stepClocks(-3_600_000);
  await site.pass(20);
  expect([states()[0]?.timeMs, readings()[0]?.timeMs]).toEqual([trueMs, trueMs]);
});

test("states keep their order if the device has shared the gateway's wrong clock", async () => {
  const { site, send, states } = await timedSensor();
  await send(site.world.clock.wallMs() - 5000, true);
  site.stepClocks(-3_600_000);
  await site.pass(20);
  await send(site.world.clock.wallMs() - 3_605_000, false);
  await site.pass(3700);
  expect(states().map(({ value }) => value)).toEqual([true, false]);
});

test("a resend by time has the states of each payload whose readings it has", async () => {
  const { site, send } = await timedSensor();
  const fromMs = site.world.clock.wallMs();
  await send(fromMs - 45_000, true);
  const host = site.node.host as GatewayHost;
  const typesSince = async (sinceMs: number) => {
    const { messages } = await readAgain(host, { offset: 0, last: host.projection.applied, fromMs: sinceMs });
    return messages.map(({ type }) => type);
  };
  expect(await typesSince(fromMs)).toEqual(["telemetry", "state"]);
  expect(await typesSince(fromMs + 10_000)).toEqual([]);
});
