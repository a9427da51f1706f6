// @module-tag release
/** Updates from a real gateway. What every board must do runs on the emulated Pico too in the hunt. */
import { describe, expect, test } from "vitest";
import { packedFor } from "../../../protocols/difference/packing.ts";
import { keyIdOf } from "../../../protocols/manifest.ts";
import { accountOf, DEVICE } from "../../support/gateway/serial-world.ts";
import { byTier, IS_HUNT, seedOr } from "../../support/tier.ts";
import { flipped, KEY, manifestOf, OTHER_KEY, resigned, updateOf } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

describe.each(IS_HUNT ? ["virtual", "pico"] : ["virtual"])("a %s board", { timeout: 900_000 }, (board) => {
  const open = () => (board === "pico" ? UpdateWorld.withPico() : UpdateWorld.withVirtual());
  const powerCycle = (world: UpdateWorld): void => {
    const device = board === "pico" ? world.pico : world.board;
    device.powerCut();
    device.powerOn();
  };

  test("takes a release, tries it and confirms it; asked again it says so", async () => {
    const [world, update] = [await open(), await updateOf(board, 5)];
    expect(await world.update(update)).toBe("confirmed");
    expect([...new Set(world.progress.map(({ phase }) => phase))]).toEqual(
      expect.arrayContaining(["waiting", "sending", "trial"]),
    );
    expect(world.firmware).toEqual({
      sequence: 5,
      previous: 0,
      isOnTrial: false,
      image: { baseCrc: manifestOf(update).baseCrc, appCrc: manifestOf(update).appCrc },
      keyId: keyIdOf(KEY.publicKey),
    });
    powerCycle(world);
    expect(await world.update(update)).toBe("confirmed");
    expect([world.version, world.latest.sentBytes]).toEqual(["1.5.0", 0]);
  });

  test.each([
    ["traps", "APP_TRAP"],
    ["hangs", "UPDATE_CRASHED"],
    ["unhealthy", "UPDATE_UNHEALTHY"],
  ] as const)(
    "goes back from a version that %s, and takes it again only when told to",
    async (mood, code) => {
      const [world, update] = [await open(), await updateOf(board, 5)];
      world.newMood = mood;
      expect(await world.update(update)).toBe(`reverted ${code}`);
      expect([world.version, world.firmware?.reverted]).toEqual(["1.0.0", { sequence: 5, code }]);
      world.newMood = "well";
      expect(await world.update(update)).toBe(`reverted ${code}`);
      expect(await world.update(update, { retry: true })).toBe("confirmed");
      expect(accountOf(await world.records(), DEVICE)).toMatchObject({ gaps: 0, twice: [] });
    },
  );

  test.each(["well", "other metric"] as const)(
    "goes back without a gateway, and stores no reading under a wrong name: %s",
    async (mood) => {
      const world = await open();
      world.newMood = mood;
      const outcome = world.begin(await updateOf(board, 5));
      await world.until(() => world.latest.sentBytes === world.latest.totalBytes);
      world.line.mute = true;
      await world.clock.advance(11_000);
      world.line.mute = false;
      expect(await world.outcome(outcome)).toBe("reverted UPDATE_NO_GATEWAY");
      await world.clock.advance(10_000);
      expect((world.gateway.device(DEVICE)?.counts.dropped as number) > 0).toBe(mood !== "well");
    },
  );

  test.each([
    [2, "confirmed"],
    [3, "reverted UPDATE_CRASHED"],
  ])("after %i power cuts on trial: %s", async (cuts, end) => {
    const world = await open();
    const outcome = world.begin(await updateOf(board, 5));
    await world.until(() => world.latest.phase === "trial");
    for (let cut = 0; cut < cuts; cut += 1) {
      powerCycle(world);
      await world.clock.advance(300);
    }
    expect(await world.outcome(outcome)).toBe(end);
  });

  test("the app holds off download, restart and the way back; force does not ask it", async () => {
    const [world, update] = [await open(), await updateOf(board, 5)];
    world.mood = "low battery";
    await world.clock.advance(300);
    const outcome = world.begin(update);
    await world.clock.advance(5000);
    expect(world.latest).toMatchObject({ phase: "held", sentBytes: 0 });
    world.mood = "pumping";
    await world.clock.advance(9000);
    expect(world.latest).toMatchObject({ phase: "held", sentBytes: update.image.length });
    world.mood = "well";
    expect(await world.outcome(outcome)).toBe("confirmed");
    world.mood = "pumping";
    await world.clock.advance(300);
    const held = world.gateway.revertDevice(DEVICE, 5).catch(({ code }) => code);
    await world.clock.advance(5000);
    expect(world.version).toBe("1.5.0");
    expect(await world.update(await updateOf(board, 6), { force: true })).toBe("confirmed");
    expect(await held).toBe("UPDATE_BUSY");
  });

  test("goes back two steps when told, which opens no way for an older release", async () => {
    const world = await open();
    for (const sequence of [3, 5]) await world.update(await updateOf(board, sequence));
    expect(await world.update(await updateOf(board, 3))).toBe("refused UPDATE_REPLAY");
    expect(await world.update(await updateOf(board, 5, { settleMs: 1 }))).toBe("refused UPDATE_REPLAY");
    for (const _again of [1, 2]) expect(await world.revert(5)).toBe("reverted UPDATE_TAKEN_BACK");
    expect(world.version).toBe("1.3.0");
    expect([await world.revert(3), world.version]).toEqual(["reverted UPDATE_TAKEN_BACK", "1.0.0"]);
    expect(await world.update(await updateOf(board, 3), { retry: true })).toBe("refused UPDATE_REPLAY");
    expect(await world.update(await updateOf(board, 4))).toBe("refused UPDATE_REPLAY");
    expect(await world.update(await updateOf(board, 5), { retry: true })).toBe("confirmed");
    await world.update(await updateOf(board, 6, { isFinal: true }));
    expect(await world.revert(6)).toBe("refused UPDATE_NO_WAY_BACK");
    expect(await world.update(await updateOf(board, 5))).toBe("refused UPDATE_REPLAY");
  });

  test("keeps two earlier images, and none from before a final release", async () => {
    const world = await open();
    for (const sequence of [1, 2, 3]) await world.update(await updateOf(board, sequence));
    for (const sequence of [3, 2]) expect(await world.revert(sequence)).toBe("reverted UPDATE_TAKEN_BACK");
    expect([await world.revert(1), world.version]).toEqual(["refused UPDATE_NO_WAY_BACK", "1.1.0"]);
    await world.update(await updateOf(board, 4, { isFinal: true }));
    await world.update(await updateOf(board, 5));
    await world.revert(5);
    expect([await world.revert(4), world.version]).toEqual(["refused UPDATE_NO_WAY_BACK", "1.4.0"]);
  });

  test("rolls a good release back after it has tried bad ones and lost its power", async () => {
    const world = await open();
    await world.update(await updateOf(board, 1));
    world.newMood = "traps";
    for (const sequence of [2, 3])
      expect(await world.update(await updateOf(board, sequence))).toBe("reverted APP_TRAP");
    powerCycle(world);
    expect([await world.revert(1), world.version]).toEqual(["reverted UPDATE_TAKEN_BACK", "1.0.0"]);
  });

  test.each(["sending", "held", "trial"])("is taken back in the phase %s", async (phase) => {
    const world = await open();
    world.mood = phase === "held" ? "pumping" : "well";
    void world.begin(await updateOf(board, 5)).catch(() => {});
    await world.until(() => world.latest.phase === phase);
    expect(await world.revert(5)).toBe("reverted UPDATE_TAKEN_BACK");
    world.mood = "well";
    await world.clock.advance(3000);
    expect(world.version).toBe("1.0.0");
  });

  test("trusts the next key once it has confirmed, and the old one never again", async () => {
    const world = await open();
    const change = await updateOf(board, 5, { nextKey: OTHER_KEY.publicKey });
    world.newMood = "traps";
    await world.update(change);
    expect(world.firmware?.keyId).toBe(keyIdOf(KEY.publicKey));
    world.newMood = "well";
    await world.update(change, { retry: true });
    await world.revert(5);
    expect(await world.update(await updateOf(board, 6))).toBe("refused UPDATE_SIGNATURE");
    expect(await world.update(await updateOf(board, 6, { key: OTHER_KEY }))).toBe("confirmed");
  });

  test("refuses what is wrong, each with its code, and runs on", async () => {
    const [world, update] = [await open(), await updateOf(board, 5)];
    for (const [code, wrong] of [
      ["SIGNATURE", resigned(update, {}, OTHER_KEY)],
      ["BOARD", await updateOf(board === "pico" ? "virtual" : "pico", 5)],
      ["BOARD", resigned(update, { board: board.toUpperCase() })],
      ["ABI", resigned(update, { abi: 2 })],
      ["REPLAY", resigned(update, { sequence: 0 })],
      ["SIZE", resigned(update, { appBytes: 0xffff_ffff })],
      ["SIZE", resigned(update, { baseBytes: 1 << 20 })],
      ["SIZE", { ...update, image: update.image.subarray(0, -1) }],
      ["MANIFEST", resigned(update, { nextKey: new Uint8Array(31) })],
      ["MANIFEST", { ...update, manifest: Uint8Array.of(...update.manifest, 0) }],
      ["MANIFEST", { ...update, manifest: new Uint8Array(2000) }],
      ["DIGEST", { ...update, image: flipped(update.image, -1) }],
      ["DIGEST", { ...update, image: flipped(update.image, 0) }],
    ] as const)
      expect(await world.update(wrong)).toBe(`refused UPDATE_${code}`);
    expect(world.gateway.device(DEVICE)).toMatchObject({ version: "1.0.0", boot: 1 });
    expect(await world.update(update)).toBe("confirmed");
  });

  test("refuses the manifest with any byte changed, and cut at any length", { tags: "slow" }, async () => {
    const world = await open();
    // The image is packed once, although it never travels.
    const update = packedFor(await updateOf(board, 5), { baseCrc: 0, appCrc: 0 }, []);
    const { manifest } = update;
    for (const at of manifest.keys()) {
      const isHead = at < 9 || [65, 66].includes(manifest.length - at);
      expect(await world.update({ ...update, manifest: flipped(manifest, at) }), `byte ${at}`).toBe(
        `refused UPDATE_${isHead ? "MANIFEST" : "SIGNATURE"}`,
      );
      expect(await world.update({ ...update, manifest: manifest.subarray(0, at) })).toBe(
        "refused UPDATE_MANIFEST",
      );
    }
  });

  test("stays awake for an update when it would sleep", async () => {
    const world = await open();
    world.mood = "sleepy";
    expect(await world.update(await updateOf(board, 5))).toBe("confirmed");
    expect(world.clock.monotonicMs()).toBeLessThan(30_000);
  });
});

