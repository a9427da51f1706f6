/** What the threads of release-tools.ts run. */

import { detailedTrapText } from "../../../boards/toolchain/debug/trap-text.ts";
import { changesBetween } from "../../../boards/toolchain/inspect/changes.ts";
import { inspect as inspectApp } from "../../../boards/toolchain/inspect/inspect.ts";
import { pictureOf } from "../../../boards/toolchain/inspect/picture.ts";
import { capabilityBits } from "../../../boards/toolchain/manifest.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { summarizeRelease } from "../../../boards/toolchain/release/summary.ts";
import { updatableBoard } from "../../../boards/toolchain/release/targets.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import type { KeptRelease, ReleaseInspection } from "../../model/service/rollouts.ts";

/** All rollouts share one value of the store. */
const CHANGES_MAX = 10;
const CHANGE_BYTES_MAX = 100;

export function read(file: Uint8Array): KeptRelease {
  return summarizeRelease(file);
}

export function isStrict(file: Uint8Array): boolean {
  return readRelease(file).isStrict;
}

export async function changes(files: Readonly<Record<"before" | "after", Uint8Array>>): Promise<string[]> {
  const all = changesBetween(
    await inspectApp(readRelease(files.before).app),
    await inspectApp(readRelease(files.after).app),
  );
  const more = all.length - CHANGES_MAX;
  return [
    ...all.slice(0, CHANGES_MAX).map((change) => Buffer.from(change).toString("utf8", 0, CHANGE_BYTES_MAX)),
    ...(more > 0
      ? [
          `has ${more} more ${more === 1 ? "difference" : "differences"}; run \`tardi inspect\` on both files to see all`,
        ]
      : []),
  ];
}

export async function inspect(file: Uint8Array): Promise<ReleaseInspection> {
  const inspection = await inspectApp(readRelease(file).app);
  const callbacks = inspection.entries.map(({ name, touches, stackBytes, cycles }) => ({
    name,
    touches: touches.map(({ verb, what }) => `${verb} ${what}`),
    ...(stackBytes.most !== null && { stackBytes: stackBytes.most }),
    ...(cycles.most !== null && { cycles: cycles.most }),
  }));
  return { picture: pictureOf(inspection), callbacks, flows: inspection.flows, doubts: inspection.doubts };
}

export function prepare({
  file,
  board,
}: {
  readonly file: Uint8Array;
  readonly board: string;
}): Promise<PreparedUpdate> {
  return prepareUpdate(file, board);
}

export async function trapText(trap: {
  readonly file: Uint8Array;
  readonly board: string;
  readonly detail: number;
}): Promise<string> {
  const { app, parts } = readRelease(trap.file);
  const board = updatableBoard(trap.board);
  const capabilities = capabilityBits(app.manifest.capabilities);
  const places = await board.compile(
    { ...app, capabilities },
    parts.get(trap.board)?.carried ?? new Uint8Array(0),
  );
  return detailedTrapText(places, trap.detail);
}
