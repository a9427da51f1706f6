// @module-tag slow
/** Which decision reaches a plug, a lamp, a board or a lock, through restarts and outages. guarantees.test.ts has the interlocks. */
import { describe, expect, test } from "vitest";
import type { Overrides } from "../../../../../host/config/overrides.ts";
import type { Step } from "../../../../../host/model/service/automations.ts";
import { LEAK, OFF, ON, PLUG, rig, whenWet } from "../../../../support/outputs/plug-rig.ts";

describe("a third-party plug", () => {
  test.each([false, true])(
    "is switched by its button, and with enforce: %s that is undone",
    async (enforce) => {
      const { site, plug, set, why } = await rig();
      await set(true, { enforce });
      plug.press();
      await site.pass(30);
      site.cutPower(1);
      await site.pass(60);
      expect([plug.isOn, why()?.decision.source]).toEqual([enforce, enforce ? "person" : "device"]);
      expect(site.gateway.shadow(PLUG).delta).toEqual({});
    },
  );

  test("gets the last decision again after a restart", async () => {
    const { site, plug, set, alerts } = await rig();
    await set(true);
    site.inject("power cut", { at: PLUG, for: "5s" });
    await site.pass(90);
    expect([plug.isOn, alerts()]).toEqual([true, []]);
  });

  test("is named by an alert while it lacks a decision, and gets an off however late it returns", async () => {
    const { site, plug, set, wet, alerts } = await rig(whenWet(OFF, { notify: "Wet" }));
    await set(true);
    site.inject("network outage", { at: PLUG, for: "20m" });
    await wet(true, 5);
    expect(site.phoneLines()).toEqual(["firing Wet"]);
    await site.pass(85);
    expect(alerts()).toEqual([`OUTPUT_DIFFERS The output "power" of ${PLUG} should be off`]);
    await site.pass(1300);
    expect([plug.isOn, alerts()]).toEqual([false, []]);
  });

  test("keeps a press that nobody saw if its uptime shows that it has run, with an alert until the next decision", async () => {
    const { site, plug, set, alerts } = await rig();
    await set(false);
    site.cutPower(200);
    await site.pass(100);
    plug.press();
    await site.pass(220);
    expect([plug.isOn, alerts()]).toEqual([
      true,
      [expect.stringContaining("has changed unseen, and stays on")],
    ]);
    await set(true);
    await site.pass(90);
    expect(alerts()).toEqual([]);
  });
});

describe("a lamp behind Zigbee2MQTT", () => {
  async function lamp(set: NonNullable<Step["set"]>, answer: object | undefined) {
    const all = await rig(whenWet({ device: "zigbee2mqtt-lamp", set }));
    const got: unknown[] = [];
    const bridge = all.site.addMqttDevice("bridge", {
      subscribe: "zigbee2mqtt/lamp/set",
      onMessage: (_topic, payload) =>
        got.push(JSON.parse(String(payload))) && answer && bridge.publish("zigbee2mqtt/lamp", answer),
    });
    await all.site.pass(1);
    bridge.publish("zigbee2mqtt/lamp", { state: "OFF", brightness: 20 });
    await all.site.pass(1);
    await all.wet(true, 60);
    return { got, run: await all.run() };
  }

  test("may round a value", async () => {
    expect(await lamp({ brightness: 150 }, { state: "ON", brightness: 151 })).toMatchObject({
      got: [{ brightness: 150 }],
      run: { outcome: "done" },
    });
  });

  test("fails its step with the value that it has answered", async () => {
    const { run, got } = await lamp({ brightness: 150 }, { state: "ON", brightness: 90 });
    expect(got).toHaveLength(1);
    expect(run?.steps[0]).toMatchObject({
      state: "failed",
      note: expect.stringContaining("answered with 90"),
    });
  });

  test("is not confirmed by a report from before the command", async () => {
    expect((await lamp({ state: false }, undefined)).run?.outcome).toBe("running");
  });

  test("gets a toggle as a value, and a step of its brightness only once", async () => {
    expect((await lamp({ state: "TOGGLE" }, undefined)).got.slice(0, 2)).toEqual([
      { state: "ON" },
      { state: "ON" },
    ]);
    expect((await lamp({ brightness_step: 10 }, undefined)).got).toEqual([{ brightness_step: 10 }]);
  });

  test("leaves an alert if a person's step of its brightness cannot be sent in time", async () => {
    const { site, alerts } = await rig();
    const bridge = site.addMqttDevice("bridge");
    await site.pass(1);
    bridge.publish("zigbee2mqtt/lamp", { state: "OFF", brightness: 20 });
    await site.pass(15);
    // The gateway then has no adapter for the lamp until its next message.
    site.cutPower(1);
    await site.pass(30);
    const desired = { brightness_step: 10 };
    await site.settle(site.request("shadow/set", { device: "zigbee2mqtt-lamp", desired }));
    await site.pass(80);
    expect(alerts()).toEqual([expect.stringMatching(/^OUTPUT_UNCERTAIN .* was not set to 10$/)]);
  });
});

