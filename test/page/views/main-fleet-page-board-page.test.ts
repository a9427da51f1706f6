// @module-tag slow
// @module-tag own-process
/** The three whole pages, each loaded as a browser does: the gateway's, the fleet server's and that of `tardi dev`. */
import "../../support/page/window.ts";
import { render } from "preact";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { focus, Listeners } from "../../support/page/elements.ts";
import {
  all,
  attributes,
  click,
  fill,
  find,
  go,
  has,
  lacks,
  loaded,
  shows,
  styles,
} from "../../support/page/screen.ts";
import {
  browser,
  deeds,
  document,
  hold,
  html,
  isReadEvery,
  location,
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

const ADMIN = { name: "ann", role: "admin", authentication: true };
const ALERT = { id: "s/1", code: "HOT", severity: "error", message: "Hot.", raisedMs: NOW_MS };
const LOGGED_OUT = refusal("UNAUTHORIZED", "Log in.", 401);

async function load(page: () => Promise<unknown>): Promise<void> {
  vi.resetModules();
  await page();
  await pass();
}

afterEach(async () => {
  await loaded();
  render(null, Object(root));
});

describe("the gateway's page", () => {
  const streams: Listeners[] = [];
  vi.stubGlobal(
    "EventSource",
    class extends Listeners {
      close = vi.fn();
      number = streams.push(this);
    },
  );
  const icon = html.appendChild(document.createElement("link"));
  icon.setAttribute("rel", "icon");
  const main = () => load(() => import("../../../host/ui/main.tsx"));
  async function stream(type: string): Promise<void> {
    streams.at(-1)?.dispatchEvent({ type });
    await pass();
  }

  beforeEach(() => {
    const info = { site: "home", log: { syncedOffset: 0 } };
    serve({
      "api/session": ADMIN,
      "api/info": info,
      "api/health": { state: "ok" },
      "api/errors": { errors: [] },
      "api/alerts": { alerts: [ALERT] },
      "api/silences": { silences: [] },
      "api/devices": { devices: [] },
    });
  });

  test("shows the view of its address, and tells of alerts and of the connection", async () => {
    const answer = hold("api/devices");
    await main();
    shows("connecting … Loading …", ".connection, main");
    await answer({ devices: [] });
    await stream("open");
    has("Tardigrade home (current) Devices<#/> Alerts 1<#/alerts>");
    has("[More] live ann (admin) [Log out] [] Unacknowledged alerts: 1 (bad) 1 alert needs attention");
    expect([document.title, icon.getAttribute("href")]).toEqual([
      "(1) Devices – home",
      expect.stringContaining("crimson"),
    ]);
    await stream("error");
    shows(
      "not connected The gateway does not answer, so the data shown may be out of date. The dashboard reconnects automatically. The page shows what was so at 12:00.",
      ".connection, .banner",
    );
    serve({ "api/alerts": { alerts: [] } });
    await stream("open");
    for (const [path, title, text] of [
      ["errors", "Errors", "No error"],
      ["device/x", "x", "No device x"],
      ["settings", "settings", "Current settings"],
      ["period", "period", "Loading …"],
    ] as const) {
      await go(`#/${path}`);
      await loaded();
      has(text, "main");
      expect(document.title).toBe(`${title} – home`);
    }
    shows("", "p.hidden");
    await go("#/wall");
    expect(all("header")).toEqual([]);

    await go("#/errors");
    await click("Skip to content");
    expect(focus.element).toBe(find("main"));
    await click("Light or dark");
    expect([html.dataset.theme, browser.stored.get("tardigrade-theme")]).toEqual(["dark", "dark"]);
    await click("Light or dark");
    expect(html.dataset.theme).toBe("light");
  });

  test("asks for a log-in, keeps the chosen theme, and hides an admin's views from others", async () => {
    browser.stored.set("tardigrade-theme", "dark").set("tardigrade-screen-token", "t");
    serve({ "api/session": LOGGED_OUT, "POST api/session": LOGGED_OUT, "DELETE api/session": {} });
    await main();
    has("not logged in [] Log in");
    expect([html.dataset.theme, document.title]).toEqual(["dark", "Devices – Tardigrade"]);
    await fill({ "Password or token": "s3" });
    await click("Log in");
    shows("Log in.", ".status");
    serve({ "api/session": { ...ADMIN, role: "viewer" }, "POST api/session": {} });
    await fill({ Name: "ann" });
    await click("Log in");
    await stream("open");
    await click("More");
    has("Manage Automations<#/automations> Firmware<#/firmware> live");
    serve({ "DELETE api/session": unreachable });
    await click("Log out");
    has("[Log out] You are still logged in. The gateway does not answer");
    serve({ "DELETE api/session": {} });
    deeds();
    await click("Log out");
    expect(writes().map(([route, body]) => body ?? route)).toEqual([
      { token: "s3" },
      { user: "ann", password: "s3" },
      "DELETE api/session",
      "DELETE api/session",
    ]);
    expect([deeds(), [...browser.stored.keys()]]).toEqual([["reload"], ["tardigrade-theme"]]);
  });
});

describe("the fleet server's page", () => {
  const fleet = () => load(() => import("../../../host/ui/sites/fleet-page.tsx"));
  const SITE = {
    site: "s",
    name: "Plant",
    sendsAs: "Plant",
    state: "ok",
    severity: null,
    devices: 1,
    online: 1,
    lastSeenMs: NOW_MS,
    backlogBytes: 0,
  };
  beforeEach(() =>
    serve({
      "api/session": ADMIN,
      "api/alerts": { alerts: [ALERT] },
      "api/silences": unreachable,
      "api/fleet/sites": { sites: [SITE] },
      "api/fleet/devices": { devices: [] },
      readyz: {},
    }),
  );

  test("shows all sites, reads them every three seconds, and says why it cannot", async () => {
    const answer = hold("api/alerts");
    await fleet();
    shows("", "main");
    await answer({ alerts: [ALERT] });
    has("Tardigrade all sites (current) Sites<#/> Alerts 1<#/alerts>");
    has("[More] ann (admin) [Log out] (bad) 1 alert needs attention");
    has("Plant<./sites/s/#/> id s");
    expect(document.title).toBe("(1) All sites – Tardigrade");
    serve({ readyz: refusal("FORBIDDEN", "Not your site.", 403) });
    expect(await isReadEvery(3 * SECOND, "api/fleet/sites")).toBe(true);
    shows("Not your site. The page shows what was so at 12:00.", ".banner");
    serve({ readyz: unreachable });
    await pass(3 * SECOND);
    has("The fleet server, its broker or its database does not answer", ".banner");
    deeds();
    await go("#/device/s/a");
    expect(deeds()).toEqual(["scrollTo 0 0", "replace ./sites/s/#/device/a"]);
    await go("#/wall");
    has("This data is out of date. The server last answered at 12:00 (6 s ago).");
    serve({ "api/session": LOGGED_OUT });
    await go("#/");
    await pass(3 * SECOND);
    has("Enter your name and password, or only a token.");
    expect([document.title, await isReadEvery(3 * SECOND, "api/session")]).toEqual([
      "All sites – Tardigrade",
      false,
    ]);
    // The page still has the devices of the log-in that has ended.
    serve({ "POST api/session": {} });
    deeds();
    await fill({ "Password or token": "s3" });
    await click("Log in");
    expect(deeds()).toEqual(["reload"]);
  });

  test("shows one site below its own address", async () => {
    location.pathname = "/sites/s/";
    await fleet();
    has("Tardigrade Plant (current) Devices<#/>");
    has("Logs<#/logs> All sites<../../> ann");
    has("attention 1 of 1 devices online");
    has("Search {}");
    has("Plant id s [Rename]");
    await pass(3 * SECOND);
    expect([document.title, reads("api/silences").length]).toEqual(["(1) Plant – Tardigrade", 1]);
    await go("#/device/a");
    has("No device a The site has not reported such a device.");
    await go("#/period");
    shows("Loading …", "main");
    expect(reads("notes/report")).toEqual(["api/devices//notes/report"]);
  });
});

describe("the page of tardi dev", () => {
  const BOARD = {
    title: "Pico",
    pinPrefix: "GP",
    isPowered: true,
    isLinked: true,
    parts: [],
    inputs: [],
    pins: [],
  };
  async function dev(more: object): Promise<void> {
    const state = { path: "app.ts", warnings: [], log: ["old", "new"], ...more };
    serve({ state, "POST state": state });
    await load(() => import("../../../host/ui/dev/board-page.tsx"));
  }
  const actions = () => writes().map(([, body]) => body);

  test("shows the board and its pins, and claims nothing while the program is gone or frozen", async () => {
    await dev({ board: { ...BOARD, pins: [{ pin: 2, state: "low", trace: "001x" }] } });
    shows(`app.ts on Pico (on)[Power] (on)[Link] To see parts here, list them in a wiring.yaml beside the app.
      Pins in the last 10 seconds Export as VCD<pins.vcd> GP2 low Log, newest first new old`);
    expect([attributes("path", "d"), styles(".light")]).toEqual([
      ["M0 9H2L2 1H3L3 9V1h.5V9H4"],
      [{ background: "black" }],
    ]);
    serve({ "POST state": { error: { message: "Not now." } } });
    await click("Power");
    has("[Power] Not now.");
    expect(actions()).toEqual([{ kind: "power", isOn: false }]);
    serve({ state: unreachable });
    expect(await isReadEvery(150, "state")).toBe(true);
    const lost = `tardi dev does not answer, so the state of the board is unknown. It last answered at 12:00.
      The page reconnects automatically. app.ts Log, newest first new old`;
    shows(lost);
    serve({ state: { path: "app.ts", warnings: [], log: ["old", "new"], board: BOARD } });
    await pass(150);
    lacks("does not answer");
    hold("state");
    await pass(150);
    await pass(15 * SECOND);
    shows(lost);
  });

  test.each([
    ["the board has no power", { isPowered: false }, {}],
    ["the board has no link", { isLinked: false }, {}],
    ["the app is stopped", {}, { stopped: "It failed." }],
  ])("lists no state as present while %s", async (why, board, app) => {
    const settings = [
      { name: "cooling", value: true, isReadOnly: true },
      { name: "fan", value: true },
    ];
    await dev({ board: { ...BOARD, ...board }, app: { settings, commands: [], ...app } });
    has(`The values are unknown while ${why}.`);
    has("cooling: unknown fan: unknown {} [Set fan]");
  });

  test("has a banner for each problem, and restarts a stopped app", async () => {
    const app = { settings: [], commands: [], trap: "app.ts:4", problem: "Dry." };
    await dev({ board: BOARD, app, error: "app.ts:1", warnings: ["No buton."] });
    await click("Hide", 1);
    shows(
      `The build has failed. The previous build is still running. app.ts:1
      The app had a runtime error: app.ts:4 [Hide] Warning: No buton. [Hide]`,
      ".problems",
    );
    const member = { number: 2, role: "duty", board: BOARD, app: { ...app, stopped: "It failed." } };
    await dev({ group: { name: "pumps", members: [member] } });
    has(
      "The app on board 2 is stopped. It failed. Its last error: app.ts:4 [Restart the app] The app on board 2 has logged: Dry.",
    );
    expect(attributes("[data-role]", "data-role")).toEqual(["stopped"]);
    await click("Restart the app");
    expect(actions()).toEqual([{ kind: "command", line: "restart-app", board: 2 }]);
  });

  test("drives inputs, reads numbers as people type them, and answers at the control that was used", async () => {
    const inputs = [
      { name: "GP3", value: 0 },
      { name: "ADC1", value: 50, volts: 1.65 },
    ];
    const app = { settings: [{ name: "goal", value: 5 }], commands: [{ name: "stir", usage: "" }] };
    await dev({ board: { ...BOARD, inputs }, app, result: "stir: done" });
    for (const button of ["Pulse GP3", "GP3 high", "Run stir"]) await click(button);
    has("[Run stir] stir: done");
    await fill({ ADC1: "12,5" }, 1);
    await fill({ "New value of goal": "5 K" });
    await click("Set goal");
    has("[Set goal] Enter a number such as 4.5, without a unit.");
    expect(actions()).toEqual([
      { kind: "pulse", input: "GP3" },
      { kind: "drive", input: "GP3", value: 1 },
      { kind: "command", line: "stir " },
      { kind: "drive", input: "ADC1", value: 12.5 },
    ]);
    const answer = hold("POST state");
    for (const _ of [1, 2]) await click("Run stir");
    expect([await isReadEvery(150, "state"), actions().length]).toEqual([true, 1]);
    await answer({ error: { message: "Too fast." } });
    has("[Run stir] Too fast.");
    await fill({ ADC1: "101" }, 1);
    has("{101} Too fast. The value is unchanged.");
  });

  test("shows each board of a group, hides what a silent one last reported, and names the board in each action", async () => {
    const app = { settings: [{ name: "pump", value: true, isReadOnly: true }], commands: [] };
    const members = [{ isPowered: false }, {}, { isLinked: false }].map((change, at) => ({
      number: at + 1,
      role: "duty",
      isOnLine: at !== 1,
      board: { ...BOARD, isLinked: true, ...change },
      app,
    }));
    await dev({ group: { name: "pumps", members } });
    has('app.ts on the 3 boards of the group "pumps"');
    expect(attributes("[data-role]", "data-role")).toEqual(["no power", "duty", "unknown"]);
    has("board 1 Settings and states The values are unknown");
    has("board 2 Settings and states pump: on");
    has("board 3 Settings and states The values are unknown");
    expect(attributes("a", "href")).toEqual([1, 2, 3].map((number) => `pins.vcd?board=${number}`));
    await dev({ group: { name: "pumps", members: [members[1]] } });
    await click("Wire");
    expect(actions()).toEqual([{ kind: "wire", isOn: true, board: 2 }]);
  });

  test("acts on parts, settings and commands", async () => {
    const dial = { name: "heat", unit: "K", value: 0.1 + 0.2, low: 10, high: 100_010, step: 1 };
    const part = { title: "Part", pins: {}, controls: [], lines: [] };
    const parts = [
      {
        ...part,
        name: "knob",
        pins: { out: 4 },
        lights: [0xff],
        lines: ["a"],
        controls: [{ name: "pressed", isSwitch: true, value: 1 }, dial, { ...dial, name: "wide", step: 0.5 }],
      },
      { ...part, name: "oled", pixels: ["011", "100"] },
    ];
    const settings = [
      { name: "fan", value: true },
      { name: "door", value: true, isReadOnly: true },
      { name: "goal", value: 5, accepts: { min: 1, max: 9 } },
      { name: "text", value: "x", accepts: { min: 1 } },
    ];
    await dev({ board: { ...BOARD, parts }, app: { settings, commands: [{ name: "stir", usage: "" }] } });
    shows(
      `knob Part, out at GP4 a (primary)[Click] (on)[pressed] heat K {0.3} {0.3} wide K {0.3} oled Part
      Settings and states (on)[fan] door: on goal: 5 {} [Set goal] text: x {} [Set text] Commands {} [Run stir]`,
      ".columns",
    );
    expect([attributes(".oled", "viewBox"), attributes("path", "d"), styles(".light")]).toEqual([
      ["0 0 3 2"],
      ["M1 0.5h2M0 1.5h1"],
      [{ background: "#0000ff" }],
    ]);
    expect(attributes("form input", "placeholder")).toEqual(["1 to 9", "", "name=value"]);
    await fill({ heat: "" }, 1);
    await fill({ wide: "12", "New value of text": "007", "Arguments of stir": "n=1" });
    has("wide K {0.3}");
    for (const button of ["Click", "pressed", "fan", "Set text", "Run stir"]) await click(button);
    expect(actions()).toEqual([
      { kind: "set", part: "knob", control: "wide", value: 12 },
      { kind: "click", part: "knob", control: "pressed" },
      { kind: "set", part: "knob", control: "pressed", value: 0 },
      { kind: "desire", key: "fan", value: false },
      { kind: "desire", key: "text", value: "007" },
      { kind: "command", line: "stir n=1" },
    ]);
  });
});
