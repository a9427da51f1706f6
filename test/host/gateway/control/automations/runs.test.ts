/** What automations do on a simulated gateway or site, one guarantee at a time. */
import { expect, test } from "vitest";
import type { Store } from "../../../../../host/cluster/records/store.ts";
import { OFF, ON, rig, WATER } from "../../../../support/automations/dose-rig.ts";

test("a condition starts one run, also across restarts and edits, until it has been false", async () => {
  const { site, automation, seen, wet, runs, problems } = await rig({});
  await wet(true, true);
  site.cutPower(1);
  await site.pass(60);
  await site.configure({ automations: [{ ...automation, when: "wet == true" }] });
  await site.pass(60);
  expect(seen.doses).toBe(1);
  await wet(false, true);
  expect([seen.doses, problems()]).toEqual([2, ""]);
  expect(await runs()).toMatchObject(
    [2, 1].map((number) => ({ number, outcome: "done", values: { wet: true } })),
  );
  expect(site.audit.slice(0, 2)).toMatchObject(
    ["start", "end"].map((what) => ({ who: "automation a", action: `automation ${what}` })),
  );
});

test("a command runs once if the coordinator and the board's owner die before the answer", async () => {
  const { site, seen, wet, runs } = await rig({}, 3);
  seen.onDose = () => {
    for (const node of [site.node, site.ownerOf("pump")]) site.cutPower(50, node);
  };
  await wet(true);
  await site.pass(80);
  expect([seen.doses, (await runs())[0]?.outcome]).toEqual([1, "done"]);
});

test("of two nodes that both believe to be the coordinator, only one acts", async () => {
  const { site, seen, wet } = await rig({}, 3);
  for (const node of site.nodes) site.deluded.add(node);
  await site.pass(20);
  await wet(true);
  await site.pass(40);
  expect(seen.doses).toBe(1);
});

test("a board that returns after its step was given up is not switched on", async () => {
  const { site, pump, wet, runs } = await rig({ steps: [ON], lateSeconds: 20 });
  pump.disconnect();
  await wet(true);
  await site.pass(100);
  pump.connect();
  await site.pass(20);
  expect([pump.reported.on, (await runs())[0]?.outcome]).toEqual([false, "failed"]);
});

test.each([{ when: "level > 5" }, { event: "press" }])(
  "a backlog switches nothing for %j, but fresh data does",
  async (trigger) => {
    const { site, sensor, seen, problems } = await rig(trigger);
    const send = (): void => {
      sensor.telemetry([9]);
      sensor.event("press");
    };
    sensor.disconnect();
    send();
    await site.pass(90);
    sensor.connect();
    await site.pass(20);
    site.cutPower(1);
    await site.pass(100);
    expect(seen.doses).toBe(0);
    expect(problems()).toContain("old data switches nothing");
    send();
    await site.pass(1);
    expect(seen.doses).toBe(1);
  },
);

test("pausing or removing an automation ends its run safely", async () => {
  const { site, pump, wet, runs } = await rig({ steps: WATER });
  await wet(true);
  await site.settle(site.request("automation/pause", { name: "a", isPaused: true }));
  site.cutPower(1);
  await site.pass(20);
  await wet(false, true, false);
  expect([pump.reported.on, await runs()]).toMatchObject([false, [{ outcome: "cancelled" }]]);
  await site.settle(site.request("automation/pause", { name: "a", isPaused: false }));
  await wet(true);
  expect(pump.reported.on).toBe(true);
  site.cutPower(1);
  site.file.automations = [];
  await site.pass(20);
  expect(pump.reported.on).toBe(false);
});

test("a pause that leaves the pump on raises an alert", async () => {
  const { site, wet, problems } = await rig({ steps: WATER.with(2, { ...OFF, always: false }) });
  await wet(true);
  await site.settle(site.request("automation/pause", { name: "a", isPaused: true }));
  expect(problems()).toContain("step 3 (set on to false on pump) was skipped");
});

test("a message is not published again if its node dies just after it", { tags: "slow" }, async () => {
  const { site, wet, problems } = await rig({ steps: [{ publish: "siren" }] }, 3);
  let count = 0;
  // The siren listens at another node, so that it would also get a repetition.
  site.addMqttDevice("siren", {
    subscribe: "siren",
    onMessage: () => count++,
    nodes: site.nodes.filter((node) => node !== site.node),
  });
  const store = site.stores.get(site.node) as Store;
  site.onPublished = (topic) => {
    if (topic !== "siren") return;
    // The message leaves the node, but the node's next write does not.
    store.swap = () => new Promise(() => undefined);
    site.world.after(10, () => site.cutPower(100));
  };
  await site.pass(2);
  await wet(true);
  await site.pass(30);
  expect([count, problems()]).toEqual([1, expect.stringContaining("may or may not have been published")]);
});

