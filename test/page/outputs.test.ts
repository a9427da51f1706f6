// @module-tag long
// @needs chromium
/** A user finds out why a plug is on and overrides it, in the browser and on the command line. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { startGateway } from "../../bench/support/gateway-process.ts";
import { connectPlug, FAMILIES, FLOOR, PLUG } from "../support/automations/plug.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";
import { MAIN } from "../support/processes.ts";

test("a control says who decides it, and offers an override", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "tardigrade-outputs-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const drain = { name: "drain", device: PLUG, state: "power", while: `device("${FLOOR}").water_leak` };
  const config = [FAMILIES, `outputs: [${JSON.stringify(drain)}]`];
  const gateway = stack.adopt(await startGateway({ cli: MAIN, folder, config }), ({ child }) => child.stop());
  const plug = stack.use(await connectPlug(gateway.port, "OFF"));
  const page = await stack.adopt(await launchBrowser(), (browser) => browser.close()).newPage();
  page.setDefaultTimeout(60_000);
  const sees = (text: RegExp) => page.locator(".control").getByText(text).waitFor();
  const output = async (...args: string[]) =>
    (
      await promisify(execFile)(process.execPath, [
        MAIN,
        "output",
        ...args,
        "--url",
        `mqtt://127.0.0.1:${gateway.port}`,
        "--site",
        (await gateway.info()).site,
      ])
    ).stdout;

  await plug.leak(true);
  await page.goto(`http://127.0.0.1:${gateway.httpPort}/#/device/${PLUG}`);
  await sees(/Held on by condition drain/i);
  await page.getByRole("switch", { checked: true }).click();
  await sees(/Refused: condition drain decides this/);
  await expectUsable(page, "output-held");
  await page.getByRole("button", { name: "10 min" }).click();
  await sees(/Overridden to off .* and on from .* This overrules condition drain/i);
  expect(await output("why", PLUG)).toMatch(/^power=false.*\n {2}Overridden to false/);
  await page.getByRole("button", { name: "End the override" }).click();
  await sees(/Held on/i);
  expect(await output("override", PLUG, "power=off", "--for", "40m")).toContain("Overridden to false");
  expect(await output("release", PLUG, "power")).toContain("Held true by condition drain");
});
