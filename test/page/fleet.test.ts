// @module-tag hunt
// @module-tag release
// @needs chromium postgresql
/** An operator at the fleet's dashboard, with three real sites whose virtual boards take releases. */

import { randomInt } from "node:crypto";
import { expect, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import { addBoard } from "../support/fleet/board.ts";
import { startFleet } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { saveCounters } from "../support/page/browser-coverage.ts";
import { expectUsable } from "../support/page/usable.ts";
import { until } from "../support/until.ts";
import { releaseOf } from "../support/updates/releases.ts";
import { ServerProcess } from "../support/uplink/server-process.ts";
import { startUplinkSite } from "../support/uplink/site.ts";

const SLOW = { timeout: 900_000 };
const TOKEN = "t".repeat(32);
const PATIENT = { timeout: 150_000, interval: 500 };

test("an operator finds and commands a device, and follows a bad and a good release", SLOW, async () => {
  await using stack = new AsyncDisposableStack();
  const database = await stack.use(await startPostgres(["fsync=off"])).create();
  const fleet = stack.use(
    await startFleet({ database, users: [{ name: "ana", role: "operator", token: TOKEN }] }),
  );
  const linePort = await freePort();
  const relay = `net.createServer((a) => stream.pipeline(a, net.connect(${new URL(fleet.brokerUrl).port}, "127.0.0.1"), a, () => {})).listen(${linePort}, "127.0.0.1")`;
  const eastLine = stack.use(await new ServerProcess([process.execPath, "-e", relay], linePort).start());
  let [isBad, opened] = [true, 0];
  for (const site of ["east", "north", "south"]) {
    const url = site === "east" ? `mqtt://127.0.0.1:${linePort}` : fleet.brokerUrl;
    const { port } = stack.use(
      await startUplinkSite({ preset: "fleet", url, requests: "operator" }, { site }),
    );
    await addBoard(stack, site, port, { isBad: () => isBad });
    await expect
      .poll(() => fleet.ask(`PATCH /sites/${site}/api/devices/lamp`, { tags: ["lamps"] }), PATIENT)
      .toMatchObject({ status: 200 });
    if (site !== "south") continue;
    const gate = await connectDevice({
      port,
      site,
      id: "gate-17",
      commands: { open: () => ({ code: 0, result: ++opened }) },
    });
    stack.defer(gate.close);
    stack.use(setInterval(() => gate.model.telemetry([randomInt(9)]), 500));
  }
  const versions = () =>
    fleet.column("select status->>'version' from fleet.devices where status->'tags' ? 'lamps' order by site");
  await until("the tags have arrived", async () => (await versions()).length === 3);
  await eastLine.kill();

  const page = await stack.use(await launchBrowser()).newPage();
  const faults: string[] = [];
  const check = (name: string) => expectUsable(page, `sites-${name}`);
  const follow = async (name: string) => {
    await saveCounters(page);
    if (name === "Jobs") await press("More");
    await page.getByRole("link", { name: new RegExp(`^${name} ?\\d*$`) }).click();
  };
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  page.on("pageerror", (error) => faults.push(String(error.stack))).setDefaultTimeout(60_000);
  await page.goto(fleet.httpUrl);
  await page.getByLabel("Password or token").fill(TOKEN);
  await press("Log in");
  await page.getByRole("link", { name: "south" }).first().waitFor();
  await follow("Devices");
  await page.getByRole("searchbox").fill("gat 17");
  await expect.poll(() => page.locator("tbody tr").count(), PATIENT).toBe(1);
  await follow("gate-17");
  await press("Open");
  await press("Run");
  await page.getByText("open was acknowledged with 1").waitFor();
  await page.locator(".plot").first().waitFor();
  await check("device");
  for (const [at, view] of ["Alerts", "Charts", "Logs", "All sites", "Jobs"].entries()) {
    await follow(view);
    await page.locator("h1").waitFor();
    await check(`${at}-${view}`);
  }

  const rollOut = async (sequence: number): Promise<void> => {
    const form = page.getByRole("form", { name: "Rollout" });
    const buffer = Buffer.from(await releaseOf(sequence, { boards: ["virtual"], trialMs: 60_000 }));
    await form
      .getByLabel("Release")
      .setInputFiles({ name: "lamp.wasm", mimeType: "application/wasm", buffer });
    await form.getByLabel("tag").fill("lamps");
    await press("Roll out");
    await press("Start the change");
  };
  // The page's shortest watch is too long for a test.
  await page.route("**/api/fleet/jobs", (route) => {
    const postData = route
      .request()
      .postData()
      ?.replace(/"watchMs":\d+/, '"watchMs":2000');
    return route.continue(postData ? { postData } : {});
  });
  /** The state of the job, and those of east, north and south. */
  const statesOf = (job: number) =>
    expect.poll(
      async () => (await page.getByLabel(`Job ${job}`).locator(".pill").allTextContents()).join(),
      PATIENT,
    );
  const STOPPED = /^failed,not started,(failed,not started|not started,failed)$/;
  await rollOut(1);
  await statesOf(1).toMatch(STOPPED);
  expect(await page.getByLabel("Job 1").locator("tbody").textContent()).toMatch(/lamp/);
  isBad = false;
  await rollOut(2);
  await statesOf(2).toBe("running,waiting,done,done");
  await check("rollout");
  await eastLine.start();
  await statesOf(2).toBe("done,done,done,done");
  await statesOf(1).toMatch(STOPPED);
  await expect.poll(versions, PATIENT).toEqual(["1.2.0", "1.2.0", "1.2.0"]);
  expect([faults, opened]).toEqual([[], 1]);
});
