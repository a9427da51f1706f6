// @module-tag own-process
/** The cards of alerts, their list, and the silences below it. */
import "../../support/page/window.ts";
import { beforeEach, describe, expect, test } from "vitest";
import { KINDS } from "../../../host/model/alerts/kinds.ts";
import { AlertCard } from "../../../host/ui/components/alert-card.tsx";
import { QuietList } from "../../../host/ui/components/quiet.tsx";
import { Alerts } from "../../../host/ui/pages/alerts/alerts.tsx";
import { UndeliveredList } from "../../../host/ui/pages/alerts/undelivered.tsx";
import {
  all,
  click,
  control,
  download,
  fill,
  fire,
  go,
  has,
  lacks,
  offered,
  shows,
} from "../../support/page/screen.ts";
import { alert, device, given, inFleet, logInAs, metric, show, times } from "../../support/page/view.ts";
import {
  HOUR,
  hold,
  isReadEvery,
  MINUTE,
  NOW_MS,
  pass,
  reads,
  refusal,
  SECOND,
  serve,
  writes,
} from "../../support/page/window.ts";

const card = (more: object = {}, id = "a1") => show(AlertCard, { alert: alert(id, more) });
const silence = (id: string, match: object, more: object = {}) => ({
  id,
  match,
  kind: "silence",
  by: "bob",
  fromMs: NOW_MS,
  untilMs: NOW_MS + HOUR,
  ...more,
});

beforeEach(() => serve({ "api/alerts": { alerts: [] }, "api/silences": { silences: [] } }));

