// @module-tag own-process
/** Dashboards as people look at them: cards, tiles, the automatic dashboard and the wall screen. */
import "../../support/page/window.ts";
import { h } from "preact";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { automaticDashboard, automaticItems } from "../../../host/ui/pages/dashboards/automatic.ts";
import { Board } from "../../../host/ui/pages/dashboards/board.tsx";
import { CardView, hoursText } from "../../../host/ui/pages/dashboards/card.tsx";
import { Directory } from "../../../host/ui/pages/dashboards/directory.ts";
import { Surroundings } from "../../../host/ui/pages/dashboards/surroundings.tsx";
import { TileView } from "../../../host/ui/pages/dashboards/tile.tsx";
import { Wall } from "../../../host/ui/pages/wall/wall.tsx";
import { all, attributes, click, go, has, loaded, scroll, shows } from "../../support/page/screen.ts";
import { alert, device, given, hide, metric, setStore, show, times } from "../../support/page/view.ts";
import {
  browser,
  drawn,
  hold,
  isReadEvery,
  location,
  MINUTE,
  NOW_MS,
  pass,
  reads,
  refusal,
  SECOND,
  serve,
  server,
  writes,
} from "../../support/page/window.ts";

const TANK = device("tank", {
  label: "Tank",
  metrics: [metric("temp", 5, "Cel"), metric("energy", 2, "kW.h", { kind: "counter" })],
  reported: { fan: true, door: false },
  commands: ["stir"],
});
const PROBE = device("probe", {
  place: "tank",
  tags: ["probe"],
  state: "offline",
  metrics: [metric("temp", 6, "Cel"), metric("gravity", 2)],
  reported: { heat: true },
});
const directoryOf = (devices: readonly (typeof TANK)[]) =>
  new Directory(new Map(devices.map((one) => [one.id, one])));
const itemsOf = (...texts: string[]) =>
  texts
    .map((text) => text.split(" "))
    .map(([kind, name, inside]) => ({ kind, name, ...(inside && { inside }) }));

beforeEach(async () => {
  await given({ devices: [TANK, PROBE] });
  serve({ "api/devices/tank/shadow": { reported: TANK.reported, delta: {}, readOnly: ["door"] } });
});

describe("a card", () => {
  const card = (items: object[], more: object = {}) =>
    show(CardView, {
      card: { items, hours: 48 },
      device: TANK,
      directory: directoryOf([TANK, PROBE]),
      isReadOnly: false,
      ...more,
    });

  test("names the owner of a value that could pass for its own, and says what is missing", async () => {
    await card([
      ...itemsOf(
        "value temp",
        "value temp probe",
        "value gravity probe",
        "value fan",
        "value level",
        "value x pump",
        "command nope",
      ),
      { kind: "value", name: "temp", device: "probe", title: "Wort" },
    ]);
    shows(`Tank<#/device/tank> Temp 5 °C Temp of probe 6 °C Gravity 2 Fan on Level – x – Wort 6 °C
      (warned) probe is offline. Tank has not reported level. No pump is here. Tank has not reported nope.`);
    shows("on – –", ".word");
    expect(attributes("div.quiet", "data-value")).toEqual(["temp", "gravity", "level", "x", "temp"]);
  });

  test("has the colour of the worst alert of its devices", async () => {
    const alerts = [
      alert("1", { devices: ["probe"], severity: "error" }),
      alert("2", { devices: ["tank"] }),
      alert("3", { devices: ["other"] }),
    ];
    await given({ alerts });
    await card(itemsOf("value gravity probe"));
    has("(bad) Alert: Alert 1. (and 1 more)");
    await card([], { device: { ...PROBE, isOutOfService: true } });
    shows(
      "probe<#/device/probe> out of service ○ offline (bad) Alert: Alert 1. There is nothing to show yet.",
    );
  });

  test("sends requests only near the screen, and keeps its controls when it leaves", async () => {
    await card(
      itemsOf(
        "control fan",
        "control door",
        "control heat probe",
        "command stir",
        "chart temp",
        "chart fan",
        "consumption energy",
      ),
    );
    const chart = "Temp 2 days<#/charts?s=tank.temp&from=48h>";
    has(`Fan Door Heat of probe [Stir] ${chart} Fan Energy`);
    expect(reads()).toEqual([]);
    await scroll(true);
    has(
      `Fan (on)[on] Door off Heat of probe on [Stir] Waiting for the readings … ${chart} Fan Waiting for the gateway … Energy Waiting`,
    );
    await scroll(false);
    has(`Fan (on)[on] Door off Heat of probe on [Stir] ${chart} Fan Energy Waiting`);
    expect([1, 24, 30, 72].map(hoursText)).toEqual(["1 hour", "24 hours", "30 hours", "3 days"]);
  });

  describe("with the arguments of a command", () => {
    const PATH = "api/devices/tank/commands";
    const items = [
      { kind: "command", name: "stir", args: { speed: 7 } },
      { kind: "command", name: "stir", args: {}, title: "Mix" },
      { kind: "command", name: "stir" },
    ];
    const disabledCount = () => all("button[disabled]").length;

    test("runs it at one press, and takes no other press until it has ended", async () => {
      const answer = hold(`POST ${PATH}`);
      await card(items);
      await click("Stir");
      expect(writes()).toEqual([]);
      await click("Stir 7");
      expect(server.requests.at(-1)?.body).toEqual({ name: "stir", args: { speed: 7 } });
      expect(disabledCount()).toBe(2);
      await answer(refusal("COMMAND_REJECTED", "The lid is open."));
      has("The lid is open.");
      serve({ [`POST ${PATH}`]: { sentMs: 0, endedMs: 5 } });
      await click("Mix");
      has("Mix was acknowledged");
    });

    test("shows once that it is still running after a reload, and does not start it again", async () => {
      serve({
        [PATH]: [{ device: "tank", id: 7, name: "stir", state: "sent", percent: 40, sentMs: NOW_MS }],
      });
      await card(items);
      await scroll(true);
      shows("Stir: running 40 %", ".past");
      expect(disabledCount()).toBe(2);
    });

    test("lets no viewer run it", async () => {
      await setStore({ session: { role: "viewer" } });
      await card(items);
      expect(disabledCount()).toBe(2);
    });
  });

  test("that is read-only shows each control once, as a value", async () => {
    await card(itemsOf("value door", "control door", "control fan", "command stir"), { isReadOnly: true });
    shows("Tank<#/device/tank> Door off Fan on");
  });
});

