// @module-tag hunt
/** Single-decree Paxos as an app has it, in storms that the app itself makes. */
import { expect, test } from "vitest";
import { nativeBuild, picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import type { TargetBoard } from "../../support/boards/target.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";
import { byTier, seedOr } from "../../support/tier.ts";

const APP = "test/fixtures/apps/synod/app.ts";

async function digests(board: TargetBoard, runs: readonly (readonly [number, number])[]) {
  const rig = new StreamRig(board);
  await board.powerOn();
  await rig.open();
  const told: unknown[] = [];
  for (const [from, to] of runs) told.push((await rig.command("storms", { from, to })).result);
  await board.close();
  return told;
}

const THOUSANDS = byTier({ short: 1, hunt: 100 });

test(`in ${THOUSANDS},000 storms one value that was proposed is chosen, and all learn it`, async () => {
  const runs = Array.from(
    { length: THOUSANDS },
    (_, at) => [1000 * at + seedOr(1), 1000 * at + seedOr(1) + 999] as const,
  );
  for (const digest of await digests(await virtualTarget({ app: APP }), runs))
    expect(digest).toBeGreaterThan(1000);
});

test("a member that has missed several ballots learns the value in two tries", async () => {
  const [digest] = await digests(await virtualTarget({ app: APP }), [[34_515_247, 34_515_247]]);
  expect(digest).toBeGreaterThan(0);
});

test("an emulated Pico chooses the same, with less than 1.5 KB of code for it", async () => {
  const [pico, virtual] = [await picoTarget({ app: APP }), await virtualTarget({ app: APP })];
  expect(await digests(pico, [[1, 10]])).toEqual(await digests(virtual, [[1, 10]]));
  const own = (await nativeBuild(APP)).app.sizes.filter(({ name }) => name.includes("consensus/synod"));
  expect(own.reduce((sum, { bytes }) => sum + bytes, 0)).toSatisfy(
    (bytes: number) => bytes > 300 && bytes < 1536,
  );
});
