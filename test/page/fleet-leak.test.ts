// @module-tag hunt
// @module-tag release
// @needs chromium postgresql
/** Head office's pages while one shop floods, a freezer thaws in another, and a third is silent. */
import { expect, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import { health, startFleet, status } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { saveCounters } from "../support/page/browser-coverage.ts";
import { expectUsable } from "../support/page/usable.ts";
import { IS_HUNT } from "../support/tier.ts";
import { startUplinkSite } from "../support/uplink/site.ts";

const FIELDS = [
  { path: "t", metric: "temperature", unit: "Cel" },
  { path: "ms", time: true },
];
const SHOP = {
  timeZone: "Europe/Berlin",
  plain: { families: ["zigbee2mqtt"], rules: [{ family: "f", topic: "f/{device}", fields: FIELDS }] },
};
const poll = <T>(read: () => T) => expect.poll(read, { timeout: 60_000, interval: 200 });

test("the pages lead with the leak, rank the freezers, and give them a rule and a report", {
  timeout: 900_000,
}, async () => {
  await using stack = new AsyncDisposableStack();
  const fleet = stack.use(
    await startFleet({ database: await stack.use(await startPostgres(["fsync=off"])).create() }),
  );
  const httpPort = await freePort();
  for (const site of ["north", "south"]) {
    const forward = {
      preset: "fleet",
      url: fleet.brokerUrl,
      requests: "operator",
      acceptRules: site === "south",
    };
    const shop = stack.use(
      await startUplinkSite(forward, { ...SHOP, site, http: { port: site === "south" ? httpPort : 0 } }),
    );
    const readings = Array.from({ length: 50 }, (_, n) => ({
      ms: Date.now() - (49 - n) * 1_800_000,
      t: site === "south" && n > 44 ? 3 * n - 151 : -20 + (n % 3) / 2,
    }));
    await Promise.all(readings.map((one) => shop.publish("f/chest", one)));
    await shop.publish("zigbee2mqtt/Floor", { water_leak: site === "north", battery: 90 });
    await shop.gateway.note("f-chest", {
      label: "Ice cream",
      tags: ["freezer"],
      place: "Aisle 2",
      valueLabels: { temperature: "Air" },
    });
  }
  const values = { temperature: { unit: "Cel", value: -18, timeMs: Date.now() - 3_600_000 } };
  await fleet.deliver("west", [
    health(),
    status("chest", { tags: ["freezer"], app: "freezer", version: "1.0.0", values }),
  ]);
  await poll(() =>
    fleet.column("update fleet.chores set done = 'epoch' where name = 'deaf' returning 1"),
  ).toEqual([1]);
  await fleet.column("update fleet.sites set last_seen = now() - interval '1 hour' where site = 'west'");

  const page = await stack.use(await launchBrowser()).newPage();
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(String(error.stack))).setDefaultTimeout(30_000);
  const open = (path: string) => saveCounters(page).then(() => page.goto(new URL(path, fleet.httpUrl).href));
  const press = (name: string) => page.getByRole("button", { name, exact: true }).first().click();
  const fill = async (fields: Record<string, string>) => {
    for (const [label, text] of Object.entries(fields))
      await page
        .getByLabel(new RegExp(`^${label}`, "i"))
        .first()
        .fill(text);
  };
  const sees = async (text: RegExp, name?: string) => {
    await poll(() => page.locator("main").innerText()).toMatch(text);
    if (name) await expectUsable(page, `leak-${name}`);
  };
  await open("/#/desired");
  await press("Add a tag");
  await fill({ Tag: "freezer" });
  await press("Save");
  await press("Start the change");
  await press("Add a rule");
  await page.getByLabel("Metric", { exact: true }).and(page.locator("select")).selectOption("temperature");
  await fill({ name: "Too warm", above: "-15", for: "0" });
  await press("Save");
  await sees(/What will change.*Too warm is added/s, "preview");
  await press("Start the change");
  await sees(/Rule Too warm.*north.*accepts no rules.*west.*is silent/s, "desired");
  await open("/#/");
  await sees(/^3 alerts need attention.*0 of 3 sites.*north\s+critical.*south\s+error/s, "first");
  await press("Acknowledge");
  await poll(
    async () => await fleet.column("select alert->>'state' from fleet.alerts where site = 'north'"),
  ).toEqual(["acknowledged"]);
  await open("/#/devices?tag=freezer&sort=temperature");
  await sees(/south.*-4 °C Air.*west.*-18 °C.*old.*north.*-19.5 °C/s, "devices");
  const tiles = [
    { kind: "value", device: "north/zigbee2mqtt-floor", name: "water-leak" },
    { kind: "chart", device: "south/f-chest", name: "temperature" },
  ];
  await fleet.ask("POST /api/dashboards", { id: "cold", title: "Cold chain", version: 0, tiles });
  await open("/#/dashboards");
  await press("Edit");
  await press("Add a tile");
  await fill({ device: "tag:freezer", name: "temperature" });
  await press("Save");
  await sees(/highest first/);
  await press("Add a section");
  await fill({ Title: "Freezers" });
  await press("Save");
  await press("Add a card");
  await page.getByLabel("Show a card for").selectOption("each freezer");
  await press("Save");
  await sees(/3 cards/);
  await press("Done");
  await sees(
    /leak\s+north, since.*Ice cream \(south\).*Alert.*Air\s+-4 °C.*alert above -15 °C.*chest \(west\).*old.*Ice cream \(north\)/s,
  );
  await page.locator('.card[data-device="south/f-chest"] canvas').waitFor();
  await expect
    .poll(() => page.locator("main").innerText(), { timeout: 60_000 })
    .not.toContain("Waiting for the readings");
  await sees(/wet.*-4 °C.*highest first.*south.*west.*north/s, "dashboard");
  await page.getByRole("link", { name: "Wall screen" }).click();
  await sees(/live at.*Ice cream \(south\).*highest first/s);
  await open(`http://127.0.0.1:${httpPort}/#/reports`);
  await page.getByLabel("Devices").selectOption("tag:freezer");
  await page.getByLabel("Time").selectOption("Other days");
  await fill({
    "First day": new Date(Date.now() - 2 * 86_400_000).toISOString().slice(0, 10),
  });
  await press("Show");
  await sees(/south, Ice cream: Air in °C.*upper limit -15 °C.*In all\s+-20\s+-4\s.*1 h 3\d min/s, "report");
  const others = {
    alerts: ["/#/alerts", /acknowledged.*What is quiet/s],
    charts: [
      "/#/charts?s=north/f-chest.temperature&s=south/f-chest.temperature&from=24h",
      /\(north\).*\(south\)/s,
    ],
    audit: ["/#/audit", /fleet\/desired/],
    site: ["/sites/north/", /being handled.*wet/s],
    device: ["/#/device/north/zigbee2mqtt-floor", /States.*wet/s],
    jobs: ["/#/jobs", /Roll out/],
    "site-alerts": ["/sites/west/#/alerts", /sent nothing/],
    "site-charts": ["/sites/south/#/charts?s=f-chest.temperature&from=24h", /Ice cream/],
    "site-logs": ["/sites/north/#/logs", /Logs/],
    "site-report": ["/sites/south/#/reports?by=month", /south, Ice/],
    reports: ["/#/reports?target=tag:freezer", /north, Ice.*south, Ice.*west, chest/s],
  } as const;
  for (const [name, [path, text]] of Object.entries(others))
    await open(path).then(() => sees(text, IS_HUNT ? name : undefined));
  await open("/#/desired");
  // A restore writes the row again, as this does.
  await fleet.column("update fleet.records set value = value where kind = 'database'");
  await sees(/restored from a dump.*rules are missing \(tag:freezer/s, "behind");
  await press("Keep what the sites have");
  await sees(/tag:freezer\s+stopped/);
  await open(others.reports[0]).then(() => sees(others.reports[1]));
  await page.emulateMedia({ media: "print" });
  expect(await page.locator("nav:visible, form:visible").count()).toBe(0);
  if (IS_HUNT) await page.screenshot({ path: "build/screenshots/leak-print-1440-light.png" });
  expect(faults).toEqual([]);
});
