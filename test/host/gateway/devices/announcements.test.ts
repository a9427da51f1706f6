/** What a device has announced outranks the usual topics and words. The names and addresses are made up. */

import { describe, expect, test } from "vitest";
import { decodersOf } from "../../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { openTemplates } from "../../../../host/io/templates.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

async function opened(sources = plainSources) {
  const plain = await openedPlain(sources);
  const { world, say } = plain;
  return {
    ...plain,
    ids: () => world.gateway.devices().map(({ id }) => id),
    states: (id: string) => world.gateway.shadow(id).reported,
    events: (device: string) =>
      world.gateway.logs({ device, limit: 100 }).entries.map(({ name, value }) => `${name} ${value}`),
    announce: (place: string, config: object) => say(`homeassistant/${place}/config`, config),
    restart: async () => {
      await world.clock.advance(2000);
      await world.crash("kill", { sources: plainSources() });
      await world.clock.advance(200);
    },
    ignored: (id: string) =>
      world.gateway
        .rawMessages(id)
        .flatMap(({ topic, fields }) => (topic.endsWith("/config") ? fields.map(({ path }) => path) : [])),
    /** Returns what the command publishes, or why it is refused. The device does not answer. */
    set: async (id: string, args: Record<string, Value>) => {
      const sent: string[] = [];
      const stop = await world.broker
        .connect({ clientId: "listener" })
        .subscribe("#", ({ topic, payload, retain }) => {
          if (!retain && !/^tardi\/|\/status$/.test(topic))
            sent.push(`${topic} ${new TextDecoder().decode(payload)}`);
        });
      const command = world.gateway.command(id, { name: "set", args, timeoutMs: 300 });
      const error = await world.settle(command).then(
        () => undefined,
        (thrown) => thrown,
      );
      await world.clock.advance(50);
      stop();
      return sent.join() || error.message;
    },
  };
}

describe("Tasmota", () => {
  const PLUG = "tasmota-plug";
  async function announced(settings: object) {
    const plain = await opened();
    const config = { t: "plug", ft: "%prefix%/%topic%/", dn: "Plug", rl: [1], ver: 1, ...settings };
    await plain.say("tasmota/discovery/A4CF12000001/config", config);
    return plain;
  }

  test("with SetOption4, an answer comes under its command's name, and counts once", async () => {
    const { say, states, events } = await announced({ so: { 4: 1 } });
    await say("stat/plug/POWER", { POWER: "ON" });
    await say("stat/plug/POWER", "ON");
    await say("stat/plug/DIMMER", { Dimmer: 40 });
    await say("stat/plug/BUTTON1", { Button1: { Action: "HOLD" } });
    await say("stat/plug/RESULT", { Button1: { Action: "SINGLE" } });
    expect([states(PLUG), events(PLUG).sort()]).toEqual([
      { power: true, dimmer: 40 },
      ["button1 HOLD", "button1 SINGLE"],
    ]);
  });

  test("a switch has a state under the name that SwitchText gives it", async () => {
    const { say, states } = await announced({ swn: ["Float", null], state: ["Dry", "Wet"] });
    await say("tele/plug/SENSOR", { Float: "Dry", TempUnit: "C" });
    expect(states(PLUG)).toEqual({ float: false });
    await say("stat/plug/RESULT", { Float: { Action: "Wet" } });
    expect(states(PLUG)).toEqual({ float: true });
  });

  test("after SetOption26, the relay's former name follows it", async () => {
    const { say, states, set } = await announced({});
    await say("tele/plug/STATE", { POWER: "OFF" });
    expect(states(PLUG)).toEqual({ power: false });
    await say("tele/plug/STATE", { POWER1: "ON" });
    expect(states(PLUG)).toEqual({ power: true, power1: true });
    expect(await set(PLUG, { power: false })).toBe("cmnd/plug/POWER1 OFF");
  });

  test("every number of ENERGY but the period's is a metric", async () => {
    const { say, metrics } = await announced({});
    const ENERGY = {
      TotalStartTime: "2024-01-01T00:00:00",
      Period: 3,
      CurrentNeutral: 0.5,
      ActivePower: [1, 2],
      NewKey: 7,
    };
    await say("tele/plug/SENSOR", { ENERGY });
    expect(metrics(PLUG)).toEqual({
      "current-neutral": [0.5, "A"],
      "active-power-1": [1, "W"],
      "active-power-2": [2, "W"],
      "new-key": [7, ""],
    });
  });

  test("announced ranges hold, and the settings that nothing reads are named", async () => {
    const settings = {
      so: { 82: 1, 30: 1, 200: 1, 201: 0 },
      sht: [[-45, 45, 20]],
      sho: [1],
      dslp: 0,
      later: "x",
    };
    const { say, set, ignored } = await announced(settings);
    await say("tele/plug/STATE", { CT: 250, Shutter1: { Position: 0, Tilt: 0 } });
    expect(await set(PLUG, { ct: 400 })).toMatch(/ct must be at most 380, not 400/);
    expect(await set(PLUG, { "shutter1-tilt": "-46" })).toMatch(/at least -45/);
    expect(await set(PLUG, { "shutter1-tilt": -45 })).toBe("cmnd/plug/ShutterTilt1 -45");
    expect(ignored(PLUG)).toEqual(["sho", "later", "so.200"]);
  });
});

