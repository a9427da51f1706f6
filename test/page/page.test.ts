// @module-tag long
// @module-tag release
// @needs chromium nginx openssl
/**
 * The page in Chromium, on a gateway and virtual boards that are processes of their own: what a person would
 * see and do.
 */

import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import type { Browser, BrowserContext, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import type { DeviceSummary } from "../../host/model/service/devices.ts";
import { STANDARD_FIRMATA } from "../support/boards/uno-stream.ts";
import { runInProcess } from "../support/command-line.ts";
import { apiRig } from "../support/gateway/api-rig.ts";
import { type Nginx, startNginx } from "../support/nginx.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { pressOn } from "../support/page/keyboard.ts";
import { expectUsable } from "../support/page/usable.ts";
import { ROOT, running } from "../support/processes.ts";
import { siteNodes } from "../support/site/some-nodes.ts";
import { byTier, IS_HUNT } from "../support/tier.ts";
import { SLOWDOWN } from "../support/timeout.ts";
import { until } from "../support/until.ts";

const WEATHER = createRequire(import.meta.url).resolve("@observablehq/sample-datasets/weather.csv");
const DEVICES = byTier({ short: 500, hunt: 2000 });
/** And three greenhouses and a radiator. The hunt adds a shed and an Uno. */
const FLEET = DEVICES + (IS_HUNT ? 6 : 4);
/** A browser opens at most six connections to one host, so more tabs work only if they share a stream. */
const TABS = byTier({ short: 7, hunt: 20 });
const WAIT = { timeout: 30_000 * SLOWDOWN };

let folder = "";
let mqttPort = 0;
let httpPort = 0;
let unoPort = 0;
let gateway: ChildProcess;
let boards: ChildProcess;
let browser: Browser;
/** As the emulated processor drives its pin. */
let unoLed = "";
const tokens = { viewer: "", operator: "", admin: "" };
/** The site behind nginx. */
let site = "";
let nginx: Nginx;
const failures: string[] = [];

const commandButton = (page: Page, name: string) =>
  page.getByRole("group", { name: "Commands" }).getByRole("button", { name, exact: true });
const startGateway = () => running(["gateway", "run", "--announce"], /"ready"/, folder);
const ended = (child: ChildProcess, signal: NodeJS.Signals) =>
  new Promise<void>((resolve) => {
    child.once("exit", () => resolve());
    child.kill(signal);
  });

const startBoards = (prefix: string, count: number, more: readonly string[] = []) => {
  const url = `mqtt://127.0.0.1:${mqttPort}`;
  const args = ["boards", "run", "--image", "image", "--url", url, "--site", "lab", "--prefix", prefix];
  const series = ["--csv", WEATHER, "--column", "temp_max:-40:85", "--column", "precipitation:-20:60"];
  const all = [...args, "--count", `${count}`, ...series, ...more];
  // Coverage counters slow the emulated Uno down twenty times, and it would miss the gateway's handshake.
  const env = more.includes("--uno-hex") ? { ...process.env, NODE_V8_COVERAGE: "" } : process.env;
  return running(all, new RegExp(`"connected":${count}`), folder, env);
};

/** A browser of its own, logged in by token as a person would. */
async function open(
  token: string,
  hash = "/",
): Promise<{ readonly page: Page; readonly context: BrowserContext }> {
  const context = await browser.newContext();
  const page = await context.newPage();
  page.on("pageerror", (error) => failures.push(String(error.stack)));
  page.on("console", (message) => {
    if (/Content.Security.Policy/i.test(message.text())) failures.push(message.text());
  });
  await page.goto(`http://127.0.0.1:${httpPort}/#${hash}`);
  await page.getByLabel("Password or token").fill(token);
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByText("live", { exact: true }).waitFor(WAIT);
  return { page, context };
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-page-"));
  mqttPort = await freePort();
  httpPort = await freePort();
  unoPort = await freePort();
  const nginxPort = await freePort();
  site = `https://iot.example.com:${nginxPort}/tardi/`;
  const config = [
    "site: lab",
    `mqtt: { port: ${mqttPort} }`,
    `http: { port: ${httpPort}, requestsPerSecond: 1000, publicUrl: "${site}" }`,
    "plain: { families: [zigbee2mqtt] }",
    `firmata: [{ port: "tcp://127.0.0.1:${unoPort}", device: uno-01, components: [`,
    "  { name: potentiometer, kind: sensor, analog: 0, everyMs: 500 },",
    "  { name: led, kind: led, pin: 13 }] }]",
    "log: { level: warn }",
  ];
  writeFileSync(join(folder, "tardigrade.yaml"), config.join("\n"));
  const tardi = (...args: string[]) => runInProcess(args, folder);
  for (const role of ["viewer", "operator", "admin"] as const) {
    const made = await tardi("token", "add", role, "--role", role, "--json");
    tokens[role] = JSON.parse(made.stdout).token;
  }
  await tardi(
    "build",
    join(ROOT, "test/fixtures/apps/sdk-examples/greenhouse/app.ts"),
    "--out",
    join(folder, "image"),
  );
  gateway = await startGateway();
  nginx = await startNginx({ port: nginxPort, gatewayPort: httpPort });
  boards = await startBoards("greenhouse", 3);
  browser = await launchBrowser();
});
afterAll(async () => {
  await browser?.close();
  if (boards !== undefined) await ended(boards, "SIGTERM");
  if (gateway !== undefined) await ended(gateway, "SIGTERM");
  await nginx?.close();
  rmSync(folder, { recursive: true, force: true });
});

