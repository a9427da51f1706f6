// @module-tag hunt
// @module-tag release
// @needs chromium
/** `tardi dev --web` with the weather station, in Chromium. */
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { Circuit } from "../../boards/parts/circuit.ts";
import { EDGES_MAX, PinRecorder } from "../../host/develop/web/pin-recorder.ts";
import { appWriter } from "../support/boards/written-app.ts";
import { ask } from "../support/gateway/api-rig.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { pressOn, typeInto } from "../support/page/keyboard.ts";
import { expectUsable } from "../support/page/usable.ts";
import { IS_HUNT } from "../support/tier.ts";
import { watchedCommand } from "../support/watched-command.ts";

const write = appWriter();

test.each(IS_HUNT ? ["--board=virtual", "--emulated"] : ["--board=virtual"])(
  "with %s, the button changes the display, and power and link can be cut",
  { timeout: 300_000 },
  async (board) => {
    const dev = watchedCommand(["dev", "firmware/apps/weather-station/app.ts", "--web", board]);
    await using browser = await launchBrowser();
    await dev.says("Running on");
    const url = new URL(/http:\S+/.exec(dev.said())?.[0] ?? "");
    const page = await browser.newPage();
    page.setDefaultTimeout(90_000);
    await page.goto(url.href);
    const shows = (name: RegExp) => page.getByRole("img", { name }).waitFor();
    const toggle = (name: string) => pressOn(page.getByRole("switch", { name }), "Space");
    await shows(/\d hPa/);
    await typeInto(page.getByLabel("New value of place"), "Garden");
    await pressOn(page.getByRole("button", { name: "Set place" }));
    await shows(/Garden/);
    const before = await page.locator(".oled path").getAttribute("d");
    await page.getByRole("button", { name: "Click" }).click();
    await shows(/lowest.*highest/);
    expect(await page.locator(".oled path").getAttribute("d")).not.toBe(before);

    await toggle("Power");
    await shows(/dark/);
    await toggle("Link");
    await pressOn(page.getByRole("slider", { name: "temperature" }), "Home");
    const degrees = page.getByRole("textbox", { name: "temperature" });
    expect(await degrees.inputValue()).toBe("-40");
    await typeInto(degrees, "-12.5");
    await toggle("Power");
    await shows(/-12\.5 °C/);
    const logged = page.getByText(/reading temperature -12\.[45]/);
    expect(await logged.count()).toBe(0);
    await toggle("Link");
    await logged.waitFor();

    const [download] = await Promise.all([
      page.waitForEvent("download"),
      pressOn(page.getByText("Export as VCD")),
    ]);
    expect(await text(await download.createReadStream())).toMatch(/GP15 \$end.*\n1p15\n.*\n0p15\n/s);
    await expectUsable(page, "dev");
    const body = { kind: "set", part: "air", control: "humidity", value: 101 };
    expect((await ask(Number(url.port), "/state", { method: "POST", body })).json.error.message).toContain(
      "0 to 100",
    );
    expect((await ask(Number(url.port), "/state", { headers: { host: "other.example" } })).status).toBe(400);
    expect(await dev.interrupt()).toBe(0);
    await page.getByText("does not answer").waitFor();
  },
);

test("the page runs a command, and offers only the states that can be set", {
  timeout: 120_000,
}, async () => {
  const app = write([
    'import { onCommand, stateBool, stateNumber } from "tardigrade/firmware";',
    'const door = stateBool("door", false).deviceClass("door");',
    'stateNumber("limit", 5).range(0, 9).label("Upper limit").settable();',
    'export function setup(): void { onCommand("open", () => door.report(true)); }',
  ]);
  const dev = watchedCommand(["dev", app, "--web"]);
  await using browser = await launchBrowser();
  await dev.says("Running on");
  const page = await browser.newPage();
  await page.goto(/http:\S+/.exec(dev.said())?.[0] ?? "");
  await page.getByRole("button", { name: "Run open" }).click();
  await page.getByText("door: open").waitFor();
  await page.getByRole("status").getByText("open: done").waitFor();
  await page.getByLabel("New value of Upper limit").fill("10");
  await page.keyboard.press("Enter");
  await page.getByText('"limit" must be a number from 0 to 9').waitFor();
  expect(await dev.interrupt()).toBe(0);
});

test("a recording keeps a short pulse visible, and does not invent what it has forgotten", () => {
  const circuit = new Circuit();
  let nowNs = 0;
  circuit.time.source = { nowNs: () => nowNs, rescheduled: () => undefined };
  const recorder = new PinRecorder(circuit, [2, 3]);
  const toggleAfter = (delayNs: number): void => {
    nowNs += delayNs;
    circuit.wire(2).setBoard(circuit.wire(2).level ? 0 : 1, 0);
  };
  for (const delayNs of [5.01e9, 500, 6.02e9]) toggleAfter(delayNs);
  expect(recorder.views()).toEqual([{ pin: 2, state: "high", trace: expect.stringMatching(/^0+x0+1$/) }]);
  expect(recorder.vcd()).toContain("$enddefinitions $end\n#0\n0p2\n#5010000000\n1p2\n#5010000500\n0p2\n");
  for (let edge = 0; edge < EDGES_MAX; edge += 1) toggleAfter(10_000);
  expect(recorder.views()[0]?.trace).toMatch(/^ +x+$/);
});