describe("a tile", () => {
  test.each([
    ["value", "temp", "5 °C now"],
    [
      "chart",
      "temp",
      "5 °C now Waiting for the readings … Open these 24 hours of temp<#/charts?s=tank.temp&from=24h>",
    ],
    ["value", "fan", "on"],
    ["chart", "fan", "on Waiting for the gateway …"],
    ["control", "fan", "(on)[on]"],
    ["control", "door", "off"],
    ["control", "temp", "(warned) The device has not reported temp."],
    ["consumption", "energy", "Waiting for the gateway …"],
    ["consumption", "temp", "(warned) temp is not a meter."],
    ["consumption", "fan", "(warned) The device has no metric fan."],
  ])("of the kind %s for %s shows %s", async (kind, name, shown) => {
    await show(TileView, { tile: { kind, name, device: "tank" } });
    shows(`${name} Tank<#/device/tank> ${shown}`);
    expect(all(".double").length).toBe(Number(kind === "chart" || kind === "consumption"));
  });

  test("says when its device is gone or silent, and has the alert of its own value", async () => {
    const tile = { kind: "control", name: "heat", title: "Heater" };
    await show(TileView, { tile: { ...tile, device: "x" } });
    shows("Heater (warned) The site has no device x.");
    await show(TileView, { tile: { ...tile, device: "probe" } });
    shows("Heater probe<#/device/probe> ○ offline Waiting for the gateway …");
    const about = (name: string, severity: string) =>
      alert(name, {
        severity,
        devices: ["probe"],
        values: [{ device: "probe", metric: name }, { device: "tank" }],
      });
    await given({ alerts: [about("temp", "error"), about("heat", "warning")] });
    await show(TileView, { tile: { ...tile, device: "probe" }, isReadOnly: true });
    has("offline on (warned) Alert: Alert heat.");
  });
});