const shownValue = (page: Page, metric: string) => page.locator(`[data-metric="${metric}"] .value`);

describe("an operator", () => {
  test("sees a live value change, without doing anything", async () => {
    const { page, context } = await open(tokens.operator, "/device/greenhouse-01");
    await page.locator("figure.chart canvas").waitFor(WAIT);
    const age = page.locator('[data-metric="temperature"] .age');
    await age.filter({ hasText: /now|s ago/ }).waitFor(WAIT);
    const before = await page.locator("figcaption").textContent();
    await page.waitForFunction(
      (text) =>
        document.querySelector("figcaption")?.textContent !== text &&
        document.querySelector(".uplot") !== null,
      before,
      WAIT,
    );
    expect(await shownValue(page, "temperature").textContent()).toMatch(/[0-9].* °C/);
    await context.close();
  });

  test("runs a command and sees it acknowledged with its result", async () => {
    const { page, context } = await open(tokens.operator, "/device/greenhouse-01");
    await commandButton(page, "Water").click();
    await page.getByText("From 0.1 to 600").waitFor(WAIT);
    await page.getByLabel("Seconds", { exact: true }).fill("5");
    await page.getByRole("button", { name: "Run" }).click();
    await page.getByText(/water was acknowledged with 5 after [0-9]+ ms/).waitFor(WAIT);
    await page.locator(".past .acked").first().waitFor(WAIT);
    await commandButton(page, "Water").click();
    await page.getByLabel("Seconds", { exact: true }).fill("nonsense");
    await page.getByRole("button", { name: "Run" }).click();
    await page.getByText("Enter a number").waitFor(WAIT);
    await context.close();
  });

  test("edits the shadow; it reaches the board and comes back reported", async () => {
    const { page, context } = await open(tokens.operator, "/device/greenhouse-02");
    const row = page.locator('[data-key="fanOnC"]');
    await row.waitFor(WAIT);
    await row.getByRole("textbox").fill("29.5");
    await row.getByRole("button", { name: "Save" }).click();
    await row
      .locator("td")
      .last()
      .filter({ hasText: /^29.5$/ })
      .waitFor(WAIT);
    await context.close();
  });
});

