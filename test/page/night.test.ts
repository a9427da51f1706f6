// @module-tag hunt
// @module-tag release
// @needs chromium
/** Somebody is called at night: the page in Chromium, on the real gateway and its alert engine. */
import { readFileSync } from "node:fs";
import papaparse from "papaparse";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { axe, launchBrowser } from "../support/page/browser.ts";
import { type PageSite, pageSite } from "../support/page/page-site.ts";
import { expectUsable } from "../support/page/usable.ts";

const DESKTOP = { width: 1440, height: 900 };
const HOURS = 17_000;
const ODD_LINE = '=1+1, "Tür" <b>(stuck</b>';

let site: PageSite;
let browser: Browser;
let page: Page;
const failures: string[] = [];

const go = (hash: string) => page.goto(`${site.url}#${hash}`);
const button = (name: string) => page.getByRole("button", { name, exact: true });
const choose = (name: string, value: string) => page.getByRole("combobox", { name }).selectOption(value);
const sees = (text: string | RegExp) => page.locator("main").getByText(text).first().waitFor();
const alertOf = (device: string) =>
  site.gateway.alerts().find(({ code, devices }) => code === "DEVICE_SILENT" && devices?.includes(device));

async function csv(name: string): Promise<Record<string, string>[]> {
  const [download] = await Promise.all([page.waitForEvent("download"), button(`CSV of ${name}`).click()]);
  const text = readFileSync(await download.path(), "utf8");
  return papaparse.parse<Record<string, string>>(text, { header: true, skipEmptyLines: true }).data;
}

beforeAll(async () => {
  [site, browser] = await Promise.all([pageSite(12), launchBrowser()]);
  await site.addHistory("north-01", "temperature", HOURS);
  await site.gateway.note("south-02", { label: "Tomatenhausbewässerungssteuerung" });
  await site.pass(300_000);
  site.board("north-01").event("door-opened");
  page = await browser.newPage({ viewport: DESKTOP, timezoneId: "UTC" });
  page.on("pageerror", (error) => failures.push(String(error.stack)));
});
afterEach(() => expect(failures).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await site?.close();
});

test("the dead board and its cause are on the first screen, and one click acknowledges", async () => {
  await go("/");
  await sees("All is well");
  site.kill("south-02");
  await site.pass(180_000);
  await sees("1 alert needs attention");
  const card = page.getByRole("article");
  const { cause, advice } = alertOf("south-02") ?? {};
  for (const text of ["south-02", "South house", cause, advice])
    expect(await card.innerText()).toContain(String(text).replaceAll("`", ""));
  expect(await card.evaluate((element) => element.getBoundingClientRect().bottom)).toBeLessThan(
    DESKTOP.height,
  );
  expect(await page.locator("[data-device]").first().getAttribute("data-device")).toBe("south-02");
  expect(await page.title()).toBe("(1) Devices – lab");
  await expectUsable(page, "fleet-alert");
  expect(await axe(page), "in the light theme").toEqual([]);
  await button("Acknowledge").click();
  await sees("acknowledged by");
  expect(alertOf("south-02")?.state).toBe("acknowledged");
});

test("the keyboard keeps its place, silences the alert and takes that back", async () => {
  const idle = () => page.locator('button[aria-busy="false"]:focus').waitFor();
  await idle();
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await button("Unshelve").waitFor();
  await idle();
  expect(site.gateway.silences().map(({ fromMs, untilMs }) => untilMs - fromMs)).toEqual([3_600_000]);
  await page.keyboard.press("Enter");
  await button("Shelve 1 h").waitFor();
  expect(site.gateway.silences()).toEqual([]);
});

test("a board that goes during maintenance of its place calls nobody, until that ends", async () => {
  await go("/alerts");
  await button("Shelve now").click();
  await sees("No device has the id");
  await choose("Alerts of", "place");
  await choose("Which", "Orchard");
  await page.getByLabel("Reason").fill("new cable");
  await button("Shelve now").click();
  await sees("new cable");
  site.kill("orchard-01");
  await site.pass(180_000);
  await page
    .getByRole("article")
    .getByText(/^shelved/)
    .waitFor();
  await button("Details").first().click();
  await expectUsable(page, "alerts");
  expect((await csv("alerts")).map(({ state }) => state).sort()).toEqual(["acknowledged", "maintenance"]);
  await button("Unshelve place Orchard").click();
  await page.getByText("Unacknowledged alerts: 1").waitFor();
});

