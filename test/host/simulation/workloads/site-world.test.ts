// @module-tag slow
/** Simulated sites with the shipped firmware keep every reading under all faults. */

import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { BoardImage } from "../../../../boards/simulators/virtual/board.ts";
import { buildApp, buildCheckedSystem } from "../../../../boards/toolchain/build.ts";
import { flashOf } from "../../../../boards/toolchain/image/uf2.ts";
import { runSiteWorld } from "../../../../host/simulation/workloads/delivery/site-world.ts";
import { SITE_FAULTS, type SiteWorldOptions } from "../../../../host/simulation/workloads/delivery/types.ts";
import { inThreads } from "../../../../host/simulation/workloads/seeds/world-threads.ts";
import { nativeBuild, PICO } from "../../../support/boards/pico-target.ts";
import { dialogue } from "../../../support/command-line.ts";
import { MAIN, ROOT, run } from "../../../support/processes.ts";
import { IS_HUNT, seedOr, seedsByTier } from "../../../support/tier.ts";
import { V8_FLAGS } from "../../../support/v8-flags.ts";
import { LINKED_SITE, PLANTED_SITE } from "../../../support/worlds/planted-site.ts";
import { planted } from "./planted-hunt.ts";

const APP = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";
let system: WebAssembly.Module;
let image: BoardImage;

beforeAll(async () => {
  const app = await buildApp({ path: join(ROOT, APP), board: "virtual" });
  system = await WebAssembly.compile((await buildCheckedSystem()).wasm);
  image = {
    app: await WebAssembly.compile(app.wasm),
    ...{ name: "greenhouse", version: "1.0.0", capabilities: app.capabilities },
  };
});

const world = (seed: number, more: Partial<SiteWorldOptions> = {}) =>
  runSiteWorld({ seed, forMs: 60_000, gateways: 2, boards: 20, faults: SITE_FAULTS, system, image, ...more });

test.runIf(IS_HUNT).each(seedsByTier({ short: 1, hunt: 4 }))(
  "two gateways and twenty boards, seed %i",
  async (seed) => {
    const { violation, faults, messages, readings } = await world(seed);
    expect(violation).toBeUndefined();
    expect(faults).toBeGreaterThan(30);
    expect(messages).toBeGreaterThan(100);
    expect(readings).toBeGreaterThan(messages);
  },
);

