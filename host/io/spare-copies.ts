/**
 * Spare copies of the small text files in a data folder, such as access.json. Those files cannot carry a
 * checksum, because people also write them. So a file counts as damaged only if it
 * differs from its copy in a way that no edit would produce.
 *
 *   .NAME.spare   the CRC-32 of the rest u32, the file's time of modification f64, its bytes
 */
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { crc32 } from "../../protocols/crc.ts";
import { replacePrivateFile, replaceWithoutSync } from "./durable-files.ts";
import { removeWhenFreeSync } from "./machine/busy-files.ts";

const HEADER_BYTES = 12;
/** The ending of a damaged file that its copy has replaced. */
export const DAMAGED = ".damaged";
/** The ending of the former contents of a file that was either damaged or edited. */
export const BEFORE = ".before";

const sparePath = (path: string): string => join(dirname(path), `.${basename(path)}.spare`);

export type FileVerdict =
  | { readonly is: "intact" | "uncopied" }
  /** A `suspect` file was written to, and differs in one bit. An edit of a digit can do that too. */
  | { readonly is: "damaged" | "suspect"; readonly spare: Buffer };

export function examineFile(path: string): FileVerdict {
  const modifiedMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs;
  if (modifiedMs === undefined) return { is: "intact" };
  const stored = bytesOf(sparePath(path));
  if (stored.length < HEADER_BYTES || stored.readUInt32LE(0) !== crc32(stored.subarray(4)))
    return { is: "uncopied" };
  const [bytes, spare] = [bytesOf(path), stored.subarray(HEADER_BYTES)];
  // Programs that copy a folder round the times.
  const isUnwritten = Math.abs(stored.readDoubleLE(4) - modifiedMs) < 1;
  if (bytes.equals(spare)) return { is: isUnwritten ? "intact" : "uncopied" };
  // Editors drop or add the last line's end.
  if (`${bytes}`.trimEnd() === `${spare}`.trimEnd()) return { is: "uncopied" };
  const isErased = bytes.every((byte, at) => byte === spare[at] || byte === 0x00 || byte === 0xff);
  if (isErased) return { is: "damaged", spare };
  const flips = bytes.map((byte, at) => byte ^ (spare[at] ?? 0)).filter((bits) => bits !== 0);
  const isOneBit = flips.length === 1 && Number.isInteger(Math.log2(flips[0] as number));
  if (bytes.length !== spare.length || !(isOneBit || isUnwritten)) return { is: "uncopied" };
  return { is: !isUnwritten && isJson(bytes) ? "suspect" : "damaged", spare };
}

/** Restores a damaged file, and renews the copy of any other. The caller holds the file's lock. */
export async function mendFile(path: string): Promise<void> {
  const verdict = examineFile(path);
  if (verdict.is === "intact") return;
  if (verdict.is === "suspect") await replacePrivateFile(path + BEFORE, verdict.spare);
  if (verdict.is === "damaged") {
    await replacePrivateFile(path + DAMAGED, bytesOf(path));
    await replacePrivateFile(path, verdict.spare);
  }
  // Until a person has chosen one of the two versions, neither is copied.
  if (existsSync(path + BEFORE)) removeWhenFreeSync(sparePath(path));
  else writeSpare(path, readFileSync(path));
}

/** The old copy goes first, so that it can never bring back what this change removes, such as a token. */
export async function replaceWithSpare(path: string, bytes: Uint8Array): Promise<void> {
  removeWhenFreeSync(sparePath(path));
  await replacePrivateFile(path, bytes);
  writeSpare(path, bytes);
}

function writeSpare(path: string, bytes: Uint8Array): void {
  const stored = Buffer.concat([Buffer.alloc(HEADER_BYTES), bytes]);
  stored.writeDoubleLE(statSync(path).mtimeMs, 4);
  stored.writeUInt32LE(crc32(stored.subarray(4)), 0);
  try {
    replaceWithoutSync(sparePath(path), stored);
  } catch {
    // A copy that is missing or incomplete is ignored, and the next scan writes it again.
  }
}

/** A file that is missing, or that the disk cannot read, has no bytes. */
function bytesOf(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    if (["ENOENT", "EIO"].includes((error as NodeJS.ErrnoException).code ?? "")) return Buffer.alloc(0);
    throw error;
  }
}

function isJson(bytes: Buffer): boolean {
  try {
    JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
    return true;
  } catch {
    return false;
  }
}
