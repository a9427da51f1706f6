// @module-tag hunt
// @module-tag release
// @needs chromium
/** A brewery's staff use cards at a desk and on a phone. */
import type { Locator, Page } from "playwright-core";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { ask } from "../support/gateway/api-rig.ts";
import { brewery, TANK_CARD } from "../support/page/brewery.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";

vi.setConfig({ testTimeout: 180_000 });
const POLL = { timeout: 30_000 };
const site = await brewery();
const browser = await launchBrowser();
const desk = await browser.newPage({ viewport: { width: 1440, height: 900 } });
const phone = await browser.newPage({
  viewport: { width: 390, height: 844 },
  hasTouch: true,
  isMobile: true,
});
const failures: string[] = [];
for (const page of [desk, phone])
  page
    .on("pageerror", (error) => failures.push(String(error.stack)))
    .on("dialog", (dialog) => dialog.accept());
afterEach(() => expect(failures).toEqual([]));
afterAll(() => browser.close().then(site.close));

const button = (within: Page | Locator, name: string) =>
  within.getByRole("button", { name, exact: true }).first();
const card = (page: Page, id: string) => page.locator(`.card[data-device="${id}"]`);
const shows = (where: Locator, text: RegExp) => expect.poll(() => where.innerText(), POLL).toMatch(text);
const edgesOf = (where: Locator): Promise<DOMRect> =>
  where.evaluate((one) => one.getBoundingClientRect().toJSON());
const saved = async () => (await ask(site.port, "/api/dashboards")).json.dashboards;
const save = (body: object) => ask(site.port, "/api/dashboards", { method: "POST", body });

test("a site without a saved dashboard gets one from what its devices declare", async () => {
  await desk.goto(`${site.url}#/dashboards`);
  await shows(card(desk, "fv-2"), /Temperature\s+19.*Gravity\s+1.026.*B102 Stout.*Mode.*Set.*Start/s);
  expect(await desk.locator("main h2").allInnerTexts()).toEqual(["Tank", "Plant", "Hydrometer"]);
  expect(await card(desk, "spindle-6").locator(".plot").count()).toBe(0);
  await button(desk, "Edit").click();
  expect(await saved()).toEqual([]);
  await button(desk, "Remove the section Hydrometer").click();
  await button(desk, "Move up Hydrometer").waitFor({ state: "detached" });
  await button(desk, "Move up Plant").click();
  await expect.poll(saved, POLL).toMatchObject([{ sections: [{ title: "Plant" }, { title: "Tank" }] }]);
  await button(desk, "Remove the dashboard Overview").click();
  await card(desk, "spindle-6").waitFor();
});

test("an operator picks a card's contents, and keeps what somebody else has saved meanwhile", async () => {
  for (const [opener, title] of [
    ["New dashboard", "Cellar"],
    ["Add a section", "Tanks"],
  ] as const) {
    await button(desk, opener).click();
    await desk.getByLabel("Title").fill(title);
    await desk.keyboard.press("Enter");
  }
  await button(desk, "Add a card").click();
  await button(desk, "Save").click();
  await desk.getByRole("alert").getByText("Choose a tag").waitFor();
  await desk.getByLabel("Show a card for").selectOption("each tank");
  await desk.getByLabel("The chart shows").selectOption("4 days");
  for (const name of ["Glycol valve as value", "Hold at as control", "Gravity as value"])
    await desk.getByLabel(name).uncheck();
  await desk.getByLabel("Gravity as value").check();
  await desk.getByText("Order and labels").click();
  await button(desk, "Move up the value gravity").click();
  await expectUsable(desk, "card-form");
  const [before] = await saved();
  const plant = { title: "Plant", cards: [{ device: "chiller" }] };
  // The other edit arrives just before this one.
  await desk.route("**/api/dashboards", async (route) => {
    if (route.request().method() === "POST") await save({ ...before, sections: [...before.sections, plant] });
    await route.continue();
  });
  await button(desk, "Save").click();
  await desk.getByText("Somebody else has changed").waitFor();
  await desk.unrouteAll({ behavior: "wait" });
  await button(desk, "Save").click();
  await button(desk, "Edit Each tank").waitFor();
  expect((await saved())[0].sections).toEqual([{ title: "Tanks", cards: [TANK_CARD] }, plant]);
  await button(desk, "Done").click();
});