describe("an alert's card", () => {
  test("says what is wrong, where, since when and what to do", async () => {
    await given({ devices: [device("a", { label: "Freezer" })] });
    const facts = {
      suspect: "the door",
      cause: "It is open.",
      advice: "Run `x`.",
      effects: ["thaw", "loss"],
    };
    await card({ ...facts, place: "barn", gateways: ["attic"], devices: ["a", "b", "c", "d"] });
    shows(`(warned) Alert a1. (warned) warning since 11:00 (60 min) barn<#/?place=barn> node attic<#/gateway>
      Freezer<#/device/a> b<#/device/b> c<#/device/c> and 1 more
      Suspect the door Likely cause It is open. Next step Run x. Effects thaw; loss
      (primary)[Acknowledge] [Shelve 1 h] [Details]`);
    await click("Details");
    has("c<#/device/c> d<#/device/d> Suspect");
    has(
      "(open)[Details] History TOO_WARM Logs around that time<#/logs?from=1772361000000> Note {} [Save and acknowledge] Shelve for {1 h}",
    );
  });

  test("leaves out a cause that says nothing", async () => {
    await card({ cause: KINDS.CONDITION.cause, advice: "Look." });
    has("(60 min) Next step Look.");
  });

  test("leads with a notice's title, and links to its picture", async () => {
    await card({
      severity: "critical",
      summary: "Somebody rang.",
      notice: { title: "Door", picture: "p.jpg" },
    });
    has("(bad) Door (bad) critical since 11:00 (60 min) What Somebody rang.");
    has("[Shelve 1 h] Picture<p.jpg> [Details]");
  });

  test("of a resolved alert has no answers, and keeps its facts for the details", async () => {
    await given({ silences: [silence("s", {})] });
    const history = [{ step: "resolved", timeMs: NOW_MS, by: "bob" }];
    await card({ clearedMs: NOW_MS, endedMs: NOW_MS - 50 * MINUTE, cause: "Sun.", silence: "s", history });
    shows("Alert a1. (warned) warning (good) resolved by bob 11:00 to 11:10 (10 min) [Details]");
    await click("Details");
    has("Likely cause Sun. (open)[Details]");
    shows(
      "History 12:00 resolved by bob TOO_WARM Logs around that time<#/logs?from=1772361000000&to=1772365200000> Note {} [Add note]",
      ".details",
    );
  });

  test("marks a breach that is over, and counts the devices that it does not name", async () => {
    await card({ isPast: true, endedMs: NOW_MS, sinceMs: NOW_MS - 3 * HOUR, deviceCount: 9, devices: ["a"] });
    shows(
      "(warned) warning (warned) past breach (good) back to normal 09:00 to 12:00 (3 h) a<#/device/a> and 8 more",
      ".meta",
    );
    expect(all("dl")).toEqual([]);
  });

  test("lists its history and its last values, and links to their chart", async () => {
    const history = [
      { step: "raised", timeMs: NOW_MS - HOUR },
      { step: "notified", timeMs: NOW_MS, to: ["mail"], update: "got worse", comment: "Look!" },
    ];
    const value = { device: "a", metric: "t", value: 9, unit: "Cel", timeMs: NOW_MS };
    await card({
      history,
      devices: ["a"],
      values: [value, { ...value, metric: "u", worst: 12, worstMs: NOW_MS - MINUTE }],
    });
    await click("Details");
    shows("11:00 raised 12:00 notified again because it got worse (mail): Look!", ".details ol");
    has(`Last values 12:00 a t 9 °C 12:00 a u 9 °C, worst 12 °C at 11:59 TOO_WARM
      Chart around that time<#/charts?s=a.t&s=a.u&from=1772361000000> Logs around that time<#/logs?device=a&from=`);
    await given({ devices: [device("a", { metrics: [metric("level", 1)] })] });
    await card({ devices: ["a"] });
    has("Chart around that time<#/charts?s=a.level&from=");
  });

  test("on the page of all sites leads to its site", async () => {
    await inFleet(true, [{ site: "s1", name: "Plant" }]);
    await card({ place: "barn", gateways: ["attic"], devices: ["s1/a"] }, "s1/a1");
    await click("Details");
    has("Plant<sites/s1/> since 11:00 (60 min) barn<#/devices?place=barn> node attic<sites/s1/>");
    has("Logs around that time<sites/s1/#/logs?device=a&");
    await card({}, "/server");
    shows("(warned) warning since 11:00 (60 min) TOO_WARM", ".meta");
  });

  test("is acknowledged with one click, and not by the second half of a double click", async () => {
    const answer = hold("POST api/alerts/acknowledge");
    await card();
    await fire(control("Acknowledge"), "click", { detail: 2 });
    expect(writes()).toEqual([]);
    await click("Acknowledge");
    await click("Acknowledge");
    expect(writes()).toEqual([
      ["POST api/alerts/acknowledge", { id: "a1", seen: { raisedMs: NOW_MS - HOUR } }],
    ]);
    has("(primary)(busy)[Acknowledge]");
    await answer(refusal("GONE", "The alert is over."));
    has("(primary)[Acknowledge] [Shelve 1 h] The alert is over.");
  });

  test("sends a note at any time, with the devices that it shows, and then empties the field", async () => {
    serve({ "POST api/alerts/acknowledge": {} });
    const seen = { raisedMs: NOW_MS - HOUR, devices: ["a"], deviceCount: 1 };
    const answer = { step: "acknowledged", timeMs: NOW_MS, by: "ana", comment: "Hm" };
    const joined = { step: "raised", timeMs: NOW_MS, update: "grew" };
    await card({ ...seen, state: "acknowledged", history: [answer, joined, answer, answer] });
    await click("Details");
    has("raised again, because a device has joined 12:00 acknowledged by ana: Hm 12:00 note by ana: Hm");
    await click("Add note");
    await fill({ Note: "It was the fuse." });
    await click("Add note");
    expect(writes()).toEqual([
      ["POST api/alerts/acknowledge", { id: "a1", seen, comment: "It was the fuse." }],
    ]);
    has("Note {} [Add note]");
  });

  test("is silenced for the chosen time, with the comment", async () => {
    serve({ "POST api/silences": {} });
    await card();
    await click("Details");
    await fill({ Note: " on it ", "Shelve for": "15 min" });
    await click("Shelve 15 min");
    expect(writes()).toEqual([
      ["POST api/silences", { match: { alert: "a1" }, forMs: 900_000, comment: "on it" }],
    ]);
    expect(reads()).toEqual(["api/alerts", "api/silences"]);
    lacks("(busy)");
  });

  test("ends its own silence, but not a wider one", async () => {
    await given({ silences: [silence("wide", { tag: "x" }), silence("own", { alert: "a1" })] });
    await card({ state: "silenced", silence: "wide", history: [{ step: "raised" }] });
    has("(good) shelved until 13:00 since 11:00 (60 min) [Acknowledge] [Details]");
    await card({
      state: "silenced",
      silence: "own",
      history: [{ step: "raised" }, { step: "acknowledged" }],
    });
    has("(disabled)[Acknowledged] [Unshelve]");
    await click("Acknowledged");
    await click("Unshelve");
    expect(writes()).toEqual([["DELETE api/silences/own", undefined]]);
  });

  test("can be acknowledged again after it was raised again, and never by a viewer", async () => {
    await card({ state: "acknowledged" });
    has("(disabled)[Acknowledged]");
    await card({ history: [{ step: "acknowledged" }] });
    await logInAs("viewer");
    has("(primary)(disabled)[Acknowledge] (disabled)[Shelve 1 h]");
    expect(control("Acknowledge").getAttribute("title")).toMatch(/^Your role, viewer, is read-only/);
  });
});

