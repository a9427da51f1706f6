// @module-tag slow
/** What the adapter of MQTT devices publishes for a write, and which messages count as an answer. */
import { describe, expect, test, vi } from "vitest";
import { AdapterTap } from "../../../support/gateway/adapter-tap.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

const FOR_A_MINUTE = { next: { value: false, inMs: 60_000 } };
const CANCEL = "cmnd/p/TimedPower1 ";

async function opened() {
  const tap = new AdapterTap();
  const sources = () => plainSources().map((source) => tap.around(source));
  const { world, say, client } = await openedPlain(sources);
  const heard: string[] = [];
  for (const filter of ["cmnd/#", "+/command/#", "+/rpc"])
    await client.subscribe(filter, ({ topic, payload }) => heard.push(`${topic} ${Buffer.from(payload)}`));
  return {
    tap,
    world,
    say,
    announce: (sw: string) => say("tasmota/discovery/AABBCC/config", { t: "p", ft: "%prefix%/%topic%/", sw }),
    sent: async () => {
      await world.clock.advance(100);
      return heard.splice(0);
    },
    restart: async () => {
      await world.settle(world.gateway.close());
      await world.open({ sources: sources() });
    },
  };
}

async function plug(version?: string) {
  const rig = await opened();
  if (version !== undefined) await rig.announce(version);
  await rig.say("stat/p/RESULT", { POWER: "OFF" });
  return rig;
}

describe("timers", () => {
  test.for([
    [undefined, "sent", "cmnd/p/POWER ON"],
    ["13.3.0", "sent", "cmnd/p/POWER ON"],
    ["13.4.0", "timed", "cmnd/p/TimedPower1 60000"],
    ["14.0.0", "timed", "cmnd/p/TimedPower1 60000"],
  ])("a timed write to Tasmota %s is %s", async ([version, outcome, message]) => {
    const { tap, sent } = await plug(version);
    expect(await tap.write("power", true, FOR_A_MINUTE)).toBe(outcome);
    expect(await sent()).toEqual([message]);
  });

  test("no timer switches on, and off is sent before a timer is cancelled", async () => {
    const { tap, sent } = await plug("14.0.0");
    await tap.write("power", false, { next: { value: true, inMs: 60_000 }, mayHaveTimer: true });
    expect(await sent()).toEqual(["cmnd/p/POWER OFF", CANCEL]);
  });

  test("the command set cancels a timer that another node may have started", async () => {
    const { tap, sent } = await plug("14.0.0");
    void tap.set({ power: true });
    expect(await sent()).toEqual([CANCEL, "cmnd/p/POWER ON"]);
  });

  test("switching off at the device cancels its timer, but a report from before the write does not", async () => {
    const { tap, sent, say } = await plug("14.0.0");
    await tap.write("power", true, FOR_A_MINUTE);
    for (const word of ["OFF", "ON"]) await say("stat/p/RESULT", { POWER: word });
    expect(await sent()).not.toContain(CANCEL);
    await say("stat/p/RESULT", { POWER: "OFF" });
    expect(await sent()).toEqual([CANCEL]);
  });

  test("after a restart, a switch works at once and its timer is cancelled at the announcement", async () => {
    const { tap, sent, say, restart, announce } = await plug("14.0.0");
    await restart();
    await say("tele/p/LWT", "Online");
    await tap.write("power", true, { mayHaveTimer: true });
    expect(await sent()).toEqual(["cmnd/p/POWER ON"]);
    await announce("14.0.0");
    expect(await sent()).toEqual([CANCEL]);
  });

  test("a Shelly gets toggle_after, and is asked for its status if a write changes nothing", async () => {
    const { tap, sent, say } = await opened();
    await say("shelly1/status/switch:0", { output: true });
    expect(await tap.write("switch-0", true, FOR_A_MINUTE)).toBe("timed");
    expect(await sent()).toEqual([
      "shelly1/command/switch:0 on",
      expect.stringMatching(/^shelly1\/rpc .*"Switch.Set","params":\{"id":0,"on":true,"toggle_after":60\}/),
      "shelly1/command/switch:0 status_update",
    ]);
  });
});

