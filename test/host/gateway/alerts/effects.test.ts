// @module-tag slow
/** A condition that another one explains is its effect, of which people get no second message. */
import { expect, test } from "vitest";
import { conditionsOf } from "../../../../host/fleet/alerts/conditions.ts";
import { type Incident, incidentsOf, reasonsToTell } from "../../../../host/gateway/alerts/grouping.ts";
import { changedAlerts } from "../../../../host/gateway/alerts/lifecycle.ts";
import { reportsWatch } from "../../../../host/gateway/alerts/watches/reports.ts";
import { defaultsOf } from "../../../../host/model/alerts/receiver-config.ts";
import type { Condition, Finding, KeptAlert } from "../../../../host/model/alerts/records.ts";
import { DEFAULT_SETTINGS } from "../../../../host/model/alerts/settings.ts";
import { alertRig, HOUR, MINUTE, pager } from "../../../support/gateway/alert-rig.ts";

function condition(id: string, follows: readonly string[] = []): [string, Condition] {
  return [id, { id, group: id, code: id, severity: "error", summary: id, sinceMs: 0, foundMs: 0, follows }];
}

function overruled(cause: string): [string, Condition] {
  const [key, found] = condition("OUTPUT_OVERRULED");
  return [key, { ...found, toldBy: [cause] }];
}

function countForPeople(incidents: readonly Incident[]): number {
  return incidents.filter((one) => reasonsToTell(pager("phone", { isForPeople: true }), one).length > 0)
    .length;
}

/** Runs the life of the alerts about a leak that holds a pump off, with nothing else of a gateway. */
function leakOverPump() {
  const receivers = [
    pager("phone", defaultsOf({ type: "ntfy" })),
    pager("staff", { ...defaultsOf({ type: "webhook", repeatMinutes: 30 }), device: "pump" }),
    pager("script", { ...defaultsOf({ type: "webhook" }), device: "pump" }),
  ];
  const [key, found] = overruled("leak");
  const held = { ...found, device: "pump" };
  const facts = {
    alerts: new Map<string, KeptAlert>(),
    conditions: new Map([condition("leak"), [key, held]]),
    acknowledgements: new Map(),
    closed: new Map(),
    silences: new Map(),
    silencesAt: () => new Map(),
    hasTaken: () => true,
    settings: { ...DEFAULT_SETTINGS, receivers },
    serial: 0,
  };
  const toldAt = (nowMs: number) => {
    const ageOf = (_id: string, timeMs: number) => nowMs - timeMs;
    const { changed } = changedAlerts({ ...facts, nowMs, uptimeMs: nowMs, ageOf });
    for (const [id, alert] of changed) facts.alerts.set(id, alert);
    return [...facts.alerts.values()].map(({ code, isEffect, history }) =>
      [code, ...(isEffect ? ["(effect)"] : []), ...new Set(history.flatMap(({ to = [] }) => to))].join(" "),
    );
  };
  return { ...facts, held, toldAt };
}

test.each([false, true])(
  "programs get a held output's own alert, and people get it if it outlasts its cause (acknowledged: %s)",
  (isAcknowledged) => {
    const { conditions, acknowledgements, toldAt } = leakOverPump();
    toldAt(0);
    expect(toldAt(MINUTE)).toEqual(["OUTPUT_OVERRULED (effect) script", "leak phone staff"]);
    if (isAcknowledged) acknowledgements.set("0 OUTPUT_OVERRULED", { by: "ana", timeMs: MINUTE });
    conditions.delete("leak");
    expect(toldAt(2 * MINUTE)[0]).toBe("OUTPUT_OVERRULED (effect) script");
    toldAt(5 * MINUTE);
    expect(toldAt(6 * MINUTE)[0]).toBe("OUTPUT_OVERRULED script phone staff");
  },
);

test("an effect stays one beside an output that is held at the same time for another reason", () => {
  const { conditions, held, toldAt } = leakOverPump();
  conditions.set("saw", { ...held, id: "saw", device: "saw", toldBy: [] });
  toldAt(0);
  expect(toldAt(MINUTE)).toEqual([
    "OUTPUT_OVERRULED (effect) script",
    "OUTPUT_OVERRULED phone",
    "leak phone staff",
  ]);
});

test("people get no past breach for an effect that has ended at a site", () => {
  const { conditions, closed, held, toldAt } = leakOverPump();
  const breach = { sinceMs: 0, firedMs: 0, endedMs: MINUTE, last: { timeMs: 0, value: 0 } };
  conditions.clear();
  closed.set("held", { ...held, isEffect: true, breach, outcome: "report" });
  expect(toldAt(HOUR)).toEqual(["OUTPUT_OVERRULED (effect) script"]);
});

test("a fleet server does not tell people of an effect either", () => {
  const counts = [true, false].map((isEffect) => {
    const alert = { id: "held", code: "OUTPUT_OVERRULED", severity: "warning", raisedMs: 0, isEffect };
    const open = { site: "north", siteTags: ["barn"], group: "held", foundMs: 0, alert };
    return countForPeople(incidentsOf([], new Map(conditionsOf(Object(open), [])), 0));
  });
  expect(counts).toEqual([0, 1]);
});