describe("a board", () => {
  type Parts = { relay: { isOn: boolean }; button: { isPressed: boolean } };
  const WATER = whenWet(
    { device: "pump", set: { running: true } },
    { waitSeconds: 600 },
    { device: "pump", set: { running: false } },
  );
  async function board(settings: Overrides = {}) {
    const all = await rig(settings);
    const { site } = all;
    const { relay, button } = (await site.addBoard<Parts>("pump", "test/fixtures/judged-relay/app.ts")).parts;
    await site.pass(5);
    const press = async () => {
      button.isPressed = true;
      await site.pass(0.1);
      button.isPressed = false;
      await site.pass(5);
    };
    return {
      ...all,
      relay,
      press,
      desire: (desired: Record<string, boolean | number>) =>
        site.settle(site.gateway.setDesired("pump", desired)),
    };
  }

  test("keeps its button's value when another is set, and is named if a power cut ends it", async () => {
    const { site, relay, press, desire, alerts } = await board();
    await desire({ running: false });
    await press();
    await desire({ target: 2 });
    expect(relay.isOn).toBe(true);
    site.inject("power cut", { at: "pump", for: "5s" });
    await site.pass(60);
    expect([site.gateway.shadow("pump").reported, alerts()]).toEqual([
      { running: false, target: 2 },
      [expect.stringContaining("OUTPUT_UNCERTAIN")],
    ]);
  });

  test.each([true, false])(
    "that is offline ends with the later decision, when the button is later: %s",
    async (isLater) => {
      const { site, relay, press, desire } = await board();
      await desire({ running: false });
      site.inject("network outage", { at: "pump", for: "10m" });
      await site.pass(200);
      if (!isLater) await press();
      await desire({ running: false });
      if (isLater) await press();
      await site.pass(500);
      expect(relay.isOn).toBe(isLater);
    },
  );

  test("gets the rest of its time after a restart, and ends it without a gateway", async () => {
    const { site, relay, wet } = await board(WATER);
    await wet(true, 100);
    site.inject("power cut", { at: "pump", for: "5s" });
    await site.pass(100);
    site.cutPower(1000);
    await site.pass(399);
    expect(relay.isOn).toBe(true);
    await site.pass(5);
    expect(relay.isOn).toBe(false);
  });

  test("stays off with an alert if the gateway has lost power too, and its clock is late", async () => {
    const { site, relay, wet, alerts } = await board(WATER);
    await wet(true, 100);
    site.inject("power cut", { at: "pump", for: "1h" });
    site.cutPower(3600);
    site.stepClocks(-3_600_000);
    site.world.always("the pump is off", () => !relay.isOn);
    await site.pass(3700);
    expect(alerts()).toEqual([expect.stringContaining("OUTPUT_UNCERTAIN")]);
  });

  test("is not switched on for a moment after a power cut that outlasts its time", async () => {
    const { site, relay, wet } = await board(WATER);
    await wet(true, 100);
    site.inject("power cut", { for: "20m" });
    site.world.always("the pump is off", () => !relay.isOn);
    await site.pass(1260);
    expect(site.gateway.outputs("pump")).toMatchObject([{ decision: { value: false }, status: "confirmed" }]);
  });

  test("gets the end of a run that was due in a power cut, although its button was pressed before", async () => {
    const { site, wet, press, alerts } = await board(WATER);
    await wet(true, 10);
    await press();
    await press();
    site.inject("power cut", { for: "20m" });
    await site.pass(1260);
    expect(site.gateway.outputs("pump")).toMatchObject([
      { decision: { value: false, source: "automation" } },
    ]);
    expect(alerts()).toEqual([]);
  });

  test.each([true, false])(
    "returns from an override to an earlier offline press, unless enforce: %s",
    async (enforce) => {
      const { site, relay, press } = await board();
      await site.settle(site.gateway.setDesired("pump", { running: false }, { enforce }));
      await site.pass(5);
      site.inject("network outage", { at: "pump", for: "3m" });
      await press();
      const override = { device: "pump", values: { running: false }, forSeconds: 400 };
      await site.settle(site.request("output/override", override));
      await site.pass(420);
      expect(relay.isOn).toBe(!enforce);
    },
  );

  test("is not switched on by an automation's decision in a backup", async () => {
    const { site, relay, wet, desire, alerts } = await board(
      whenWet({ device: "pump", set: { running: true } }),
    );
    await wet(true);
    await wet(false);
    const archive = await site.node.backUp();
    await desire({ running: false });
    site.world.always("the pump is off", () => !relay.isOn);
    const powerOn = site.inject("power cut", { at: "pump" });
    await site.node.restore(archive);
    powerOn();
    await site.pass(90);
    expect(alerts()).toEqual([expect.stringContaining("OUTPUT_UNCERTAIN")]);
  });

  test.each([true, false])(
    "obeys head office after a restore only if it shows that a run's end was replaced: %s",
    async (wasReplaced) => {
      const { site, relay, wet, desire } = await board(WATER);
      await wet(true, 10);
      const archive = await site.node.backUp();
      await site.pass(700);
      if (wasReplaced) await desire({ running: true });
      await site.pass(5);
      await site.node.restore(archive);
      await site.pass(90);
      expect(relay.isOn).toBe(false);
      await site.settle(site.gateway.setDesired("pump", { running: true }, { yieldToAutomations: true }));
      await site.pass(5);
      expect(relay.isOn).toBe(wasReplaced);
    },
  );

  test("stays named after a restore until it has taken the next decision", async () => {
    const { site, desire, alerts } = await board();
    await desire({ running: false });
    await site.node.restore(await site.node.backUp());
    await site.pass(90);
    const reconnect = site.inject("network outage", { at: "pump" });
    await desire({ running: true });
    await site.pass(40);
    expect(alerts()).toEqual([expect.stringContaining("OUTPUT_UNCERTAIN")]);
    reconnect();
    await site.pass(90);
    expect(alerts()).toEqual([]);
  });

  test("obeys an interlock although it has connected again while the disk is full", async () => {
    const { site, relay, wet, heat, desire } = await board({
      interlocks: [{ ...LEAK, device: "pump", state: "running" }],
    });
    await desire({ running: true });
    site.inject("full disk");
    await heat(1, 5);
    site.inject("network outage", { at: "pump", for: "5m" });
    await site.pass(400);
    expect(relay.isOn).toBe(true);
    await wet(true);
    expect(relay.isOn).toBe(false);
  });
});

