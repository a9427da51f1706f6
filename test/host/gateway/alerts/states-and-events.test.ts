// @module-tag slow
/** Alerts on states and events, and alerts that are sent again. */
import { describe, expect, test } from "vitest";
import type { GatewayOptions } from "../../../../host/gateway/assembly/options.ts";
import type { AlertSettings, Rule } from "../../../../host/model/alerts/settings.ts";
import type { DeviceModel } from "../../../../host/model/device-model.ts";
import { receiverOf } from "../../../../host/observe/receivers.ts";
import { alertRig, HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";
import { ModelledDevices } from "../../../support/gateway/modelled-devices.ts";
import { IS_HUNT } from "../../../support/tier.ts";

async function rigOf(settings: Partial<AlertSettings> = {}, more: Partial<GatewayOptions> = {}) {
  const devices = new ModelledDevices();
  const rig = await alertRig(settings, { ...more, sources: [devices] });
  return { ...rig, port: devices.port.bind(devices) };
}

const flag = (named: string, name = "alarm", isInverted = false): Partial<DeviceModel> => ({
  states: [{ name, kind: "state", class: named, isInverted }],
});

describe("built-in alerts", () => {
  test.each([
    ["moisture", "WATER_LEAK"],
    ["smoke", "SMOKE"],
    ["gas", "GAS_LEAK"],
    ["carbon_monoxide", "CARBON_MONOXIDE"],
  ])("a state of the class %s is sent at once, even if it lasts only an instant", async (named, code) => {
    const { port, pass, phone } = await rigOf();
    port("hall", flag(named)).report({ alarm: false });
    await pass(1000);
    expect(phone.got).toEqual([]);
    for (const alarm of [true, false]) port("hall").report({ alarm });
    await pass(1000);
    expect(phone.got).toMatchObject([{ status: "firing", alert: { code, severity: "critical" } }]);
    await pass(2 * MINUTE);
    expect(phone.got.map(({ status }) => status)).toEqual(["firing", "resolved"]);
  });

  test("a state that is true at the start is sent, and a restart does not send it again", async () => {
    const settings = { ignore: [{ code: "SMOKE" }] };
    const { port, pass, phone, powerCut, open } = await rigOf(settings);
    port("hall", flag("smoke")).report({ alarm: true });
    await pass(MINUTE);
    expect(phone.got).toEqual([]);
    settings.ignore = [];
    for (let restart = 0; restart < 2; restart += 1) {
      await powerCut();
      await pass(1000);
      expect(phone.lines()).toEqual(["firing hall detects smoke"]);
    }
    // A report without the state does not show that the smoke has gone.
    port("hall", flag("smoke")).report({ other: 1 });
    await pass(HOUR);
    expect(open()).toMatchObject([{ code: "SMOKE" }]);
  });

  test("a class that is declared after the state counts, with its polarity", async () => {
    const { port, pass, phone } = await rigOf();
    port("floor").report({ dry: false });
    port("roof", flag("moisture", "rain")).report({ rain: true });
    port("stove").report({ gas: true });
    await pass(MINUTE);
    // This may be a valve, so it raises no GAS_LEAK.
    expect(phone.got.map(({ alert }) => alert.code)).toEqual(["HAZARD_UNWATCHED"]);
    port("floor", flag("moisture", "dry", true));
    await pass(1000);
    expect(phone.lines().slice(1)).toEqual(["firing floor detects a water leak"]);
  });

  test("the setting meanings gives a board's state a class, and its alert is raised at the next start", async () => {
    const meanings: NonNullable<GatewayOptions["meanings"]>[number][] = [];
    const { world, pass, phone, powerCut } = await rigOf({}, { meanings });
    const board = await world.device("sump");
    board.connect();
    await pass(1000);
    board.raw({ kind: "shadow", role: 1, version: 0, entries: [{ key: "wet", value: true }] });
    await pass(1000);
    expect(phone.got).toEqual([]);
    world.devices.clear();
    meanings.push({ device: "sump", state: "wet", class: "moisture" });
    await powerCut();
    await pass(1000);
    expect(phone.lines()).toEqual(["firing sump detects a water leak"]);
  });

  test("a battery is low by its class, and a level that wavers around the limit is one alert", async () => {
    const { port, pass, phone } = await rigOf({ batteryLowPercent: 25 });
    port("lock", { metrics: [{ name: "charge", unit: "%", class: "battery" }] });
    for (const percent of [26, 25, 30, 24, 35]) {
      port("lock").reading("charge", percent);
      await pass(12 * MINUTE);
    }
    expect(phone.lines()).toEqual(["firing charge of lock is at 25 %"]);
    port("lock").reading("charge", 36);
    await pass(MINUTE);
    expect(phone.got.at(-1)?.status).toBe("resolved");
  });

  test("a device that reports a low battery as a state and as a level has one alert", async () => {
    const { port, pass, phone } = await rigOf();
    port("lock", { metrics: [{ name: "battery", unit: "%" }] }).report({ "battery-low": true });
    port("lock").reading("battery", 5);
    await pass(HOUR);
    expect(phone.lines()).toEqual(["firing lock reports a low battery"]);
  });
});

describe("rules on states", () => {
  test.each<[Partial<Rule>, boolean | number | string, boolean | number | string]>([
    [{ state: "s", equals: true }, false, true],
    [{ state: "S", equals: "ON" }, false, true],
    [{ state: "s", equals: "jammed" }, "locked", "Jammed"],
    [{ state: "s", equals: "open" }, false, true],
    [{ state: "s", notEquals: 0 }, 0, 17],
    [{ state: "s", below: 5 }, "", 4],
    [{ metric: "s", above: 0 }, false, true],
    [{ metric: "s", above: 2 }, 2, 3],
  ])("%j accepts %j and alerts on %j", async (rule, good, bad) => {
    const { port, pass, open } = await rigOf({ rules: [{ name: "r", forSeconds: 0, ...rule }] });
    port("lock").report({ s: good });
    await pass(MINUTE);
    expect(open()).toEqual([]);
    port("lock").report({ s: bad });
    await pass(1000);
    expect(open()).toMatchObject([{ code: "STATE", devices: ["lock"] }]);
  });

  test("a state must last for forSeconds, without a further message", async () => {
    const rules = [{ name: "ajar", state: "contact", equals: false, forSeconds: 120 }];
    const { port, pass, open } = await rigOf({ rules });
    for (const contact of [false, true, false]) {
      port("door").report({ contact });
      await pass(100_000);
      expect(open()).toEqual([]);
    }
    await pass(31_000);
    expect(open()).toMatchObject([{ summary: "contact of door is off (ajar)" }]);
  });

  test("a rule that is added applies to what was reported before, and its alert ends with it", async () => {
    const settings: { rules: Rule[] } = { rules: [] };
    const { port, pass, open } = await rigOf(settings);
    port("door").report({ open: true });
    await pass(MINUTE);
    settings.rules = [{ name: "ajar", state: "open", equals: true, forSeconds: 0 }];
    await pass(11_000);
    expect(open()).toHaveLength(1);
    settings.rules = [];
    await pass(11_000);
    expect(open()).toEqual([]);
  });

  test.each<[Partial<Rule>, string | undefined]>([
    [{ state: "contact", equals: false }, undefined],
    [{ event: "action" }, undefined],
    [{ state: "contcat", equals: false }, 'did you mean "contact"'],
    [{ state: "contact", equals: "open" }, "has values such as true"],
    [{ metric: "contact", above: 1 }, "has values such as true"],
    [{ metric: "contact", staleSeconds: 60 }, 'Write a rule with "state"'],
    [{ event: "acton" }, 'did you mean "action"'],
    [{ event: "action", tag: "none" }, "No device"],
  ])("the rule %j is reported only if it can never match", async (rule, cause) => {
    const { port, pass, open } = await rigOf({ rules: [{ name: "r", ...rule }] });
    port("door", { events: [{ name: "action" }] }).report({ contact: true });
    await pass(11 * MINUTE);
    expect(open()).toMatchObject(cause ? [{ code: "RULE_IDLE", cause: expect.stringContaining(cause) }] : []);
  });
});

describe("rules on events", () => {
  test("each event of a board is sent, and the alert ends by itself", async () => {
    const { world, pass, phone } = await rigOf({
      rules: [{ name: "help", event: "button", equals: "long" }],
    });
    const board = await world.device("bed");
    board.connect();
    for (const value of ["short", "long", "long"]) {
      board.event("button", value);
      await pass(20_000);
    }
    for (let minute = 0; minute < 12; minute += 1) {
      board.telemetry([1]);
      await pass(30_000);
    }
    expect(phone.lines()).toEqual([
      'firing bed sent the event button "long" (help)',
      'firing bed sent the event button "long" 2 times (help)',
      'resolved bed sent the event button "long" 2 times (help)',
    ]);
  });

  test("a rule may spell a hyphen as an underscore", async () => {
    const { port, pass, open } = await rigOf({
      rules: [
        { name: "help", event: "long_press" },
        { name: "lock", state: "child_lock", equals: true },
      ],
    });
    port("button").report({ "child-lock": true });
    port("button").event("long-press", undefined);
    await pass(2 * MINUTE);
    expect(
      open()
        .map(({ rule }) => rule)
        .sort(),
    ).toEqual(["help", "lock"]);
  });

  test("only so many events within the time raise the alert", async () => {
    const { port, pass, phone } = await rigOf({
      rules: [{ name: "guess", event: "denied", count: 3, withinSeconds: 60 }],
    });
    for (const pauseMs of [40_000, 40_000, 40_000, 10_000, 1000]) {
      expect(phone.got).toEqual([]);
      port("lock").event("denied", undefined);
      await pass(pauseMs);
    }
    expect(phone.lines()).toEqual(["firing lock sent the event denied 3 times within 60 s (guess)"]);
  });

  test("an hour of events is counted in full and sent a few times, and not at all once acknowledged", async () => {
    const { world, port, pass, phone, open } = await rigOf({ rules: [{ name: "jam", event: "jam" }] });
    port("press", { events: [{ name: "jam" }] });
    const storm = async (): Promise<void> => {
      for (let count = 0; count < 360; count += 1) {
        port("press").event("jam", undefined);
        await pass(10_000);
      }
    };
    await storm();
    expect(phone.got).toHaveLength(8);
    await world.settle(world.gateway.acknowledge("event jam press", { by: "ana" }));
    await storm();
    await pass(20_000);
    expect([phone.got.length, open()[0]?.summary]).toEqual([8, "press sent the event jam 720 times (jam)"]);
    expect(open()[0]?.history).toHaveLength(4);
  });
});

describe("an alert is sent again", () => {
  test("when a device joins it, to the receivers of that device, also after an acknowledgement", async () => {
    const [hall, attic] = [pager("hall", { device: "hall" }), pager("attic", { device: "attic" })];
    const { world, port, pass, phone } = await rigOf({ receivers: [hall, attic] });
    port("hall", flag("smoke")).report({ alarm: true });
    await pass(10_000);
    port("attic", flag("smoke")).report({ alarm: true });
    await pass(1000);
    await world.settle(world.gateway.acknowledge("state of smoke hall alarm", { by: "ana" }));
    port("shed", flag("smoke")).report({ alarm: true });
    await pass(MINUTE);
    port("shed").report({ alarm: false });
    await pass(HOUR);
    expect(phone.got.map(({ update, alert }) => `${update} ${alert.deviceCount}`)).toEqual([
      "undefined 1",
      "grew 2",
      "grew 3",
    ]);
    expect([hall.got.length, attic.got.length]).toEqual([1, 1]);
  });

  test.runIf(IS_HUNT)(
    "a few times while three hundred devices join it one by one, and the last time with all",
    async () => {
      const { port, pass, phone } = await rigOf();
      for (let number = 0; number < 300; number += 1) {
        port(`room-${number}`, flag("smoke")).report({ alarm: true });
        await pass(90);
      }
      await pass(10 * MINUTE);
      expect(phone.got.length).toBeLessThanOrEqual(4);
      expect(phone.got.at(-1)?.alert.deviceCount).toBe(300);
    },
  );

  test("when its severity rises, and Alertmanager's alert with the former label is ended", async () => {
    const posts: { labels: { severity: string }; endsAt: string }[][] = [];
    const rule: Rule = { name: "ajar", state: "open", equals: true, severity: "warning" };
    const settings: Partial<AlertSettings> & { rules: Rule[] } = { rules: [rule] };
    const { world, port, pass, phone } = await rigOf(settings);
    const post = async (_url: URL, body: unknown) => void posts.push(body as (typeof posts)[number]);
    const ways = {
      clock: world.clock,
      post,
      mail: async () => undefined,
      publish: () => undefined,
      templates: () => Promise.reject(),
    };
    port("door").report({ open: true });
    await pass(2 * MINUTE);
    settings.rules = [{ ...rule, severity: "critical" }];
    await pass(HOUR);
    expect(phone.got.map(({ update, alert }) => `${update} ${alert.severity}`)).toEqual([
      "undefined warning",
      "worsened critical",
    ]);
    const manager = receiverOf({ name: "m", type: "alertmanager", url: "http://localhost" }, ways);
    for (const notification of phone.got.slice(1)) await manager.send(notification);
    const isFiring = (endsAt: string): boolean => Date.parse(endsAt) > world.clock.wallMs();
    expect(posts.flat().map(({ labels, endsAt }) => `${labels.severity} ${isFiring(endsAt)}`)).toEqual([
      "critical true",
      "warning false",
    ]);
  });
});
