// @module-tag own-process
/** Generated forms, the small parts that views share, and a device's notes. */
import "../../support/page/window.ts";
import { h } from "preact";
import { describe, expect, test, vi } from "vitest";
import { useAnswer } from "../../../host/ui/answer.ts";
import { nowMs } from "../../../host/ui/clock.ts";
import { DeviceField } from "../../../host/ui/components/fields.tsx";
import { lazy } from "../../../host/ui/components/lazy.tsx";
import { Navigation } from "../../../host/ui/components/navigation.tsx";
import { Recent, StateMark } from "../../../host/ui/components/parts.tsx";
import { RangePicker } from "../../../host/ui/components/range-picker.tsx";
import { ReadingAge, readingText } from "../../../host/ui/components/reading-age.tsx";
import { timeText } from "../../../host/ui/format.ts";
import { Field } from "../../../host/ui/forms/field.tsx";
import { Form } from "../../../host/ui/forms/form.tsx";
import { savedText } from "../../../host/ui/forms/parts.tsx";
import { DeviceNotes } from "../../../host/ui/notes/device-notes.tsx";
import { useRoute } from "../../../host/ui/route.ts";
import { rangeOf } from "../../../host/ui/time-range.ts";
import {
  all,
  click,
  control,
  fill,
  find,
  fire,
  focused,
  go,
  has,
  lacks,
  offered,
  shows,
} from "../../support/page/screen.ts";
import { alert, device, given, logInAs, metric, show, times } from "../../support/page/view.ts";
import {
  browser,
  deeds,
  HOUR,
  hold,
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
  unreachable,
  writes,
} from "../../support/page/window.ts";