test("controls offer what a device declares, and send nothing before the user presses Set", async () => {
  const bridge = await connectAsync(`mqtt://127.0.0.1:${mqttPort}`);
  onTestFinished(() => bridge.endAsync(true));
  const say = (topic: string, payload: object) =>
    bridge.publishAsync(`zigbee2mqtt/${topic}`, JSON.stringify(payload), { qos: 1 });
  const exposes = [
    { type: "numeric", property: "target", unit: "°C", value_min: 5, value_max: 30, value_step: 0.5 },
    { type: "numeric", property: "boost", unit: "s", value_min: 0, value_max: 43_200 },
    { type: "enum", property: "mode", values: ["off", "cool", "heat"] },
  ].map((one) => ({ ...one, access: 7 }));
  const sets: object[] = [];
  bridge.on("message", (_topic, payload) => {
    sets.push(JSON.parse(String(payload)));
    bridge.publish("zigbee2mqtt/radiator", payload);
  });
  await bridge.subscribeAsync("zigbee2mqtt/radiator/set");
  await say("bridge/devices", [{ friendly_name: "radiator", ieee_address: "0x1", definition: { exposes } }]);
  await say("radiator", { target: 20, boost: 300, mode: "off", local_temperature: 19.4 });
  const { page, context } = await open(tokens.operator, "/device/zigbee2mqtt-radiator");
  const target = page.getByRole("textbox", { name: /^target$/i }).first();
  await target.click();
  await page.mouse.wheel(0, 100);
  for (const key of ["ArrowUp", "PageDown", "End"]) await page.keyboard.press(key);
  await target.fill("35");
  await page.keyboard.press("Enter");
  await page.getByText("Enter a number from 5 to 30.").waitFor(WAIT);
  await page.keyboard.press("Escape");
  for (const name of ["Raise", "Raise", "Lower"])
    await pressOn(page.getByRole("button", { name: `${name} target` }));
  await page.getByText("This is not sent yet. The device reports 20 °C.").waitFor(WAIT);
  for (const _ of [1, 2]) await pressOn(page.getByRole("combobox", { name: "mode" }), "ArrowDown");
  await pressOn(page.getByRole("button", { name: "Set target" }));
  await page.getByText("Confirmed").waitFor(WAIT);
  expect([sets, await page.getByRole("slider").count()]).toEqual([[{ target: 20.5 }], 0]);
  await pressOn(page.getByRole("button", { name: "Set mode" }));
  await page.getByText("Confirmed").nth(1).waitFor(WAIT);
  expect(sets).toEqual([{ target: 20.5 }, { mode: "heat" }]);
  await expectUsable(page, "controls");
  await context.close();
});

test("a switch whose value the app decides itself does not stay pending", async () => {
  const { page, context } = await open(tokens.operator, "/device/greenhouse-03");
  // With these thresholds, the app keeps its fan off in any weather.
  for (const key of ["fanOnC", "fanOffC"]) {
    const row = page.locator(`[data-key="${key}"]`);
    await row.locator("input").fill("99");
    await row.locator("input").press("Enter");
    await row.getByText("99").waitFor(WAIT);
  }
  await page.getByRole("switch", { name: "fan", checked: false }).press("Space");
  await page.getByText("Not applied").waitFor(WAIT);
  expect(await page.locator("li", { hasText: "ADC 0" }).innerText()).toMatch(/^ADC 0\s+analog\s*$/);
  await context.close();
});

test("the page goes on after a restart of the gateway, logged in again and without a reload", async () => {
  const { page, context } = await open(tokens.operator, "/device/greenhouse-03");
  await page.evaluate(() => {
    (globalThis as unknown as { kept: boolean }).kept = true;
  });
  await ended(gateway, "SIGKILL");
  await page.locator(".banner").waitFor(WAIT);
  gateway = await startGateway();
  // Log-ins live in the gateway's memory.
  await page.getByLabel("Password or token").fill(tokens.operator, WAIT);
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByText("live", { exact: true }).waitFor(WAIT);
  await page
    .locator('[data-metric="temperature"] .age')
    .filter({ hasText: /now|^[0-9] s ago/ })
    .waitFor(WAIT);
  expect(await page.evaluate(() => (globalThis as unknown as { kept: boolean }).kept)).toBe(true);
  await context.close();
});

