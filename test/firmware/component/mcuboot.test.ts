// @module-tag slow
// @module-tag release
// @needs arm-gcc qemu-arm
/** What a C product decides by itself about its crashes and its firmware, under a stand-in for MCUboot. */
import { expect, test } from "vitest";
import { makeRelease, type ReleaseOptions } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import { ERRORS, RESET_REASONS } from "../../../protocols/table.ts";
import type { QemuBoard } from "../../support/boards/qemu-board.ts";
import {
  type FirmwareOptions,
  type Order,
  PRODUCT_APP,
  PRODUCT_BOARD,
  Product,
  productComponent,
  productFirmware,
  type SwapMode,
} from "../../support/component/product.ts";
import { byTier, IS_RELEASE } from "../../support/tier.ts";
import { flipped, KEY, releaseOf, withParts } from "../../support/updates/releases.ts";
import { rigOf, UpdateSender } from "../../support/updates/sender.ts";

const SLOW = { timeout: 900_000 };
const MODES = byTier<readonly SwapMode[]>({ short: ["offset"], hunt: ["offset", "move"] });
/** The board's clock runs ten times as fast as the test's. */
const TERMS = { settleMs: 2000, trialMs: 600_000 };

class Bench extends UpdateSender<QemuBoard> {
  readonly product: Product;

  constructor(product: Product) {
    super(product.board);
    this.product = product;
  }

  static async open(mode: SwapMode = "offset"): Promise<Bench> {
    const bench = new Bench(
      await Product.flashed(await productFirmware("3.1.0", { mode }), { mode, speed: 10 }),
    );
    await bench.board.powerOn();
    await bench.rig.open();
    return bench;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.board.close();
  }

  override isHalted(): boolean {
    return this.product.get("hold") === 2;
  }

  /** Returns the firmware that runs once the update has ended, and why a release has failed if one has. */
  async outcome(ended: Promise<string>): Promise<string> {
    const text = await ended;
    return `${this.product.version} ${/UPDATE_\w+/.exec(text) ?? ""}`.trim();
  }

  /** Resolves with the reason in the hello that follows the last of these crashes. */
  async crash(order: Order, times = 1): Promise<string | undefined> {
    const boot = (this.rig.hello?.boot ?? 0) + times;
    this.product.order(order, times);
    const hasSaidAll = (): boolean => this.rig.hello?.boot === boot && this.rig.of("updateStatus").length > 0;
    await this.until(`the boot after a ${order}`, hasSaidAll);
    return RESET_REASONS[this.rig.hello?.reason ?? 0];
  }

  /** Boots with this flash, and cuts the power once more at that flash operation. */
  async bootFrom(flash: Buffer, cutAt = 0): Promise<void> {
    await this.board.powerCut();
    this.board.writeMemory({ offset: 0, bytes: Uint8Array.from(flash) });
    this.product.set("operations", 0);
    this.product.set("cutAt", cutAt);
    this.rig = rigOf(this.board);
    await this.board.powerOn();
    await this.rig.open();
  }
}

async function firmwareOf(
  version: string,
  sequence: number,
  { trialMs = TERMS.trialMs, ...options }: FirmwareOptions & Pick<ReleaseOptions, "trialMs"> = {},
): Promise<PreparedUpdate> {
  const { image: firmware } = await productFirmware(version, options);
  const board = `${options.name ?? "cold-room"}@m3`;
  const terms = { ...TERMS, trialMs, key: KEY, sequence, boards: [board], firmware };
  return prepareUpdate(await makeRelease((await productComponent()).app, terms), board);
}

async function appOf(sequence: number): Promise<PreparedUpdate> {
  return prepareUpdate(
    await releaseOf(sequence, { ...TERMS, boards: [PRODUCT_BOARD] }, PRODUCT_APP),
    PRODUCT_BOARD,
  );
}

test("only a crash in its own callback counts against the app", SLOW, async () => {
  await using bench = await Bench.open();
  const { product } = bench;
  product.set("isUnhealthy", 1);
  await bench.send(await appOf(1));
  await bench.until("the trial", () => bench.rig.hello?.version === "1.1.0");
  for (const order of ["fault", "hang", "interrupt in a callback", "thread in a callback"] as const)
    expect([order, await bench.crash(order, 6)]).toEqual([order, "program"]);
  product.set("isUnhealthy", 0);
  expect([await bench.settled(), bench.rig.hello?.stopped]).toEqual(["1.1.0", undefined]);

  // The program's crashes in between do not make the board forget those of the app.
  expect(await bench.crash("hang in a callback", 3)).toBe("watchdog");
  await bench.crash("fault");
  expect(await bench.crash("fault in a callback", 2)).toBe("callback-fault");
  expect(bench.rig.hello?.stopped).toBe(ERRORS.APP_ISOLATED.number);
});

