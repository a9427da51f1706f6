/** A critical alert is repeated until it ends, and an acknowledgement of it lasts for a time. */
import { expect, test } from "vitest";
import { changedAlerts } from "../../../../host/gateway/alerts/lifecycle.ts";
import { defaultsOf } from "../../../../host/model/alerts/receiver-config.ts";
import type { Condition, KeptAlert, Tables } from "../../../../host/model/alerts/records.ts";
import { DEFAULT_SETTINGS } from "../../../../host/model/alerts/settings.ts";
import { alertRig, HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";

/** Runs the life of one alert in steps of a minute, with nothing else of a gateway. */
function lifeOf(severity: Condition["severity"]) {
  const receivers = [
    pager("phone", defaultsOf({ type: "ntfy" })),
    pager("program", defaultsOf({ type: "webhook" })),
    pager("boss", { afterMinutes: 10, severity: "critical" }),
  ];
  const condition = {
    id: "low",
    group: "low",
    code: "STATE",
    severity,
    summary: "Low",
    sinceMs: 0,
    foundMs: 0,
  };
  const alerts = new Map<string, KeptAlert>();
  const acknowledgements = new Map<string, Tables["acknowledgements"]>();
  const life = { condition, sent: [] as string[], isReachable: true, nowMs: 0, serial: 0 };
  const step = (): void => {
    const { nowMs, serial } = life;
    const { changed } = changedAlerts({
      alerts,
      acknowledgements,
      nowMs,
      serial,
      conditions: new Map([["low", condition]]),
      silences: new Map(),
      silencesAt: () => new Map(),
      closed: new Map(),
      hasTaken: () => life.isReachable,
      settings: { ...DEFAULT_SETTINGS, receivers },
      uptimeMs: nowMs,
      ageOf: (_id, timeMs) => nowMs - timeMs,
    });
    for (const [key, alert] of changed) alerts.set(key, alert);
    for (const one of alerts.get("0 low")?.history ?? []) {
      if ((one.serial ?? 0) > serial) life.sent.push(`${nowMs / MINUTE} ${one.to}`);
      life.serial = Math.max(life.serial, one.serial ?? 0);
    }
  };
  return Object.assign(life, {
    alert: () => alerts.get("0 low"),
    acknowledge: (more = {}) => acknowledgements.set("0 low", { by: "ana", timeMs: life.nowMs, ...more }),
    runUntil: (minute: number): string[] => {
      for (; life.nowMs < minute * MINUTE; life.nowMs += MINUTE) step();
      return life.sent.splice(0);
    },
  });
}

test("an acknowledgement that version 0.5.0 has stored lasts until the alert ends", () => {
  const life = lifeOf("critical");
  life.runUntil(5);
  life.acknowledge();
  life.runUntil(6);
  for (const step of life.alert()?.history ?? []) Reflect.deleteProperty(step, "notedMs");
  expect([life.runUntil(200), life.alert()?.state]).toEqual([[], "acknowledged"]);
});

test("people are reminded of a critical alert every half hour, and programs are not", () => {
  const life = lifeOf("critical");
  expect(life.runUntil(70)).toEqual(["1 phone,program", "10 boss", "31 phone", "61 phone"]);
  life.isReachable = false;
  expect(life.runUntil(200)).toEqual([]);
  expect(lifeOf("error").runUntil(200)).toEqual(["1 phone,program"]);
});

test("after an hour an acknowledged critical alert rings again, and is escalated as a new one is", () => {
  const life = lifeOf("critical");
  life.runUntil(5);
  // The clock of whoever has taken it is a day behind.
  life.acknowledge({ timeMs: -24 * HOUR });
  expect([life.runUntil(65), life.alert()?.acknowledgedUntilMs]).toEqual([[], 65 * MINUTE]);
  expect([life.runUntil(80), life.alert()?.state]).toEqual([["65 phone", "75 boss"], "raised"]);
  life.acknowledge({ forMs: 5 * MINUTE });
  expect(life.runUntil(90)).toEqual(["85 phone"]);
});

test("the acknowledgement of a lesser alert lasts until the alert becomes critical", () => {
  const life = lifeOf("error");
  life.runUntil(5);
  life.acknowledge();
  expect([life.runUntil(300), life.alert()?.state]).toEqual([[], "acknowledged"]);
  life.condition.severity = "critical";
  expect(life.runUntil(335)).toEqual(["300 phone,program", "310 boss", "330 phone"]);
});

test("the history of an alert that is acknowledged for days stays short", () => {
  const life = lifeOf("critical");
  for (let hour = 1; hour <= 60; hour += 1) {
    life.runUntil(hour * 20);
    life.acknowledge({ forMs: 10 * MINUTE });
  }
  expect(life.runUntil(1220)).toEqual(["1210 phone"]);
  expect(life.alert()?.history.length).toBeLessThanOrEqual(48);
});

test("an acknowledgement ends on time across a power cut and a step of the clock, and can be renewed", async () => {
  const keeper = pager("keeper", { repeatMinutes: 30 });
  const rules = [{ name: "cold", metric: "temperature", below: 9, severity: "critical" } as const];
  const { world, device, pass, open, powerCut, jumpWall } = await alertRig({
    rules,
    receivers: [keeper],
    acknowledgeMinutes: 10,
  });
  await device("tank", { everyMs: 30_000 });
  await pass(3 * MINUTE);
  const acknowledge = () => world.settle(world.gateway.acknowledge(open()[0]?.id ?? "", { by: "ana" }));
  const updates = () => keeper.got.flatMap(({ alert, update }) => (alert.rule ? (update ?? "first") : []));
  await acknowledge();
  await pass(3 * MINUTE);
  await powerCut();
  await pass(2 * MINUTE);
  jumpWall(-HOUR);
  await pass(4 * MINUTE);
  expect(updates()).toEqual(["first"]);
  await pass(2 * MINUTE);
  expect(updates()).toEqual(["first", "reminder"]);
  const id = open().find(({ rule }) => rule)?.id ?? "";
  expect(await world.settle(world.gateway.acknowledge(id, { by: "ben" }))).toMatchObject({
    state: "acknowledged",
  });
});
