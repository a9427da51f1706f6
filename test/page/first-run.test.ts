// @module-tag long
// @module-tag release
// @needs chromium
/**
 * An admin takes an empty gateway to a running site, using only the browser. The tests are the steps of one
 * story. Every field and button is reached with Tab and used by keyboard.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { connect, connectAsync, type MqttClient } from "mqtt";
import { afterAll, afterEach, expect, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { ask } from "../support/gateway/api-rig.ts";
import { misfits } from "../support/gateway/described.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { keyboardFaults, pressOn, typeInto } from "../support/page/keyboard.ts";
import { expectUsable } from "../support/page/usable.ts";
import { ended, MAIN, run, running } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";
import { until } from "../support/until.ts";

const PASSWORD = "a long walk in Zürich";
const MARKUP = '<b>Barn</b> & "more"';
const HOOK_TOKEN = "the-token-of-the-hook";
const PLUG = "tasmota-plug";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-first-run-"));
const [mqtt, http = 0, hookPort, nodePort] = await freePorts(4);
const config = {
  mqtt: { port: mqtt },
  http: { port: http, requestsPerSecond: 1000 },
  alerts: { waitSeconds: 0 },
  log: { level: "error" },
};
writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify(config));
const start = (): Promise<ChildProcess> => running(["gateway", "run", "--announce"], /"ready"/, folder);
let gateway = await start();
const notifications: string[] = [];
const hook = createServer(async (request, response) => {
  notifications.push(`${request.headers.authorization} ${await textOf(request)}`);
  response.end();
});
await once(hook.listen(hookPort, "127.0.0.1"), "listening");
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
const failures: string[] = [];
page.setDefaultTimeout(60_000);
page.on("pageerror", (error) => failures.push(String(error.stack))).on("dialog", (dialog) => dialog.accept());
let plug: MqttClient | undefined;
const commands: string[] = [];
const tokens = { admin: "", operator: "", viewer: "" };

afterEach(() => expect(failures).toEqual([]));
afterAll(async () => {
  gateway.kill("SIGKILL");
  hook.close().closeAllConnections();
  await Promise.all([browser.close(), plug?.endAsync(true), ended(gateway)]);
  rmSync(folder, { recursive: true, force: true });
});

const button = (name: string) => page.getByRole("button", { name, exact: true });
const press = (name: string) => pressOn(button(name));
const follow = async (name: string) => {
  if (name === "Setup") await press("More");
  await pressOn(page.getByRole("link", { name, exact: true }));
};
const sees = (text: string | RegExp) => page.locator("main").getByText(text).first().waitFor();
const field = (label: string) => page.locator("form").getByLabel(label, { exact: true });
const api = (role: keyof typeof tokens, path: string, method = "GET", body?: object) =>
  ask(http, path, { method, ...(body && { body }), headers: { authorization: `Bearer ${tokens[role]}` } });
const publish = (topic: string, payload: object) =>
  plug?.publishAsync(topic, JSON.stringify(payload), { qos: 1 });

async function fill(values: Readonly<Record<string, string | undefined>>): Promise<void> {
  for (const [label, value = ""] of Object.entries(values)) await typeInto(field(label), value);
}

async function save(values: Parameters<typeof fill>[0]): Promise<void> {
  await fill(values);
  await press("Save");
  await button("Save").waitFor({ state: "detached" });
}

async function expectErrorAt(label: string, text: string): Promise<void> {
  await page
    .locator(".field", { has: page.getByLabel(label, { exact: true }).and(page.locator(":focus")) })
    .getByRole("alert")
    .getByText(text)
    .waitFor();
}

async function logIn(name: string): Promise<void> {
  await fill({ "Password or token": PASSWORD, Name: name });
  await press("Log in");
  await page.getByText("live", { exact: true }).waitFor();
}

async function look(name: string): Promise<void> {
  await expectUsable(page, `run-${name}`);
  expect(await page.locator("main b").count()).toBe(0);
}

test("an empty gateway says how to connect, and the first admin is created", async () => {
  await page.goto(`http://127.0.0.1:${http}/`);
  await sees(`the host 127.0.0.1 and the port ${mqtt}`);
  await look("empty");
  const lockingOut = await api("admin", "/api/users", "POST", {
    name: "eve",
    password: PASSWORD,
    role: "viewer",
  });
  expect(lockingOut.json.error.message).toContain("needs the role admin");
  await pressOn(page.getByRole("link", { name: "Create the first admin" }));
  await fill({ Name: "Ana", Password: "short" });
  await press("Create and log in");
  await expectErrorAt("Password", "12 to 512");
  await fill({ Password: PASSWORD });
  await press("Create and log in");
  await press("Revoke the user ana");
  await sees("Add another admin first");
});

test("a device gets a password, is discovered, and is then read", async () => {
  await press("Add a device password");
  await save({ Id: "plug", Topics: "tele/plug/#, stat/plug/#, cmnd/plug/#" });
  const password = await page.getByLabel("Copy the device password").inputValue();
  await look("access");
  plug = connect(`mqtt://127.0.0.1:${mqtt}`, { username: "plug", password, reconnectPeriod: 200 });
  plug.on("error", () => undefined).on("message", (topic, payload) => commands.push(`${topic} ${payload}`));
  await plug.subscribeAsync("cmnd/plug/#");
  await plug.publishAsync("tele/plug/LWT", "Online", { retain: true, qos: 1 });
  await press("Devices");
  await sees("Found: plug");
  const mistyped = {
    username: "plug",
    password: "not-its-password",
    clientId: MARKUP + "W".repeat(99),
    reconnectPeriod: 0,
  };
  await expect(connectAsync(`mqtt://127.0.0.1:${mqtt}`, mistyped)).rejects.toThrow();
  await sees("plug at 127.0.0.1: The password or token is wrong");
  await sees(MARKUP);
  await look("refused");
  await press("Read Tasmota");
  await logIn("ana");
  await sees("being read");
  await publish("tele/plug/STATE", { POWER: "OFF", Dimmer: 20 });
  await publish("tele/plug/SENSOR", { ENERGY: { Power: 2300, Total: 12.5 } });
  await follow("Devices");
  await follow(PLUG);
  await sees("2,300 W");
  await page.getByRole("switch").first().waitFor();
  expect(await page.locator(".figure", { hasText: "Readings" }).locator("dd").innerText()).toBe("2");
  await look("device");
});

test("a receiver keeps its secret through an edit, and gets the alert of a previewed rule", async () => {
  await follow("Setup");
  await press("Receivers");
  await press("Add a receiver");
  await pressOn(page.getByText("More options"));
  await fill({ Name: "hook", Type: "webhook", URL: "127.0.0.1", Token: HOOK_TOKEN });
  await press("Save");
  await expectErrorAt("URL", "http://");
  await look("receiver");
  await save({ URL: `http://127.0.0.1:${hookPort}/` });
  await press("Edit hook");
  expect(await field("Token").inputValue()).not.toBe(HOOK_TOKEN);
  await save({ Severity: "error" });
  await press("Send a test to all receivers");
  await sees("hook accepted the test");
  await press("Alert rules");
  await press("Add a rule");
  await fill({ Name: "overload", Metric: "power", Above: "2000", "For seconds": "0" });
  await press("Preview");
  await sees("would have fired 1 time");
  await field("Device").selectOption("Type it …");
  await fill({ Device: "The plug" });
  await press("Save");
  await expectErrorAt("Device", "characters from a-z");
  await look("rule");
  await save({ Device: PLUG });
  await until("the alert has arrived", () => notifications.some((one) => one.includes("(overload)")), {
    limitMs: 90_000,
  });
  expect(notifications.filter((one) => !one.startsWith(`Bearer ${HOOK_TOKEN} `))).toEqual([]);
});

test("a recurring maintenance window is added and removed", async () => {
  await press("Maintenance");
  await press("Add a window");
  await look("maintenance");
  await save({ Name: "Cleaning", Days: "sat, sun", From: "22:00", To: "02:00", Tag: "barn" });
  await sees("Days: sat, sun");
  await press("Remove the window Cleaning");
  await sees("0 windows");
});

test("a saved dashboard shows values, and its controls are pending until the device confirms", async () => {
  await follow("Dashboards");
  await press("New dashboard");
  await fill({ Title: MARKUP });
  await press("Create");
  for (const tile of [
    { Kind: "control", Name: "power", Title: "Heater" },
    { Kind: "value", Name: "power", Title: MARKUP },
    { Kind: "control", Name: "dimmer", Title: "Level" },
    { Kind: "control", Name: "dimmer", Title: "Step", Choices: "10, true" },
    { Kind: "chart", Name: "power" },
    { Kind: "consumption", Name: "energy" },
  ]) {
    await press("Add a tile");
    await save({ ...tile, Device: PLUG });
  }
  await press(`Move up ${MARKUP}`);
  await page.locator(".tile").first().getByText("2,300 W").waitFor();
  expect(await keyboardFaults(page)).toEqual([]);
  await press("Done");
  await pressOn(page.getByRole("switch", { name: "Heater" }), "Space");
  await sees("Pending: on");
  expect(await page.getByRole("switch").isChecked()).toBe(false);
  await until("the plug has the command", () => commands.includes("cmnd/plug/POWER ON"));
  await publish("stat/plug/RESULT", { POWER: "ON" });
  await sees("Confirmed");
  expect(await page.getByRole("switch").isChecked()).toBe(true);
  await press("Raise Level");
  await press("Set Level");
  await until("the plug has the level", () => commands.includes("cmnd/plug/Dimmer 21"));
  await publish("stat/plug/RESULT", { Dimmer: 21 });
  // A dimmer takes no boolean, so the gateway refuses this choice.
  await typeInto(page.getByRole("combobox", { name: "Step" }), "t");
  await press("Set Step");
  await sees(`Refused: ${PLUG} has no control "dimmer" that accepts true`);
  await until(
    "the list shows the reported value",
    async () => (await page.getByRole("combobox", { name: "Step" }).inputValue()) === "21",
  );
  await sees("in all");
  await press("Wall screen");
  await fill({ Name: "barn-wall" });
  await press("Create a link");
  const link = await page.getByLabel("Open this link on the screen").inputValue();
  await look("dashboard");
  await using screen = await browser.newPage();
  await screen.goto(link);
  await screen.locator(".tile", { hasText: "Heater" }).getByText("on", { exact: true }).waitFor();
  expect(await screen.getByRole("switch").count()).toBe(0);
});

test("only admins reach the new routes, and the audit log has their changes without secrets", async () => {
  await follow("Setup");
  await press("Access");
  await press("Add a user");
  await save({ Name: "vic", Password: PASSWORD, Role: "operator" });
  await press("Edit vic");
  await save({ Role: "viewer" });
  for (const role of ["admin", "operator", "viewer"] as const) {
    await press("Add a token");
    await save({ Name: role, Role: role, Days: "1" });
    tokens[role] = await page.getByLabel("Copy the token").inputValue();
  }
  const { paths } = (await api("viewer", "/openapi.json")).json;
  for (const [path, methods] of Object.entries<object>(paths))
    for (const method of Object.keys(methods).map((one) => one.toUpperCase())) {
      const isForAdmins =
        /^\/api\/(access|users|tokens|device-passwords|config|discovery|backups|site(?!\/boxes))/.test(path);
      if (!isForAdmins && (method === "GET" || /session|releases/.test(path))) continue;
      const body = method.startsWith("P") ? {} : undefined;
      const { status } = await api(
        isForAdmins ? "operator" : "viewer",
        path.replace(/\{\w+\}/, "ana"),
        method,
        body,
      );
      expect(status, `${method} ${path}`).toBe(403);
    }
  const shown = await Promise.all(
    ["audit", "access", "config/alerts", "config/versions"].map((path) => api("admin", `/api/${path}`)),
  );
  expect(JSON.stringify(shown[0]?.json)).toContain("PATCH /api/config/alerts");
  for (const secret of [PASSWORD, HOOK_TOKEN, tokens.admin])
    expect(JSON.stringify(shown.map(({ json }) => json))).not.toContain(secret);
  expect(
    await misfits((path) => api("admin", path), { device: PLUG, metric: "power", isProcess: true }),
  ).toEqual([]);
  await press("Revoke the token operator");
  await until("the token is refused", async () => (await api("operator", "/api/info")).status === 401);
});

test.runIf(IS_HUNT)("a downloaded backup restores all of it, and a viewer can only look", async () => {
  await press("Backup and nodes");
  const [download] = await Promise.all([page.waitForEvent("download"), press("Download a backup")]);
  await download.saveAs(join(folder, "backup.tar.gz"));
  await look("site");
  expect(readdirSync(join(folder, "data"))).not.toContain(".backup-for-download");
  gateway.kill("SIGKILL");
  await ended(gateway);
  rmSync(join(folder, "data"), { recursive: true });
  const restored = await run(process.execPath, [MAIN, "restore", "backup.tar.gz"], { cwd: folder });
  expect(restored.code, restored.stderr).toBe(0);
  expect(await run(process.execPath, [MAIN, "user", "resume"], { cwd: folder })).toMatchObject({ code: 0 });
  gateway = await start();
  await page.reload();
  await button("Log in").waitFor();
  await look("login");
  await logIn("ana");
  await press("Access");
  await button("Revoke the user ana").waitFor();
  await press("Alert rules");
  await page.getByRole("listitem").filter({ hasText: "overload" }).getByText("is above 2000 W").waitFor();
  await press("Receivers");
  notifications.length = 0;
  await press("Send a test to all receivers");
  await sees("hook accepted the test");
  expect(notifications[0]).toContain(`Bearer ${HOOK_TOKEN} `);
  await follow("Devices");
  await page.locator(`[data-device="${PLUG}"]`).getByText("2,300 W").waitFor();
  await follow("Setup");
  await press("Log out");
  await logIn("vic");
  // A log-out forgets the address.
  await page.evaluate('location.hash = "#/setup"');
  await sees("This needs the role admin");
  await follow("Dashboards");
  await sees("2,300 W");
  await page.getByRole("switch", { checked: true }).waitFor();
  expect(await page.locator("main :is(button, input, select):enabled:visible").count()).toBe(0);
  await sees(MARKUP);
  expect(await page.locator(".tile").count()).toBe(6);
});

test("the gateway becomes a site, invites a node, and from then on changes rules for the whole site", async () => {
  await press("Log out");
  await logIn("ana");
  await follow("Setup");
  await press("Backup and nodes");
  await fill({ Name: "attic", Host: "127.0.0.1", Port: `${hookPort}` });
  await press("Make this the first node");
  await expectErrorAt("Port", "in use");
  await fill({ Port: `${nodePort}` });
  await press("Make this the first node");
  await logIn("ana");
  await press("Invite a node");
  expect(await page.getByLabel("Run this on the new node").inputValue()).toMatch(/^tardi cluster join \S+$/);
  await press("Alert rules");
  await press("Edit overload");
  await save({ Above: "3000" });
  expect((await api("admin", "/api/config?key=alerts.rules")).json.settings).toMatchObject([
    { from: "site", value: [{ above: 3000 }] },
  ]);
  await press("Remove the rule overload");
  await sees("0 rules");
  expect((await api("viewer", "/api/dashboards")).json.dashboards).toMatchObject([{ title: MARKUP }]);
});