test("the gateway's view shows latencies", async () => {
  const { page, context } = await open(tokens.viewer, "/gateway");
  const sync = page.locator("tr", { hasText: "Writing the log to disk" });
  await sync.locator("td").first().filter({ hasText: /ms$/ }).waitFor(WAIT);
  await context.close();
});

/** The emulated Uno takes a third of a core for as long as it runs. host/cli/start.test.ts always has one. */
describe.runIf(IS_HUNT)("an operator with an Uno", () => {
  let shed: ChildProcess | undefined;
  beforeAll(async () => {
    shed = await startBoards("shed", 1, ["--uno-hex", STANDARD_FIRMATA, "--uno-port", `${unoPort}`]);
    shed.stdout?.on("data", (chunk: Buffer) => {
      unoLed = /.*"unoLed":([01])/s.exec(chunk.toString())?.[1] ?? unoLed;
    });
  });
  afterAll(async () => {
    if (shed !== undefined) await ended(shed, "SIGTERM");
  });

  test("sees the potentiometer of the emulated Uno move, and switches its LED", async () => {
    const { page, context } = await open(tokens.operator, "/device/uno-01");
    await page.getByText("StandardFirmata").first().waitFor(WAIT);
    const knob = shownValue(page, "potentiometer");
    await knob.filter({ hasText: "%" }).waitFor(WAIT);
    const before = await knob.textContent();
    await page.waitForFunction(
      (text) => document.querySelector('[data-metric="potentiometer"] .value')?.textContent !== text,
      before,
      WAIT,
    );
    await commandButton(page, "Set").click();
    await page.getByText("More options").click();
    await page.getByLabel("Arguments, as name=value").fill("nonsense");
    await page.getByRole("button", { name: "Run" }).click();
    await page.getByText('"nonsense" is not name=value').waitFor(WAIT);
    await page.getByLabel("Arguments, as name=value").fill("led=true");
    await page.getByRole("button", { name: "Run" }).click();
    await page.getByText(/set was acknowledged with true/).waitFor(WAIT);
    await page.locator('[data-key="led"]').filter({ hasText: "true" }).waitFor(WAIT);
    await until("the LED's pin is high", () => unoLed === "1");
    await context.close();
  });

  test("the gateway's view shows the Uno's link", async () => {
    const { page, context } = await open(tokens.viewer, "/gateway");
    await page.locator('[data-link="uno-01"]').filter({ hasText: "online" }).waitFor(WAIT);
    await context.close();
  });
});

test("a viewer sees everything and can command nothing, on the page and behind it", async () => {
  const { page, context } = await open(tokens.viewer, "/device/greenhouse-01");
  await shownValue(page, "temperature").filter({ hasText: "°C" }).waitFor(WAIT);
  await commandButton(page, "Water").click();
  expect(await page.getByRole("button", { name: "Run" }).isDisabled()).toBe(true);
  expect(await page.locator('[data-key="fanOnC"] input').isDisabled()).toBe(true);
  expect(await page.getByText("Your role, viewer, is read-only").count()).toBeGreaterThan(0);
  const status = await page.evaluate(async () => {
    const body = JSON.stringify({ name: "water", args: { seconds: 1 } });
    const headers = { "content-type": "application/json" };
    return (await fetch("/api/devices/greenhouse-01/commands", { method: "POST", headers, body })).status;
  });
  expect(status).toBe(403);
  const cookies = await page.evaluate(() => document.cookie);
  expect(cookies).toBe("");
  expect(await page.content()).not.toContain(tokens.viewer);
  await context.close();
});