describe("ESPHome", () => {
  const NODE = "esphome-porch";
  const entity = (kind: string, item: string, more: object = {}) =>
    [
      `${kind}/porch/${item}`,
      {
        name: `The ${item}`,
        stat_t: `porch/${kind}/${item}/state`,
        cmd_t: `porch/${kind}/${item}/command`,
        avty_t: "porch/status",
        uniq_id: `ESP${kind}${item}`,
        dev: { ids: "a8032a000001", name: "Front Porch" },
        ...more,
      },
    ] as const;
  const alone = () => [new PlainSource(decodersOf(["homeassistant"], { templates: openTemplates() }))];
  const OWN_TOPICS = entity("switch", "pump", { stat_t: "garden/pump", cmd_t: "garden/pump/set" });

  test("a command goes to the announced topic, whichever message came first, and after a restart", async () => {
    const { say, announce, set, restart } = await opened();
    await say("porch/switch/lamp/state", "OFF");
    await announce(...entity("switch", "lamp", { cmd_t: "house/lamp/set" }));
    expect(await set(NODE, { lamp: true })).toBe("house/lamp/set ON");
    await restart();
    await say("porch/status", "online");
    expect(await set(NODE, { lamp: true })).toBe("house/lamp/set ON");
  });

  test.each([
    ["both families", plainSources],
    ["its family alone", () => [new PlainSource(decodersOf(["esphome"]))]],
  ])("with %s, an entity with its own topics belongs to its node", async (_, sources) => {
    const { say, announce, set, ids, states, world } = await opened(sources);
    await announce(...OWN_TOPICS);
    await say("porch/status", "online");
    await say("garden/pump", "ON");
    await say("porch/binary_sensor/door/state", "OFF");
    expect([ids(), states(NODE)]).toEqual([[NODE], { pump: true, door: false }]);
    expect(await set(NODE, { pump: false })).toBe("garden/pump/set OFF");
    await say("porch/status", "offline");
    expect(world.gateway.device(NODE)?.state).toBe("offline");
  });

  test("a second device that an earlier version has made keeps its entities until it is removed", async () => {
    const { say, announce, ids, states, restart, world } = await opened(alone);
    await announce(...OWN_TOPICS);
    await say("garden/pump", "ON");
    await restart();
    await say("garden/pump", "OFF");
    expect([ids(), states("ha-front-porch")]).toEqual([["ha-front-porch"], { "the-pump": false }]);
    await world.settle(world.gateway.remove("ha-front-porch"));
    await say("garden/pump", "ON");
    expect([ids(), states(NODE)]).toEqual([[NODE], { pump: true }]);
  });

  test.each([
    ["no other device", plainSources],
    ["an earlier second device", alone],
  ])("with %s, a status sensor gives the node a state and its last will", async (_, sources) => {
    const { say, announce, states, restart, world } = await opened(sources);
    const keys = {
      stat_t: "porch/status",
      avty_t: undefined,
      pl_on: "online",
      pl_off: "offline",
      name: "up",
    };
    await announce(...entity("binary_sensor", "up", keys));
    await say("porch/status", "online");
    await restart();
    await say("porch/sensor/heat/state", "20");
    await say("porch/status", "offline");
    expect([world.gateway.device(NODE)?.state, states(NODE)]).toEqual(["offline", { up: false }]);
  });

  test("an announcement changes no name and no value", async () => {
    const [bare, told] = [await opened(), await opened()];
    const at = (place: string) => `porch/${place}/state`;
    const noMain = { stat_t: undefined, cmd_t: undefined };
    for (const one of [
      entity("sensor", "heat", { unit_of_meas: "°C" }),
      entity("sensor", "booted", { dev_cla: "timestamp" }),
      entity("sensor", "mood"),
      entity("lock", "gate"),
      entity("light", "lamp", { schema: "json" }),
      entity("fan", "vent", {
        pct_stat_t: at("fan/vent/speed_level"),
        osc_stat_t: at("fan/vent/oscillation"),
      }),
      entity("cover", "blind", { stat_t: undefined, cmd_t: "blind/set", pos_t: at("cover/blind/position") }),
      entity("climate", "hall", {
        ...noMain,
        curr_temp_t: at("climate/hall/current_temperature"),
        temp_lo_stat_t: at("climate/hall/target_temperature_low"),
        pr_mode_stat_t: at("climate/hall/preset"),
      }),
    ])
      await told.announce(...one);
    const said = {
      "sensor/heat": "20.5",
      "sensor/booted": "1700000000",
      "sensor/mood": "unknown",
      "lock/gate": "LOCKED",
      "light/lamp": { state: "ON", brightness: 9 },
      "fan/vent": "ON",
      "fan/vent/speed_level": "2",
      "fan/vent/oscillation": "oscillate_on",
      "cover/blind": "open",
      "cover/blind/position": "40",
      "climate/hall/current_temperature": "19",
      "climate/hall/target_temperature_low": "18",
      "climate/hall/preset": "none",
    };
    for (const { say } of [bare, told])
      for (const [place, payload] of Object.entries(said)) await say(at(place), payload);
    expect(told.states(NODE)).toEqual(bare.states(NODE));
    expect(told.metrics(NODE)).toEqual({ ...bare.metrics(NODE), heat: [20.5, "Cel"] });
    expect(await told.set(NODE, { blind: "stop" })).toBe("blind/set STOP");
  });

  test("ranges, choices, an alarm panel's words and digits with a leading 0 are read", async () => {
    const { metrics, say, announce, set, states, world, ignored } = await opened();
    await announce(...entity("number", "level", { min: 1, max: 5, step: 0.5, ret: true }));
    await announce(...entity("select", "mode", { ops: ["eco", "None"] }));
    await announce(...entity("alarm_control_panel", "house"));
    await announce(...entity("sensor", "serial", { cmd_t: undefined }));
    const said = { "number/level": "2", "select/mode": "None", "alarm_control_panel/house": "disarmed" };
    for (const [place, payload] of Object.entries({ ...said, "sensor/serial": "09" }))
      await say(`porch/${place}/state`, payload);
    expect(states(NODE)).toEqual({
      level: 2,
      mode: "None",
      house: "disarmed",
    });
    expect(metrics(NODE).serial?.[0]).toBe(9);
    expect(world.gateway.device(NODE)?.states?.flatMap(({ accepts }) => accepts ?? [])).toEqual([
      { min: 1, max: 5, step: 0.5 },
      { choices: ["eco", "None"] },
    ]);
    for (const house of ["armed_away", "ARM_AWAY"])
      expect(await set(NODE, { house })).toBe("porch/alarm_control_panel/house/command ARM_AWAY");
    expect(await set(NODE, { level: 6 })).toMatch(/at most 5/);
    expect(ignored(NODE)).toEqual(["ret"]);
  });
});