test.for(MODES)(
  "firmwares and apps take turns, and each can be taken back, with swap using %s",
  SLOW,
  async (mode) => {
    await using bench = await Bench.open(mode);
    const { product } = bench;
    const install = async (update: Promise<PreparedUpdate>) => bench.outcome(bench.update(await update));
    // The firmware that runs already needs no swap.
    expect([await install(firmwareOf("3.1.0", 1, { mode })), product.get("swaps")]).toEqual(["3.1.0", 0]);
    const wholeBytes = bench.chunkBytes;
    expect(await install(firmwareOf("3.2.0", 2, { mode }))).toBe("3.2.0");
    expect(bench.chunkBytes).toBeLessThan(wholeBytes / 20);
    expect([await bench.update(await appOf(3)), product.version]).toEqual(["1.3.0", "3.2.0"]);
    expect([await bench.revert(3), product.version]).toEqual(["1.0.0 UPDATE_TAKEN_BACK", "3.2.0"]);
    expect(await bench.outcome(bench.revert(2))).toBe("3.1.0 UPDATE_TAKEN_BACK");
    await bench.bootFrom(product.flash());
    expect([product.version, product.get("swaps"), product.get("misuses")]).toEqual(["3.1.0", 2, 0]);
  },
);

test(
  "a firmware that is foreign, refused by the boot loader, crashes or is unhealthy does not stay",
  SLOW,
  async () => {
    await using bench = await Bench.open();
    const install = async (update: PreparedUpdate) => bench.outcome(bench.update(update));
    expect(await bench.send(await firmwareOf("3.2.0", 1, { name: "oven" }))).toBe("UPDATE_BOARD");
    expect(await install(await firmwareOf("3.2.0", 1))).toBe("3.2.0");
    const unsigned = await firmwareOf("3.1.0", 2);
    const base = flipped(unsigned.image.subarray(0, -4), 5000);
    expect(await install(withParts(unsigned, { base }))).toBe("3.2.0 UPDATE_DAMAGED");
    expect(await install(await firmwareOf("3.3.0", 3, { flaw: "faults later" }))).toBe(
      "3.2.0 UPDATE_CRASHED",
    );
    const unhealthy = await firmwareOf("3.3.0", 4, { flaw: "is unhealthy", trialMs: 20_000 });
    expect(await install(unhealthy)).toBe("3.2.0 UPDATE_UNHEALTHY");
    expect([bench.rig.of("updateStatus").at(-1)?.running, bench.product.get("swaps")]).toEqual([1, 5]);
  },
);

/** Replays a change of firmware from its first reset on, with a power cut at its flash operations. Returns the distinct outcomes. */
async function outcomesOfCuts(bench: Bench, begin: () => Promise<unknown>): Promise<readonly string[]> {
  const { product } = bench;
  product.set("hold", 1);
  await begin();
  await bench.until("the reset", () => bench.isHalted());
  await bench.board.powerCut();
  product.set("hold", 0);
  const flash = product.flash();
  const outcomeWith = async (cutAt: number): Promise<string> => {
    await bench.bootFrom(flash, cutAt);
    let outcome = await bench.outcome(bench.settled());
    // The cut may come after the board has said that it is done.
    if (cutAt !== 0) await bench.bootFrom(product.flash());
    if (cutAt !== 0) outcome = await bench.outcome(bench.settled());
    return `${bench.rig.of("updateStatus").at(-1)?.running}: ${outcome}`;
  };
  const outcomes = new Set([await outcomeWith(0)]);
  const operations = product.get("operations");
  const stride = IS_RELEASE ? 1 : Math.ceil(operations / 4);
  for (let cutAt = operations; cutAt > 0; cutAt -= stride) outcomes.add(await outcomeWith(cutAt));
  product.set("cutAt", 0);
  return [...outcomes];
}

test.for(MODES)(
  "a power cut leaves the record true to the firmware that runs, with swap using %s",
  SLOW,
  async (mode) => {
    await using bench = await Bench.open(mode);
    const update = await firmwareOf("3.2.0", 1, { mode });
    expect(await outcomesOfCuts(bench, () => bench.send(update))).toEqual(["1: 3.2.0"]);

    // A cut while the former firmware is moved in its slot destroys it, and the new one stays.
    const allowed = [
      "0: 3.1.0 UPDATE_TAKEN_BACK",
      ...(mode === "offset" ? ["1: 3.2.0 UPDATE_TAKEN_BACK"] : []),
    ];
    const outcomes = await outcomesOfCuts(bench, () => bench.takeBack(1));
    expect(outcomes[0]).toBe(allowed[0]);
    expect(allowed).toEqual(expect.arrayContaining([...outcomes]));
  },
);
