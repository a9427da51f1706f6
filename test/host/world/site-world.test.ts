// @module-tag long
/**
 * Simulated sites: two gateways and twenty boards with the shipped firmware, all faults. `npm run test:deep`
 * runs more.
 */
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { BoardImage } from "../../../boards/simulators/virtual/board.ts";
import { buildApp, buildSystem } from "../../../boards/toolchain/build.ts";
import { flashOf } from "../../../boards/toolchain/native/uf2.ts";
import { runSiteWorld } from "../../../host/simulation/delivery/site-world.ts";
import { SITE_FAULTS, type SiteFault } from "../../../host/simulation/delivery/types.ts";
import { inThreads } from "../../../host/testing/worlds/world-threads.ts";
import { nativeBuild, PICO } from "../../support/boards/pico-target.ts";
import { MAIN, ROOT, run } from "../../support/processes.ts";
import { byTier, IS_HUNT } from "../../support/tier.ts";
import { huntInSites, LINKED_SITE, PLANTED_SITE } from "../../support/worlds/planted-site.ts";
import { planted } from "./planted-hunt.ts";

const SEEDS = byTier({ short: 5, hunt: 2_000 });
const A_TEST = 5;
let system: WebAssembly.Module;
let image: BoardImage;

beforeAll(async () => {
  const app = await buildApp({
    path: join(ROOT, "test/fixtures/apps/sdk-examples/greenhouse/app.ts"),
    board: "virtual",
  });
  system = await WebAssembly.compile((await buildSystem()).wasm);
  image = {
    app: await WebAssembly.compile(app.wasm),
    ...{ name: "greenhouse", version: "1.0.0", capabilities: app.capabilities },
  };
});

const world = (
  seed: number,
  forMs = 60_000,
  faults = SITE_FAULTS as readonly (typeof SITE_FAULTS)[number][],
) => runSiteWorld({ seed, forMs, gateways: 2, boards: 20, faults, system, image });

describe("all faults", () => {
  test.each(Array.from({ length: SEEDS / A_TEST }, (_, at) => at * A_TEST + 1))(
    "seeds from %i on",
    { timeout: 300_000 },
    async (from) => {
      for (let seed = from; seed < from + A_TEST; seed += 1) {
        const { violation, faults, messages, readings } = await world(seed);
        expect(violation, `seed ${seed}`).toBeUndefined();
        expect(faults).toBeGreaterThan(30);
        expect(messages).toBeGreaterThan(100);
        expect(readings).toBeGreaterThan(messages);
      }
    },
  );
});

describe("gateways that copy each other's logs, disks that die among all faults", () => {
  const COPIED_SEEDS = byTier({ short: 2, hunt: 5_000 });
  /** Beyond the first seeds; boards/native/site-world.test.ts has one always. */
  const PICO_EVERY = 20;
  test.each(Array.from({ length: COPIED_SEEDS / 2 }, (_, at) => at * 2 + 1))(
    "seeds from %i on",
    { timeout: 300_000 },
    async (from) => {
      for (let seed = from; seed < from + 2; seed += 1) {
        const options = {
          seed,
          forMs: 60_000,
          gateways: 3,
          boards: 6,
          serial: 2,
          copies: true,
          system,
          image,
        };
        const native =
          seed % PICO_EVERY === 0
            ? await nativeBuild("test/fixtures/apps/sdk-examples/greenhouse/app.ts")
            : undefined;
        const picos = native && { picos: { count: 1, flash: flashOf(PICO, native) } };
        const { violation, readings, forwarded } = await runSiteWorld({
          ...options,
          ...picos,
          faults: SITE_FAULTS,
        });
        expect(violation, `seed ${seed}`).toBeUndefined();
        expect(readings).toBeGreaterThan(1_000);
        expect(forwarded).toBeGreaterThan(100);
      }
    },
  );

  const PAIR_SEEDS = byTier({ short: 1, hunt: 300 });
  test("two boxes and a witness", { timeout: 1_800_000 }, async () => {
    const options = { forMs: 60_000, gateways: 2, boards: 3, serial: 1, copies: true, system, image };
    for (let seed = 1; seed <= PAIR_SEEDS; seed += 1) {
      const { violation, forwarded } = await runSiteWorld({ ...options, seed, faults: SITE_FAULTS });
      expect(violation, `seed ${seed}`).toBeUndefined();
      expect(forwarded).toBeGreaterThan(30);
    }
  });

  test.each([
    ["isolated-owner", "shadowConflicts"],
    ["version", "laterRecords"],
    ["lost-disk", "disksLost"],
  ] as const)("%s by itself leads to %s", { timeout: 1_800_000 }, async (fault, figure) => {
    const enough = byTier({ short: 1, hunt: 200 });
    const options = { forMs: 60_000, gateways: 3, boards: 1, copies: true, system, image, faults: [fault] };
    let count = 0;
    for (let seed = 1; seed <= 10 * enough && count < enough; seed += 1) {
      const report = await runSiteWorld({ ...options, seed });
      expect(report.violation, `seed ${seed}`).toBeUndefined();
      count += report[figure];
    }
    expect(count).toBeGreaterThanOrEqual(enough);
  });

  test("a seed is a world there, too", async () => {
    const options = {
      seed: 3,
      forMs: 15_000,
      gateways: 3,
      boards: 2,
      serial: 1,
      copies: true,
      system,
      image,
    };
    const play = () => runSiteWorld({ ...options, faults: SITE_FAULTS });
    expect(await play()).toEqual(await play());
    await expect(runSiteWorld({ ...options, serial: 3, faults: [] })).rejects.toThrow(
      /more than the site's 2/,
    );
    await expect(runSiteWorld({ ...options, gateways: 17, faults: [] })).rejects.toThrow(/at most 16 nodes/);
  });
});