test("an alert also explains an effect that has effects itself, so that those get time to end", () => {
  const chain = [condition("modbus"), condition("silent", ["modbus"]), condition("unknown sum", ["silent"])];
  const incidents = incidentsOf([], new Map(chain), 0);
  expect(incidents.map(({ explains }) => [...explains])).toEqual([["modbus", "silent"]]);
});

test.each([
  ["open", "raised", "error", 0, 1],
  ["shelved", "silenced", "error", 0, 2],
  ["in maintenance", "maintenance", "error", 0, 2],
  ["acknowledged before", "acknowledged", "error", 0, 2],
  ["acknowledged afterwards", "acknowledged", "error", 1, 1],
  ["only for information", "raised", "info", 0, 2],
])(
  "an overruled output is listed only where people see it: its cause is %s",
  (_title, state, severity, timeMs, count) => {
    const history = [{ step: state, timeMs }];
    const alert = {
      group: "leak",
      sinceMs: 0,
      raisedMs: 0,
      state,
      severity,
      explains: [["leak", null]],
      history,
    };
    const conditions = new Map([condition("leak"), overruled("leak")]);
    expect(countForPeople(incidentsOf([Object(alert)], conditions, MINUTE))).toBe(count);
  },
);

test.each([
  ["was sent long before", { code: "THRESHOLD", raisedMs: -HOUR }],
  ["tells of an outage that is over", { code: "GATEWAY_ABSENT", raisedMs: 0 }],
])("an overruled output is not hidden in an alert that %s", (_title, more) => {
  const alert = { group: "old", sinceMs: 0, state: "raised", explains: [["old", null]], ...more };
  const conditions = new Map([condition("old"), overruled("old")]);
  expect(countForPeople(incidentsOf([Object(alert)], conditions, MINUTE))).toBe(2);
});

test("the single copy of a node that was cut off is an effect of its absence", () => {
  const found: Finding[] = [];
  const raised = [{ id: "one copy", code: "ONE_COPY", message: "Only this node has the data.", raisedMs: 0 }];
  const ignore = (): undefined => undefined;
  reportsWatch(
    Object({
      host: {
        clock: { monotonicMs: () => 0 },
        monitor: { raised: () => raised, causeOf: ignore, onAlert: ignore, onReport: ignore },
      },
      findings: { ofNode: (_id: string, finding: Finding) => found.push(finding) },
      alerting: { site: { records: { isLoaded: true } } },
      site: { gateway: "barn" },
    }),
  );
  const conditions = [condition("box barn"), condition("one copy", found[0]?.follows)];
  expect(incidentsOf([], new Map(conditions), 0)).toMatchObject([
    { members: [{ id: "box barn" }], effects: [{ id: "one copy" }] },
  ]);
});

test("a setting that a silent device lacks is listed in its alert", async () => {
  const { world, device, pass, open } = await alertRig();
  const pump = await device("pump");
  await pass(MINUTE);
  const entries = [{ key: "limit", value: 25 }];
  world.devices.get("pump")?.model.raw({ kind: "shadow", role: 1, version: 0, entries });
  await pass(MINUTE);
  pump.die();
  await world.settle(world.gateway.setDesired("pump", { limit: 28 }));
  await pass(HOUR + MINUTE);
  expect(open()).toMatchObject([
    { code: "DEVICE_SILENT", effects: ['The output "limit" of pump should be 28'] },
    { code: "OUTPUT_DIFFERS", isEffect: true },
  ]);
});

test("a reading does not grow stale during a blackout, but it does afterwards", async () => {
  const rules = [{ name: "old", metric: "temperature", staleSeconds: 600 }];
  const { device, pass, phone, powerCut } = await alertRig({ rules, silentSeconds: 3600 });
  const soil = await device("soil");
  await pass(MINUTE);
  soil.freeze();
  await pass(3 * MINUTE);
  await powerCut(HOUR);
  await pass(6 * MINUTE);
  expect(phone.got.map(({ alert }) => alert.code)).toEqual(["GATEWAY_ABSENT"]);
  await pass(3 * MINUTE);
  expect(phone.got.map(({ alert }) => alert.code)).toEqual(["GATEWAY_ABSENT", "READING_STALE"]);
});

test("a blackout that shows only when the clock is set does not make a reading stale either", async () => {
  const rules = [{ name: "old", metric: "temperature", staleSeconds: 1500 }];
  const { device, pass, open, powerCut, jumpWall } = await alertRig({ rules, silentSeconds: 3600 });
  const isStale = () => open().some(({ code }) => code === "READING_STALE");
  const soil = await device("soil");
  await pass(MINUTE);
  soil.freeze();
  await powerCut();
  await pass(20 * MINUTE);
  jumpWall(HOUR);
  await pass(4 * MINUTE);
  expect(isStale()).toBe(false);
  await pass(2 * MINUTE);
  expect(isStale()).toBe(true);
});
