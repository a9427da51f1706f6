// @module-tag slow
// @needs arm-gcc cmake qemu-arm qemu-riscv riscv-gcc
/** Signed app updates inside another program's firmware, under QEMU. */

import { rmSync } from "node:fs";
import { afterAll, describe, expect, test } from "vitest";
import { PROCESSOR_NAMES } from "../../../boards/toolchain/back-end/processor-names.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { crashFrames } from "../../../host/server/tasks/release-tasks.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { readCrashNote } from "../../../protocols/crash-note.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import { ERRORS, PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { boardSuite } from "../../conform/board-suite.ts";
import { createAppFolder } from "../../support/boards/app-folder.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { results, writePrograms } from "../../support/boards/program-runs.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";
import {
  hostedTarget,
  JOURNAL_BYTES,
  SLOT_BYTES,
  SLOTS_AT,
  sealedRecord,
  UpdatedHost,
} from "../../support/component/hosted.ts";
import { byTier, drawVariants, IS_HUNT, seedOr, seedsByTier } from "../../support/tier.ts";
import {
  APP,
  BROKEN_APP,
  flipped,
  KEY,
  OTHER_KEY,
  releaseOf,
  resigned,
  updateOf,
  withParts,
} from "../../support/updates/releases.ts";

const SLOW = { timeout: 3_600_000 };

const CUT_EVERY = byTier({ short: 97, hunt: 5 });
const folder = createAppFolder("updates");
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Returns a correctly signed update whose image has another word in its header. */
function withHeaderWord(update: PreparedUpdate, index: number, word: number): PreparedUpdate {
  const app = Buffer.from(update.image);
  app.writeUInt32LE(word, 4 * index);
  return withParts(update, { app });
}

async function ofRevision(revision: string, sequence: number): Promise<PreparedUpdate> {
  const app = await builtApp(APP);
  const options = { key: KEY, sequence, boards: ["rv32imc"], settleMs: 600 };
  const file = await makeRelease({ ...app, manifest: { ...app.manifest, revision } }, options);
  return prepareUpdate(file, "rv32imc", { revision });
}

describe.each(byTier({ short: ["rv32imc"], hunt: drawVariants(PROCESSOR_NAMES) }))("on %s", (machine) => {
  if (IS_HUNT)
    boardSuite({
      name: machine,
      open: (options) => hostedTarget(machine, options),
      canCutPower: true,
      takesUpdates: true,
    });

  // test/boards/back-end/relocatable.test.ts has the short form.
  test.runIf(IS_HUNT).each(seedsByTier({ short: 0, hunt: 3 }))(
    "the programs of seed %i compute and trap as on a virtual board",
    SLOW,
    async (seed) => {
      const app = writePrograms(folder, seed);
      expect(await results((options) => hostedTarget(machine, options), app)).toEqual(
        await results(virtualTarget, app),
      );
    },
  );

  test("a release that traps is rolled back, its line is known, and the way back stays", SLOW, async () => {
    await using host = await UpdatedHost.open(machine);
    expect(host.rig.hello).toMatchObject({ board: machine, version: "1.0.0" });
    host.rig.minor = PROTOCOL_MINOR;
    expect(await host.update(await updateOf(machine, 4))).toBe("1.4.0");
    expect(await host.update(await updateOf(machine, 5))).toBe("1.5.0");
    const file = await releaseOf(6, { boards: [machine] }, BROKEN_APP);
    expect(await host.update(await prepareUpdate(file, machine))).toBe("1.5.0 APP_TRAP");
    const { detail = 0, crash } =
      host.rig.of("error").find(({ code }) => code === ERRORS.APP_TRAP.number) ?? {};
    const places = [{ detail, callers: readCrashNote(crash)?.callers ?? [] }];
    expect(places[0]?.callers.length).toBeGreaterThan(0);
    expect(await crashFrames({ file, board: machine, places })).toEqual([
      [{ name: "tick()", file: "app.ts", line: 9 }],
    ]);
    expect(await host.revert(5)).toBe("1.4.0 UPDATE_TAKEN_BACK");
  });
});

test(
  "a board refuses an image of another key, processor, revision or ABI, or one that is too large",
  SLOW,
  async () => {
    await using host = await UpdatedHost.open("rv32imc");
    const [update, foreign] = [await updateOf("rv32imc", 5), await updateOf("cortex-m3", 5)];
    const cases: [PreparedUpdate, string][] = [
      [resigned(update, {}, OTHER_KEY), "UPDATE_SIGNATURE"],
      [foreign, "UPDATE_BOARD"],
      [resigned(update, { abi: 9 }), "UPDATE_ABI"],
      [resigned(update, { appBytes: SLOT_BYTES + 1 }), "UPDATE_SIZE"],
      [{ ...update, image: flipped(update.image, 500) }, "UPDATE_DIGEST"],
      // Only the image's header shows what is wrong with these.
      [resigned(foreign, { board: "rv32imc" }), "1.0.0 UPDATE_BOARD"],
      [withHeaderWord(update, 1, 2), "1.0.0 UPDATE_ABI"],
      [withHeaderWord(update, 3, 1000), "1.0.0 UPDATE_ABI"],
      [withHeaderWord(update, 5, 70_000), "1.0.0 UPDATE_SIZE"],
      [resigned(await updateOf("rv32imc-aligned", 3), { board: "rv32imc" }), "1.3.0"],
      [update, "1.5.0"],
      [await updateOf("rv32imc", 4), "UPDATE_REPLAY"],
      [await ofRevision("b", 6), "1.0.0+hw.b"],
      [await ofRevision("a", 7), "UPDATE_REVISION"],
      [await updateOf("rv32imc", 7), "UPDATE_REVISION"],
    ];
    for (const [offered, outcome] of cases) expect(await host.update(offered)).toBe(outcome);
  },
);

