// @module-tag hunt
// @module-tag release
// @needs chromium
/** An admin creates the leak automation in the browser, on a real gateway with a plug and a leak sensor. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startGateway } from "../../bench/support/gateway-process.ts";
import { connectPlug, FAMILIES, FLOOR, PLUG } from "../support/automations/plug.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";
import { MAIN } from "../support/processes.ts";
import { until } from "../support/until.ts";

test("a leak switches the plug off once, and the page shows why", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "tardigrade-automations-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const gateway = stack.adopt(await startGateway({ cli: MAIN, folder, config: [FAMILIES] }), ({ child }) =>
    child.stop(),
  );
  const { startedMs } = await gateway.info();
  const plug = stack.use(await connectPlug(gateway.port, "ON"));
  const page = await stack
    .adopt(await launchBrowser(), (browser) => browser.close())
    .newPage({ hasTouch: true });
  const failures: Error[] = [];
  page.on("pageerror", (error) => failures.push(error)).setDefaultTimeout(60_000);
  const open = (path: string) => page.goto(`http://127.0.0.1:${gateway.httpPort}/#/${path}`);
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const sees = (text: string | RegExp) => page.locator("main").getByText(text).first().waitFor();
  const fill = (label: string, text: string, within = page.locator("form")) =>
    within.getByLabel(label, { exact: true }).first().fill(text);
  const pick = (label: string, option: string, within = page.locator("form")) =>
    within.getByRole("combobox", { name: label, exact: true }).first().selectOption(option);
  const tap = (name: string, within = page.locator("main")) =>
    within.getByRole("button", { name, exact: true }).first().tap();
  const step = page.getByRole("group", { name: "Step 1" });

  // The preview finds this earlier leak, which must not switch anything.
  await plug.leak(true);
  await open("setup?part=automations");
  await press("Add an automation");
  await plug.leak(false);
  await fill("Name", "leak");
  await pick("Device", FLOOR);
  await tap("Type an expression");
  await fill("When", "water-leak");
  await sees("write water_leak for a name");
  await fill("When", "water_leek");
  await sees('not reported a value "water-leek"');
  await fill("When", "water_leak");
  await tap("Pick values");
  await sees("It is dry now.");
  await press("Preview");
  await sees("would have fired 1 time.");
  await pick("Device", PLUG, step);
  await pick("Set", "power to off", step);
  await pick("Set", "Type it …", step);
  await fill("Set", 'power="{{ f() }}"', step);
  await press("Save");
  await step.getByText("there is no function f").waitFor();
  await fill("Set", "power=false", step);
  await expectUsable(page, "automation-form");
  await press("Save");
  await sees("The change is saved.");

  await open("automations?runs=leak");
  await sees(/^active$/);
  await sees("It has not run yet.");
  await plug.leak(true);
  await plug.leak(true);
  await sees("water_leak was true");
  await sees(`set power to false on ${PLUG}: done`);
  await page.getByRole("switch", { name: "leak is active" }).click();
  await sees(/^paused$/);
  await plug.leak(false);
  await plug.leak(true);
  await expectUsable(page, "automations");

  await open("setup?part=computed");
  await press("Add a computed value");
  await fill("Name", "load");
  await fill("Device", PLUG);
  await fill("Formula", "power ? 2000 : 1.5");
  await press("Save");
  await sees("The change is saved.");
  await open("setup?part=variables");
  await press("Add a variable");
  await fill("Name", "holiday");
  await fill("Initial", "false");
  await press("Save");
  await sees("The change is saved.");

  // The form's own trigger joins the list, and a second edit keeps every key.
  await open("setup?part=automations");
  await press("Edit leak");
  await press("Add a trigger below");
  const trigger = page.getByRole("group", { name: "Trigger 2" });
  await trigger.getByLabel("Kind", { exact: true }).selectOption("A change");
  await pick("Change", "Type it …", trigger);
  await fill("Change", "site.holiday", trigger);
  await fill("To", "true", trigger);
  await step.getByText("More options").click();
  await tap("Type an expression", step);
  await fill("If", "site.holiday", step);
  await expectUsable(page, "automation-triggers");
  await press("Save");
  await sees(
    /when water leak is wet, or when site.holiday changes to true, if holiday is on, set power to off on/,
  );
  await press("Edit leak");
  await trigger.getByText("More options").click();
  await fill("Id", "away", trigger);
  const addStep = async (number: number, action: string, fields: Record<string, string>) => {
    await page.getByRole("button", { name: "Add a step below" }).last().click();
    const added = page.getByRole("group", { name: `Step ${number}` });
    await added.getByLabel("Action", { exact: true }).selectOption(action);
    await added.getByText("More options").click();
    for (const [label, text] of Object.entries(fields)) await fill(label, text, added);
  };
  await addStep(2, "Notify", { Notify: "The floor is wet.", Title: "Leak", Key: "wet" });
  await addStep(3, "Withdraw a notice", { Withdraw: "wet" });
  await press("Save");
  await trigger.waitFor({ state: "detached" });
  const lists = await (
    await page.request.get(`http://127.0.0.1:${gateway.httpPort}/api/config/alerts`)
  ).json();
  expect(lists.automations.entries).toMatchObject([
    {
      triggers: [{ when: "water_leak" }, { id: "away", change: "site.holiday", to: [true] }],
      steps: [
        { if: "site.holiday", set: { power: false } },
        { notify: "The floor is wet.", title: "Leak", key: "wet" },
        { withdraw: "wet" },
      ],
    },
  ]);
  await open("device/computed");
  await page.getByRole("switch", { name: "holiday" }).click();
  await sees("Confirmed");
  await open(`device/${FLOOR}`);
  await press("Take out of service");
  await sees(/^Out of service$/);
  await press("Put into service");
  await page.getByRole("button", { name: "Take out of service" }).waitFor();
  await open("audit");
  await sees("automation end");
  expect(plug.commands).toEqual(["OFF"]);

  // On a phone, a thermostat needs no name and no expression.
  await page.setViewportSize({ width: 390, height: 844 });
  await plug.publish("zigbee2mqtt/room", { temperature: 17.5 });
  await open("setup?part=automations");
  await tap("Add a controlled output");
  await pick("Device", PLUG);
  await pick("State", "power");
  const [begins, ends] = [
    page.getByRole("group", { name: "It begins" }),
    page.getByRole("group", { name: "It ends" }),
  ];
  await tap("Add a comparison", begins);
  await pick("Device", "zigbee2mqtt-room", begins);
  await pick("Value", "temperature (°C)", begins);
  await sees("It is 17.5 °C now.");
  await fill("Compared with", "19", begins);
  await tap("Add a comparison", ends);
  await tap("Save");
  await ends.getByText("Complete each comparison").waitFor();
  await fill("Compared with", "21", ends);
  await expectUsable(page, "thermostat");
  await tap("Save");
  await sees(/room is below 19 °C, set power to on until temperature of .*room is above 21 °C\./);
  await until("the heater is on", () => plug.commands.at(-1) === "ON");
  await plug.publish("zigbee2mqtt/room", { temperature: 21.5 });
  await until("the heater is off", () => plug.commands.at(-1) === "OFF");
  expect((await gateway.info()).startedMs).toBe(startedMs);
  expect(failures).toEqual([]);
}, 300_000);