describe("a lock", () => {
  const lock = (locked: boolean): Step => ({ device: "door", set: { locked } });
  async function door(locked: boolean, ...steps: Step[]) {
    const all = await rig(whenWet(...steps));
    const model = all.site.board("door");
    model.reported.locked = locked;
    await all.site.pass(5);
    return { ...all, model };
  }

  test("does not open before an earlier off is confirmed", async () => {
    const { site, model, wet } = await door(true, OFF, lock(false));
    site.inject("network outage", { at: PLUG });
    await wet(true, 400);
    expect(model.reported.locked).toBe(true);
  });

  test("does not open when a wait has failed", async () => {
    const { model, wet } = await door(
      false,
      lock(true),
      { waitUntil: "!wet", timeoutSeconds: 20 },
      lock(false),
    );
    await wet(true, 60);
    expect(model.reported.locked).toBe(true);
  });

  test("stays locked if somebody locks it after the step was given up", async () => {
    const { site, model, wet } = await door(false, lock(true));
    await site.settle(site.gateway.setDesired("door", { locked: false }));
    model.disconnect();
    await wet(true, 400);
    model.reported.locked = true;
    model.connect();
    await site.pass(30);
    expect(model.reported.locked).toBe(true);
  });
});

test("a fan keeps running if the heater that it cools does not go off", async () => {
  const fan = (on: boolean): Step => ({ set: { fan: on } });
  const { site, wet } = await rig(
    whenWet(fan(true), ON, { waitSeconds: 60 }, OFF, { waitSeconds: 60 }, fan(false)),
  );
  await wet(true, 10);
  site.inject("network outage", { at: PLUG });
  await site.pass(1000);
  expect(site.gateway.shadow("room").reported.fan).toBe(true);
});

test("removing a desired value does not stop an off that is on its way", async () => {
  const { site, plug, set, wet } = await rig(whenWet(OFF));
  await set(true);
  site.inject("network outage", { at: PLUG, for: "10m" });
  await site.pass(300);
  await wet(true);
  await site.settle(site.gateway.setDesired(PLUG, { power: null }));
  await site.pass(400);
  expect(plug.isOn).toBe(false);
});

test.each([7_200_000, -7_200_000])(
  "an override keeps its length when the clock is set by %d ms",
  async (stepMs) => {
    const { site, plug, override } = await rig();
    await override(true, 100);
    site.stepClocks(stepMs);
    await site.pass(98);
    expect(plug.isOn).toBe(true);
    await site.pass(2);
    expect(plug.isOn).toBe(false);
  },
);

test("a state that a plug reports while the disk is full is stored when there is room", async () => {
  const { site, plug, heat } = await rig();
  site.inject("full disk", { for: "60s" });
  await heat(1, 10);
  plug.press();
  await site.pass(90);
  expect(site.gateway.shadow(PLUG).reported.power).toBe(true);
});

test("a run says who has interrupted it", async () => {
  const { site, plug, wet, run } = await rig(whenWet(ON, { waitSeconds: 60 }, OFF));
  await wet(true, 10);
  plug.press();
  await site.pass(60);
  expect((await run())?.steps[2]?.note).toBe("During the wait, the device has set another value.");
});

test("a desired value that version 0.4.0 has stored is delivered, and can be changed at the device", async () => {
  const { site, plug, why } = await rig();
  site.node.host?.appender.append(
    {
      type: "desired",
      shadow: { kind: "shadow", role: 0, version: 1, entries: [{ key: "power", value: true }] },
    },
    { device: PLUG },
  );
  await site.pass(1);
  expect([plug.isOn, why()?.status]).toEqual([true, "confirmed"]);
  plug.press();
  await site.pass(60);
  expect([plug.isOn, site.node.host?.row(PLUG)?.desired.entries]).toEqual([false, {}]);
});