test(
  "damage leads to the image before, then to the linked app, and so do three boots on trial",
  SLOW,
  async () => {
    await using host = await UpdatedHost.open("rv32imc");
    for (const sequence of [4, 5]) await host.update(await updateOf("rv32imc", sequence));
    const flash: Uint8Array = host.flash();
    const boot = async (...flips: number[]) => {
      await host.bootFrom(flips.map((at) => JOURNAL_BYTES + at).reduce(flipped, flash));
      return host.settled();
    };
    expect([await boot(8), await boot(4096 + 8)]).toEqual(["1.5.0", "1.5.0"]);
    expect(await boot(SLOTS_AT + 300)).toBe("1.4.0 UPDATE_DAMAGED");
    expect(await boot(SLOTS_AT + 300, SLOTS_AT + SLOT_BYTES)).toBe("1.0.0 UPDATE_DAMAGED");
    await host.send(await updateOf("rv32imc", 6, { settleMs: 600_000, trialMs: 700_000 }));
    await host.rig.until(0, () => host.rig.hello?.version === "1.6.0");
    for (const version of ["1.6.0", "1.6.0", "1.0.0"])
      expect(await host.bootFrom(host.flash())).toBe(version);
    expect(await host.settled()).toBe("1.0.0 UPDATE_CRASHED");
  },
);

test(
  "a new linked app runs in place of the updates, but a retired key and old releases stay refused",
  SLOW,
  async () => {
    await using host = await UpdatedHost.open("rv32imc");
    await host.update(await updateOf("rv32imc", 5, { nextKey: OTHER_KEY.publicKey }));
    const flash = host.flash();
    for (const at of [JOURNAL_BYTES, JOURNAL_BYTES + 4096])
      flash.set(sealedRecord(flash.subarray(at, at + 256), 7), at);
    expect(await host.bootFrom(flash)).toBe("1.0.0");
    expect(await host.update(await updateOf("rv32imc", 6))).toBe("UPDATE_SIGNATURE");
    expect(await host.update(await updateOf("rv32imc", 4, { key: OTHER_KEY }))).toBe("UPDATE_REPLAY");
    expect(await host.update(await updateOf("rv32imc", 6, { key: OTHER_KEY }))).toBe("1.6.0");
  },
);

test.runIf(IS_HUNT)(
  "a program that is flashed with another key runs its own app, and trusts that key",
  SLOW,
  async () => {
    await using before = await UpdatedHost.open("rv32imc");
    await before.update(await updateOf("rv32imc", 5));
    await using host = await UpdatedHost.open("rv32imc", OTHER_KEY.publicKey);
    expect(await host.bootFrom(before.flash())).toBe("1.0.0");
    expect(await host.update(await updateOf("rv32imc", 6))).toBe("UPDATE_SIGNATURE");
    expect(await host.update(await updateOf("rv32imc", 2, { key: OTHER_KEY }))).toBe("1.2.0");
  },
);

test.for(drawVariants(["rv32imc", "cortex-m3"] as const))(
  "on %s, a power cut before or in any flash operation leaves a whole app",
  SLOW,
  async (machine) => {
    await using host = await UpdatedHost.open(machine);
    const flash = Buffer.alloc(host.flash().length);
    const newest = await updateOf(machine, 9, { settleMs: 300 });
    // The story has the first boot, an update of the linked app, one of an image, one that fills the spare
    // slot, and a rollback.
    const story = [{ version: "1.0.0", end: host.writes().length }];
    for (const sequence of [4, 5, 6])
      story.push({
        version: await host.update(await updateOf(machine, sequence)),
        end: host.writes().length,
      });
    story.push({ version: (await host.revert(6)).slice(0, 5), end: host.writes().length });
    expect(story.map(({ version }) => version)).toEqual(["1.0.0", "1.4.0", "1.5.0", "1.6.0", "1.5.0"]);
    const random = seededRandom(seedOr(1));
    const writes = host.writes();
    for (const [index, { offset, bytes }] of writes.entries()) {
      const step = story.findIndex(({ end }) => index < end);
      const turn = index + seedOr(0);
      const torn = Buffer.from(flash);
      for (const [at, byte] of bytes.entries())
        (torn[offset + at] as number) ^= ((flash[offset + at] as number) ^ byte) & random.u32();
      for (const cut of turn % CUT_EVERY === 0 ? byTier({ short: [torn], hunt: [flash, torn] }) : [])
        expect([story[step - 1]?.version, story[step]?.version], `at operation ${index}`).toContain(
          await host.bootFrom(cut),
        );
      if (turn % (8 * CUT_EVERY) === 0) {
        await host.settled();
        expect(await host.update(newest), `after operation ${index}`).toBe("1.9.0");
      }
      flash.set(bytes, offset);
    }
  },
);
