// @module-tag slow
// @module-tag own-process
/** The first view with its table of devices, the log search, and the audit. */
import "../../support/page/window.ts";
import { describe, expect, test } from "vitest";
import { Audit } from "../../../host/ui/pages/audit/audit.tsx";
import { DeviceList } from "../../../host/ui/pages/devices/device-list.tsx";
import { DeviceLog, Logs } from "../../../host/ui/pages/logs/logs.tsx";
import {
  all,
  attributes,
  click,
  download,
  fill,
  find,
  fire,
  go,
  has,
  lacks,
  loaded,
  observe,
  offered,
  scroll,
  shows,
  styles,
} from "../../support/page/screen.ts";
import { alert, device, given, logInAs, metric, show, times } from "../../support/page/view.ts";
import {
  DAY,
  deeds,
  HOUR,
  isReadEvery,
  location,
  MINUTE,
  NOW_MS,
  pass,
  reads,
  refusal,
  root,
  SECOND,
  serve,
} from "../../support/page/window.ts";

describe("the list of devices", () => {
  const counts = (dropped: number, errors: number) => ({ readings: 5, dropped, errors });
  const TANK = device("a", {
    label: "Tank",
    place: "barn",
    tags: ["cold", "big"],
    commands: ["stir"],
    lastSeenMs: NOW_MS - 5000,
    counts: counts(1, 0),
    metrics: [metric("air_temp", 5, "Cel"), metric("power", 7, "W"), metric("rssi", 1)],
    reported: { relay: true },
  });
  const PUMP = device("b", {
    state: "offline",
    place: "yard",
    board: "greenhouse",
    isOutOfService: true,
    counts: counts(0, 1),
    reported: { text: "x".repeat(41) },
  });
  const ids = () => attributes("tbody tr", "data-device").join(" ");
  async function list(devices = [TANK, PUMP], more: object = {}): Promise<void> {
    await given({ devices, ...more });
    await show(DeviceList);
  }

  test("begins with a verdict and the totals, and has a row for each device", async () => {
    await list(undefined, {
      alerts: [alert("x", { devices: ["a"] })],
      rates: new Map([
        ["a", 1.26],
        ["b", 1],
      ]),
      silences: [{ id: "s" }],
      info: { totals: { dropped: 1, refused: 1 } },
    });
    shows(
      "(warned) 1 alert needs attention · 1 device is not online 1 of 2 online · 2.3 readings/s · 1 dropped by devices · 1 refused · 1 silence set",
      ".verdict",
    );
    shows(
      `● online Tank<#/device/a> a (warned) too warm barn cold, big on relay 7 W power 5 °C air temp 5 s ago
      greenhouse 1.0 pico 1.3/s (warned) 1 0
      ○ offline b<#/device/b> yard (out of service) ${"x".repeat(40)} text now greenhouse 1.0 1/s 0 (warned) 1`,
      "tbody",
    );
    expect([
      attributes("tr", "aria-rowindex"),
      attributes("table", "aria-rowcount"),
      attributes("td.values", "class"),
    ]).toEqual([["1", "2", "3"], ["3"], ["values", "values quiet"]]);
    expect((await download("CSV of devices")).slice(2, 3)).toEqual([
      "a,Tank,online,barn,cold big,greenhouse,1.0,pico,2026-03-01T11:59:55.000Z,5,1,0",
    ]);
  });

  test("gives a rate of zero only after a minute, and does not count a device of another node", async () => {
    await list([device("a"), device("b", { state: "unknown", servedBy: "barn" })], {
      averagedMs: MINUTE - 1,
    });
    shows("(good) All is well 1 of 1 online · 1 not reported by their nodes", ".verdict");
    has("0/s");
    await given({ averagedMs: MINUTE });
    has("their nodes · 0 readings/s");
  });

  test("shows three alerts, and links to the others", async () => {
    await list([TANK], { alerts: times(3, (at) => alert(`${at}`)) });
    lacks("See all");
    await given({ alerts: times(4, (at) => alert(`${at}`)) });
    has("See all 4 open alerts<#/alerts>");
    expect(all("article")).toHaveLength(3);
  });

  test.each([
    ["State", "b a", "a b"],
    ["Device", "b a", "a b"],
    ["Place and tags", "a b", "b a"],
    ["Last seen", "b a", "a b"],
    ["Firmware", "b a", "a b"],
    ["Rate", "b a", "a b"],
    ["Dropped", "b a", "a b"],
    ["Errors", "a b", "b a"],
  ])("is sorted by %s in both directions", async (name, up, down) => {
    await go(`#/?sort=${name === "Rate" ? "id" : "rate"}`);
    await list(undefined, { rates: new Map([["a", 1]]) });
    await fire(all("th button").find((one) => one.textContent === name) ?? root, "click");
    expect(ids()).toBe(up);
    shows(`[${name} ↑]`, '[aria-sort="ascending"]');
    await click(`${name}↑`);
    expect(ids()).toBe(down);
    shows(`[${name} ↓]`, '[aria-sort="descending"]');
  });

  test("is filtered by tiles, lists and words", async () => {
    await list([TANK, PUMP, device("c", { place: "yard" })], {
      alerts: [alert("x", { devices: ["c"], clearedMs: 1 })],
    });
    has("Devices (pressed)[by place] [by tag] [by group] [yard (bad) 1 of 2 with problems] [barn 1 device]");
    expect(styles(".bar span")).toEqual([{ width: "50%" }]);
    await fire(find(".tiles button"), "click");
    has("(pressed)[yard");
    has("Search {} State {all} Place {yard} Tag {all} Group {all} 2 of 3");
    await fill({ State: "online" });
    expect(ids()).toBe("c");
    await fire(find(".tiles button"), "click");
    await fill({ Tag: "cold" });
    has("Compare<#/charts?s=a.air_temp> [CSV] {stir} {} [Run on all 1]");
    await fill({ State: "with an alert", Search: "tank" });
    has("Nothing matches");
    await click("Show all");
    await click("by tag");
    shows("[big 1 device] [cold 1 device]", ".tiles");
    expect(location.hash).toBe("#/?by=tag");
  });

  test("has at most twelve tiles, and keeps a filter that nothing has any more", async () => {
    const apps = (count: number) => times(count, (at) => device(`d${at}`, { app: `app${at}` }));
    await list(apps(12));
    shows("Devices", ".heading");
    await list(apps(13));
    shows("Devices 1 more in the filter below", ".heading");
    expect(all(".tiles button")).toHaveLength(12);
    await go("#/?place=gone");
    has("Place {gone}");
  });

  test("draws only the blocks of rows near the screen, and remembers the others' height", async () => {
    await list(times(25, (at) => device(`d${at}`)));
    expect([all("tbody tr").length, styles("tbody")]).toEqual([20, [{ height: "" }, { height: "260px" }]]);
    await scroll(true);
    expect(attributes("tbody tr", "aria-rowindex").slice(19)).toEqual(["21", "22", "23", "24", "25", "26"]);
    await observe("ResizeObserver", [{ contentRect: { height: 300 } }]);
    await observe("ResizeObserver", [{ contentRect: { height: 0 } }]);
    await scroll(false);
    expect(styles("tbody")[1]).toEqual({ height: "300px" });
  });

  test("without devices tells an admin how to connect one", async () => {
    await logInAs("operator");
    await list([]);
    shows(
      "Waiting for the first device 0 of 0 online No device yet An admin can connect devices under Setup. MQTT topics that nothing matched",
    );
    await logInAs("admin");
    await loaded();
    expect(reads()).toEqual(["api/discovery"]);
  });
});

