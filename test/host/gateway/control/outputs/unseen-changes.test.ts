// @module-tag slow
/** Somebody changes an output while the gateway is down or its reports are lost. */
import { expect, test, vi } from "vitest";
import type { Overrides } from "../../../../../host/config/overrides.ts";
import type { Reconciler } from "../../../../../host/gateway/control/outputs/reconciler.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { AutomatedSite } from "../../../../support/automations/site.ts";
import { OFF, ON, PLUG, rig, whenWet } from "../../../../support/outputs/plug-rig.ts";
import { DEVICE_SETTINGS, POLL_MS } from "../../../../support/outputs/settings.ts";

const LAMP = "zigbee2mqtt-lamp";
const ALWAYS = { name: "always", while: "true" };
const VALVES = {
  "plain.rules": [{ family: "z", topic: "z/{device}/state", fields: [{ path: "open", state: "open" }] }],
  "plain.controls": [{ family: "z", state: "open", topic: "z/{device}/set", on: "1", off: "0" }],
};

/** The lamp reports only after a write. */
async function lamp(settings: Overrides) {
  const site = new AutomatedSite(settings);
  const state = { state: "OFF", brightness: 20 };
  const writes: object[] = [];
  const bridge = site.addMqttDevice("bridge", {
    hasBattery: true,
    subscribe: "zigbee2mqtt/lamp/set",
    onMessage: (_topic, payload) => {
      writes.push(JSON.parse(String(payload)));
      bridge.publish("zigbee2mqtt/lamp", Object.assign(state, writes.at(-1)));
    },
  });
  await site.open();
  bridge.publish("zigbee2mqtt/lamp", state);
  await site.pass(30);
  const changeUnseen = async (change: Partial<typeof state>) => {
    site.cutPower(20);
    await site.pass(10);
    Object.assign(state, change);
    writes.length = 0;
    await site.pass(70);
  };
  return { site, state, writes, changeUnseen };
}

test("an interlock is sent again after a restart of the gateway", async () => {
  const { site, state, writes, changeUnseen } = await lamp({
    interlocks: [{ ...ALWAYS, device: LAMP, state: "state" }],
  });
  await changeUnseen({ state: "ON" });
  expect(state.state).toBe("OFF");
  await site.pass(100);
  expect([writes, site.openAlerts()]).toEqual([[{ state: "OFF" }], []]);
});

test("an interlock is repeated every three minutes, which undoes a change whose report was lost", async () => {
  const { site, state, writes } = await lamp({ interlocks: [{ ...ALWAYS, device: LAMP, state: "state" }] });
  state.state = "ON";
  writes.length = 0;
  await site.pass(180);
  expect(state.state).toBe("OFF");
  await site.pass(720);
  expect([writes.length, site.openAlerts()]).toEqual([5, []]);
});

test("an alert names a relay that a repeated interlock finds stuck", async () => {
  const { site, state } = await lamp({ interlocks: [{ ...ALWAYS, device: LAMP, state: "state" }] });
  Object.defineProperty(state, "state", { get: () => "ON", set: () => undefined });
  await site.pass(270);
  expect(site.openAlerts()).toEqual([expect.stringContaining("OUTPUT_DIFFERS")]);
});

test.each([true, false])("a desired off is sent again only if it is enforced: %s", async (enforce) => {
  const { site, state, changeUnseen } = await lamp({});
  await site.settle(site.request("shadow/set", { device: LAMP, desired: { state: false }, enforce }));
  await changeUnseen({ state: "ON" });
  expect(state.state).toBe(enforce ? "OFF" : "ON");
});

test("an enforced level is not sent again, because it would switch the lamp on", async () => {
  const { site, writes, changeUnseen } = await lamp({});
  await site.settle(site.request("shadow/set", { device: LAMP, desired: { brightness: 90 }, enforce: true }));
  await changeUnseen({});
  await site.pass(900);
  expect([writes, site.openAlerts()]).toEqual([[], []]);
});

