// @needs chromium
/** Tags on the page: given to a device, chosen in the fleet, commanded together. */
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { TardigradeError } from "../../protocols/error.ts";
import { apiRig } from "../support/gateway/api-rig.ts";
import { axe, launchBrowser } from "../support/page/browser.ts";
import { keyboardFaults } from "../support/page/keyboard.ts";
import { expectUsable } from "../support/page/usable.ts";

const WAIT = { timeout: 30_000 };
let browser: Browser;

beforeAll(async () => {
  browser = await launchBrowser();
});
afterAll(() => browser.close());

test("a device gets its tags, the fleet shows those of one, and all of them get a command", async () => {
  await using rig = await apiRig();
  await rig.service.note("gh-2", { tags: ["valves"] });
  // It ends first: the API waits for its connections.
  await using page = await browser.newPage({ viewport: { width: 360, height: 900 } });
  const at = `http://127.0.0.1:${rig.api.port}`;
  await page.goto(`${at}/#/device/gh-1`);
  await page.getByLabel("Place", { exact: true }).fill("behind the barn");
  await page.getByLabel("Tags", { exact: true }).fill("north, valves");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Saved.").waitFor(WAIT);
  expect(rig.service.device("gh-1")).toMatchObject({ place: "behind the barn", tags: ["north", "valves"] });
  expect(rig.service.device("gh-1")).not.toHaveProperty("label");
  expect(await axe(page)).toEqual([]);

  await page.getByRole("link", { name: "Devices", exact: true }).click();
  await page.getByRole("combobox", { name: "Tag" }).selectOption("north");
  await page.locator("output", { hasText: "1 of 2" }).waitFor(WAIT);
  await page.getByRole("combobox", { name: "Tag" }).selectOption("valves");
  await page.locator("output", { hasText: "2 of 2" }).waitFor(WAIT);
  rig.service.failure = new TardigradeError("COMMAND_TIMEOUT", "gh-2 was away.");
  await page.getByRole("button", { name: "Run on all 2" }).click();
  await page.getByText("1 of 2 devices answered identify.").waitFor(WAIT);
  expect(await page.getByLabel("Those that failed").allTextContents()).toEqual([
    "gh-2 COMMAND_TIMEOUT gh-2 was away.",
  ]);
  expect(rig.service.commands.map(({ id, name }) => `${id} ${name}`)).toEqual([
    "gh-2 identify",
    "gh-1 identify",
  ]);
  await expectUsable(page, "group");
});

test("the keyboard check finds each kind of fault", async () => {
  await using page = await browser.newPage();
  await page.setContent(`<button style="outline: none">a</button><button tabindex="-1">b</button>
    <button style="position: fixed; top: -99px">c</button><p onclick="1">d</p><a href="#">good</a>`);
  expect((await keyboardFaults(page)).map((fault) => fault.split(":")[0])).toEqual([
    "no focus ring",
    "hidden while it has the focus",
    "not reached by Tab",
    "needs a pointer",
  ]);
});

test("a device that goes offline before the event stream is open is shown as offline", async () => {
  await using rig = await apiRig();
  const { devices, events } = rig.service;
  // The stream does not replay that, so the page must read the list after it has opened the stream.
  rig.service.events = (...args) => {
    rig.service.devices = () => devices().map((device) => ({ ...device, state: "offline" }));
    return events.apply(rig.service, args);
  };
  await using page = await browser.newPage();
  await page.goto(`http://127.0.0.1:${rig.api.port}/`);
  await page.getByText("0 of 2 online").waitFor(WAIT);
});
