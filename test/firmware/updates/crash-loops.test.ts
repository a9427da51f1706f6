// @module-tag slow
/** A confirmed release that asks for it is left when its app keeps crashing. */

import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { RECORD } from "../../../boards/definitions/boot-record.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { APP, KEY, updateOf } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

async function install(world: UpdateWorld, sequence: number, { isFinal = false, board = "virtual" } = {}) {
  const app = await builtApp(APP);
  const manifest = { ...app.manifest, version: `1.${sequence}.0`, onCrashLoop: "rollback" as const };
  const file = await makeRelease(
    { ...app, manifest },
    { key: KEY, sequence, boards: [board], settleMs: 100, isFinal },
  );
  expect(await world.update(await prepareUpdate(file, board))).toBe("confirmed");
}

/** Lets the app crash until it is stopped for good, and returns the version that the board then has. */
async function crashOut(world: UpdateWorld): Promise<string | undefined> {
  world.mood = "traps";
  await world.clock.advance(60_000);
  expect(world.gateway.device(DEVICE)?.stopped).toBe("APP_ISOLATED");
  return world.version;
}

const failedCodeOf = ({ slots }: UpdateWorld): number =>
  Buffer.from(slots.record).readUInt32LE(RECORD.failedCode);

const alertOf = (world: UpdateWorld) =>
  world.gateway.alerts().find(({ code, state }) => code === "FIRMWARE_ROLLED_BACK" && state !== "resolved");

test("a board returns to its previous image long after the trial, and an alert names the release and the cause", async () => {
  const world = await UpdateWorld.withVirtual();
  await install(world, 2);
  await world.clock.advance(600_000);
  world.mood = "traps";
  await world.until(() => world.version === "1.0.0");
  world.mood = "well";
  await world.clock.advance(60_000);
  expect(world.firmware).toMatchObject({ sequence: 0, reverted: { sequence: 2, code: "UPDATE_STOPPED" } });
  expect(world.gateway.device(DEVICE)?.stopped).toBeUndefined();
  expect(JSON.stringify(alertOf(world))).toMatch(
    /left updated 1\.2\.0, which kept crashing.*runtime error in the timer of every 250 ms/,
  );
  expect(alertOf(world)?.suspect).toBeFalsy();
  await install(world, 3);
  await world.clock.advance(600_000);
  expect(alertOf(world)).toBeUndefined();
});

test("a Pico returns too, although the base that has installed the release is that of 0.5.0", async () => {
  const flash = gunzipSync(readFileSync("test/firmware/released/pico-flash-0.5.0.bin.gz"));
  const world = await UpdateWorld.withPico({ flash });
  await install(world, 6, { board: "pico" });
  world.mood = "traps";
  await world.until(() => world.firmware?.reverted !== undefined);
  expect([world.version, world.firmware?.reverted]).toEqual([
    "1.0.0",
    { sequence: 6, code: "UPDATE_STOPPED" },
  ]);
});

test("images that all crash do not alternate, and the oldest one is left stopped", async () => {
  const world = await UpdateWorld.withVirtual();
  await install(world, 2);
  await install(world, 3);
  const version = await crashOut(world);
  const { boot } = world.gateway.device(DEVICE) ?? {};
  expect([version, await crashOut(world), world.gateway.device(DEVICE)?.boot]).toEqual([
    "1.0.0",
    "1.0.0",
    boot,
  ]);
});

test("an app is stopped if its release is final, or does not ask for a rollback", async () => {
  const [final, plain] = [await UpdateWorld.withVirtual(), await UpdateWorld.withVirtual()];
  await install(final, 2, { isFinal: true });
  await plain.update(await updateOf("virtual", 2));
  expect([await crashOut(final), await crashOut(plain)]).toEqual(["1.2.0", "1.2.0"]);
  expect(final.firmware?.reverted).toBeUndefined();
});

test("the way back survives a later release that has failed its trial", async () => {
  const world = await UpdateWorld.withVirtual();
  await install(world, 2);
  world.newMood = "traps";
  expect(await world.update(await updateOf("virtual", 3))).toBe("reverted APP_TRAP");
  expect(await crashOut(world)).toBe("1.0.0");
});

test.each(["traps in setup", "hangs"] as const)(
  "a board without a gateway returns if its app %s at each boot",
  async (mood) => {
    const world = await UpdateWorld.withVirtual({ image: await watchedImage() });
    await install(world, 2);
    world.line.unplug();
    world.mood = mood;
    world.board.powerCut();
    world.board.powerOn();
    await world.clock.advance(40_000);
    expect(failedCodeOf(world)).toBe(ERRORS.UPDATE_STOPPED.number);
    world.line.plug();
    await world.until(() => world.firmware?.reverted !== undefined);
    expect([world.version, world.firmware?.reverted?.code]).toEqual(["1.0.0", "UPDATE_STOPPED"]);
  },
);

/** Only the watched form of an app can be ended when it hangs. */
async function watchedImage() {
  const { manifest, capabilities, watched } = await builtApp(APP);
  return { ...manifest, capabilities, app: new WebAssembly.Module(watched) };
}

test("a board that crashes even without its app returns before it does anything else", async () => {
  const world = await UpdateWorld.withVirtual();
  await install(world, 2);
  world.line.unplug();
  for (let crashes = 0; crashes < 6; crashes += 1) world.board.reset("watchdog");
  expect(failedCodeOf(world)).toBe(ERRORS.UPDATE_STOPPED.number);
});