test.each([true, false])(
  "a missing board is named sooner after a start if it is held: %s",
  async (isHeld) => {
    const site = new AutomatedSite({
      interlocks: isHeld ? [{ ...ALWAYS, device: "pump", state: "running" }] : [],
    });
    await site.open();
    await site.addBoard("pump", "test/fixtures/judged-relay/app.ts");
    await site.pass(400);
    site.cutPower(30);
    site.inject("network outage", { at: "pump" });
    await site.pass(30 + 100);
    expect(site.openAlerts()).toEqual(isHeld ? ["DEVICE_SILENT pump is silent"] : []);
  },
);

test("a missing board is named sooner after a start if it should be on", async () => {
  const site = await new AutomatedSite({}).open();
  await site.addBoard("pump", "test/fixtures/judged-relay/app.ts");
  await site.pass(400);
  await site.settle(site.request("shadow/set", { device: "pump", desired: { running: true } }));
  await site.pass(5);
  site.cutPower(30);
  site.inject("network outage", { at: "pump" });
  await site.pass(30 + 100);
  expect(site.openAlerts()).toEqual(["DEVICE_SILENT pump is silent"]);
});

test("a change that a poll finds counts from the poll before", async () => {
  const site = await new AutomatedSite(DEVICE_SETTINGS).open();
  let coil = 0;
  site.addModbusDevice("drive", { read: () => [coil], write: () => undefined });
  await site.pass(60);
  await site.settle(site.request("shadow/set", { device: "drive", desired: { run: false } }));
  await site.pass(24);
  const changedMs = site.world.nowMs;
  coil = 1;
  await site.pass(20);
  const { by, atMs = 0 } = site.gateway.outputs("drive")[0]?.decision ?? {};
  expect([by, Math.ceil((changedMs - atMs) / POLL_MS)]).toEqual(["the device", 1]);
});

test.each([
  [58, "automation short"],
  [62, "the device"],
])("a polled change after %i s is ordered against the unsent end of a shared run", async (seconds, by) => {
  const run = (name: string, waitSeconds: number) => ({
    name,
    device: "room",
    when: "wet",
    steps: [
      { device: "drive", set: { run: true } },
      { waitSeconds },
      { device: "drive", set: { run: false } },
    ],
  });
  const { site, wet } = await rig({
    modbus: DEVICE_SETTINGS.modbus,
    automations: [run("short", 60), run("long", 600)],
  });
  const drive = { coil: 0, reads: 0 };
  site.addModbusDevice("drive", {
    read: () => {
      drive.reads += 1;
      return [drive.coil];
    },
    write: ({ values: [value] }) => {
      drive.coil = Number(value);
    },
  });
  await site.pass(60);
  // The short run ends halfway between two regular polls.
  for (drive.reads = 0; drive.reads === 0;) await site.pass(0.5);
  await site.pass(POLL_MS / 2000);
  await wet(true, seconds);
  expect(drive.coil).toBe(1);
  drive.coil = 0;
  await site.pass(15);
  expect(site.gateway.outputs("drive")[0]?.decision).toMatchObject({ by, value: false });
});

test("a decision needs a new report after an override that the device may have obeyed", async () => {
  const site = new AutomatedSite({});
  site.addTasmotaPlug("plug");
  await site.open();
  const device = "tasmota-plug";
  await site.settle(site.request("shadow/set", { device, desired: { power: false } }));
  site.inject("network outage", { at: device });
  await site.settle(site.request("output/override", { device, values: { power: true }, forSeconds: 20 }));
  await site.pass(100);
  expect(site.gateway.outputs(device)).toMatchObject([{ decision: { value: false }, status: "pending" }]);
  expect(site.openAlerts()).toContain(`OUTPUT_DIFFERS The output "power" of ${device} should be off`);
});

test.each([true, false])(
  "a board ends an override alone, unless its knob was turned: %s",
  async (isTurned) => {
    const site = await new AutomatedSite({}).open();
    type Parts = { knob: { isPressed: boolean } };
    const { knob } = (await site.addBoard<Parts>("pump", "test/fixtures/judged-relay/app.ts")).parts;
    await site.pass(5);
    await site.settle(
      site.request("output/override", { device: "pump", values: { target: 2 }, forSeconds: 60 }),
    );
    site.inject("network outage", { at: "pump", for: "2m" });
    knob.isPressed = isTurned;
    await site.pass(0.1);
    knob.isPressed = false;
    await site.pass(200);
    expect(site.gateway.outputs("pump")).toMatchObject([{ reported: isTurned ? 3 : 0, status: "confirmed" }]);
  },
);