describe("a form", () => {
  const schema = {
    properties: {
      name: { type: "string" },
      count: { type: "integer", minimum: 1, maximum: 9 },
      note: { type: "string" },
    },
    required: ["name"],
  };

  test("folds away all but its main fields and those with a value, and groups others", async () => {
    await show(Form, { schema, main: () => ["name"], actions: { Save: vi.fn(), Try: vi.fn() } });
    shows("Name {} More options Count {} Note {} (primary)[Save] [Try]");
    expect(focused()).toBeUndefined();
    const groups = () => [
      { legend: "Size", names: ["count"] },
      { legend: "Rest", more: "text" },
    ];
    await show(Form, { schema, main: () => ["name"], initial: { note: "x" }, groups, actions: {} });
    shows("Name {} Note {x} Size Count {} Rest text");
    expect(all(".part .fields")).toHaveLength(1);
  });

  test("marks each mistake at its field, opens and focuses it, and sends nothing", async () => {
    const Save = vi.fn(async () => {});
    await show(Form, { schema, main: () => ["note"], actions: { Save } });
    await click("Save");
    has("Name (invalid){} Fill in this field.");
    expect([focused(), find("details").open]).toEqual(["Name", true]);
    await fill({ Name: "a" });
    for (const [text, problem] of [
      ["0", "Enter at least 1."],
      ["10", "Enter at most 9."],
      ["1.5", "Enter a whole number."],
    ] as const) {
      await fill({ Count: text });
      has(`Name {a} Count (invalid){${text}} ${problem}`);
    }
    for (const text of ["1", "9"]) {
      await fill({ Count: text });
      await click("Save");
    }
    expect(Save.mock.calls).toEqual([[{ name: "a", count: 1 }], [{ name: "a", count: 9 }]]);
  });

  test("leaves out what another choice has put away, but not what was typed under More options", async () => {
    const Save = vi.fn(async () => {});
    const main = ({ name }: { name?: string }) => (name === "counter" ? ["name", "count"] : ["name"]);
    await show(Form, { schema, main, actions: { Save } });
    await fill({ Name: "counter", Count: "many", Note: "kept" });
    await fill({ Name: "lamp" });
    await click("Save");
    expect(Save.mock.calls).toEqual([[{ name: "lamp", note: "kept" }]]);
  });

  test("runs one action at a time, and shows a refusal until the next input", async () => {
    const { promise, reject } = Promise.withResolvers();
    const Save = vi.fn(() => promise);
    await show(Form, { schema, initial: { name: "a" }, actions: { Save } });
    await click("Save");
    await click("Save");
    expect([Save.mock.calls.length, find("form").getAttribute("aria-busy")]).toEqual([1, "true"]);
    reject(new Error("body/count must be odd\nThe disk is full."));
    await pass();
    shows("Name {a} Count (invalid){} It must be odd. Note {} (primary)[Save] The disk is full.");
    await fill({ Count: "3" });
    shows("Name {a} Count {3} Note {} (primary)[Save]");
  });

  test("that can be cancelled takes the focus, and ignores a held Enter key", async () => {
    await show(Form, { schema, actions: {}, onCancel: vi.fn() });
    expect(focused()).toBe("Name");
    const press = (key: string, repeat: boolean) => fire(control("Name"), "keydown", { key, repeat });
    expect([await press("Enter", true), await press("Enter", false), await press("a", true)]).toEqual([
      true,
      false,
      false,
    ]);
  });

  test.each([
    ["on", { type: "boolean", default: true }, "", "select", "On {default: true}"],
    ["mode", { enum: ["a"] }, "", "select", "Mode {}"],
    ["at", { format: "local-time" }, "", '[type="datetime-local"]', "At {}"],
    ["token", {}, "", '[type="password"]', "Token {}"],
    ["password", {}, "", '[type="password"]', "Password {}"],
    ["template", {}, "", "textarea", "Template {}"],
    ["tlsKey", {}, "a\nb", "textarea", "TLS key {a b}"],
    [
      "days",
      { description: "When", items: { enum: ["mon", "tue"] } },
      "",
      "input[list]",
      "Days {} When. Choose from mon, tue",
    ],
    ["headers", { type: "object", description: "More" }, "", "input[list]", "Headers {} More, as JSON"],
  ])("has a fitting field for %s", async (name, own, text, selector, shown) => {
    await show(Field, { name, schema: own, text, suggestions: [] });
    expect(all(selector)).toHaveLength(1);
    shows(shown);
  });

  test("suggests at most 30 entries that contain what was typed", async () => {
    await show(Field, {
      name: "x",
      schema: {},
      text: "A",
      suggestions: ["b", ...times(31, (at) => `a${at}`)],
    });
    expect(offered("X")).toEqual(times(30, (at) => `a${at}`));
    await given({
      devices: [device("b"), device("c", { label: "Barn" }), ...times(31, (at) => device(`a${at}`))],
    });
    await show(DeviceField, { value: "a" });
    expect(offered("Device")).toEqual(["c", ...times(29, (at) => `a${at}`)]);
  });

  test("takes a device's name for its id", async () => {
    await given({ devices: [device("c", { label: "Cool Tank" })] });
    const onChange = vi.fn();
    await show(DeviceField, { value: "", onChange });
    await fill({ Device: "Cool Tank" });
    expect(onChange.mock.calls).toEqual([["c"]]);
  });

  test("keeps the newer of two answers, and the last one while the route fails", async () => {
    const View = () => Object.values(useAnswer<string>("x")).slice(0, 2).join(" ");
    const older = hold("x");
    await show(View);
    serve({ x: "new" });
    expect(await isReadEvery(10 * SECOND, "x")).toBe(true);
    await older("old");
    serve({ x: refusal("X", "Broken.") });
    await pass(10 * SECOND);
    shows("new Broken.");
    serve({ x: "newer" });
    await pass(10 * SECOND);
    shows("newer");
    expect(savedText({ unconfirmed: ["barn"], warnings: ["Hm."] })).toBe(
      "The change is saved, but these nodes have not confirmed it yet: barn. Warning: Hm.",
    );
  });
});

