// @module-tag hunt
// @module-tag release
// @needs chromium
/** A fish farm's staff use a phone. The boards run their real apps. */
import { readFileSync } from "node:fs";
import type { Locator, Page } from "playwright-core";
import { afterAll, expect, test, vi } from "vitest";
import { buildApp } from "../../boards/toolchain/build.ts";
import { loadConfig } from "../../host/config/load.ts";
import type { Ads1115, Button, Relay } from "../../host/exports/testing.ts";
import { DEVICE, SITE } from "../../host/simulation/tools/firmware/target.ts";
import { virtualTarget } from "../../host/simulation/tools/firmware/virtual-target.ts";
import { assemble } from "../../host/simulation/tools/firmware/wiring.ts";
import { wiringBeside } from "../../host/simulation/tools/firmware/wiring-file.ts";
import { ask } from "../support/gateway/api-rig.ts";
import { axe, cutOff, launchBrowser } from "../support/page/browser.ts";
import { serveWorld } from "../support/page/served-world.ts";
import { IS_HUNT } from "../support/tier.ts";

vi.setConfig({ testTimeout: 240_000 });
const POLL = { timeout: 30_000 };
const browser = await launchBrowser();
afterAll(() => browser.close());

/** Shows a card with these items for a board that runs the app. */
async function open<Parts>(app: string, items: readonly object[]) {
  const path = `test/fixtures/apps/${app}/app.ts`;
  const openTarget = await virtualTarget(await buildApp({ path, board: "virtual", isDraft: true }));
  const { parts, circuit } = assemble(wiringBeside(path));
  const site = await serveWorld(
    async ({ clock, random, broker }) => {
      const target = await openTarget({
        clock,
        random,
        broker,
        circuit,
        analog: () => 0,
        onTrap: expect.unreachable as never,
      });
      (parts.mains as Button).isPressed = true;
      target.board.powerOn();
      await clock.advance(5000);
    },
    { gateway: { site: SITE, timeZone: "Europe/Berlin" } },
  );
  const body = {
    id: "staff",
    title: "Fish house",
    version: 0,
    sections: [{ title: "Tanks", cards: [{ device: DEVICE, items }] }],
  };
  expect((await ask(site.port, "/api/dashboards", { method: "POST", body })).status).toBeLessThan(300);
  const page = await browser.newPage({
    viewport: { width: 390, height: 844 },
    hasTouch: true,
    isMobile: true,
  });
  await page.goto(`${site.url}#/dashboards`);
  const close = () => page.close().then(site.close);
  return { site, page, parts: parts as Parts, card: page.locator(".card"), [Symbol.asyncDispose]: close };
}

const tap = (within: Locator, name: string | RegExp) =>
  within.getByRole("button", { name, exact: true }).tap();
const shows = (where: Locator, text: RegExp) => expect.poll(() => where.innerText(), POLL).toMatch(text);
async function expectTidy(page: Page, name: string): Promise<void> {
  if (IS_HUNT) await page.screenshot({ path: `build/screenshots/farm-${name}.png` });
  expect([await cutOff(page), await axe(page)]).toEqual([[], []]);
}

test("staff edit the feeding plan, and give a meal that takes a minute", async () => {
  await using farm = await open<{ auger: Relay }>("farm-tank", [
    { kind: "value", name: "fedToday" },
    { kind: "control", name: "plan" },
    { kind: "command", name: "feed", title: "Feed now" },
  ]);
  const { site, page, card, parts } = farm;
  await shows(card, /08:00\s+120\s+yes/);
  await tap(card, /^Edit Feeding plan/);
  await tap(card, "Remove row 2");
  await card.getByRole("checkbox", { name: "On of row 3" }).tap();
  await tap(card, "Add a row");
  await card.getByLabel("Portion of row 4").fill("7,5");
  await tap(card, "Save");
  await shows(card, /Row 4, Time: Fill in this field/);
  await card.getByLabel("Time of row 4").fill("08:00");
  await tap(card, "Save");
  await shows(card, /Refused: Two rows have the time 08:00\./);
  await expectTidy(page, "plan-refused");
  await card.getByLabel("Time of row 4").fill("21:30");
  await tap(card, "Save");
  await shows(card, /16:00\s+120\s+yes\s+19:00\s+120\s+no\s+21:30\s+7.5\s+yes\s+Edit\s+Confirmed/);
  expect(site.gateway.shadow(DEVICE).tables?.plan?.reported).toContainEqual({
    at: "21:30",
    grams: 7.5,
    isOn: true,
  });

  await tap(card, "Feed now");
  expect(await card.getByLabel("Portion (g)").inputValue()).toBe("50");
  await card.getByLabel("Portion (g)").fill("300");
  await tap(card, "Run");
  await expect.poll(() => parts.auger.isOn, POLL).toBe(true);
  await site.pass(20_000);
  await tap(card, "Run");
  await shows(card, /running\s+[3-9]\d %/);
  await expectTidy(page, "feeding");
  await site.pass(40_000);
  await shows(card, /feed was acknowledged/);
  await tap(card, "Feed now");
  await card.getByLabel("Portion (g)").fill("400");
  await tap(card, "Run");
  await shows(card, /Fed ?today\s+300 g.*refused feed: The day's maximum leaves only 300 g\./is);
  expect([parts.auger.starts, parts.auger.isOn]).toEqual([1, false]);
});

test("staff start the maintenance and calibrate the pH probe, with one press for each step", async () => {
  const path = "test/fixtures/sites/fish-farm.yaml";
  const { dashboards } = loadConfig(readFileSync(path, "utf8"), path, {});
  const items = dashboards?.[0]?.sections?.[0]?.cards[0]?.items ?? [];
  await using farm = await open<{ adc: Ads1115; stopPump: Relay }>("farm-sump", items);
  const { site, page, card, parts } = farm;
  await tap(card, "Buffer pH 7");
  await shows(card, /Start the maintenance first\./);
  await expectTidy(page, "calibration-refused");
  await tap(card, "Maintenance");
  await shows(card, /Maintenance ends in\s+20 min/);
  expect(parts.stopPump.isOn).toBe(true);
  for (const [button, volts] of [
    ["Buffer pH 7", 1.55],
    ["Buffer pH 4", 2.05],
  ] as const) {
    parts.adc.a0 = volts;
    await site.pass(40_000);
    await tap(card, button);
    await expect.poll(() => site.gateway.runningCommands(DEVICE), POLL).toHaveLength(2);
    await site.pass(10_000);
    await shows(card, new RegExp(`${button} was acknowledged`));
  }
  await shows(card, /Maintenance ends in\s+1\d min.*Measured at 7\s+Measured at 4\s+1.55\s+2.05/s);
  await expectTidy(page, "calibrated");
  await page.reload();
  await shows(card, /Maintenance:\s+running/);
  expect(await card.getByRole("button", { name: "Maintenance" }).isDisabled()).toBe(true);
});
