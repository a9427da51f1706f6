// @module-tag slow
// @module-tag release
/** Users test an update in TypeScript, in a scenario and in a simulated site. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import {
  buildFirmware,
  buildRelease,
  createSimulation,
  type Relay,
} from "../../../../../host/exports/testing.ts";
import { dialogue, scratchFolder, tardi } from "../../../../support/command-line.ts";
import { byTier } from "../../../../support/tier.ts";
import { BROKEN_APP } from "../../../../support/updates/releases.ts";

type Parts = { pump: Relay };
const folder = scratchFolder();
const APP = "test/fixtures/apps/revisions/app.ts";
const FILE = join(folder, "releases/lift-1.0.0.wasm");
const { prints, fails } = dialogue();
cpSync("test/fixtures/apps/revisions", folder, { recursive: true });
await tardi(`key new ${folder}/release.key`);
const made = await tardi(
  `release ${APP} --key ${folder}/release.key --board virtual --settle 2s --out ${FILE}`,
);
const released = await buildRelease<Parts>(FILE, { board: "virtual", revision: "b" });
const next = await buildRelease<Parts>(APP, { board: "virtual", revision: "b" });

test.each(["sending", "restarting", "trial", "5s"] as const)(
  "a board starts from a released file, and gets through an update with a power cut at %s",
  async (cutPower) => {
    const { board, gateway, parts } = await released.start();
    await board.update(next, { cutPower });
    expect(gateway.device()).toMatchObject({ revision: "b", firmware: { sequence: 1, isOnTrial: false } });
    // Each boot starts the pump. A cut during the restart takes the place of that restart.
    expect(parts.pump.starts).toBe(cutPower === "restarting" ? 2 : 3);
    await board.rollBack();
    expect([gateway.device().firmware?.sequence, parts.pump.isOn, board.pin(16)]).toEqual([0, true, 1]);
  },
);

test("an update that fails rejects with the board's reason, and the test goes on", async () => {
  const { board, clock, gateway } = await released.start();
  const other = await buildRelease(FILE, { board: "virtual", revision: "a" });
  await expect(board.update(other)).rejects.toMatchObject({ code: "UPDATE_REVISION" });
  await expect(board.rollBack()).rejects.toMatchObject({ code: "UPDATE_NO_WAY_BACK" });
  board.setAnalog(1, 1);
  await clock.advance("1s");
  await expect(board.update(next)).rejects.toThrow("The app holds updates off.");
  await board.update(next, { force: true });
  await expect(board.update(next, { force: true, cutPower: "1h" })).rejects.toThrow(
    "ended before the power was cut",
  );
  expect(gateway.errors()).toEqual([]);
  const plain = await (await buildFirmware(APP, { board: "virtual", revision: "a" })).start();
  await expect(plain.board.update(other)).rejects.toThrow("Start it from buildRelease()");
});

test("an update that a saved value does not fit names that value, and the old app keeps it", async () => {
  const releaseWith = (max: number) => {
    const path = join(folder, `max-${max}`, "app.ts");
    const manifest = {
      name: "pit",
      version: `1.0.${max}`,
      language: "typescript",
      capabilities: ["shadow", "storage"],
    };
    mkdirSync(join(path, ".."));
    writeFileSync(join(path, "../app.json"), JSON.stringify(manifest));
    writeFileSync(
      path,
      `import { setting } from "tardigrade/app";\nsetting("start", 120, { min: 0, max: ${max} });\nexport function setup() {}\n`,
    );
    return buildRelease(path, { board: "virtual" });
  };
  const { board, gateway } = await (await releaseWith(300)).start();
  await gateway.setDesired({ start: 250 });
  await gateway.setDesired({ start: null });
  await expect(board.update(await releaseWith(200))).rejects.toMatchObject({
    code: "UPDATE_VALUES",
    message: expect.stringContaining('SAVED_VALUE_UNFIT: "start" does not fit.'),
  });
  expect(gateway.device()).toMatchObject({ version: "1.0.300", reported: { start: 250 } });
});

test.each(byTier<("virtual" | "pico")[]>({ short: ["virtual"], hunt: ["virtual", "pico"] }))(
  "a %s board with a release of 0.5.0 rolls back from an app that traps, and the error has the line",
  async (kind) => {
    const file = join(folder, "logger.wasm");
    writeFileSync(file, gunzipSync(readFileSync("test/firmware/released/release-0.5.0.wasm.gz")));
    const { board, clock, gateway } = await (await buildRelease(file, { board: kind })).start({ parts: {} });
    const update = board.update(await buildRelease(BROKEN_APP, { board: kind }), { cutPower: "sending" });
    await expect(update).rejects.toThrow(
      /rolled back from .* with APP_TRAP.*\n {2}app.ts:9, division by zero/,
    );
    await clock.advance("1s");
    expect(gateway.device().version).toBe("1.5.0");
  },
);

test("a scenario runs for each revision, and can update, cut the power and roll back", async () => {
  const file = join(folder, "update.test.yaml");
  const steps = [
    `update: { to: ${JSON.stringify(join(process.cwd(), APP))}, cut-power: trial }`,
    "power-cut: 1s",
    "roll-back: true",
    "expect-pin: { part-id: pump, pin: in, value: 1 }",
    "expect-value: { name: pumpPin, value: 16 }",
  ];
  writeFileSync(
    file,
    `name: Update\napp: releases/lift-1.0.0.wasm\nsteps:\n${steps.map((step) => `  - ${step}\n`).join("")}`,
  );
  await fails(
    `test ${file} --board virtual`,
    /✗ Update \(revision a\)\n.*pumpPin is 6, not 16.*✓ Update \(revision b\)/s,
  );
  await prints(`test ${file} --board virtual --revision b`, "1 passed, 0 failed");
});

test("commands take a revision, and say how to give one", async () => {
  expect(made).toContain("hardware revisions: a, b");
  await fails(`build ${APP}`, "Add --revision a");
  await fails(`inspect ${FILE}`, "Add --revision a");
  await prints(`inspect ${FILE} --revision b`, "pin 16");
  await prints(`build ${APP} --revision b --out ${folder}/image`, "lift 1.0.0");
  expect(JSON.parse(readFileSync(join(folder, "image/image.json"), "utf8"))).toMatchObject({
    version: "1.0.0+hw.b",
    wiring: [{ options: { pin: 16 } }],
  });
});

test("a site's board takes a released file, traps as expected, and is replaced by another revision", async () => {
  writeFileSync(join(folder, "tardigrade.yaml"), "site: home\n");
  const simulation = createSimulation({ seed: 7 });
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite(join(folder, "tardigrade.yaml"));
  let fault = 0;
  const analog = (channel: number): number => (channel === 0 ? fault : 0);
  const board = await site.addBoard<Parts>("lift", APP, { revision: "b", allowTraps: true, analog });
  await simulation.pass("10s");
  await board.update(FILE);
  await simulation.until(() => site.gateway.device("lift")?.firmware?.previous === 0, "1m");
  fault = 1;
  await simulation.until(() => board.traps.length > 0, "5s");
  expect(board.traps[0]).toMatch(/^app.ts:\d+/);
  fault = 0;
  await simulation.pass("30s");
  const found = await site.request("restarts", { device: "lift" });
  expect(found).toContainEqual(expect.objectContaining({ version: "1.0.0", frames: expect.any(Array) }));
  await board.replace({ revision: "a" });
  await simulation.pass("1m");
  expect([site.gateway.device("lift")?.revision, board.parts.pump.isOn]).toEqual(["a", true]);
});