describe("the shared parts", () => {
  test.each([
    ["online", "attic", "● online"],
    ["offline", undefined, "○ offline"],
    ["unknown", undefined, "◌ unknown"],
    ["unknown", "attic", "◌ at attic"],
  ])("show the state %s of a device at %s", async (state, servedBy, shown) => {
    await show(StateMark, { device: { state, servedBy, lastSeenMs: 0 } });
    shows(shown);
  });

  test.each([
    [-1, "☾ asleep until TIME"],
    [-120, "○ offline"],
  ])("show a board that left %i minutes ago for an hour", async (minutes, shown) => {
    const lastSeenMs = nowMs() + minutes * 60_000;
    await show(StateMark, {
      device: { state: "offline", lastSeenMs, asleepUntilMs: lastSeenMs + 3_600_000 },
    });
    shows(shown.replace("TIME", timeText(lastSeenMs + 3_600_000, nowMs())));
  });

  test.each([
    [0, ""],
    [5, "History 0 1 2 3 4"],
    [7, "History 0 1 2 3 4 2 older 5 6"],
  ])("fold a history of %i entries", async (count, shown) => {
    await show(Recent, { children: times(count, String) });
    shows(shown);
  });

  const stale = (name: string, more = {}) =>
    alert("x", {
      code: "READING_STALE",
      values: [
        { device: "b", metric: "t" },
        { device: "a", metric: name },
      ],
      ...more,
    });
  test.each([
    [undefined, [], "no reading yet", ""],
    [15 * MINUTE, [stale("u"), stale("t", { clearedMs: 1 }), stale("t", { code: "X" })], "15 min ago", ""],
    [15 * MINUTE + 1, [], "(warned) 15 min old", "(warned) 15 min old"],
    [5 * SECOND, [alert("y"), stale("t")], "(warned) stopped 5 s ago", "(warned) stopped 5 s ago"],
  ])("mark a reading of the age %s only if it is old or has stopped", async (ageMs, alerts, full, brief) => {
    await given({ alerts });
    const props = { device: "a", metric: { name: "t", timeMs: ageMs && NOW_MS - ageMs } };
    await show(ReadingAge, props);
    shows(full);
    await show(ReadingAge, { ...props, isBrief: true });
    shows(brief);
    expect(readingText("a", { name: "t", value: 8, unit: "V" })).toBe(
      brief.includes("stopped") ? "unavailable" : "8 V",
    );
  });

  test("load a view on demand, and say if that fails", async () => {
    const { promise, resolve } = Promise.withResolvers<() => string>();
    await show(lazy(() => promise));
    shows("Loading …");
    resolve(() => "Here");
    await pass();
    shows("Here");
    await show(lazy(unreachable));
    shows("This view could not be loaded. Reload the page.");
  });

  const views = [
    { path: "/", name: "Home" },
    { path: "/alerts", name: "Alerts" },
    { path: "/logs", name: "Logs", group: "Diagnose" },
    { path: "/audit", name: "Audit", group: "Manage", isForAdmins: true },
  ];

  test("mark the present view, count the waiting alerts, and hide an admin's views from others", async () => {
    await show(Navigation, { views, waiting: 1 });
    shows("(current) Home<#/> Alerts 1<#/alerts> [More]");
    await go("#/logs");
    await click("More");
    has("(open)(current)[More] Diagnose (current) Logs<#/logs> Manage Audit<#/audit>");
    await logInAs("operator");
    lacks("Manage");
    await show(Navigation, { views: views.slice(0, 2), waiting: 0 });
    shows("Home<#/> Alerts<#/alerts>");
  });

  test.each([
    ["Escape", () => fire(find("a"), "keydown", { key: "Escape" }), "More"],
    ["a click elsewhere", () => fire(root, "click"), "Home"],
    ["the focus elsewhere", () => fire(root, "focusin"), "Home"],
    ["another view", () => go("#/alerts"), "Home"],
  ])("close the menu on %s", async (_cause, close, holder) => {
    await show(Navigation, { views, waiting: 0 });
    await click("More");
    find("a").focus();
    await fire(find("a"), "focusin");
    await fire(find("a"), "keydown", { key: "Tab" });
    has("Logs");
    await close();
    lacks("Logs");
    expect(focused()).toBe(holder);
  });
});