describe("the sender", () => {
  test("an image that is damaged in the slot later gives way to the one before", async () => {
    const [world, update] = [await UpdateWorld.withVirtual(), await updateOf("virtual", 5)];
    await world.update(update);
    world.slots.range(1, 0, update.image.length).set(flipped(update.image, 900));
    world.board.reset();
    expect(await world.update(update)).toBe("reverted UPDATE_DAMAGED");
  });

  test("says why it cannot begin or go on", async () => {
    const [world, update] = [await UpdateWorld.withVirtual(), await updateOf("virtual", 5)];
    const { gateway } = world;
    (await world.device("keyless")).connect();
    await world.clock.advance(200);
    expect(await world.outcome(gateway.updateDevice("keyless", update))).toBe("refused UPDATE_UNSUPPORTED");
    await expect(gateway.updateDevice("nobody", update)).rejects.toMatchObject({ code: "DEVICE_UNKNOWN" });
    await expect(gateway.revertDevice(DEVICE, -1)).rejects.toMatchObject({ code: "ARGUMENT" });
    const stop = new AbortController();
    const stopped = world.begin(update, { signal: stop.signal });
    stop.abort("paused");
    await expect(stopped).rejects.toBe("paused");
    await world.clock.advance(5000);
    expect(world.version).toBe("1.0.0");
    const closed = world.begin(update).catch(({ code }) => code);
    await world.settle(gateway.close());
    expect(await closed).toBe("UPDATE_BUSY");
  });

  const boards = byTier({ short: 10, hunt: 100 });
  test(`${boards} boards at a broker that loses and repeats: all confirm, each reading is stored once`, {
    tags: "slow",
  }, async () => {
    const world = new UpdateWorld(seedOr(1), { dropProbability: 0.02, duplicateProbability: 0.05 });
    const gateway = await world.open();
    const fleet = [];
    for (let index = 0; index < boards; index += 1) fleet.push(await world.atBroker(`board-${index}`));
    await world.clock.advance(31_000);
    expect(gateway.devices().filter(({ firmware }) => firmware?.sequence === 0)).toHaveLength(boards);
    const update = await updateOf("virtual", 5, { trialMs: 60_000 });
    for (const outcome of fleet.map(({ id }) => gateway.updateDevice(id, update)))
      expect(await world.outcome(outcome)).toBe("confirmed");
    for (const board of fleet) board.pauseApp();
    await world.clock.advance(20_000);
    const produced = fleet.reduce(
      (sum, board) => sum + board.figures().readingsProduced,
      world.producedBefore,
    );
    expect(gateway.devices().reduce((sum, { counts }) => sum + counts.readings, 0)).toBe(produced);
    expect(new Set(gateway.devices().map(({ version }) => version))).toEqual(new Set(["1.5.0"]));
  });
});
