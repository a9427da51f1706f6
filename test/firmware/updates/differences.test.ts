// @module-tag slow
/** The gateway packs an image, and the board's own system unpacks it. */
import { expect, test } from "vitest";
import type { VirtualBoardOptions } from "../../../boards/simulators/virtual/board.ts";
import { customSection } from "../../../boards/toolchain/wasm/edit.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { type PackedChunk, packedChunks } from "../../../protocols/difference/chunks.ts";
import { packedFor, partsOf } from "../../../protocols/difference/packing.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import { builtApp, systemModule } from "../../support/boards/board-rig.ts";
import { byTier, IS_HUNT, seedOr } from "../../support/tier.ts";
import { APP, flipped, resigned, updateOf, withParts } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";
import { UpdatedBoard } from "../../support/updates/updated-board.ts";

type Random = ReturnType<typeof seededRandom>;
const model = await updateOf("virtual", 1);
const noise = (random: Random, length: number) => Uint8Array.from({ length }, () => random.u32());

/** An app with these bytes behind it, which it ignores. */
function releaseWith(sequence: number, content: Uint8Array): PreparedUpdate {
  const app = Buffer.concat([model.image, customSection("content", content)]);
  return resigned(withParts(model, { app }), { sequence });
}

/** Inserts, removes, moves and repeats pieces, as a compiler's output changes with its source. */
function edited(random: Random, bytes: Uint8Array, edits: number): Uint8Array {
  let all = bytes;
  for (let edit = 0; edit < edits; edit += 1) {
    const [at, from] = [random.u32() % all.length, random.u32() % all.length];
    const length = 1 + (random.u32() % 2 ** (random.u32() % 12));
    const pieces = [
      noise(random, length % 40),
      all.subarray(from, from + length),
      Buffer.alloc(length, edit),
    ];
    all = Buffer.concat([
      all.subarray(0, at),
      pieces[edit % 3] as Uint8Array,
      all.subarray(at + (random.u32() % length)),
    ]);
  }
  return all;
}

test("an update sends what differs, or else the compressed image", async () => {
  const random = seededRandom(seedOr(1));
  const world = await UpdateWorld.withVirtual();
  let content: Uint8Array = noise(random, 30_000).map((byte) => byte % 4);
  const first = releaseWith(1, content);
  expect(await world.update(first)).toBe("confirmed");
  expect(world.chunkBytes).toBeLessThan(first.image.length / 2);
  content = content.with(20_000, 9);
  expect(await world.update(releaseWith(2, content))).toBe("confirmed");
  expect(world.chunkBytes).toBeLessThan(30);
  for (let sequence = 3; sequence < byTier({ short: 8, hunt: 300 }); sequence += 1) {
    content = edited(random, content, 20).subarray(0, 40_000);
    expect(await world.update(releaseWith(sequence, content))).toBe("confirmed");
    expect(world.chunkBytes).toBeLessThan(800);
  }
});

test("a difference that does not apply gives way to the whole image", async () => {
  const content = noise(seededRandom(1), 5000);
  const [world, first] = [await UpdateWorld.withVirtual(), releaseWith(1, content)];
  await world.update(first);
  world.slots.range(1, 0, first.image.length).set(flipped(first.image, -100));
  const second = releaseWith(2, content.with(0, 0));
  expect(await world.update(second)).toBe("confirmed");
  expect(world.chunkBytes - second.image.length).toBeGreaterThan(0);
  expect(world.chunkBytes - second.image.length).toBeLessThan(30);
});

test("a board that runs another image than the difference expects gets the whole image at once", async () => {
  const world = await UpdateWorld.withVirtual();
  const [other, next] = [releaseWith(1, Uint8Array.of(1)), releaseWith(2, Uint8Array.of(2))];
  expect(await world.update(packedFor(next, partsOf(other), [other]))).toBe("confirmed");
  expect(world.chunkBytes).toBe(next.image.length);
});

const CUTS = ["cut-before", "cut-during", "cut-after"];