describe("the automatic dashboard", () => {
  const titlesOf = (devices: (typeof TANK)[]) =>
    automaticDashboard(directoryOf(devices)).sections?.map(({ title }) => title);
  const tagged = (id: string, tags: string[], more = {}) => device(id, { tags, ...more });

  test("begins with the tags that people operate, then the large ones, and has at most six", () => {
    const devices = [
      tagged("1", ["a"]),
      tagged("2", ["b", "c"]),
      tagged("3", ["b", "c"]),
      tagged("4", ["d"], { commands: ["x"] }),
      tagged("5", ["d"]),
      tagged("6", ["e"], { reported: { on: true } }),
      tagged("7", ["other-devices"]),
    ];
    expect(titlesOf(devices)).toEqual(["D", "E", "B", "A", "Other devices"]);
    expect(titlesOf(times(7, (at) => tagged(`${at}`, [`t${at}`])))).toEqual([
      "T0",
      "T1",
      "T2",
      "T3",
      "T4",
      "T5",
      "Other devices",
    ]);
    expect([titlesOf([tagged("1", ["a"])]), titlesOf([TANK]), titlesOf([])]).toEqual([
      ["A"],
      ["Devices"],
      [],
    ]);
    expect(
      automaticDashboard(directoryOf(times(25, (at) => device(`${at}`)))).sections?.[0]?.cards,
    ).toHaveLength(24);
  });

  test("gives a card four values, two controls, three commands, three lines and two devices inside", () => {
    const busy = device("tank", {
      metrics: times(5, (at) => metric(`m${at}`, 1)),
      reported: { a: true, b: true, c: true },
      commands: ["p", "q", "r", "s"],
    });
    const inside = ["x", "y", "z"].map((tag) =>
      device(tag, { place: "tank", tags: [tag], reported: { text: "", more: "" } }),
    );
    expect(automaticItems(busy, directoryOf([busy, ...inside]))).toEqual(
      itemsOf(
        "value m0",
        "value m1",
        "value m2",
        "value m3",
        "value text x",
        "value text y",
        "control a",
        "control b",
        "command p",
        "command q",
        "command r",
        "chart m0",
        "chart m1",
        "chart m2",
        "chart text x",
        "chart text y",
      ),
    );
    const mixed = device("tank", {
      metrics: [metric("t", 1, "Cel"), metric("v", 1, "V")],
      reported: { mode: "eco" },
    });
    expect(automaticItems(mixed, directoryOf([PROBE, { ...PROBE, id: "twin" }]))).toEqual(
      itemsOf("value t", "value v", "value mode", "chart t"),
    );
  });
});

describe("a board", () => {
  const many = directoryOf(times(50, (at) => device(`d${at}`, { tags: ["t"], commands: ["stir"] })));
  const dashboard = {
    sections: [{ title: "All", cards: [{ tag: "t" }, { tag: "u" }, { device: "x" }] }],
    tiles: [],
  };

  test.each([
    [undefined, "This dashboard does not exist"],
    [{ tiles: [], version: 0 }, "Each device gets a card"],
    [{ tiles: [], version: 1 }, "An operator can add cards"],
  ])("of %j says why it is empty", async (empty, text) => {
    await show(Board, { dashboard: empty });
    has(text);
  });

  test("repeats a card twelve times and then twelve more, and 48 times on a wall", async () => {
    await show(Board, { dashboard, directory: many });
    has(
      "[Stir] 38 more devices have the tag t. [Show more] (warned) No device has the tag u. (warned) There is no device x.",
    );
    await click("Show more");
    expect(all(".card")).toHaveLength(24);
    await hide();
    await show(Board, { dashboard, directory: many, isWall: true });
    has("d47<#/device/d47> 2 more devices have");
  });

  test("of a fleet waits for the devices of its tags, and reads them again", async () => {
    const value = { TileView, readTag: async (tag: string) => void (await fetch(tag)) };
    const cards = [{ tag: "probe", items: itemsOf("value temp pump") }];
    const answer = hold("probe");
    serve({ pump: {} });
    await show(Surroundings.Provider, {
      value,
      children: h(Board, {
        dashboard: Object({ sections: [{ title: "All", cards }], tiles: [] }),
        directory: directoryOf([PROBE]),
      }),
    });
    shows("All Loading …");
    await answer({});
    has("All probe<#/device/probe>");
    expect(await isReadEvery(15 * SECOND, "pump")).toBe(true);
  });
});

