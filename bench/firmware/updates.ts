/** The bytes that go to a board for an update, beside the patches of `zstd --patch-from` and bsdiff. */
import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { prebuiltPath } from "../../boards/package-files.ts";
import { readRelease } from "../../boards/toolchain/release/file.ts";
import { newKeyPem, signingKey } from "../../boards/toolchain/release/keys.ts";
import { prepareUpdate } from "../../boards/toolchain/release/prepare.ts";
import { packedChunks } from "../../protocols/difference/chunks.ts";
import { packedFor, partsOf } from "../../protocols/difference/packing.ts";
import type { Packing, PreparedUpdate } from "../../protocols/manifest.ts";
import { encodeMessage } from "../../protocols/message.ts";
import { UPDATE_ACTIONS } from "../../protocols/table.ts";
import { RELEASED_COMMITS } from "../../test/released/versions.ts";
import { ROOT } from "../support/child.ts";
import { type BenchRow, benchRow, goalRow } from "../support/rows.ts";
import { CHANGES, releaseOfExample } from "./update-changes.ts";

const PROCESSORS = { Thumb: "pico", "RISC-V": "rv32imc" };
const GOAL_BYTES: Readonly<Record<string, number>> = { "a constant": 600, "an added line": 2048 };
const BASE_FACTS = "pico-updatable-extended.json";

export async function updatesSuite(): Promise<BenchRow[]> {
  const options = { key: signingKey(newKeyPem()), boards: Object.values(PROCESSORS) };
  const rows: BenchRow[] = [];
  for (const [app, edits] of Object.entries(CHANGES)) {
    const first = await updatesOf(await releaseOfExample(app, options));
    for (const [processor, update] of first) rows.push(...firstTransferRows(`${app}, ${processor}`, update));
    for (const [change, edit] of Object.entries(edits))
      for (const [processor, update] of await updatesOf(await releaseOfExample(app, { ...options, edit })))
        rows.push(
          ...changeRows(`${app}, ${processor}`, change, first.get(processor) as PreparedUpdate, update),
        );
  }
  return [...rows, ramRow()];
}

async function updatesOf(file: Uint8Array): Promise<Map<string, PreparedUpdate>> {
  const updates = new Map<string, PreparedUpdate>();
  const { boards } = readRelease(file);
  for (const [processor, board] of Object.entries(PROCESSORS))
    updates.set(processor, await prepareUpdate(file, boards.find((one) => one.startsWith(board)) as string));
  return updates;
}

/** The board has the base, and an app that the gateway does not know. */
function firstTransferRows(subject: string, update: PreparedUpdate): BenchRow[] {
  const { baseBytes, baseCrc, appBytes } = partsOf(update);
  const packed = packedFor(update, { baseCrc, appCrc: 0 }, []);
  const claim = `${subject}: a first transfer`;
  const zstd = execFileSync("zstd", ["-19", "-c"], { input: update.image.subarray(baseBytes) }).length;
  return [
    goalRow(`${claim}, all messages`, "bytes", messageBytes(packed), Math.round(appBytes / 2)),
    peerRow(claim, packed, "zstd", zstd),
  ];
}

function changeRows(
  subject: string,
  change: string,
  before: PreparedUpdate,
  after: PreparedUpdate,
): BenchRow[] {
  using folder = mkdtempDisposableSync(join(tmpdir(), "tardigrade-bench-"));
  const run = (program: string, ...args: string[]): number => {
    execFileSync(program, args, { cwd: folder.path, stdio: "ignore" });
    return statSync(join(folder.path, program)).size;
  };
  writeFileSync(join(folder.path, "before"), before.image);
  writeFileSync(join(folder.path, "after"), after.image);
  const packed = packedFor(after, partsOf(before), [before]);
  const claim = `${subject}: ${change}`;
  return [
    goalRow(`${claim}, all messages`, "bytes", messageBytes(packed), GOAL_BYTES[change] as number),
    peerRow(claim, packed, "zstd", run("zstd", "-19", "--patch-from", "before", "after", "-o", "zstd")),
    peerRow(claim, packed, "bsdiff", run("bsdiff", "before", "after", "bsdiff")),
  ];
}

function peerRow(claim: string, { packing }: PreparedUpdate, name: string, value: number): BenchRow {
  const version = name === "zstd" ? execFileSync("zstd", ["-qV"], { encoding: "utf8" }).trim() : "";
  return benchRow({
    claim: `${claim}, beside ${name}`,
    unit: "bytes",
    better: "less",
    ours: (packing as Packing).bytes,
    peer: { name, version, value },
    checksum: "",
    note: "",
  });
}

/** Counts the offer with its signed manifest, and each chunk with its fields. */
function messageBytes(update: PreparedUpdate): number {
  const { image, manifest, sequence, packing } = update;
  const sizeOf = (action: (typeof UPDATE_ACTIONS)[number], fields: { bytes: Uint8Array; offset?: number }) =>
    encodeMessage({
      kind: "update",
      request: 2 ** 31,
      action: UPDATE_ACTIONS.indexOf(action),
      sequence,
      ...fields,
    }).length;
  let offset = partsOf(update).baseBytes;
  let total = sizeOf("offer", { bytes: manifest });
  for (const { bytes, end } of packedChunks(image, (packing as Packing).copies, offset)) {
    total += sizeOf("packed", { offset, bytes });
    offset = end;
  }
  return total;
}

function ramRow(): BenchRow {
  const path = `${RELEASED_COMMITS["0.7.0"]}:firmware/prebuilt/${BASE_FACTS}`;
  const before = JSON.parse(execFileSync("git", ["show", path], { cwd: ROOT, encoding: "utf8" }));
  const now = JSON.parse(readFileSync(prebuiltPath(BASE_FACTS), "utf8"));
  return goalRow(
    "RAM of a Pico's base, above one that cannot unpack",
    "bytes",
    now.ramBytes - before.ramBytes,
    1024,
    {
      note: "that is the base of 0.7.0, so all other changes since then count too",
    },
  );
}