test("filters, order and the place on the page survive Back", async () => {
  await page.setViewportSize({ ...DESKTOP, height: 400 });
  await go("/");
  await page.getByRole("button", { name: "North house" }).click();
  await page.getByLabel("Search").fill("climate");
  await button("Device").dblclick();
  const link = page.getByRole("link", { name: "north-01" });
  await link.scrollIntoViewIfNeeded();
  const scrollPx = await page.evaluate(() => scrollY);
  expect(scrollPx).toBeGreaterThan(0);
  await link.click();
  await sees("door-opened");
  await page.goBack();
  await sees("2 of 12");
  expect(await page.evaluate(() => scrollY)).toBe(scrollPx);
  expect(await page.getByLabel("Search").inputValue()).toBe("climate");
  expect((await csv("devices")).map(({ device }) => device)).toEqual(["north-02", "north-01"]);
  await page.setViewportSize(DESKTOP);
});

test("one chart has two devices and units, their events and alerts, any range, and all points as CSV", async () => {
  const loaded = () => page.locator('figure[aria-busy="false"] canvas').waitFor();
  await go("/charts?s=north-01.temperature&from=1h");
  await page.getByRole("combobox", { name: "Device" }).fill("south-02");
  await choose("Metric", "humidity");
  await button("Add line").click();
  await page.getByText("2 notes, alerts and events on the chart").click();
  await sees("north-01: door-opened");
  await sees(`Alert: ${alertOf("south-02")?.summary}`);
  await button("2 y").click();
  await sees(/17,00[0-9] points: hourly averages/);
  const times = (await csv("readings")).filter(({ device }) => device === "north-01").map(({ time }) => time);
  expect(new Set(times).size).toBe(times.length);
  expect(times.length).toBeGreaterThan(HOURS);
  const plot = page.locator(".u-over");
  await plot.dragTo(plot, { sourcePosition: { x: 100, y: 50 }, targetPosition: { x: 200, y: 50 } });
  await sees(/^1,[0-9]{3} points/);
  await button("Earlier").click();
  await page.getByRole("button", { name: /[0-9] to / }).click();
  const day = new Date(site.clock.wallMs() - 400 * 86_400_000).toISOString().slice(0, 10);
  await page.getByLabel("From", { exact: true }).fill(`${day}T00:00`);
  await page.getByLabel("To", { exact: true }).fill(`${day}T23:59`);
  await button("Show").click();
  await sees(/^24 points/);
  await page.goBack();
  await sees(/^1,[0-9]{3} points/);
  expect(await page.getByLabel("From", { exact: true }).inputValue()).not.toContain(day);
  await loaded();
  await expectUsable(page, "charts");
});

test("log search follows what comes, turns pages, and keeps a device's text a text", async () => {
  await go("/logs");
  await sees("1 entry");
  site.board("pump-01").log(ODD_LINE);
  for (let line = 0; line < 210; line += 1) {
    site.board("cold-01").log(`compressor cycle ${line}`);
    await site.pass(50);
  }
  await sees("compressor cycle 209");
  await button("Older").click();
  await sees("12 entries");
  expect(await csv("logs")).toHaveLength(212);
  await page.getByLabel("Search").fill("(STUCK tür");
  await sees("1 entry");
  expect(await page.locator(".log samp").innerText()).toBe(ODD_LINE);
  expect(await page.locator(".log mark").allInnerTexts()).toEqual(["Tür", "(stuck"]);
  expect(await csv("logs")).toMatchObject([{ device: "pump-01", text: `'${ODD_LINE}` }]);
  await expectUsable(page, "logs");
});

test("a device's view tells its health, and switches its recovery", async () => {
  await go("/device/south-02");
  await page.getByRole("region", { name: "Health" }).getByText("not ok").first().waitFor();
  await page.getByRole("switch", { checked: false }).click();
  await page.getByRole("switch", { checked: true }).waitFor();
  expect(site.gateway.recovery().switches).toContainEqual(
    expect.objectContaining({ kind: "app", target: "south-02", enabled: true }),
  );
  await go("/gateway");
  await sees("2 open alerts");
});

test("when the boards are back, all is well again by itself", async () => {
  await go("/");
  for (const id of ["south-02", "orchard-01"]) site.revive(id);
  await site.pass(600_000);
  await sees("All is well");
});

test("the page Alerts names an address that has not got a notification", async () => {
  const one = { receiver: "mail", address: "duty@example.com", alert: "a", summary: "Wet", timeMs: 1 };
  const undelivered = [{ ...one, status: "firing", state: "dropped", reason: "550 no such user" }];
  await page.route("**/api/receivers/undelivered", (route) => route.fulfill({ json: { undelivered } }));
  await go("/alerts");
  await page.reload();
  await sees(/duty@example.com Wet .* 550 no such user/);
  expect(await axe(page)).toEqual([]);
});