test("behind nginx, at a path: a log-in, a command, many live tabs; and all of them end with the log-in", async () => {
  const context = await browser.newContext();
  const page = await context.newPage();
  await page.goto(`${site}#/device/greenhouse-01`);
  await page.getByLabel("Password or token").fill(tokens.operator);
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByText("live", { exact: true }).waitFor(WAIT);
  const [cookie] = await context.cookies();
  expect(cookie).toMatchObject({ path: "/tardi/", secure: true, httpOnly: true, sameSite: "Strict" });
  await commandButton(page, "Water").click();
  await page.getByLabel("Seconds", { exact: true }).fill("5");
  await page.getByRole("button", { name: "Run" }).click();
  await page.getByText(/water was acknowledged with 5 after [0-9]+ ms/).waitFor(WAIT);
  // On a busy machine, many tabs that start at once take much longer than one.
  context.setDefaultTimeout(120_000);
  const others = await Promise.all(Array.from({ length: TABS - 1 }, () => context.newPage()));
  // Without a graphics card, large tabs are expensive to paint.
  await Promise.all(others.map((tab) => tab.setViewportSize({ width: 320, height: 60 })));
  await Promise.all(
    others.map(async (tab) => {
      await tab.goto(`${site}#/gateway`);
      await tab.getByText("live", { exact: true }).waitFor();
    }),
  );
  const readings = () =>
    Promise.all(others.map((tab) => tab.locator(".summary .figure", { hasText: "Readings" }).textContent()));
  const before = await readings();
  await until(
    "every tab hears of new readings",
    async () => (await readings()).every((text, at) => text !== before[at]),
    { limitMs: 120_000 },
  );
  await page.getByRole("button", { name: "Log out" }).click();
  await Promise.all([page, ...others].map((tab) => tab.getByText("not logged in").waitFor()));
  await context.close();
}, 400_000);

describe("the fleet", () => {
  beforeAll(async () => {
    const client = await connectAsync(`mqtt://127.0.0.1:${mqttPort}`, { clientId: "zigbee" });
    for (let at = 0; at < DEVICES; at += 1) {
      const payload = JSON.stringify({
        temperature: 15 + (at % 100) / 10,
        humidity: 40 + (at % 30),
        battery: 100 - (at % 90),
        state: at % 2 ? "ON" : "OFF",
      });
      const sent = client.publishAsync(`zigbee2mqtt/sensor ${String(at).padStart(4, "0")}`, payload, {
        qos: 1,
      });
      if (at % 100 === 99) await sent;
    }
    await client.endAsync();
  });

  test("keeps at most 80 rows in the document, wherever one scrolls, and finds any device", async () => {
    const { page, context } = await open(tokens.viewer);
    await page.locator("output", { hasText: `${FLEET} of ${FLEET}` }).waitFor(WAIT);
    await page.getByRole("button", { name: "Device", exact: true }).click();
    const rows = () => page.locator("tbody tr[data-device]").count();
    const seen = new Set<string>();
    for (const part of [0, 0.25, 0.5, 0.75, 1]) {
      await page.evaluate((at) => scrollTo(0, document.body.scrollHeight * at), part);
      await page.waitForFunction(() =>
        [...document.querySelectorAll("tbody")].every((block) => {
          const { top, bottom } = block.getBoundingClientRect();
          return bottom < 0 || top > innerHeight || block.rows.length > 0;
        }),
      );
      const count = await rows();
      expect(count).toBeGreaterThan(8);
      expect(count).toBeLessThanOrEqual(80);
      for (const id of await page
        .locator("tbody tr[data-device]")
        .evaluateAll((all) => all.map((row) => row.getAttribute("data-device") ?? "")))
        seen.add(id);
    }
    expect(seen.size).toBeGreaterThan(80);
    expect([...seen]).toContain(`zigbee2mqtt-sensor-${String(DEVICES - 1).padStart(4, "0")}`);
    await page.getByLabel("Search").fill("sensor-0234");
    await page.locator("output", { hasText: `1 of ${FLEET}` }).waitFor(WAIT);
    expect(await rows()).toBe(1);
    await page.getByLabel("Search").fill("no such thing");
    await page.getByText("Nothing matches").waitFor(WAIT);
    await page.getByRole("button", { name: "Show all" }).click();
    await page.getByRole("button", { name: "Errors" }).click();
    await page.locator('th[aria-sort="ascending"]').filter({ hasText: "Errors" }).waitFor(WAIT);
    await context.close();
  });

  test("every view is usable", async () => {
    const { page, context } = await open(tokens.admin);
    const views = {
      fleet: "/",
      device: "/device/greenhouse-01",
      gateway: "/gateway",
      errors: "/errors",
      traces: "/traces",
      settings: "/settings",
      audit: "/audit",
    };
    for (const [name, hash] of Object.entries(views)) {
      await page.goto(`http://127.0.0.1:${httpPort}/#${hash}`);
      await page.locator("h1", { hasText: /fleet|device/.test(name) ? "" : name }).waitFor(WAIT);
      if (name === "device") await page.locator("figure.chart canvas").waitFor(WAIT);
      await expectUsable(page, name);
    }
    await context.close();
  });
});

