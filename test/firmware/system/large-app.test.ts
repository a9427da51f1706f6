// @module-tag hunt
// @module-tag long
// @module-tag release
/** An app with full large tables against a real gateway: on an emulated Pico, on virtual boards, and in a user's test. */
import { hash } from "node:crypto";
import { describe, expect, onTestFinished, test } from "vitest";
import { enrolling } from "../../../boards/toolchain/image/enrolling.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { summarizeRelease } from "../../../boards/toolchain/release/summary.ts";
import { buildFirmware, createSimulation } from "../../../host/exports/testing.ts";
import { openEnrolment } from "../../../host/gateway/devices/enrolment/start.ts";
import { verdictOf } from "../../../host/gateway/services/rollouts/plan/verdict.ts";
import type { DeviceSummary } from "../../../host/model/service/devices.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { PICO } from "../../support/boards/pico-target.ts";
import { accountOf, DEVICE } from "../../support/gateway/serial-world.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { KEY, releaseOf } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

const APP = "test/fixtures/apps/large-meter/app.ts";
const app = await builtApp(APP);
const firmware = await buildFirmware(APP, { isOptimized: true });
const CIRCUITS = [1, 2, 3, 4, 5, 6, 7, 8];
const SETTINGS: Record<string, Value> = Object.assign(
  {},
  ...CIRCUITS.map((n) => ({
    [`limit${n}`]: 20 + n,
    [`offset${n}`]: 0.25,
    [`delay${n}`]: 10 * n,
    [`billed${n}`]: false,
    [`tariff${n}`]: "night",
  })),
);

const deviceOf = (world: UpdateWorld): DeviceSummary => world.gateway.device(DEVICE) as DeviceSummary;
const hasSettings = (world: UpdateWorld): boolean =>
  Object.entries(SETTINGS).every(([name, value]) => deviceOf(world).reported?.[name] === value);
const updateFor = async (board: string, reported = board) =>
  prepareUpdate(await releaseOf(2, { boards: [board], trialMs: 30_000 }, APP), reported);

async function expectWhole(world: UpdateWorld): Promise<void> {
  const sinceMs = world.clock.wallMs();
  const own = () => deviceOf(world).metrics.slice(0, 64);
  await world.until(() => own().every(({ timeMs = 0 }) => timeMs > sinceMs));
  const { states, reported, commands, commandLabels } = deviceOf(world);
  expect(own().map(({ value }) => value)).toEqual(
    CIRCUITS.flatMap((n) => CIRCUITS.map((at) => 10 * n + at - 0.75)),
  );
  expect(own()[63]).toMatchObject({ name: "temperature8", unit: "Cel", label: "Cellar temperature" });
  expect(states?.filter(({ label }) => label)).toHaveLength(64);
  expect(states?.[56]).toMatchObject({ label: "Cellar limit", unit: "A", accepts: { min: 1, max: 63 } });
  expect(reported).toMatchObject(SETTINGS);
  expect([commands.length, commandLabels?.margin8]).toEqual([32, "Margin of Cellar"]);
}

async function setAll(world: UpdateWorld): Promise<void> {
  await world.until(() => deviceOf(world).reported?.limit8 === 16);
  await Promise.all([world.gateway.setDesired(DEVICE, SETTINGS), world.until(() => hasSettings(world))]);
}

test("64 metrics and 40 settings on a Pico survive a power cut and an update", {
  timeout: 600_000,
}, async () => {
  const world = await UpdateWorld.withPico({
    flash: flashOf(PICO, await buildNative(PICO, app, { key: KEY.publicKey })),
  });
  await setAll(world);
  // Without desired values, only the board's flash can bring the settings back.
  const none = Object.fromEntries(Object.keys(SETTINGS).map((name) => [name, null]));
  await Promise.all([world.gateway.setDesired(DEVICE, none), expectWhole(world)]);

  world.pico.powerCut();
  world.pico.powerOn();
  await world.until(() => deviceOf(world).boot === 2);
  await expectWhole(world);

  expect(await world.update(await updateFor("pico", "pico-large"))).toBe("confirmed");
  expect(world.version).toBe("1.2.0");
  await expectWhole(world);
  const margin = world.gateway.command(DEVICE, { name: "margin8", args: { amperes: 3 } });
  await world.clock.advance(500);
  expect(await margin).toMatchObject({ result: 25 });
  expect(accountOf(await world.records(), DEVICE).twice).toEqual([]);
  expect(deviceOf(world).counts).toMatchObject({ dropped: 0, errors: 0 });
});

test("a virtual board grows into it by an update, outlasts the gateway, and goes back", async () => {
  const world = await UpdateWorld.withVirtual({ turnsMax: 20_000_000 });
  const small = deviceOf(world);
  // The hello's record is longer than the tiny segments of this world's log.
  const restartGateway = () => {
    world.serial.kill();
    return world.crash("kill", { ...world.serialOptions(), log: { segmentBytes: 65_536 } });
  };
  await restartGateway();
  expect(await world.update(await updateFor("virtual"))).toBe("confirmed");
  await setAll(world);
  await restartGateway();
  await expectWhole(world);
  expect(world.gateway.shadow(DEVICE).desired).toEqual(SETTINGS);
  await world.revert(2);
  expect(deviceOf(world)).toMatchObject({ app: small.app, commands: small.commands });
  expect(deviceOf(world).states).toEqual(small.states);
});