describe("Home Assistant's discovery", () => {
  const BARN = "ha-barn";
  const IT = { name: "it", dev: { ids: "barn" }, stat_t: "barn/is", cmd_t: "barn/set" };

  test("a valve reports a word, a position or both, and takes a position", async () => {
    const { say, announce, set, states } = await opened();
    await announce("valve/barn", { ...IT, pos: true, pos_open: 255 });
    for (const [payload, it, position] of [
      ["128", "open", 128],
      ["closing", "closing", 128],
      [{ state: "closing", position: 9 }, "closing", 9],
      [{ position: 0 }, "closed", 0],
    ]) {
      await say("barn/is", payload);
      expect(states(BARN)).toEqual({ it, "it-position": position });
    }
    expect([await set(BARN, { "it-position": 30 }), await set(BARN, { it: "open" })]).toEqual([
      "barn/set 30",
      "barn/set 255",
    ]);
    await announce("valve/barn", IT);
    await say("barn/is", { state: "opening" });
    expect([states(BARN).it, await set(BARN, { it: "open" })]).toEqual(["opening", "barn/set OPEN"]);
  });

  test("a cover's template gets its position in percent", async () => {
    const { say, announce, set } = await opened();
    const set_pos_tpl = "{{ (position * 2.55) | round(0) }} {{ value }}";
    await announce("cover/barn", {
      ...IT,
      pos_t: "barn/at",
      set_pos_t: "barn/to",
      pos_open: 255,
      set_pos_tpl,
    });
    await say("barn/at", { position: 0 });
    expect(await set(BARN, { "it-position": 102 })).toBe("barn/to 102 102");
  });

  test("off_dly gives events, and a state only if the device has had it", async () => {
    const { say, announce, states, events } = await opened();
    await announce("binary_sensor/old", { ...IT, name: "old" });
    await say("barn/is", "OFF");
    for (const name of ["old", "new"]) await announce(`binary_sensor/${name}`, { ...IT, name, off_dly: 30 });
    await say("barn/is", "ON");
    expect([states(BARN), events(BARN).sort()]).toEqual([{ old: true }, ["new true", "old true"]]);
    await say("barn/is", "OFF");
    expect(states(BARN)).toEqual({ old: false });
  });

  test("a thermostat's power can be switched, and a panel with a code of Home Assistant's cannot", async () => {
    const { say, announce, set } = await opened();
    await announce("climate/barn", { ...IT, pow_cmd_t: "barn/power", pl_off: "0" });
    await announce("alarm_control_panel/barn", { ...IT, name: "panel", code: "1234" });
    await say("barn/is", "armed_home");
    expect(await set(BARN, { "it-power": false })).toBe("barn/power 0");
    expect(await set(BARN, { panel: "disarmed" })).not.toContain("barn/set");
  });

  test("each key is used, is known not to matter, or is named as it was sent", async () => {
    const { say, announce, ignored } = await opened();
    const keys = {
      ic: "mdi:lamp",
      ret: false,
      bri_cmd_t: "barn/dim",
      bri_scl: 99,
      on_cmd_type: "brightness",
      fx_cmd_t: "barn/fx",
    };
    await announce("light/barn", { ...IT, ...keys });
    const cmps = {
      horn: { p: "siren", name: "horn" },
      bell: { p: "button", pl_prs: "ring" },
      heat: { p: "sensor", exp_aft: 60, of_next_year: 1 },
    };
    await announce("device/barn", { ...IT, name: undefined, cmps });
    await say("barn/is", "ON");
    expect(ignored(BARN)).toEqual(["on_cmd_type", "fx_cmd_t", "horn", "heat.of_next_year"]);
  });

  test("no request sets a number outside the announced range", async () => {
    const { say, announce, set, world } = await opened();
    await announce("number/barn", { ...IT, min: 5, max: 254 });
    await say("barn/is", "0");
    const { gateway } = world;
    await expect(world.settle(gateway.setDesired(BARN, { it: 4 }))).rejects.toThrow(/at least 5/);
    await expect(world.settle(gateway.overrideOutputs(BARN, { it: 256 }, { forSeconds: 9 }))).rejects.toThrow(
      /at most 254/,
    );
    for (const it of [0, 5, 255]) expect(await set(BARN, { it })).toBe(`barn/set ${it}`);
  });
});
