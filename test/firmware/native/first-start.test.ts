// @module-tag slow
/**
 * The first start of a new Pico: its UF2 as the boot ROM takes it, whatever becomes of blocks on the way, and
 * the restart behind it.
 */
import { expect, test } from "vitest";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { flashOf, uf2Of } from "../../../boards/toolchain/image/uf2.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { RESET_REASONS } from "../../../protocols/table.ts";
import { BLOCK_BYTES, BootDrive } from "../../support/boards/boot-drive.ts";
import { nativeBuild, PICO, picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { byTier, IS_HUNT, seedsByTier } from "../../support/tier.ts";

const GREENHOUSE = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";
const START_MS = 700;

async function blocks(): Promise<readonly Uint8Array[]> {
  const file = uf2Of(PICO, await nativeBuild(GREENHOUSE));
  return Array.from({ length: file.length / BLOCK_BYTES }, (_, at) =>
    file.subarray(at * BLOCK_BYTES, (at + 1) * BLOCK_BYTES),
  );
}

test("blocks may come in any order and more than once; the last one missing restarts the chip", async () => {
  const all = await blocks();
  const wanted = flashOf(PICO, await nativeBuild(GREENHOUSE));
  for (const seed of seedsByTier({ short: 3, hunt: 50 })) {
    const random = seededRandom(seed);
    const order = [...all.keys(), ...all.keys()].map((at) => [random.u32(), at] as const);
    const flash = new Uint8Array(PICO.flash.bytes).fill(0xff);
    // What was there before, in the sectors that the file has.
    for (const { offset, bytes } of Object.values(await nativeBuild(GREENHOUSE)))
      flash.fill(0x5a, offset, offset + Math.ceil(bytes.length / 4096) * 4096);
    const drive = new BootDrive(flash);
    const missing = new Set(all.keys());
    for (const [, at] of order.sort(([a], [b]) => a - b)) {
      const isLast = missing.delete(at) && missing.size === 0;
      expect(drive.write(all[at] as Uint8Array)).toBe(isLast);
    }
    expect(Buffer.compare(flash, wanted), `seed ${seed}`).toBe(0);
  }
});

/** What the next power-on makes of a flash: state of the board, and its console. */
function powerOn(flash: Uint8Array): string {
  let console = "";
  const board = new PicoBoard({
    flash,
    onUart: (uart, bytes) => {
      if (uart === 1) console += Buffer.from(bytes).toString("latin1");
    },
  });
  board.powerOn();
  board.advance(START_MS * 1000);
  return `${board.state} ${console}`.trim();
}

test("a copy that lost a block restarts nothing, and after a power cut the board is back in its boot loader", async () => {
  const all = await blocks();
  const { base, app } = await nativeBuild(GREENHOUSE);
  const pages = Math.ceil(base.bytes.length / 256);
  const appAt = all.length - Math.ceil(app.bytes.length / 4096) * 16;
  for (let lost = 0; lost < all.length; lost += byTier({ short: 37, hunt: 1 })) {
    const flash = new Uint8Array(PICO.flash.bytes).fill(0xff);
    const drive = new BootDrive(flash);
    for (const [at, block] of all.entries()) if (at !== lost) expect(drive.write(block)).toBe(false);
    const state = powerOn(flash);
    // An incomplete base does not run; a base without its app says so. Blocks that only fill a sector are not
    // missed.
    if (lost < pages) expect([lost, state]).toEqual([lost, "usb-boot"]);
    else if (lost < appAt) expect([lost, state]).toEqual([lost, "running"]);
    else expect([lost, state]).toEqual([lost, expect.stringMatching(/^running( no app: .*)?$/)]);
  }
}, 600_000);

test("a copy that is cut off over earlier firmware leaves no mixture that runs", async () => {
  const all = await blocks();
  const { base } = await nativeBuild(GREENHOUSE);
  for (const cut of IS_HUNT ? [...all.keys()].slice(1, 112) : [1, 50, 111]) {
    const flash = new Uint8Array(PICO.flash.bytes).fill(0xff);
    flash.set(base.bytes.map((byte) => byte ^ 1));
    const drive = new BootDrive(flash);
    for (const block of all.slice(0, cut)) drive.write(block);
    expect([cut, powerOn(flash)]).toEqual([cut, "usb-boot"]);
  }
}, 600_000);

test("the hello names the chip by the number that flash was made with", async () => {
  const board = await picoTarget({ app: GREENHOUSE });
  const rig = new StreamRig(board);
  await board.powerOn();
  await rig.open();
  expect(rig.hello?.chipId).toBe(board.pico.chipId);
  await board.close();
});

test("the restart by which the boot ROM starts new firmware is no crash", async () => {
  const board = await picoTarget({ app: GREENHOUSE });
  const { pico } = board;
  const flash = pico.flashImage();
  pico.powerOn({ bootsel: true });
  pico.flashWrite(flash);
  pico.reset("watchdog");
  const rig = new StreamRig(board);
  await rig.open();
  expect(rig.hello).toMatchObject({ boot: 1, reason: RESET_REASONS.indexOf("power-on") });
  await rig.run(1500);
  expect(rig.of("error")).toEqual([]);
  await board.close();
});