describe("the list of alerts", () => {
  const alerts = [
    alert("a", { place: "Barn", devices: ["x", "y"], cause: "Sun", advice: "Shade" }),
    alert("b", { state: "acknowledged", code: "OFFLINE" }),
    alert("c", { clearedMs: NOW_MS }),
  ];

  test("is filtered by state, and by all words of a search", async () => {
    await given({ alerts });
    await show(Alerts);
    expect(offered("State")).toEqual(["open (2)", "unanswered (1)", "resolved (1)", "all (3)"]);
    shows("Alert a. Alert b.", "article h2");
    lacks("See all alerts");
    await fill({ State: "all (3)", Search: "too_warm BARN" });
    shows("Alert a.", "article h2");
    await go("#/alerts?search=nothing");
    shows("Nothing matches See all alerts, resolved ones too<#/alerts?state=all>", ".empty");
    await given({ alerts: [] });
    await go("#/alerts");
    has("No open alert");
  });

  test("is saved as a table, which names the site in a fleet", async () => {
    const history = [{ step: "acknowledged", timeMs: NOW_MS, by: "ann", comment: "On my way" }];
    await given({ alerts: alerts.with(0, { ...alerts[0], history }) });
    await go("#/alerts?state=all&search=too_warm");
    await show(Alerts);
    expect(await download("CSV of alerts")).toEqual([
      "alerts-2026-03-01-1200.csv",
      "raised,resolved,state,severity,code,summary,cause,next step,place,devices,acknowledged by,notes",
      "2026-03-01T11:00:00.000Z,,raised,warning,TOO_WARM,Alert a.,Sun,Shade,Barn,x y,ann,ann: On my way",
      "2026-03-01T11:00:00.000Z,2026-03-01T12:00:00.000Z,resolved,warning,TOO_WARM,Alert c.,,,,,,",
    ]);
    expect(reads("undelivered")).toHaveLength(1);
    await inFleet(false);
    await given({ alerts: [alert("s1/a", { site: "s1", message: "Hot" })] });
    await go("#/alerts?search=s1/");
    expect((await download("CSV of alerts")).map((line) => line.split(",").at(-1))).toEqual([
      "alerts-2026-03-01-1200.csv",
      "site",
      "s1",
    ]);
  });

  test("lists the first 20 notifications that have failed", async () => {
    const one = { receiver: "mail", summary: "Hot.", timeMs: NOW_MS, state: "retrying", reason: "Refused." };
    serve({ "api/receivers/undelivered": { undelivered: [{ ...one, reason: undefined }] } });
    await show(UndeliveredList);
    shows("");
    const many = (count: number) => times(count, (at) => ({ ...one, alert: at }));
    serve({
      "api/receivers/undelivered": { undelivered: [one, { ...one, address: "a@b", status: "resolved" }] },
    });
    expect(await isReadEvery(10 * SECOND, "undelivered")).toBe(true);
    shows(
      "Undelivered notifications (warned) retrying mail Hot. 12:00. Refused. (warned) retrying a@b Resolved: Hot. 12:00. Refused.",
    );
    for (const [count, note] of [
      [20, ""],
      [21, "There are 1 more."],
    ] as const) {
      serve({ "api/receivers/undelivered": { undelivered: many(count) } });
      await pass(10 * SECOND);
      expect(all("li")).toHaveLength(20);
      shows(note, "p");
    }
  });
});

