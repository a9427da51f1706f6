// @needs chromium
/** A reading whose sensor has stopped does not look fresh beside the others. */
import { expect, onTestFinished, test } from "vitest";
import { every } from "../../host/io/every.ts";
import { ERRORS } from "../../protocols/table.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { pageSite } from "../support/page/page-site.ts";
import { expectUsable } from "../support/page/usable.ts";

test("the list and the device's page show the readings of a dead sensor as unavailable", async () => {
  const [site, browser] = await Promise.all([pageSite(2), launchBrowser()]);
  onTestFinished(() => browser.close().then(site.close));
  await site.pass(120_000);
  site.kill("north-01");
  const board = site.board("north-01");
  board.connect();
  board.error(ERRORS.PART_MISSING.number, { severity: 2, component: "bme280" });
  every(10_000, site.clock, () => board.telemetry([20]));
  await site.pass(240_000);
  const page = await browser.newPage();
  for (const [name, path] of Object.entries({ list: "/", device: "/device/north-01" })) {
    await page.goto(`${site.url}#${path}`);
    await page
      .locator(name === "list" ? "[data-device] .old" : "[data-metric] .old")
      .first()
      .waitFor();
    const old = await page.locator(":has(> .old)").allTextContents();
    expect(old).toEqual([
      expect.stringMatching(/humidity.*stopped/i),
      expect.stringMatching(/pressure.*stopped/i),
    ]);
    for (const text of old) expect(text).toContain("unavailable");
    await expectUsable(page, `old-values-${name}`);
  }
});