describe("a site of three nodes", () => {
  const views = {
    fleet: { hash: "/", says: "stored on only one node since" },
    gateway: { hash: "/gateway", says: "Check barn" },
    device: {
      hash: "/device/gh-1",
      says: "It cannot move to another node, because it is connected to a serial port of attic.",
    },
  };

  test("shows a conflict of a shadow, and a click resolves it", async () => {
    await using rig = await apiRig();
    const { shadow } = rig.service;
    const { version } = await rig.service.setDesired("gh-1", { fanOnC: 30 });
    const writes = [{ gateway: "barn", value: 30 }, { gateway: "attic", value: 26 }, { gateway: "cellar" }];
    rig.service.shadow = (id) => ({
      ...shadow(id),
      ...(shadow(id).version === version && { conflicts: [{ key: "fanOnC", writes }] }),
    });
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${rig.api.port}/#/device/gh-1`);
    const conflict = page.locator('[data-conflict="fanOnC"]');
    await conflict.waitFor(WAIT);
    await conflict.getByRole("button", { name: "Use 26 from attic" }).click();
    await conflict.waitFor({ ...WAIT, state: "detached" });
    expect(shadow("gh-1").desired.fanOnC).toBe(26);
    await page.close();
  });

  test("says in a sentence how it is, and shows each node, on phones and in the dark, too", async () => {
    const more = { attic: { oneCopySinceMs: Date.now() - 60_000 } };
    const nodes = siteNodes({ silent: ["barn"], behindBytes: { cellar: 3_000_000 }, more });
    await using rig = await apiRig({ siteNodes: async () => nodes });
    const { info, device } = rig.service;
    const shared = { gateway: "attic", gateways: ["attic", "cellar"], isSettled: true, serves: 2 };
    rig.service.info = () => ({ ...info(), shared });
    rig.service.devices = () => [{ ...(device("gh-1") as DeviceSummary), hangsAt: "attic" }];
    const context = await browser.newContext();
    const page = await context.newPage();
    page.on("pageerror", (error) => failures.push(String(error.stack)));
    for (const [name, { hash, says }] of Object.entries(views)) {
      await page.goto(`http://127.0.0.1:${rig.api.port}/#${hash}`);
      await page.getByText(says).waitFor(WAIT);
      await expectUsable(page, `site-${name}`);
    }
    await page.goto(`http://127.0.0.1:${rig.api.port}/#/gateway`);
    const rowOf = (node: string) => page.locator(`[data-node="${node}"] td`).allTextContents();
    await page.locator("[data-node]").first().waitFor(WAIT);
    expect(await rowOf("attic")).toEqual([
      "leader, forwarding",
      expect.stringMatching(/^not replicated since .*[0-9]{2}:[0-9]{2}$/),
      "2",
    ]);
    expect(await rowOf("barn")).toEqual(["no answer", "unreachable", "–"]);
    expect(await rowOf("cellar")).toEqual(["follower", "3 MB behind", "2"]);
    await context.close();
  });
});

test("nothing failed inside the page, and its policy was broken by nothing", () => {
  expect(failures).toEqual([]);
});