describe("silences", () => {
  test("are listed with all else that is quiet, and can be ended", async () => {
    const planned = { kind: "maintenance", fromMs: NOW_MS + MINUTE, comment: "Paint" };
    const silences = [silence("1/1", { alert: "a", device: "d" }), silence("2", {}, planned)];
    const history = [{ step: "acknowledged", by: "ana" }];
    const taken = alert("z", { state: "acknowledged", acknowledgedUntilMs: NOW_MS + MINUTE, history });
    const ignored = {
      way: "shelved",
      what: "code X",
      setting: "alerts.ignore",
      until: "until the entry is removed",
    };
    serve({ "api/alerts/quiet": { quiet: [{ way: "shelved", what: "known already" }, ignored] } });
    await given({ alerts: [taken, alert("a")], silences, devices: [device("e", { isOutOfService: true })] });
    await show(QuietList);
    shows(
      `acknowledged Alert z. until 12:01, by ana
      shelved Alert a., device d until 13:00, by bob [Unshelve]
      planned the whole site Paint from 12:01 until 13:00, by bob [Unshelve]
      out of service e until it is put into service
      shelved code X until the entry is removed, set in alerts.ignore`,
      "li",
    );
    await click("Unshelve Alert a., device d");
    expect(writes()).toEqual([["DELETE api/silences/1%2F1", undefined]]);
    await logInAs("viewer");
    await show(QuietList, { device: "d" });
    shows("shelved Alert a., device d until 13:00, by bob (disabled)[Unshelve]", "li");
    shows(
      `Start (empty: now) {} Duration {1 h} Reason {} (disabled)[Shelve now]
      Your role, viewer, is read-only. Changing this needs the operator role.`,
      "form",
    );
  });

  test("are planned for a device, a place or everything", async () => {
    serve({ "POST api/silences": {} });
    await given({ devices: [device("d", { place: "barn" }), device("e", { place: "yard" })] });
    await show(QuietList);
    expect(offered("Alerts of")).toEqual(["device", "place", "the whole site"]);
    await click("Shelve now");
    has('No device has the id or name "": choose one');
    await fill({ Device: "D", "Start (empty: now)": "2026-03-01T13:00", Duration: "2 h", Reason: "Paint" });
    await click("Shelve then");
    shows("Alerts of {device} Device {} Start (empty: now) {} Duration {1 h} Reason {} [Shelve now]", "form");
    await fill({ "Alerts of": "place" });
    has("Alerts of {place} Which {barn} Start");
    await fill({ Which: "yard" });
    await click("Shelve now");
    await inFleet(true);
    await fill({ "Alerts of": "all sites" });
    await click("Shelve now");
    expect(writes().map(([, body]) => body)).toEqual([
      {
        kind: "maintenance",
        match: { device: "d" },
        forMs: 2 * HOUR,
        fromMs: NOW_MS + HOUR,
        comment: "Paint",
      },
      { kind: "maintenance", match: { place: "yard" }, forMs: HOUR },
      { kind: "maintenance", match: {}, forMs: HOUR },
    ]);
    expect(reads("all alerts")).toHaveLength(1);
  });
});

test("an admin gives a new sensor its series with one click", async () => {
  const sensor = { address: "0000000D", metric: "room" };
  serve({ "api/devices/store": device("store", { newSensors: [sensor] }), "POST api/config/sensors": {} });
  await card({ code: "SENSOR_REPLACED", devices: ["store"] });
  await click("Use 0000000D for Room");
  expect(writes()).toEqual([["POST api/config/sensors", { ...sensor, device: "store" }]]);
  shows("Room goes on with the next reading of 0000000D.", '[role="status"]');
});