test("a rollout refuses firmware without room, unless the release brings its own", async () => {
  const release = summarizeRelease(await releaseOf(2, { boards: ["virtual", "pico"] }, APP));
  const { takesLargeTables, ...older } = deviceOf(await UpdateWorld.withVirtual());
  const whyNot = (unit: DeviceSummary) => verdictOf(unit, { release, kept: [], force: true }).objection;
  expect(whyNot({ ...older, ...(takesLargeTables && { takesLargeTables }) })).toBeUndefined();
  expect(whyNot(older)).toMatch(/without room .* flash this app once/);
  expect(whyNot({ ...older, board: "pico-large" })).toBeUndefined();
  expect(whyNot({ ...older, board: "pico" })).toMatch(/layout/);
});

test.runIf(IS_HUNT)(
  "an enrolled Pico sends its tables through the sealed link",
  { timeout: 600_000 },
  async () => {
    const code = "c0de".repeat(8);
    const build = enrolling(PICO, await buildNative(PICO, app, { key: KEY.publicKey }), code);
    const world = await UpdateWorld.withPico({ flash: flashOf(PICO, build) }, async (own) => {
      const parts = {
        disk: own.disk.mount(),
        clock: own.clock,
        random: own.random,
        shared: undefined,
        closers: [],
      };
      const enrolment = await own.settle(openEnrolment({ token: "ours", except: [] }, parts));
      await own.settle(enrolment.registry.addCode(hash("sha256", Buffer.from(code, "hex"))));
      return { enrolment };
    });
    await setAll(world);
    await expectWhole(world);
  },
);

test.runIf(IS_HUNT)(
  "a site of three nodes applies rules to it, and keeps it through a failover",
  {
    timeout: 600_000,
  },
  async () => {
    const simulation = createSimulation();
    onTestFinished(() => simulation.close());
    const site = await simulation.addSite("test/fixtures/apps/large-meter/site.yaml", { nodes: 3 });
    await site.addBoard("meter", APP, { analog: () => 0 });
    await simulation.pass("20s");
    await site.request("shadow/set", { device: "meter", desired: { ...SETTINGS, relay8: true } });
    await site.request("command", { device: "meter", name: "test8", args: { amperes: 99 } });
    await simulation.pass("10s");
    const alerts = () =>
      JSON.stringify(
        site.gateway
          .alerts()
          .filter(({ clearedMs }) => clearedMs === undefined)
          .map(({ id }) => id),
      );
    expect(alerts()).toMatch(/(?=.*overloaded)(?=.*powered)/);

    site.inject("power cut", { at: site.ownerOf("meter") });
    await simulation.pass("2m");
    await site.request("shadow/set", { device: "meter", desired: { limit8: 40 } });
    await simulation.pass("5s");
    for (const { gateway } of site.nodes.filter(({ isRunning }) => isRunning)) {
      expect(gateway.shadow("meter").reported).toMatchObject({ ...SETTINGS, limit8: 40 });
      expect(gateway.device("meter")?.metrics.at(-1)).toMatchObject({
        label: "Cellar temperature",
        value: 87.25,
      });
    }
  },
);

describe("in a user's test", () => {
  test("the last commands have their arguments and forms, and the longest strings are reported", async () => {
    const { gateway, clock } = await firmware.start();
    for (const n of CIRCUITS) await gateway.command(`annotate${n}`, { text: `${n}`.repeat(48) });
    await gateway.command("test8", { amperes: 9, factor: 2 });
    await expect(gateway.command("margin8", { amperes: 64 })).rejects.toThrow(/63/);
    await clock.advance("1s");
    expect(gateway.shadow().reported).toMatchObject({
      note8: "8".repeat(48),
      overload8: true,
      overload7: false,
    });
    expect(gateway.device().forms?.[7]?.fields[0]).toMatchObject({ label: "Current", unit: "A" });
  });

  test("readings that have waited in flash through a power cut keep their names", async () => {
    const { gateway, clock, board } = await firmware.start();
    await board.cutLink();
    await clock.advance("65s");
    await board.powerCut();
    await board.restoreLink();
    await clock.advance("5s");
    expect(gateway.values("temperature8").slice(0, 30)).toEqual(Array(30).fill(87));
    expect(gateway.device().metrics).toHaveLength(64);
  });

  test("a stop leaves only the switches, in their safe states, and a restart brings everything back", async () => {
    const { gateway, clock, board } = await firmware.start({ allowTraps: true });
    await gateway.setDesired({ relay8: true, relay6: false, limit8: 30 });
    board.setAnalog(0, 1);
    await clock.advance("1m");
    expect([board.pin(11), board.pin(13)]).toEqual([1, 0]);
    expect(gateway.shadow().reported).toEqual(
      Object.fromEntries(CIRCUITS.map((n) => [`relay${n}`, n === 6])),
    );
    expect(gateway.device().forms).toHaveLength(8);
    board.setAnalog(0, 0);
    await gateway.command("restart-app");
    await clock.advance("5s");
    expect(gateway.shadow().reported).toMatchObject({ relay8: true, relay6: false, limit8: 30 });
    expect(gateway.shadow().desired).toEqual({ relay8: true, relay6: false, limit8: 30 });
  });
});