describe("a device's notes", () => {
  const PATH = "api/devices/a/notes";
  const note = (id: string, more: object = {}) => ({
    note: id,
    text: `Note ${id}`,
    fromMs: NOW_MS - HOUR + 5,
    by: "bob",
    version: 4,
    ...more,
  });
  async function notes(...list: object[]): Promise<void> {
    serve({ [PATH]: { notes: list }, [`POST ${PATH}`]: {}, [`POST ${PATH}/remove`]: {} });
    await show(DeviceNotes, { device: device("a", { metrics: [metric("pH", 1)] }) });
  }

  test("are listed with their times and authors, and a viewer gets no buttons", async () => {
    await notes(
      note("1", { changedBy: "ann" }),
      note("2", { isPeriod: true }),
      note("3", { isPeriod: true, toMs: NOW_MS }),
    );
    shows(`Notes [Add a note] [Start a period] [Enter a reading] Note 1 2026-03-01 11:00, by bob, changed by ann [Edit] [Remove]
      Note 2 (good) running 2026-03-01 11:00, by bob Report<#/period?device=a&note=2> [End] [Edit] [Remove]
      Note 3 2026-03-01 11:00 to 2026-03-01 12:00, by bob Report<#/period?device=a&note=3> [Edit] [Remove]`);
    shows("Note 2 Note 3", "strong");
    await logInAs("viewer");
    expect([all("button").length, all("li").length]).toEqual([0, 3]);
    serve({ [PATH]: { notes: [] } });
    expect(await isReadEvery(MINUTE, PATH)).toBe(true);
    shows("");
  });

  test("begin with the first five and the running periods, and stay when the gateway fails", async () => {
    await notes(...times(7, (at) => note(`${at}`, { isPeriod: at === 6 })));
    lacks("Note 5");
    has("Note 6");
    await click("Show all 7 notes");
    serve({ [PATH]: unreachable });
    await pass(MINUTE);
    expect(all("li")).toHaveLength(7);
  });

  test("are added, and the list is read again", async () => {
    await notes();
    reads();
    await click("Enter a reading");
    expect([offered("What was measured"), offered("Unit")]).toEqual([["pH"], []]);
    await fill({ "What was measured": "pH", Value: "7", Time: "2026-03-01T10:00" });
    await click("Save");
    expect([reads(), all("form"), focused()]).toEqual([[PATH], [], "Enter a reading"]);
    await click("Start a period");
    await fill({ Name: "Batch" });
    await click("Save");
    const id = expect.stringMatching(/^\d+-\d+$/);
    expect(writes().map(([, body]) => body)).toEqual([
      { metric: "pH", value: 7, fromMs: NOW_MS - 2 * HOUR, isPeriod: false, note: id },
      { text: "Batch", isPeriod: true, note: id },
    ]);
  });

  test("keep their exact time when they are edited, and end or go only after a question", async () => {
    await notes(
      note("1"),
      note("2", { isPeriod: true }),
      note("3", { isPeriod: true, fromMs: NOW_MS }),
      note("4", { metric: "pH", value: 7, text: "" }),
    );
    await click("Edit pH 7 by hand");
    has("What was measured {pH} Value {7}");
    await click("Edit Note 1");
    shows("Text {Note 1} Time {2026-03-01T11:00} Leave it empty for now. (primary)[Save] [Cancel]", "form");
    await click("Save");
    browser.agrees = false;
    await click("End Note 2");
    await click("Remove Note 2");
    browser.agrees = true;
    for (const button of ["End Note 2", "End Note 3", "Remove Note 1"]) await click(button);
    expect(writes()).toMatchObject([
      [`POST ${PATH}`, { note: "1", fromMs: NOW_MS - HOUR + 5, version: 4 }],
      [`POST ${PATH}`, { note: "2", toMs: NOW_MS }],
      [`POST ${PATH}`, { note: "3", toMs: NOW_MS + 1 }],
      [`POST ${PATH}/remove`, { note: "1" }],
    ]);
  });
});

test("a time range is chosen, moved, zoomed and typed", async () => {
  await go("#/charts?before=7");
  await show(() => h(RangePicker, { range: rangeOf(useRoute().params, "15m"), children: null }));
  await click("1 h");
  expect(location.hash).toBe("#/charts?from=1h");
  for (const [step, range] of [
    ["Earlier", "10:30 to 11:30"],
    ["Zoom in", "10:45 to 11:15"],
    ["Later", "11:00 to 11:30"],
    ["Zoom out", "10:45 to 11:45"],
  ] as const) {
    await click(step);
    has(`[2 y] [${range}] [‹]`);
  }
  await click("10:45 to 11:45");
  shows("From {2026-03-01T10:45} To {2026-03-01T11:45} [Show]", "form");
  deeds();
  await fill({ From: "2026-03-01T11:45" });
  await click("Show");
  has('"From" must be earlier than "To".');
  await fill({ From: "2026-03-01T11:00" });
  await click("Show");
  expect(deeds()).toEqual([`pushState #/charts?from=${NOW_MS - HOUR}&to=${NOW_MS - 15 * MINUTE}`]);
  await go("#/charts?from=2h");
  has("(open)[10:00 to now]");
  shows("From {2026-03-01T10:00} To {2026-03-01T12:00} [Show]", "form");
});