describe("the log search", () => {
  const entry = (id: string, more: object = {}) => ({
    id,
    timeMs: NOW_MS,
    device: "a",
    type: "log",
    level: "info",
    text: `Line ${id}`,
    ...more,
  });
  const queries = () => reads("api/logs").map((path) => path.replace(/^.*?\?|from=\d+&/g, ""));

  test("shows each entry, marks the words, and links to the traces that are kept", async () => {
    const entries = [
      entry("4", { text: "a.b or axb", trace: "t" }),
      entry("3", { type: "event", name: "door", value: 1.23456, text: "", level: "error", trace: "t3" }),
      entry("2", { type: "gateway", name: "START", text: "Up", device: "", trace: "t2" }),
      entry("1", { level: "fatal" }),
    ];
    serve({ "api/logs": { entries } });
    await go("#/logs?text=A.b");
    await show(Logs);
    has("[Pause] [CSV] 4 entries 2026");
    shows(
      `2026-03-01 12:00:00 info a<#/device/a> a.b or axb 2026-03-01 12:00:00 (bad) error a<#/device/a> door 1.235 trace<#/traces?id=t3>
      2026-03-01 12:00:00 info START: Up trace<#/traces?id=t2> 2026-03-01 12:00:00 (bad) fatal a<#/device/a> Line 1`,
      "ol, .actions",
    );
    shows("a.b", "mark");
    expect([offered("Minimum level")[1], queries()]).toEqual(["debug", ["text=A.b&limit=200"]]);
    expect((await download("CSV of logs")).slice(1, 3)).toEqual([
      "time,device,type,level,name,value,text",
      "2026-03-01T12:00:00.000Z,a,log,info,,,a.b or axb",
    ]);
    expect(queries()).toEqual(["text=A.b&limit=1000"]);
  });

  test("waits for a pause in typing, and takes half an id as a word", async () => {
    await given({ devices: [device("abc")] });
    serve({ "api/logs": { entries: [] } });
    await show(Logs);
    has("0 entries No entry matches.");
    await fill({ Search: "x", Device: "ab" });
    has("Searching …");
    lacks("No entry");
    expect(await isReadEvery(200, "text=x+ab")).toBe(true);
    serve({ "api/logs": refusal("X", "Broken.") });
    await fill({ Device: "abc", Type: "event", "Minimum level": "error" });
    await pass(200);
    expect(queries().at(-1)).toBe("level=error&type=event&text=x&device=abc&limit=200");
    shows("Broken.", ".panel p");
  });

  test("asks page after page, turns to older entries, and pauses", async () => {
    const older = ({ path }: { path: string }) =>
      path.includes("before=")
        ? { entries: times(199, (at) => entry(`${at}`)), next: "m" }
        : { entries: [entry("z")], next: "y" };
    serve({ "api/logs": older });
    await go("#/logs?from=1h");
    await show(Logs);
    expect(queries()).toEqual(["limit=200", "before=y&limit=199"]);
    has("200 entries, and more", "output");
    await click("Older");
    await click("Newest");
    await click("Pause");
    expect(deeds()).toEqual([
      "pushState #/logs?from=1h&before=m",
      "scrollTo 0 0",
      "pushState #/logs?from=1h",
      "scrollTo 0 0",
      `pushState #/logs?from=${NOW_MS - HOUR}&to=${NOW_MS}`,
    ]);
    shows("[Older]", ".actions");
  });

  test("of a device adds new entries when the stream has announced some, and keeps twenty", async () => {
    serve({ "api/logs": { entries: times(20, (at) => entry(`${39 - at}`)) } });
    await given({ logCount: 5 });
    await show(DeviceLog, { id: "a" });
    expect(queries()).toEqual(["device=a&limit=20"]);
    await pass(2 * SECOND);
    expect(queries()).toEqual([]);
    serve({ "api/logs": { entries: [entry("40"), entry("39")], next: "39" } });
    await given({ logCount: 6 });
    await pass(2 * SECOND);
    expect(queries()).toHaveLength(1);
    expect(all("samp").map(({ textContent }) => textContent)).toEqual(times(20, (at) => `Line ${40 - at}`));
    await given({ logCount: 7 });
    expect(await isReadEvery(2 * SECOND, "api/logs")).toBe(true);
  });
});

