// @needs chromium
/** The page's settings in Chromium, kept in a data folder as a gateway keeps them. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configService } from "../../host/server/settings/service.ts";
import { apiRig } from "../support/gateway/api-rig.ts";
import { IDLE_GATEWAY } from "../support/gateway/idle-gateway.ts";
import { launchBrowser } from "../support/page/browser.ts";

const WAIT = { timeout: 30_000 };

test("one is set, shown with its origin, and taken back", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-page-settings-"));
  const config = join(folder, "site.yaml");
  writeFileSync(config, `data: ${folder}\n`);
  const browser = await launchBrowser();
  try {
    await using rig = await apiRig({ config: configService({ config }, IDLE_GATEWAY) });
    const page = await browser.newPage();
    const failures: string[] = [];
    page.on("pageerror", (error) => failures.push(String(error.stack)));
    await page.goto(`http://127.0.0.1:${rig.api.port}/#/gateway`);
    await page.getByRole("link", { name: "Settings and their history" }).click(WAIT);
    const level = page.locator('[data-key="log.level"]');
    await level.getByText("default").waitFor(WAIT);
    const set = async (value: string): Promise<void> => {
      await page.getByLabel("Key").fill("log.level");
      await page.getByLabel("Value").fill(value);
      await page.getByRole("button", { name: "Set", exact: true }).click();
    };
    await set("loud");
    await page.getByText("log.level must be one of").waitFor(WAIT);
    await set("debug");
    await level.getByText("set here").waitFor(WAIT);
    await page.locator('[data-version="1"]', { hasText: "log.level info → debug" }).waitFor(WAIT);
    await page.setViewportSize({ width: 360, height: 900 });
    const sideways = () => document.documentElement.scrollWidth - innerWidth;
    expect(await page.evaluate(sideways), "scrolls sideways").toBeLessThanOrEqual(0);
    await page.getByRole("button", { name: "Roll back to the configuration file" }).click();
    await level.getByText("default").waitFor(WAIT);
    expect(failures).toEqual([]);
  } finally {
    await browser.close();
    rmSync(folder, { recursive: true, force: true });
  }
});