describe("gateways that copy each other's logs, disks that die among all faults", () => {
  /** Every such seed has an emulated Pico. boards/image/site-world.test.ts always has one. */
  const PICO_EVERY = 20;
  test.runIf(IS_HUNT).each(seedsByTier({ short: 1, hunt: 4 }))("seed %i", async (seed) => {
    const native = seed % PICO_EVERY === 0 ? await nativeBuild(APP) : undefined;
    const picos = native && { picos: { count: 1, flash: flashOf(PICO, native) } };
    const site = { gateways: 3, boards: 6, serial: 2, copies: true, ...picos };
    const { violation, readings, forwarded } = await world(seed, site);
    expect(violation).toBeUndefined();
    expect(readings).toBeGreaterThan(1_000);
    expect(forwarded).toBeGreaterThan(100);
  });

  test.runIf(IS_HUNT).each(seedsByTier({ short: 1, hunt: 3 }))(
    "two nodes and a witness, seed %i",
    async (seed) => {
      const { violation, forwarded } = await world(seed, { boards: 3, serial: 1, copies: true });
      expect(violation).toBeUndefined();
      expect(forwarded).toBeGreaterThan(30);
    },
  );

  test("a board gets the merged values that it never reports, also after a message with only a part", async () => {
    const site = { gateways: 3, boards: 1, copies: true, faults: ["isolated-owner"] } as const;
    expect((await world(10_552_651, site)).violation).toBeUndefined();
  });

  test.runIf(IS_HUNT).each([
    ["isolated-owner", "shadowConflicts"],
    ["version", "laterRecords"],
    ["lost-disk", "disksLost"],
  ] as const)("%s by itself leads to %s", async (fault, figure) => {
    const site = { gateways: 3, boards: 1, copies: true, faults: [fault] };
    let count = 0;
    for (const seed of seedsByTier({ short: 0, hunt: 30 })) {
      const report = await world(seed, site);
      expect(report.violation, `seed ${seed}`).toBeUndefined();
      count += report[figure];
      if (count > 0) break;
    }
    expect(count).toBeGreaterThan(0);
  });

  const SMALL = { forMs: 15_000, gateways: 3, boards: 2, serial: 1, copies: true };

  test.runIf(IS_HUNT)(`seed ${seedOr(3)} repeats its run`, async () => {
    expect(await world(seedOr(3), SMALL)).toEqual(await world(seedOr(3), SMALL));
  });

  test("a site that cannot exist is refused", async () => {
    await expect(world(1, { ...SMALL, serial: 3 })).rejects.toThrow(/more than the site's 2/);
    // Sixteen nodes really join before the next is refused. server/admission.test.ts has the short form.
    if (IS_HUNT) await expect(world(1, { ...SMALL, gateways: 17 })).rejects.toThrow(/at most 16 nodes/);
  });
});

describe("nodes with linked brokers and third-party devices, under all faults", () => {
  test.each(seedsByTier({ short: 1, hunt: 5 }))("seed %i", async (seed) => {
    const { violation, meterReadings } = await world(seed, LINKED_SITE);
    expect(violation).toBeUndefined();
    expect(meterReadings).toBeGreaterThanOrEqual(LINKED_SITE.meters * 60);
  });

  test.runIf(IS_HUNT).each([
    ["remove-and-join", "removals"],
    ["restore", "restores"],
  ] as const)("%s loses nothing and forwards nothing twice", async (fault, figure) => {
    const options = { ...LINKED_SITE, seed: 1, forMs: 30_000, system, image, faultEveryMs: { all: 10_000 } };
    const report = await runSiteWorld({ ...options, faults: [fault] });
    expect(report).toMatchObject({ forwardedAgain: 0 });
    expect(report.violation).toBeUndefined();
    expect(report[figure]).toBeGreaterThan(0);
  });

  test.runIf(IS_HUNT)("a seed repeats, also in a worker thread", async () => {
    const options = { ...LINKED_SITE, forMs: 15_000, faults: SITE_FAULTS, system, image };
    const thread = inThreads({ kind: "site", options }, 1);
    onTestFinished(() => thread.close());
    expect((await thread.run(2)).report).toEqual(await runSiteWorld({ ...options, seed: 2 }));
  });

  test.each(PLANTED_SITE)("the place of the planted bug is in the source: $name", (bug) => {
    expect(planted(bug).size).toBeGreaterThan(0);
  });
});

test("a calm site stores all that is measured", async () => {
  const { violation, crashes, readings } = await world(1, { forMs: 10_000, faults: [] });
  expect(violation).toBeUndefined();
  expect(crashes).toBe(0);
  // Twenty boards, three readings a second, less what connecting takes.
  expect(readings).toBeGreaterThanOrEqual(20 * 3 * 9);
});

test.runIf(IS_HUNT)("a seed repeats its run, and another seed has another", async () => {
  const seed = seedOr(5);
  const small = { forMs: 15_000, boards: 4 };
  const first = await world(seed, small);
  expect(await world(seed, small), `seed ${seed}`).toEqual(first);
  const other = await world(seed + 1, small);
  expect(other.digest).not.toBe(first.digest);
});

test.runIf(IS_HUNT)(
  "from the command line: what was counted, and what is wrong with a fault that no site has",
  async () => {
    const site = ["world", "run", "--gateways", "2", "--boards", "4", "--for", "10s"];
    const told = await run(process.execPath, [...V8_FLAGS, MAIN, ...site, "--json"]);
    expect(told.stderr).toBe("");
    expect(JSON.parse(told.stdout)).toMatchObject({ seed: 1, readings: expect.any(Number) });
    await dialogue().fails(
      `${site.join(" ")} --faults rust`,
      /ARGUMENT There is no site fault "rust"\. The faults are: loss, /,
    );
  },
);
