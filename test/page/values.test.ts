// @module-tag hunt
// @module-tag release
// @needs chromium
/** A shop's names, states and meters, in Chromium and on the command line, with a real gateway. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, afterEach, expect, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { ask } from "../support/gateway/api-rig.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";
import { ended, MAIN, run, running } from "../support/processes.ts";

const LEAK = "zigbee2mqtt-floor-leak";
const POLL = { timeout: 30_000 };
const folder = mkdtempSync(join(tmpdir(), "tardigrade-values-"));
const [mqtt, http = 0] = await freePorts(2);
const fields = [
  { path: "s.*.v", metric: "water", unit: "m3", kind: "counter" },
  { path: "s.*.t", time: true },
];
const config = {
  mqtt: { port: mqtt },
  http: { port: http, requestsPerSecond: 1000 },
  alerts: { waitSeconds: 0 },
  plain: {
    families: ["zigbee2mqtt", "tasmota"],
    rules: [{ family: "meter", topic: "meter/{device}", fields }],
  },
};
writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify(config));
const gateway = await running(["gateway", "run", "--announce"], /"ready"/, folder);
const client = await connectAsync(`mqtt://127.0.0.1:${mqtt}`);
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
const failures: string[] = [];
page.on("pageerror", (error) => failures.push(String(error.stack)));
afterEach(() => expect(failures).toEqual([]));
afterAll(async () => {
  gateway.kill("SIGKILL");
  await Promise.all([browser.close(), client.endAsync(true), ended(gateway)]);
  rmSync(folder, { recursive: true });
});

const say = (topic: string, payload: object) =>
  client.publishAsync(topic, JSON.stringify(payload), { qos: 1 });
const open = (path: string) => page.goto(`http://127.0.0.1:${http}/#${path}`);
const shows = (selector: string, text: RegExp) =>
  expect.poll(() => page.locator(selector).first().innerText(), POLL).toMatch(text);
const tardi = (...args: string[]) => run(process.execPath, [MAIN, ...args], { cwd: folder });
const corrections = (...args: string[]) => tardi("corrections", ...args, "--url", `mqtt://127.0.0.1:${mqtt}`);

test("the list, the device's page and a tile show names, words and the alert", {
  timeout: 180_000,
}, async () => {
  await say("zigbee2mqtt/Floor leak", { battery: 90, linkquality: 120, tamper: false, water_leak: false });
  await say("tele/plug/SENSOR", { ENERGY: { Total: 12, Yesterday: 2, Today: 1, Power: 85, Voltage: 230 } });
  await say("stat/plug/RESULT", { POWER: "ON" });
  await open("/");
  await shows('[data-device="tasmota-plug"] .values', /^on\s+power\s+85 W/);
  await shows(`[data-device="${LEAK}"]`, /Floor leak.*dry/s);
  await open(`/device/${LEAK}`);
  await shows("h1", /^Floor leak/);
  await shows(".legend", /Floor leak/);
  await say("zigbee2mqtt/Floor leak", { water_leak: true });
  await shows(".timeline .totals", /dry for.*wet for/s);
  await page.getByRole("combobox", { name: /^Value/ }).selectOption("water-leak");
  await page.getByLabel("Its label").fill("Under the sink");
  await page.getByRole("button", { name: "Relabel" }).click();
  await shows('[data-state="water-leak"]', /Under the sink\s+wet/);
  await expectUsable(page, "states");
  const tiles = ["value", "chart", "control"].map((kind) => ({ kind, device: LEAK, name: "water-leak" }));
  await ask(http, "/api/dashboards", {
    method: "POST",
    body: { id: "shop", title: "Shop", tiles, version: 0 },
  });
  await open("/dashboards");
  await shows('.tile[data-alert="bad"]', /Under the sink\s+Floor leak\s+wet\s+Alert: /);
  await shows(".tile .timeline", /wet for/);
  expect(await page.locator(".tile [role=switch]").count()).toBe(0);
  await expectUsable(page, "state-tiles");
});

test("the export has the changes, and begins with the value at its start", { timeout: 120_000 }, async () => {
  const exported = async (...args: string[]): Promise<string> => {
    expect(await tardi("export", "out", "--device", LEAK, ...args)).toMatchObject({ code: 0 });
    return readFileSync(join(folder, "out"), "utf8");
  };
  expect(await exported("--states", "water-leak")).toMatch(
    /^.time,device,state,value\r\n\S+,water-leak,false\r\n\S+,water-leak,true\r\n$/,
  );
  expect(
    (await exported("--states", "--format", "influx", "--from", "2100-01-01T00:00Z")).split("\n"),
  ).toEqual([
    `state,device=${LEAK},state=tamper value=0 4102444800000000000`,
    `state,device=${LEAK},state=water-leak value=1 4102444800000000000`,
    "",
  ]);
  expect((await tardi("export", "out", "--metric", "water-leak")).stderr).toContain("--states water-leak");
});

test("an operator corrects a meter on the page and by command, and the audit log has both", {
  timeout: 180_000,
}, async () => {
  const s = [10, 11, 12, 13, 14, 515].map((v, at) => ({ v, t: Date.now() - (8 - at) * 3_600_000 }));
  await say("meter/main", { s });
  await expect
    .poll(async () => (await ask(http, "/api/devices/meter-main")).json.counts?.readings, POLL)
    .toBe(6);
  await open("/device/meter-main");
  await shows(".consumption", / today, 505 m³ in all/);
  await page.getByText("1 doubtful reading").click();
  await page.getByRole("button", { name: /^Correct the reading/ }).click();
  await expectUsable(page, "corrections");
  await page.locator(".corrections").getByRole("button", { name: "Save" }).click();
  await shows(".consumption", /\b4 m³ in all.*The reading 515 at .* is excluded/s);
  await page.getByRole("button", { name: /^Undo/ }).click();
  await shows(".consumption", /505 m³ in all/);
  const set = await corrections(
    "set",
    "meter-main",
    "water",
    String(s.at(-1)?.t),
    "15",
    "--comment",
    "misread",
  );
  expect(set.stdout).toMatch(/^The reading 515 at .* counts as 15\./);
  expect((await ask(http, "/api/devices/meter-main/consumption?metric=water")).json.total).toBe(5);
  expect((await corrections("list", "meter-main")).stdout).toMatch(
    /excluded.*undone by.*\n.*counts as 15.*misread/,
  );
  const { entries } = (await ask(http, "/api/audit")).json;
  for (const args of [
    { kind: "exclude" },
    { correction: expect.any(String) },
    { value: 15, comment: "misread" },
  ])
    expect(entries).toContainEqual(
      expect.objectContaining({ target: "meter-main", args: expect.objectContaining(args) }),
    );
});