test("an off is sent although the last report says off, but only once to a device that may sleep", async () => {
  const site = await new AutomatedSite(VALVES).open();
  const writes: string[] = [];
  const valve = site.addMqttDevice("valve", {
    subscribe: "z/valve/set",
    onMessage: (_topic, payload) => writes.push(String(payload)),
  });
  await site.pass(2);
  valve.publish("z/valve/state", { open: false });
  await site.pass(2);
  await site.settle(
    site.request("shadow/set", { device: "z-valve", desired: { open: false }, enforce: true }),
  );
  await site.pass(600);
  expect([writes, site.gateway.outputs("z-valve")[0]?.status]).toEqual([["0"], "confirmed"]);
});

test("an enforced value undoes a knob after an override has ended without the gateway", async () => {
  const site = await new AutomatedSite({}).open();
  type Parts = { knob: { isPressed: boolean } };
  const { knob } = (await site.addBoard<Parts>("pump", "test/fixtures/judged-relay/app.ts")).parts;
  await site.pass(5);
  await site.settle(site.request("shadow/set", { device: "pump", desired: { target: 1 }, enforce: true }));
  await site.settle(
    site.request("output/override", { device: "pump", values: { target: 3 }, forSeconds: 20 }),
  );
  site.inject("shutdown", { at: site.node, for: "60s" });
  await site.pass(40);
  knob.isPressed = true;
  await site.pass(0.1);
  knob.isPressed = false;
  await site.pass(90);
  expect(site.gateway.outputs("pump")).toMatchObject([{ reported: 1, decision: { isEnforced: true } }]);
});

test.each([
  { stepMinutes: 60, isKnobLast: false },
  { stepMinutes: -60, isKnobLast: false },
  { stepMinutes: 60, isKnobLast: true },
  { stepMinutes: -60, isKnobLast: true },
])(
  "a clock step of $stepMinutes min keeps the order of an offline knob (last: $isKnobLast) and a person",
  async ({ stepMinutes, isKnobLast }) => {
    const site = await new AutomatedSite({}).open();
    type Parts = { knob: { isPressed: boolean } };
    const { knob } = (await site.addBoard<Parts>("pump", "test/fixtures/judged-relay/app.ts")).parts;
    await site.pass(5);
    const set = (target: number) =>
      site.settle(site.request("shadow/set", { device: "pump", desired: { target } }));
    const turn = async () => {
      knob.isPressed = true;
      await site.pass(0.1);
      knob.isPressed = false;
    };
    await set(2);
    site.inject("network outage", { at: "pump", for: "3m" });
    for (const act of isKnobLast ? [() => set(1), turn] : [turn, () => set(1)]) {
      await site.pass(20);
      await act();
    }
    await site.pass(20);
    site.stepClocks(stepMinutes * 60_000);
    await site.pass(200);
    expect(site.gateway.outputs("pump")).toMatchObject([
      { reported: isKnobLast ? 3 : 1, status: "confirmed" },
    ]);
  },
);

test.each([false, true])(
  "a press is not taken for the end of a shorter run (set again: %s)",
  async (isSet) => {
    const run = (name: string, waitSeconds: number) => ({
      name,
      device: "room",
      when: "wet",
      steps: [ON, { waitSeconds }, OFF],
    });
    const { site, plug, wet, set } = await rig({ automations: [run("short", 60), run("long", 900)] });
    await wet(true, 10);
    if (isSet) await set(true);
    await site.pass(60);
    // This is what a node knows that has just taken the plug over.
    ((site.node.host as GatewayHost).serviceOf("outputs") as Reconciler).find(PLUG)?.handedOver();
    plug.press();
    await site.pass(30);
    expect(plug.isOn).toBe(false);
  },
);