test("six tanks with their values, mode and chart fit a screen of 1440 by 900", async () => {
  for (const number of [1, 2, 3, 4, 5, 6]) {
    const tank = card(desk, `fv-${number}`);
    await shows(tank, /Temperature\s+[\d.]+ °C\s+Target\s+[\d.]+ °C\s+Gravity\s+1\.0\d\d.*Mode.*profile/s);
    await tank.locator("canvas").waitFor();
    expect((await edgesOf(tank)).bottom + (await desk.evaluate(() => scrollY))).toBeLessThan(900);
  }
  await expectUsable(desk, "cards");
});

test("gravity follows a hydrometer into another tank", async () => {
  await site.gateway.note("spindle-1", { place: "Shelf" });
  await site.gateway.note("spindle-2", { place: "FV 1" });
  await shows(card(desk, "fv-1"), /Gravity\s+1.026.*Gravity of Spindle 2/s);
  await shows(card(desk, "fv-2"), /Gravity\s+–.*No hydrometer is here/s);
  await desk.goto("about:blank");
});

test.each([
  ["dashboards", '[data-value="temperature"]'],
  ["device/fv-1", '[data-metric="temperature"]'],
])(
  "on a phone, #/%s shows the temperature and starts a batch without scrolling",
  async (path, temperature) => {
    await phone.goto(`${site.url}#/${path}`);
    await phone.locator(temperature).first().waitFor();
    await phone
      .getByRole("button", { name: /^Set Mode/ })
      .first()
      .waitFor();
    const { top } = await edgesOf(phone.locator("nav"));
    for (const part of [phone.locator(temperature).first(), button(phone, "Start")])
      expect((await edgesOf(part)).bottom).toBeLessThan(top);
    await button(phone, "Start").tap();
    await phone.getByRole("form", { name: "Run start" }).getByLabel("Name").fill(`B107 ${path}`);
    await button(phone, "Run").tap();
    await phone.getByText(`B107 ${path}`).first().waitFor();
    expect(site.gateway.device("fv-1")?.reported?.batch).toBe(`B107 ${path}`);
    expect(await phone.evaluate(() => scrollY)).toBe(0);
  },
);

test("a swipe that begins on a control scrolls the page and sends nothing", async () => {
  const cards = [{ device: "chiller" }, { tag: "tank" }];
  await save({ id: "all", title: "All", version: 0, sections: [{ title: "All", cards }] });
  await phone.goto(`${site.url}#/dashboards?id=all`);
  const sent: unknown[] = [];
  phone.on("request", (request) => request.method() !== "GET" && sent.push(request.postDataJSON()));
  const session = await phone.context().newCDPSession(phone);
  const labels = [
    "Pump of Chiller",
    "Mode of FV 1",
    "Hold at of FV 1",
    "Raise Hold at of FV 1",
    "Set Hold at of FV 1",
  ];
  for (const control of [
    ...labels.map((one) => phone.getByLabel(one, { exact: true })),
    button(phone, "Start"),
  ]) {
    await control.tap({ trial: true });
    const { x, y } = await edgesOf(control);
    const before = await phone.evaluate(() => scrollY);
    for (const step of [0, 1, 2, 3, 4])
      await session.send("Input.dispatchTouchEvent", {
        type: step === 0 ? "touchStart" : "touchMove",
        touchPoints: [{ x: x + 10 + 3 * step, y: y + 30 - 10 * step }],
      });
    await expect.poll(() => phone.evaluate(() => scrollY), POLL).toBeGreaterThan(before);
    // A finger that has rested does not fling the page.
    await phone.waitForTimeout(150);
    await session.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
  }
  await button(phone, "Raise Hold at of FV 1").tap();
  await button(phone, "Set Hold at of FV 1").tap();
  await shows(card(phone, "fv-1"), /Confirmed/);
  expect(sent).toEqual([{ desired: { hold: 18.5 } }]);
});