describe("observations", () => {
  test("unchanged states count, but retained, replayed and old ones do not", async () => {
    const { tap, say, world, restart, announce } = await plug();
    await say("stat/p/RESULT", { POWER: "OFF" }, { retain: true });
    await restart();
    await announce("14.0.0");
    await world.clock.advance(600_000);
    const time = new Date(world.clock.wallMs() - 300_000).toISOString();
    await say("tele/p/STATE", { Time: time, POWER: "ON", UptimeSec: 5 });
    expect(tap.observations.map(({ states, late, doubtful }) => [states, doubtful?.reason ?? late])).toEqual([
      ...Array(2).fill([{ power: false }, undefined]),
      [{}, "repeated"],
      [{}, { power: false }],
      [{}, "late"],
    ]);
  });

  test("a bridge's cache does not count, but its answer to a write that changes nothing does", async () => {
    const { tap, say } = await opened();
    const report = () => say("zigbee2mqtt/lamp", { state: "ON", brightness: 9 });
    await report();
    await say("zigbee2mqtt/bridge/state", "online");
    await say("zigbee2mqtt/bridge/devices", []);
    await report();
    await tap.write("state", true);
    await report();
    expect(tap.observations.slice(1).map(({ states }) => states)).toEqual([
      {},
      { state: true, brightness: 9 },
    ]);
  });

  test.for([
    ["tele/p/INFO1", { Info1: { Version: "14.0.0(tasmota)" } }, 0],
    ["tele/p/STATE", { UptimeSec: 9 }, 9000],
    ["tele/p/STATE", { Uptime: "1T01:01:01", POWER: "ON" }, 90_061_000],
    ["shelly1/status/sys", { uptime: 4 }, 4000],
    ["shellies/s/info", { uptime: 4, wifi_sta: { connected: true, rssi: -60 } }, 4000],
  ] as const)("%s %j shows the uptime", async ([topic, payload, uptimeMs]) => {
    const { tap, say } = await opened();
    await say(topic, payload);
    expect(tap.observations).toMatchObject([{ uptimeMs }]);
  });

  test("a Shelly's source init shows a restart only with a change", async () => {
    const { tap, say } = await opened();
    for (const output of [true, false, false])
      await say("shelly1/status/switch:0", { output, source: "init" });
    expect(tap.observations.map(({ uptimeMs }) => uptimeMs)).toEqual([undefined, 0, undefined]);
  });
});

test.for([
  [{ state: true }, { brightness: 5 }, { state: "ON" }],
  [{ state: "OFF" }, { state: "ON" }, { state: "OFF" }],
  [{ state: "TOGGLE" }, { brightness: 5 }, { state: "OFF" }],
  [{ brightness: 200 }, { brightness: 150 }, { brightness: 199 }],
] as const)("set %j is not answered by %j, but by %j", async ([args, other, answer]) => {
  const { tap, say } = await opened();
  await say("zigbee2mqtt/lamp", { state: "ON", brightness: 9 });
  const done = vi.fn();
  void tap.set(args).then(done);
  await say("zigbee2mqtt/lamp", other);
  expect(done).not.toHaveBeenCalled();
  await say("zigbee2mqtt/lamp", answer);
  expect(done).toHaveBeenCalled();
});

test("a desired key that the device lacks is told apart from a value that it does not accept", async () => {
  const { tap } = await plug();
  await expect(tap.write("note", 1, { isDesired: true })).rejects.toMatchObject({ code: "NOT_FOUND" });
  await expect(tap.write("power", 7, { isDesired: true })).rejects.toMatchObject({ code: "ARGUMENT" });
});

test("a key that a Zigbee device's description lacks can be sent, but not as a desired value", async () => {
  const { tap, say } = await opened();
  await say("zigbee2mqtt/bridge/devices", [{ friendly_name: "lamp", definition: { exposes: [] } }]);
  await say("zigbee2mqtt/lamp", { state: "ON" });
  await expect(tap.write("note", 1, { isDesired: true })).rejects.toMatchObject({ code: "NOT_FOUND" });
  expect(await tap.write("brightness-step", 10)).toBe("sent");
});
