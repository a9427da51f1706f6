// @needs chromium
/** What all pages share, once each in Chromium: a frozen server, a failed request, a double click and two editors. */
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startGateway } from "../../bench/support/gateway-process.ts";
import { connectPlug, FAMILIES } from "../support/automations/plug.ts";
import { apiRig } from "../support/gateway/api-rig.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { MAIN } from "../support/processes.ts";

const SLOW = { timeout: 240_000 };
const RULE = { name: "warm", metric: "temperature", above: 30 };
const stack = new AsyncDisposableStack();
let browser: Awaited<ReturnType<typeof launchBrowser>>;
let gateway: Awaited<ReturnType<typeof startGateway>>;

beforeAll(async () => {
  const folder = stack.use(mkdtempDisposableSync(join(tmpdir(), "tardigrade-mechanisms-"))).path;
  const config = [FAMILIES, `alerts: { rules: [${JSON.stringify(RULE)}] }`];
  gateway = stack.adopt(await startGateway({ cli: MAIN, folder, config }), ({ child }) => child.stop());
  stack.use(await connectPlug(gateway.port, "ON"));
  browser = stack.adopt(await launchBrowser(), (one) => one.close());
}, SLOW.timeout);
afterAll(() => stack.disposeAsync());

async function newPage(locale = "en-US") {
  const page = await browser.newPage({ locale });
  page.setDefaultTimeout(60_000);
  return page;
}
const urlOf = (path: string) => `http://127.0.0.1:${gateway.httpPort}/${path}`;

test("a page claims nothing while its gateway is frozen, and goes on afterwards", SLOW, async () => {
  await using page = await newPage();
  await page.clock.install();
  await page.goto(urlOf(""));
  await page.getByText("2 of 2 online").waitFor();
  await page.locator(".connection.live").waitFor();
  process.kill(gateway.child.pid, "SIGSTOP");
  try {
    await page.clock.runFor(25_000);
    await page.getByText("The page shows what was so at").waitFor();
    expect(await page.locator("body").innerText()).not.toMatch(/All is well|\blive\b|[●\d] online/);
  } finally {
    process.kill(gateway.child.pid, "SIGCONT");
  }
  await page.getByText("2 of 2 online").waitFor();
});

test("a failed load says so, and can be tried again", SLOW, async () => {
  await using page = await newPage();
  // Without the regular requests, only the button can lead to another one.
  await page.addInitScript(() => Object.assign(globalThis, { setInterval: () => 0 }));
  await page.route("**/api/firmware", (route) => route.fulfill({ status: 500, body: "<html>" }));
  await page.goto(urlOf("#/firmware"));
  await page.locator("main").getByText("The gateway answered 500.").waitFor();
  expect(await page.locator("main").innerText()).not.toContain("Loading");
  await page.unrouteAll();
  await page.getByRole("button", { name: "Try again" }).click();
  await page.getByRole("heading", { name: "Firmware" }).waitFor();
  await page.locator(".banner").waitFor({ state: "detached" });
});

test("a double click runs a command once, also if the first has ended before the second", SLOW, async () => {
  await using rig = await apiRig();
  await rig.service.note("gh-2", { tags: ["dosers"] });
  await using page = await newPage();
  await page.goto(`http://127.0.0.1:${rig.api.port}/#/?tag=dosers`);
  await page.getByRole("button", { name: "Run on all" }).hover();
  const press = async (clickCount: number) => {
    await page.mouse.down({ clickCount });
    await page.mouse.up({ clickCount });
  };
  const answered = page.getByText("1 of 1 devices answered");
  await press(1);
  await answered.waitFor();
  await press(2);
  await answered.waitFor();
  expect(rig.service.commands).toHaveLength(1);
  await press(1);
  await expect.poll(() => rig.service.commands.length, { timeout: 60_000 }).toBe(2);
});

test("an open form shows a colleague's change, and keeps both", SLOW, async () => {
  const rules = async () => (await (await fetch(urlOf("api/config/alerts"))).json()).rules.entries;
  const replace = (entry: object, before: object) =>
    fetch(urlOf("api/config/alerts"), {
      method: "PATCH",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ list: "rules", replaces: "warm", before, entry }),
    });
  await using page = await newPage("de-DE");
  await page.goto(urlOf("#/setup?part=rules"));
  await page.getByRole("button", { name: "Edit warm" }).click();
  await page.getByLabel("Below").fill("2,5");
  expect((await replace({ ...RULE, above: 35 }, RULE)).status).toBe(200);
  expect((await replace({ ...RULE, above: 40 }, RULE)).status).toBe(400);
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText('somebody else has just changed Above from "30" to "35"').waitFor();
  const questions: string[] = [];
  page.on("dialog", (dialog) => void (questions.push(dialog.message()) && dialog.dismiss()));
  await page.getByRole("link", { name: "Devices", exact: true }).click();
  expect(questions).toEqual(["A form has changes that are not saved. Discard them?"]);
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("The change is saved.").waitFor();
  expect(await rules()).toEqual([{ ...RULE, above: 35, below: 2.5 }]);
});