describe("the audit", () => {
  const entry = { timeMs: NOW_MS, who: "ann", from: "here", action: "connect", target: "a", outcome: "ok" };

  test("has a row for each entry, and marks what has failed", async () => {
    serve({
      "api/audit": {
        entries: [
          entry,
          { ...entry, outcome: "asked", args: { x: 1 } },
          { ...entry, code: "FORBIDDEN", more: 2 },
        ],
      },
    });
    await show(Audit);
    const start = "2026-03-01 12:00:00 ann here log in a";
    shows(`${start} ok ${start} {"x":1} asked ${start} (warned) FORBIDDEN, and 2 more`, "tbody, p");
  });

  test("is searched by whole days, and says what it could not show", async () => {
    serve({ "api/audit": refusal("X", "Admins only.") });
    await show(Audit);
    has("Admins only.");
    serve({ "api/audit": { entries: [] } });
    await fill({ Device: " a ", From: "1970-01-02", To: "1970-01-02" });
    await click("refused or failed only");
    await click("Search");
    shows("The audit log has no entry that matches this search.", "p");
    expect(reads().at(-1)).toBe(`api/audit?limit=200&device=a&failed=true&from=${DAY}&to=${2 * DAY}`);
    serve({ "api/audit": { entries: times(200, () => entry) } });
    await click("refused or failed only");
    await click("Search");
    expect(location.hash).not.toContain("failed");
    has("Showing the newest 200.", "p");
  });
});
