// @module-tag hunt
// @module-tag release
// @needs chromium
/** On a phone, the staff see a tank in trouble first. At a desk, they save a weekly report. */
import { afterAll, expect, test, vi } from "vitest";
import { openNotes } from "../../host/gateway/services/notes/notes.ts";
import { openSavedReports } from "../../host/gateway/services/saved-reports/saved-reports.ts";
import { ask } from "../support/gateway/api-rig.ts";
import { brewery, TANK_CARD } from "../support/page/brewery.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";

vi.setConfig({ testTimeout: 180_000 });
const POLL = { timeout: 30_000 };
const mails: string[] = [];
const settings = {
  rules: [{ name: "Too warm", tag: "tank", metric: "temperature", above: 23, severity: "critical" as const }],
  receivers: [
    {
      name: "office",
      addresses: ["office@example.com"],
      send: async () => undefined,
      sendReport: async ({ title }: { readonly title: string }) => void mails.push(title),
    },
  ],
};
const site = await brewery({
  gateway: {
    alerts: { settings: () => settings },
    features: [
      async (host) => ({ ...(await openNotes(undefined)(host)), declaredAs: "notes" }),
      async (host) => ({
        ...(await openSavedReports(() => [], undefined)(host)),
        declaredAs: "savedReports",
      }),
    ],
  },
});
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: { width: 390, height: 844 } });
afterAll(() => browser.close().then(site.close));
const post = (path: string, body: object) => ask(site.port, path, { method: "POST", body });
const press = (name: string) => page.getByRole("button", { name, exact: true }).click();

test("a phone's first screen names the alert, and has the card of its tank", async () => {
  await post("/api/dashboards", {
    id: "a",
    title: "Cellar",
    version: 0,
    sections: [{ title: "Tanks", cards: [TANK_CARD] }],
  });
  await site.pass(120_000);
  await page.goto(`${site.url}#/dashboards`);
  await expect.poll(() => page.locator(".trouble").innerText(), POLL).toMatch(/critical\s+Too warm: .*FV 5/s);
  await page.locator(".card .limit").first().waitFor();
  expect(await page.locator(".card").first().getAttribute("data-device")).toBe("fv-5");
  expect((await page.locator(".card dl").first().boundingBox())?.y).toBeLessThan(600);
  await page.locator(".trouble button").click();
  expect(await page.locator(":focus").innerText()).toBe("FV 5");
  await expectUsable(page, "trouble");
});

test("a report is picked, has its log, and is saved, sent and downloaded", async () => {
  await post("/api/devices/fv-5/notes", { metric: "pH", value: 4.2, text: "By the test kit" });
  await post("/api/devices/fv-5/notes", { text: "Dry hops added" });
  await page.goto(`${site.url}#/reports`);
  await page.getByLabel("Devices").selectOption("FV 5");
  await page.getByLabel("Time").selectOption("This week");
  await page.getByText("Metrics: all").click();
  await page.getByLabel("Temperature").check();
  await press("Show");
  await expect.poll(() => page.locator("main").innerText(), POLL).toMatch(/pH 4.2.*Dry hops.*Too warm/s);
  await press("Save this report");
  await page.getByLabel("Title").fill("Weekly log");
  await page.getByLabel("Mail it to").selectOption("office");
  await press("Save");
  await press("Send now: Weekly log");
  await expect.poll(() => mails, POLL).toEqual(["Weekly log"]);
  const workbook = await fetch(
    site.url + (await page.getByRole("link", { name: "Excel" }).getAttribute("href")),
  );
  expect([workbook.status, await workbook.text()]).toEqual([200, expect.stringContaining("sheet4.xml")]);
  await expectUsable(page, "saved-report");
});