test.each([
  ["skip", false, ["skipped", "done"]],
  ["ignore", false, ["done"]],
  ["restart", true, ["running", "cancelled"]],
] as const)("a trigger during a run with whileRunning: %s", async (whileRunning, isOn, outcomes) => {
  const { site, pump, wet, runs } = await rig({ steps: [ON, { waitSeconds: 60 }, OFF], whileRunning });
  await wet(true);
  await site.pass(30);
  await wet(false, true);
  await site.pass(40);
  expect([pump.reported.on, (await runs()).map(({ outcome }) => outcome)]).toEqual([isOn, outcomes]);
});

test("a run waits for a condition, fills in values, and fails at the timeout", async () => {
  const steps = [
    { waitUntil: "level > 5", timeoutSeconds: 60 },
    { set: { goal: "{{ level * 2 }}" } },
    { notify: "It is {{ level }}" },
  ];
  const { site, sensor, wet, problems } = await rig({ tag: "tank", steps });
  await site.settle(site.gateway.note("sensor", { tags: ["tank"] }));
  await site.pass(10);
  await wet(true);
  await site.pass(70);
  expect(problems()).toContain("was not met within");
  await wet(false, true);
  sensor.telemetry([7]);
  await site.pass(2);
  expect([sensor.reported.goal, site.phoneLines().at(-1)]).toEqual([14, "firing It is 7"]);
});

test("a third-party plug gets its state until it confirms, and no desired value undoes that", async () => {
  const { site, wet, runs } = await rig({ steps: [{ device: "tasmota-plug", set: { power: "off" } }] });
  const got: string[] = [];
  const plug = site.addMqttDevice("plug", {
    subscribe: "cmnd/plug/#",
    onMessage: (_topic, payload) => {
      if (got.push(new TextDecoder().decode(payload)) !== 2)
        plug.publish("stat/plug/RESULT", { POWER: got.at(-1) });
    },
  });
  await site.pass(1);
  plug.publish("stat/plug/RESULT", '{"POWER":"ON"}');
  await site.pass(1);
  await site.settle(site.gateway.setDesired("tasmota-plug", { power: true }));
  await wet(true);
  await site.pass(20);
  site.cutPower(1);
  await site.pass(10);
  expect(plug.publish("stat/plug/RESULT", '{"POWER":"OFF"}')).toBe(true);
  await site.pass(20);
  expect([got, (await runs())[0]?.outcome]).toEqual([["ON", "OFF", "OFF"], "done"]);
});

test.each([
  ["tasmota-plug", "power", "stat/plug/RESULT", "cmnd/plug/#", '{"POWER":"ON"}'],
  ["zigbee2mqtt-plug", "state", "zigbee2mqtt/plug", "zigbee2mqtt/plug/set/#", '{"state":"ON"}'],
])(
  "%s is switched although it has been quiet since the gateway's start",
  async (device, state, up, down, on) => {
    const { site, wet, runs } = await rig({ steps: [{ device, set: { [state]: false } }] });
    const got: string[] = [];
    const plug = site.addMqttDevice("plug", {
      subscribe: down,
      onMessage: (_topic, payload) => {
        got.push(new TextDecoder().decode(payload));
        plug.publish(up, on.replace("ON", "OFF"));
      },
    });
    await site.pass(1);
    plug.publish("tele/plug/LWT", "Online", { retain: true });
    plug.publish(up, on);
    await site.pass(1);
    site.cutPower(1);
    await site.pass(20);
    await wet(true);
    expect([got, (await runs())[0]?.outcome]).toEqual([[expect.stringContaining("OFF")], "done"]);
  },
);

test("old states of a third-party device switch nothing", async () => {
  const { site, seen, problems } = await rig({ device: "zigbee2mqtt-floor", when: "water_leak" });
  const bridge = site.addMqttDevice("zigbee2mqtt");
  await site.pass(1);
  const say = async (water_leak: boolean, agoMs: number): Promise<void> => {
    const last_seen = new Date(site.world.nowMs - agoMs).toISOString();
    bridge.publish("zigbee2mqtt/floor", JSON.stringify({ water_leak, last_seen }));
    await site.pass(1);
  };
  await say(false, 0);
  await site.pass(600);
  await say(true, 400_000);
  await say(false, 0);
  expect([seen.doses, problems()]).toEqual([0, expect.stringContaining("a run was skipped")]);
  await say(true, 0);
  expect(seen.doses).toBe(1);
});
