// @module-tag long
// @needs chromium postgresql
/** An admin at the fleet's dashboard manages users, and renames a site. */
import { expect, test } from "vitest";
import { health, startFleet } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { saveCounters } from "../support/page/browser-coverage.ts";
import { expectUsable } from "../support/page/usable.ts";

test("the first admin limits a user to a site, and renames that site", { timeout: 300_000 }, async () => {
  await using postgres = await startPostgres(["fsync=off"]);
  await using fleet = await startFleet({ database: await postgres.create() });
  await using browser = await launchBrowser();
  for (const site of ["north", "south"]) await fleet.deliver(site, [health()]);
  const page = await browser.newPage();
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(String(error.stack))).setDefaultTimeout(60_000);
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const enter = async (name: string) => {
    await page.getByLabel(/^Name/).fill(name);
    await page.getByLabel(/^Password/).fill("correct horse battery");
  };
  await page.goto(`${fleet.httpUrl}/#/access`);
  await enter("ada");
  await press("Create and log in");
  await press("Add a user");
  await enter("nora");
  await page.getByLabel(/^Role/).selectOption("viewer");
  await page.getByLabel(/^Sites/).fill("north");
  await press("Save");
  await page.getByText("viewer of north").waitFor();
  await expectUsable(page, "sites-access");
  await saveCounters(page);
  await page.goto(`${fleet.httpUrl}/sites/north/`);
  await press("Rename");
  await page.locator("form").getByLabel(/^Name/).fill("harbour");
  await press("Save");
  await page.getByText("still sends as north").waitFor();
  await saveCounters(page);
  await page.goto(fleet.httpUrl);
  await press("Log out");
  await enter("nora");
  await press("Log in");
  await page.getByRole("link", { name: "harbour" }).waitFor();
  expect(await page.locator("tbody th").allTextContents()).toEqual(["harbour id north"]);
  expect(faults).toEqual([]);
});
