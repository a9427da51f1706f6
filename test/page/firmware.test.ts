// @needs chromium
/** Page and HTTP API before a real gateway and boards, whose simulated time the test moves. */
import { expect, test } from "vitest";
import { apiRig } from "../support/gateway/api-rig.ts";
import { axe, launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";
import { DIAL, FILE, RolloutFleet } from "../support/updates/rollout-fleet.ts";

test("a release is added, rolled out, paused, seen to be taken back, and inspected", async () => {
  const fleet = await RolloutFleet.of(4);
  fleet.dial = (id, isNew) => (isNew && id !== "b0" ? DIAL.traps : DIAL.well);
  await using rig = await apiRig();
  const { firmware, addRelease, planRollout, startRollout, steerRollout, inspectRelease, devices } =
    fleet.gateway;
  Object.assign(rig.service, {
    firmware,
    addRelease,
    planRollout,
    startRollout,
    steerRollout,
    inspectRelease,
    devices,
    crashes: fleet.gateway.crashes,
    restarts: fleet.gateway.restarts,
  });
  await using browser = await launchBrowser();
  const page = await browser.newPage({ viewport: { width: 360, height: 900 } });
  const click = async (name: string) => {
    let isAnswered = false;
    const answer = page.waitForResponse(/api\/rollouts/).finally(() => {
      isAnswered = true;
    });
    await page.getByRole("button", { name }).click();
    for (; !isAnswered; await page.waitForTimeout(10)) await fleet.clock.advance(1);
    expect((await answer).status()).toBe(200);
  };
  const add = (buffer: Buffer) =>
    page.getByLabel("Add a release").setInputFiles({ name: "a.wasm", mimeType: "text/plain", buffer });
  await page.goto(`http://127.0.0.1:${rig.api.port}/#/firmware`);
  await add(Buffer.from("<html>"));
  await page.getByRole("alert").getByText("tardi release").waitFor();
  await add(Buffer.from(FILE));
  await page.getByRole("combobox", { name: "To", exact: true }).selectOption("tag:all");
  await page.getByRole("combobox", { name: "Watch" }).selectOption("1 min");
  await page.getByText("4 devices take it").waitFor();
  await expectUsable(page, "firmware-plan");
  await click("Roll out");
  const card = page.getByRole("region", { name: "Rollout 1" });
  await expect.poll(async () => Math.abs((await card.boundingBox())?.y ?? 900)).toBeLessThan(300);
  await fleet.until("watching");
  await click("pause");
  await page.getByText("Paused by").waitFor();
  await expectUsable(page, "firmware-paused");
  await click("resume");
  await fleet.until("reverted");
  await page.getByText("Wave 2: 1 of 2 failed").waitFor();
  const secondWave = page.locator(".waves li", { hasText: "Wave 2" });
  const failed = await page.locator(".rollout > p > a").first().innerText();
  expect(await secondWave.getByRole("link").allInnerTexts()).toEqual([failed]);
  await page.reload();
  await page
    .getByRole("region", { name: "Health of updated" })
    .getByText("too little running time")
    .waitFor();
  await page.getByText("The last times of crash").click();
  await page.locator(".crashes details li", { hasText: failed }).getByText("had a runtime error").waitFor();
  await expectUsable(page, "firmware-crashes");
  expect(await axe(page)).toEqual([]);
  await card.getByRole("link", { name: `The crash of ${failed}` }).waitFor();
  expect(await page.getByRole("combobox", { name: "Release" }).inputValue()).toBe("");

  await page.goto(`http://127.0.0.1:${rig.api.port}/#/insight`);
  const picture = page.getByRole("img", { name: "What each callback reads and controls" });
  await expect
    .poll(() => picture.evaluate((image: HTMLImageElement) => image.naturalWidth), { timeout: 60_000 })
    .toBeGreaterThan(0);
  await page.getByText("Each callback, with its stack").click();
  await page
    .getByRole("listitem")
    .filter({ hasText: /^setup: .*Stack: at most \d+ bytes/ })
    .waitFor();
  await expectUsable(page, "inspection");
  expect((await fetch(`http://127.0.0.1:${rig.api.port}/api/releases/nope/inspection`)).status).toBe(404);
});

test("a device's page shows its signal, and how far its commands have got", async () => {
  await using rig = await apiRig();
  const device = {
    ...rig.service.device("gh-1"),
    resources: { timeMs: Date.now(), signalDbm: -67 },
  };
  Object.assign(rig.service, { device: () => device, devices: () => [device] });
  await using browser = await launchBrowser();
  const page = await browser.newPage();
  await page.goto(`http://127.0.0.1:${rig.api.port}/#/device/gh-1`);
  await page.getByText("live", { exact: true }).waitFor();
  for (const [id, state, percent] of [
    [1, "sent", 0],
    [2, "failed", 80],
    [3, "acked", 100],
    [1, "sent", 40],
  ] as const) {
    const command = { device: "gh-1", name: "water", sentMs: Date.now(), id, state, percent };
    rig.service.tell({ type: "command", offset: -1, command });
  }
  await page.locator('progress[value="40"]').first().waitFor();
  const rows = await page.getByRole("region", { name: "Commands" }).getByRole("listitem").allTextContents();
  expect(rows.join("\n")).toMatch(/^water acked [^%]*\nwater failed at 80 % .*\nwater running 40 % /);
  await page.getByText(/67 dBm/).waitFor();
});