describe("a wall screen", () => {
  const open = vi.fn(async () => {});
  const wall = () => show(Wall, { open: open.mockClear() });
  const viewer = { role: "viewer", authentication: true };

  test("passes over an empty dashboard, and says when its data is stale", async () => {
    const cellar = { id: "d", title: "Cellar", tiles: [{ kind: "value", device: "a", name: "t" }] };
    serve({ "api/dashboards": { dashboards: [{ id: "new", title: "Begun", tiles: [] }, cellar] } });
    await wall();
    has("There is no data yet");
    await given({ alerts: [alert("1")] });
    await setStore({ answeredMs: 0 });
    await pass(30 * SECOND);
    await given({});
    shows(
      "Cellar (bad) 1 open alert live at 12:00 Leave<#/dashboards?id=d>",
      ".banner, .dashboard-head, .stale",
    );
    await setStore({ connection: "lost" });
    await given({ alerts: [] });
    has("This data is out of date. The server last answered at 12:00 (30 s ago). Cellar Leave");
    expect(all(".stale")).toHaveLength(1);
    await setStore({ answeredMs: 30 * SECOND });
    has("out of date");
    await setStore({ connection: "login" });
    has("Log in");
  });

  test("takes its token out of the address, and logs in with it whenever its session has ended", async () => {
    serve({ "api/session": viewer, "POST api/session": viewer });
    await go("#/wall?token=t1");
    await wall();
    expect([location.hash, [...browser.stored.values()], open.mock.calls.length]).toEqual([
      "#/wall",
      ["t1"],
      1,
    ]);
    expect(server.requests[0]?.headers).toEqual({ authorization: "Bearer t1" });
    await pass(2 * SECOND);
    expect(writes()).toEqual([["POST api/session", { token: "t1" }]]);
    await setStore({ session: undefined, connection: "login", answeredMs: 0 });
    has("out of date");
    expect(await isReadEvery(2 * SECOND, "api/session")).toBe(true);
    await hide();
    await setStore({ session: undefined });
    await pass(2 * SECOND);
    expect(reads("api/session")).toEqual([]);
  });

  test.each([
    [{ ...viewer, role: "operator" }, "logged out Its token could change things.", MINUTE],
    [refusal("UNAUTHORIZED", "No."), "logged out Its token is wrong", MINUTE],
    [refusal("INTERNAL", "No."), "There is no data yet", 2 * SECOND],
  ])("whose token gets %j says so, and tries again", async (answer, text, againMs) => {
    browser.stored.set("tardigrade-screen-token", "t1");
    serve({ "api/session": answer });
    await wall();
    has(text);
    expect([await isReadEvery(againMs, "api/session"), writes(), open.mock.calls]).toEqual([true, [], []]);
  });
});

describe("a dashboard with trouble", () => {
  const tanks = times(14, (at) =>
    device(`t${at + 1}`, { tags: ["tank"], metrics: [metric("oxygen", 7, "mg/L")] }),
  );
  const open = (items: object[], more: object = {}) =>
    show(Board, {
      dashboard: { tiles: [], sections: [{ title: "Tanks", cards: [{ tag: "tank", items }] }] },
      directory: directoryOf(tanks),
      ...more,
    });
  const about = (id: string, severity: string) =>
    alert(id, { devices: [id], severity, summary: `${id} is ill` });
  const cards = () => attributes(".card", "data-device");

  test("lists it first and shows its cards first, but moves no card while people may press a button", async () => {
    const alerts = [
      about("t5", "warning"),
      about("t13", "critical"),
      about("ups", "error"),
      about("lamp", "warning"),
    ];
    await given({ devices: tanks, alerts });
    await open([]);
    expect(all(".trouble strong").map(({ textContent }) => textContent)).toEqual([
      "t13 is ill",
      "ups is ill",
      "t5 is ill",
    ]);
    const before = cards();
    expect(before.slice(0, 3)).toEqual(["t13", "t5", "t1"]);
    await given({ devices: tanks, alerts: [about("t14", "critical")] });
    expect(cards()).toEqual([...before, "t14"]);
  });

  test("draws the limits of rules, and gives repeated cards one scale that reaches them", async () => {
    const pointsOf = (value: number) => ({ points: [{ timeMs: NOW_MS - MINUTE, value }] });
    await given({ devices: tanks.slice(0, 2) });
    serve({
      "api/rules": { rules: [{ name: "low", tag: "tank", metric: "oxygen", below: 5 }] },
      "api/devices/t1/telemetry": pointsOf(9),
      "api/devices/t2/telemetry": pointsOf(6),
      "api/logs": { entries: [] },
    });
    await open(itemsOf("chart oxygen"), { directory: directoryOf(tanks.slice(0, 2)) });
    await scroll(true);
    await loaded();
    await pass(MINUTE);
    drawn.length = 0;
    await setStore({});
    has("Oxygen alert below 5 mg/L");
    const ticks = drawn
      .filter(({ call, args }) => call === "fillText" && /mg/.test(String(args[0])))
      .map(({ args }) => args[0]);
    // By itself, the second chart would reach only from 5 to 6.
    expect([...new Set(ticks)]).toEqual([5, 6, 7, 8, 9].map((value) => `${value} mg/L`));
    expect(drawn.some(({ call, args }) => call === "setLineDash" && Object(args[0]).length === 2)).toBe(true);
  });
});