describe("nodes with linked brokers and third-party devices, under all faults", () => {
  const LINKED_SEEDS = byTier({ short: 5, hunt: 2_000 });
  const linked = (seed: number, faults: readonly SiteFault[] = SITE_FAULTS) =>
    runSiteWorld({ ...LINKED_SITE, seed, faults, system, image });

  test.each(Array.from({ length: LINKED_SEEDS / A_TEST }, (_, at) => at * A_TEST + 1))(
    "seeds from %i on",
    { timeout: 300_000 },
    async (from) => {
      for (let seed = from; seed < from + A_TEST; seed += 1) {
        const { violation, meterReadings } = await linked(seed);
        expect(violation, `seed ${seed}`).toBeUndefined();
        expect(meterReadings).toBeGreaterThanOrEqual(LINKED_SITE.meters * 60);
      }
    },
  );

  test.each([
    ["remove-and-join", "removals"],
    ["restore", "restores"],
  ] as const)("%s loses nothing and forwards nothing twice", async (fault, figure) => {
    const options = { ...LINKED_SITE, seed: 1, forMs: 30_000, system, image, faultEveryMs: { all: 10_000 } };
    const report = await runSiteWorld({ ...options, faults: [fault] });
    expect(report).toMatchObject({ forwardedAgain: 0 });
    expect(report.violation).toBeUndefined();
    expect(report[figure]).toBeGreaterThan(0);
  });

  test("a seed repeats, also in a worker thread", async () => {
    const options = { ...LINKED_SITE, forMs: 15_000, faults: SITE_FAULTS, system, image };
    const thread = inThreads({ kind: "site", options }, 1);
    onTestFinished(() => thread.close());
    expect((await thread.run(2)).report).toEqual(await runSiteWorld({ ...options, seed: 2 }));
  });

  test.each(PLANTED_SITE)("the place of the planted bug is in the source: $name", (bug) => {
    expect(planted(bug).size).toBeGreaterThan(0);
  });

  test.runIf(IS_HUNT).each(PLANTED_SITE)(
    "the simulation finds it when $name",
    { timeout: 1_800_000 },
    async (bug) => {
      expect(await huntInSites(bug, 500)).toBeDefined();
    },
  );
});

test("a calm site stores all that is measured", async () => {
  const { violation, crashes, readings } = await world(1, 30_000, []);
  expect(violation).toBeUndefined();
  expect(crashes).toBe(0);
  // Twenty boards, three readings a second, less what connecting takes.
  expect(readings).toBeGreaterThanOrEqual(20 * 3 * 29);
});

test("a seed is a world", async () => {
  const [first, again, other] = [await world(5), await world(5), await world(6)];
  expect(again).toEqual(first);
  expect(other.digest).not.toBe(first.digest);
});

test("from the command line: what was counted, and what is wrong with a fault that no site has", async () => {
  const site = ["world", "run", "--gateways", "2", "--boards", "4", "--for", "10s"];
  const told = await run(process.execPath, [MAIN, ...site, "--json"]);
  expect(told.stderr).toBe("");
  expect(JSON.parse(told.stdout)).toMatchObject({ seed: 1, readings: expect.any(Number) });
  const refused = await run(process.execPath, [MAIN, ...site, "--faults", "rust"]);
  expect(refused.code).toBe(1);
  expect(refused.stderr).toMatch(/ARGUMENT There is no site fault "rust"\. The faults are: loss, /);
});
