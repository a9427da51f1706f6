/** A board goes on reporting the last values of its stopped app. Nothing behind ingest may take them for live ones. */

import { expect, test } from "vitest";
import { PresentValues } from "../../../../host/gateway/control/expressions/present-values.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { parseRow } from "../../../../host/gateway/data/state/upgrade-row.ts";
import { EdgeNode } from "../../../../host/gateway/services/sparkplug/edge-node.ts";
import type { Rule } from "../../../../host/model/alerts/settings.ts";
import { encodeMessage } from "../../../../protocols/message.ts";
import type { Hello, Message, Shadow } from "../../../../protocols/messages.generated.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { alertRig } from "../../../support/gateway/alert-rig.ts";
import { SITE } from "../../../support/gateway/gateway-world.ts";

const STOPPED = { stopped: ERRORS.APP_ISOLATED.number };
const LIVE = { level: 250, pump: true, fan: false };
const SAFE = { pump: false, fan: true };
/** The level has the unit cm. The pump is a switch whose safe state is off, and that of the fan is on. */
const UNIT = [4, 2, 0x63, 0x6d];
const SWITCHES = [0x1b, 4, 1, 0, 2, 16];

async function start(described: readonly number[], rules: readonly Rule[] = []) {
  const { world, open } = await alertRig({ rules });
  let session = 0;
  const send = async (message: Message): Promise<void> => {
    world.broker
      .connect({ clientId: "lift" })
      .publish(`tardi/${SITE}/lift/up`, encodeMessage(message), { qos: 1 });
    await world.clock.advance(3000);
  };
  const greet = (more: Partial<Hello> = {}) =>
    send({
      kind: "hello",
      major: 1,
      minor: 19,
      boot: 1,
      session: ++session,
      uptimeUs: Math.round(world.clock.monotonicMs() * 1000),
      oldestBoot: more.boot ?? 1,
      oldestSeq: 1,
      board: "pico",
      app: "lift",
      version: "1.0.0",
      reason: 0,
      capabilities: 8,
      metrics: [],
      commands: [],
      ...more,
    });
  const entries = Object.entries(LIVE).map(([key, value]) => ({ key, value }));
  const report: Shadow = {
    kind: "shadow",
    role: 1,
    version: 0,
    entries,
    descriptions: Uint8Array.from(described),
  };
  await greet();
  await send(report);
  const shown = () => world.gateway.shadow("lift").reported;
  expect(shown()).toEqual(LIVE);
  return { world, open, greet, send, report, shown };
}

test.each([
  { app: "an app that names its switches", described: [...UNIT, ...SWITCHES], left: SAFE },
  { app: "an app of 0.6.0", described: UNIT, left: {} },
])(
  "$app has no live states while it is stopped, also after the gateway's restart",
  async ({ described, left }) => {
    const { world, greet, send, report, shown } = await start(described);
    await greet(STOPPED);
    expect(shown()).toEqual(left);
    await send(report);
    expect(world.json(`tardi/${SITE}/lift`).stopped).toBe("APP_ISOLATED");
    expect(world.json(`tardi/${SITE}/lift`).reported).toEqual(left);
    expect(world.gateway.deviceHealth("lift").ready).toBe(false);

    await world.crash("kill");
    expect(shown()).toEqual(left);
    // This report comes before the new process has had a hello.
    await send(report);
    expect(shown()).toEqual(left);
    expect(world.gateway.device("lift")?.states?.[0]).toMatchObject({ name: "level", unit: "cm" });
    const query = { device: "lift", state: "level", fromMs: 0, toMs: world.clock.wallMs(), limit: 9 };
    expect(world.gateway.stateHistory(query).changes.map(({ value }) => value)).toEqual([250, null]);

    await greet();
    await send(report);
    expect(shown()).toEqual(LIVE);
    expect(world.json(`tardi/${SITE}/lift`).stopped).toBeUndefined();
  },
);

test.each([
  { version: "1.0.0", left: SAFE },
  { version: "2.0.0", left: {} },
])(
  "a board that does not start version $version shows only the switches known of that",
  async ({ version, left }) => {
    const { greet, send, shown } = await start(SWITCHES);
    for (const boot of [7, 8]) {
      await greet({ ...STOPPED, boot, version });
      await send({ kind: "shadow", role: 1, version: 0, entries: [] });
      expect(shown()).toEqual(left);
    }
  },
);

test("rules see the switches in their safe states, and neither begin nor end an alert by another state", async () => {
  const rules = [
    { name: "pumping", when: "pump" },
    { name: "venting", state: "fan", equals: true },
    { name: "high", state: "level", above: 200 },
    { name: "full", when: "level > 200" },
    { name: "long high", state: "level", above: 200, forSeconds: 100 },
    { name: "long full", when: "level > 200", forSeconds: 100 },
    { name: "unread", when: "fan && !known(level)" },
  ].map((rule) => ({ device: "lift", forSeconds: 0, ...rule }));
  const { greet, send, report, open } = await start([...UNIT, ...SWITCHES], rules);
  const breached = () =>
    rules
      .map(({ name }) => name)
      .filter((name) => open().some(({ summary }) => summary?.endsWith(`(${name})`)));
  for (let round = 0; round < 10; round += 1) await send(report);
  expect(breached()).toEqual(["pumping", "high", "full"]);
  await greet(STOPPED);
  for (let round = 0; round < 100; round += 1) await send(report);
  expect(breached()).toEqual(["venting", "high", "full", "unread"]);
});

test("a row that an earlier version has saved loses the states of its stopped app", () => {
  const saved = { ...newRow("lift"), reported: { version: 0, entries: LIVE } };
  expect(parseRow(JSON.stringify(saved)).reported.entries).toEqual(LIVE);
  expect(parseRow(JSON.stringify({ ...saved, ...STOPPED })).reported.entries).toEqual({});
});

test("control does not fall back to the row, which a full disk has left with the earlier states", () => {
  const row = { ...newRow("lift"), reported: { version: 0, entries: LIVE } };
  const present = new PresentValues({ row: () => row } as never, undefined as never);
  present.heard("lift", SAFE, { isWhole: true });
  present.setStopped("lift", true);
  expect(["pump", "level"].map((name) => present.read({ row, subject: "state", name }, 0))).toEqual([
    false,
    undefined,
  ]);
});

test("a Sparkplug host gets null for the unknown states once, and their values after the restart", () => {
  const node = new EdgeNode();
  const device = { id: "lift", board: "pico", app: "lift", version: "1.0.0", metrics: [] };
  const sent = (timeMs: number, reported: Record<string, boolean>, more = {}) =>
    [...node.states({ ...device, reported, ...more }, { entries: reported, timeMs }, timeMs)].flatMap(
      ({ payload }) => payload.metrics,
    );
  sent(1, { pump: true });
  expect(sent(2, {}, { stopped: "APP_ISOLATED" })).toMatchObject([{ isNull: true }]);
  expect(sent(3, {}, { stopped: "APP_ISOLATED" })).toEqual([]);
  expect(sent(4, { pump: true })).toMatchObject([{ booleanValue: true }]);
});
