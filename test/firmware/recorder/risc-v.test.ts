// @module-tag hunt
// @needs cmake qemu-riscv riscv-gcc
/** A random app runs as our compiler's RISC-V code in QEMU, and its recording replays exactly. */
import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { type RecorderFacts, recorderFactsOf } from "../../../boards/toolchain/recorder/facts.ts";
import { replayRecording } from "../../../host/develop/replay/outcome.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { RECORDER_AT, recordingFile } from "../../../protocols/recording.ts";
import { createAppFolder } from "../../support/boards/app-folder.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { FLASH_AT, RAM_AT } from "../../support/boards/component-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { hostedTarget } from "../../support/component/hosted.ts";
import { seedsByTier } from "../../support/tier.ts";
import { writeRecordedApp } from "../../support/typescript/random-recorded-apps.ts";

const STATUS_AT = 128;
const STATUS_BYTES = 24;

/** This port has no flash for data, so the test does what the system would, and makes the header from the recorder's status. */
function recordingIn(ram: Buffer, { build, memoryEnd }: RecorderFacts): Uint8Array {
  let status = -1;
  do status = ram.indexOf("TREC", status + 1);
  while (status >= 0 && ram.readUInt32LE(status + 8) !== build);
  const arena = ram.subarray(status - STATUS_AT);
  const recording = Buffer.from(arena.subarray(memoryEnd, arena.readUInt32LE(RECORDER_AT.cursor)));
  arena.copy(recording, 0, STATUS_AT, STATUS_AT + STATUS_BYTES);
  recording.writeUInt32LE(recording.length, 4);
  return recordingFile(recording);
}

test.each(seedsByTier({ short: 1, hunt: 6 }))("the app from seed %i", { timeout: 600_000 }, async (seed) => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(createAppFolder(`recorded for RISC-V ${seed}`), (one) =>
    rmSync(one, { recursive: true }),
  );
  const path = writeRecordedApp(folder, seed, { hasWires: false });
  const app = await builtApp(path);
  const random = seededRandom(seed);
  const series = [Array.from({ length: 100 }, () => random.u32() >>> 16)];
  const board = stack.adopt(await hostedTarget("rv32imc", { app: path, series }), (one) => one.close());
  const rig = new StreamRig(board);
  await board.powerOn();
  await rig.open();
  for (let round = 0; round < 30; round += 1) {
    await rig.run(5000);
    await rig.command("feed", { grams: random.u32() % 100, why: `meal ${round}` });
    await rig.run(100);
    const file = recordingIn(
      await board.readPausedMemory(RAM_AT, FLASH_AT - RAM_AT),
      recorderFactsOf(app.wasm) as RecorderFacts,
    );
    const { doubt, replay } = await replayRecording(file, app);
    expect(doubt).toBeUndefined();
    if (replay.checkedSnapshots > 0 && replay.callbacks[0]?.name !== "start") return;
  }
  expect.unreachable("The recorder has taken no two snapshots.");
});