test("a press just before a short power cut is not taken for the plug's default", async () => {
  const { site, plug, set } = await rig();
  await site.pass(120);
  await set(true);
  await site.pass(3);
  plug.press();
  await site.pass(3);
  site.inject("power cut", { at: plug, for: "5s" });
  await site.pass(60);
  expect(plug.isOn).toBe(false);
});

test("an alert names a pressed on that is gone after a gap", async () => {
  const { site, plug, set, alerts } = await rig();
  await set(false);
  plug.press();
  await site.pass(120);
  site.inject("crash", { at: site.node, for: "8s" });
  plug.press();
  await site.pass(90);
  expect([plug.isOn, alerts()]).toEqual([false, [expect.stringContaining("OUTPUT_UNCERTAIN")]]);
});

test("an owner that was cut off reaches a plug that has moved to another node meanwhile", async () => {
  const site = await new AutomatedSite({}, 3).open();
  const plugs = [..."abcdef"].map((name) => site.addTasmotaPlug(name, { reportsEvery: "1h" }));
  await site.pass(30);
  const plug = plugs.find(({ id, node }) => node === site.ownerOf(id)) ?? expect.unreachable();
  site.inject("network outage", { at: site.ownerOf(plug.id), for: "2m" });
  await site.pass(150);
  await site.settle(site.request("shadow/set", { device: plug.id, desired: { power: true } }));
  await site.pass(3);
  expect(plug.isOn).toBe(true);
});

test("a decision that arrives late does not undo a knob that was turned after it", async () => {
  const site = await new AutomatedSite({}).open();
  type Parts = { knob: { isPressed: boolean } };
  const { knob } = (await site.addBoard<Parts>("pump", "test/fixtures/judged-relay/app.ts")).parts;
  await site.pass(5);
  const host = site.node.host as GatewayHost;
  const held = vi.spyOn(host, "send").mockReturnValue();
  await site.settle(site.request("shadow/set", { device: "pump", desired: { target: 3 } }));
  await site.pass(3);
  const late = held.mock.calls.filter(([, { kind }]) => kind === "shadow");
  knob.isPressed = true;
  await site.pass(0.1);
  knob.isPressed = false;
  await site.pass(0.1);
  expect(late).toHaveLength(1);
  held.mockRestore();
  for (const call of late) host.send(...call);
  await site.pass(0.5);
  expect(site.gateway.outputs("pump")).toMatchObject([{ reported: 1 }]);
  await site.pass(30);
  expect(site.gateway.outputs("pump")).toMatchObject([{ reported: 1, status: "confirmed" }]);
});

test.each([true, false])(
  "an unanswered off is named soon if the device does not sleep: %s",
  async (isAwake) => {
    const site = await new AutomatedSite(VALVES).open();
    const valve = site.addMqttDevice("valve", {});
    const set = (open: boolean) =>
      site.settle(site.request("shadow/set", { device: "z-valve", desired: { open } }));
    await site.pass(2);
    valve.publish("z/valve/state", { open: false });
    await site.pass(2);
    await set(true);
    await site.pass(isAwake ? 1 : 28);
    valve.publish("z/valve/state", { open: true });
    await site.pass(2);
    await set(false);
    await site.pass(90);
    expect(site.openAlerts().some((one) => one.startsWith("OUTPUT_DIFFERS"))).toBe(isAwake);
  },
);

test("head office corrects a press that came after a run had ended without the gateway", async () => {
  const set = (running: boolean) => ({ device: "pump", set: { running } });
  const { site, wet } = await rig(whenWet(set(true), { waitSeconds: 30 }, set(false)));
  type Parts = { button: { isPressed: boolean }; relay: { isOn: boolean } };
  const { button, relay } = (await site.addBoard<Parts>("pump", "test/fixtures/judged-relay/app.ts")).parts;
  await site.pass(5);
  await wet(true, 5);
  site.inject("crash", { at: site.node, for: "60s" });
  await site.pass(40);
  button.isPressed = true;
  await site.pass(0.1);
  button.isPressed = false;
  await site.pass(90);
  expect(relay.isOn).toBe(true);
  const request = { device: "pump", desired: { running: false }, yieldToAutomations: true };
  await site.settle(site.request("shadow/set", request));
  await site.pass(2);
  expect(relay.isOn).toBe(false);
});
