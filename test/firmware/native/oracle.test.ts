// @module-tag hunt
// @needs arm-gcc gcc
/**
 * The oracle: what runs in Node decides what native code must do. The greenhouse, given the same readings,
 * says the same on every board, byte for byte above the session; random programs compute the same and trap
 * alike.
 */
import { rmSync } from "node:fs";
import { afterAll, describe, expect, test } from "vitest";
import { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { encodeMessage } from "../../../protocols/message.ts";
import { createAppFolder } from "../../support/boards/app-folder.ts";
import { gccPicoTarget, picoTarget } from "../../support/boards/pico-target.ts";
import { posixTarget } from "../../support/boards/posix-target.ts";
import { type Open, results, writePrograms } from "../../support/boards/program-runs.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { type TargetOptions, word12 } from "../../support/boards/target.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";
import { byTier, IS_HUNT, seedOr, seedsByTier } from "../../support/tier.ts";

const GREENHOUSE = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";

describe("greenhouse", () => {
  /** A day's swing, noise, and spikes that the detector flags. */
  function series(seed: number): readonly (readonly number[])[] {
    const random = seededRandom(seed);
    return [0, 1].map((channel) =>
      Array.from({ length: 2000 }, (_, read) => {
        const spike = random.unit() < 0.01 ? 0.25 : 0;
        return word12(0.5 + 0.2 * Math.sin(read / 90 + channel) + 0.01 * random.unit() + spike);
      }),
    );
  }
  /** Hexadecimal of each message above the session: what a gateway stores. */
  async function said(open: Open, seconds: number): Promise<readonly string[]> {
    const board = await open({ app: GREENHOUSE, series: series(seedOr(11)) });
    try {
      const rig = new StreamRig(board);
      await board.powerOn();
      await rig.open();
      const wanted = seconds / 2;
      await rig.until(seconds * 1000 + 20_000, () => rig.accepted.length >= wanted);
      expect(rig.errors).toEqual([]);
      const sequenced = rig.accepted.map((message) => Buffer.from(encodeMessage(message)).toString("hex"));
      return sequenced.slice(0, wanted);
    } finally {
      await board.close();
    }
  }

  test("says the same on virtual, pico and posix, byte for byte", { timeout: 900_000 }, async () => {
    const seconds = byTier({ short: 120, hunt: 1200 });
    const virtual = await said(virtualTarget, seconds);
    expect(virtual.length).toBeGreaterThan(seconds / 2 - 5);
    expect(await said(picoTarget, seconds)).toEqual(virtual);
    const some = 120;
    const posix = await said((options) => posixTarget({ ...options, timeScale: 20 }), some);
    // A board without a backlog has no numbered messages for the changes of its states.
    const dataFlash = new DataFlash({ backlogBytes: 0 });
    expect(posix).toEqual(await said((options) => virtualTarget({ ...options, dataFlash }), some));
    expect(posix).toHaveLength(some / 2);
  });
});

test.runIf(IS_HUNT)(
  "what the SDK's statistics learn and flag is the same on virtual and pico, bit for bit",
  async () => {
    const random = seededRandom(12);
    // A "day" of 240 reads, noise, and something amiss late.
    const probe = Array.from({ length: 2400 }, (_, read) => {
      const amiss = read > 1500 && read < 1510 ? 0.3 : read > 1900 ? 0.05 : 0;
      return word12(0.4 + 0.1 * Math.sin((read / 240) * 2 * Math.PI) + 0.02 * random.unit() + amiss);
    });
    const said = async (open: Open) => {
      const board = await open({ app: "test/fixtures/apps/statistics/app.ts", series: [probe, probe] });
      try {
        const rig = new StreamRig(board);
        await board.powerOn();
        await rig.open();
        const count = () => rig.of("telemetry").reduce((sum, { readings }) => sum + readings.length, 0);
        await rig.until(400_000, () => count() >= 320);
        const values = rig.of("telemetry").flatMap(({ readings }) => readings.map(({ value }) => value));
        return {
          values: values.slice(0, 320),
          alarms: rig.of("event").map(({ name, value }) => [name, value]),
        };
      } finally {
        await board.close();
      }
    };
    const virtual = await said(virtualTarget);
    expect(virtual.alarms).toEqual([["alarm", 1]]);
    expect(await said(picoTarget)).toEqual(virtual);
  },
);

test.runIf(IS_HUNT)("the histograms that an app reports are the same bytes on virtual and pico", async () => {
  const random = seededRandom(13);
  const probe = Array.from({ length: 500 }, () => word12(random.unit() ** 2));
  const said = async (open: Open) => {
    const board = await open({ app: "test/fixtures/apps/histograms/app.ts", series: [probe] });
    try {
      const rig = new StreamRig(board);
      await board.powerOn();
      await rig.open();
      await rig.until(30_000, () => rig.accepted.length >= 8);
      const { result } = await rig.command("fill", { values: 300 });
      await rig.until(30_000, () => rig.accepted.length >= 14);
      const bytes = rig.accepted.flatMap((message) => {
        if (message.kind !== "telemetry") return [];
        return [`${message.histogramMetric} ${Buffer.from(message.histogram ?? []).toString("hex")}`];
      });
      const [levels, pieces] = [0, 1].map((metric) => bytes.filter((line) => line.startsWith(`${metric} `)));
      return { levels: levels?.slice(0, 8), pieces, result };
    } finally {
      await board.close();
    }
  };
  const virtual = await said(virtualTarget);
  expect(virtual.levels).toHaveLength(8);
  expect(virtual.pieces?.length).toBeGreaterThan(1);
  expect(virtual.result).toBe(0);
  expect(await said(picoTarget)).toEqual(virtual);
});

describe("random programs", () => {
  const folder = createAppFolder("oracle");
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  const seeds = seedsByTier({ short: 1, hunt: 6 });
  for (const seed of seeds) {
    test.runIf(IS_HUNT)(`of seed ${seed}: thirty compute the same on the emulated Pico`, async () => {
      const app = writePrograms(folder, seed);
      const virtual = await results(virtualTarget, app);
      expect(virtual.filter((line) => !line.includes("trap")).length).toBeGreaterThan(30);
      expect(await results(picoTarget, app)).toEqual(virtual);
      // A second opinion; `npm run differences` asks for it on many more.
      if (IS_HUNT && seed === seeds[0]) expect(await results(gccPicoTarget, app)).toEqual(virtual);
    });
  }

  test.runIf(IS_HUNT)("on posix too", async () => {
    const app = writePrograms(folder, seedOr(1) + seeds.length);
    const posix = (options: TargetOptions) => posixTarget({ ...options, timeScale: 10 });
    expect(await results(posix, app)).toEqual(await results(virtualTarget, app));
  });
});