test.runIf(IS_HUNT).each(byTier({ short: [0], hunt: [0, 1, 2] }))(
  "after a power cut at any flash write of a difference, the board boots and finishes it: round %i",
  async (round) => {
    const random = seededRandom(1);
    let writesLeft = -1;
    let cuts = 0;
    const onFlashWrite = (() =>
      writesLeft-- === 0 ? CUTS[(cuts + round) % CUTS.length] : undefined) as NonNullable<
      VirtualBoardOptions["onFlashWrite"]
    >;
    const world = await UpdateWorld.withVirtual({ onFlashWrite });
    const content = noise(random, 4500 - (model.image.length % 4096));
    const contents = [content, edited(random, content, 12)];
    await world.update(releaseWith(1, content));
    for (let isCut = true; isCut; cuts += 1) {
      const next = releaseWith(cuts + 2, contents[(cuts + 1) % 2] as Uint8Array);
      writesLeft = cuts;
      const outcome = world.begin(next);
      await world.until(() => !world.board.isPowered || world.isOver);
      isCut = !world.board.isPowered;
      if (isCut) world.board.powerOn();
      expect(await world.outcome(outcome), `write ${cuts}`).toBe("confirmed");
      expect(world.firmware?.image?.appCrc).toBe(partsOf(next).appCrc);
      expect(world.chunkBytes, `write ${cuts}`).toBeLessThan(next.image.length / 4);
    }
    expect(cuts).toBeGreaterThan(40);
  },
);

test("a transfer that is cut goes on from its last whole sector, also with another gateway", async () => {
  const world = await UpdateWorld.withVirtual();
  const update = releaseWith(1, noise(seededRandom(1), 20_000));
  void world.begin(update);
  await world.until(() => world.latest.sentBytes > 18_000);
  world.board.powerCut();
  await world.crashGateway("kill");
  world.board.powerOn();
  expect(await world.update(update)).toBe("confirmed");
  expect(world.progress.find(({ phase }) => phase === "sending")?.sentBytes).toBe(16_384);
  expect(world.chunkBytes).toBeLessThan(update.image.length / 2);
});

test("random and damaged differences write nothing outside the new image, and never pass for it", async () => {
  const random = seededRandom(seedOr(1));
  const content = noise(random, 6000);
  const [first, second] = [releaseWith(1, content), releaseWith(2, edited(random, content, 60))];
  const { manifest, capabilities, wasm } = await builtApp(APP);
  const image = { ...manifest, capabilities, app: new WebAssembly.Module(wasm) };
  const board = new UpdatedBoard(image, await systemModule());
  await board.pass();
  await board.update(first);
  const { copies } = packedFor(second, partsOf(first), [first]).packing;
  const rightChunk = (offset: number) =>
    (packedChunks(second.image, copies, offset).next().value as PackedChunk).bytes;
  const sectors = Math.ceil(second.image.length / 4096);
  const outside = () => [board.slot(1, 0), board.slot(0, 4096 * sectors)];
  const before = outside();
  for (let round = 0; round < byTier({ short: 30, hunt: 5000 }); round += 1) {
    let lastOffset = -1;
    const status = await board.sendPacked(second, (offset) => {
      const bytes = rightChunk(offset);
      // A chunk that ends at once brings the board no further.
      const isRepeated = offset === lastOffset;
      lastOffset = offset;
      if (round % 3 === 0 || isRepeated) return noise(random, random.u32() % 1025);
      if (round % 3 === 1) return Buffer.alloc(1 + (random.u32() % 1024), round % 2 ? 0xff : 0);
      return offset > 0 ? bytes : flipped(bytes, random.u32() % (bytes.length - 8));
    });
    expect([status.state, status.refusal, status.running], `round ${round}`).toEqual([
      "idle",
      "UPDATE_DIGEST",
      1,
    ]);
  }
  expect(outside().map((bytes, at) => bytes.equals(before[at] as Buffer))).toEqual([true, true]);
  await board.sendPacked(second, rightChunk);
  await board.pass(3000);
  expect(board.status).toMatchObject({ state: "idle", running: 2 });
});
