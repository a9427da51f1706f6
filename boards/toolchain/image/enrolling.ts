/** Tells a board, in its first boot record, to make a key. What is flashed so is for one board alone. */
import { randomFillSync } from "node:crypto";
import { crc32 } from "../../../protocols/crc.ts";
import { RECORD } from "../../definitions/boot-record.ts";
import type { NativeDefinition } from "../../definitions/definition.ts";
import type { NativeBuild } from "./image.ts";

const FLASHED = 1;

/** `code` is hexadecimal; with `true` the board gets one that no site knows. */
export function enrollingRecord(first: Uint8Array, code: string | true): Uint8Array<ArrayBuffer> {
  const record = randomFillSync(Buffer.from(first), RECORD.secret);
  record.writeUInt32LE(FLASHED, RECORD.standing);
  if (code !== true) record.write(code, RECORD.code, "hex");
  record.writeUInt32LE(crc32(record.subarray(4)));
  return Uint8Array.from(record);
}

export function enrolling<Build extends Pick<NativeBuild, "more">>(
  { flash }: NativeDefinition,
  build: Build,
  code: string | true,
): Build {
  const more = (build.more ?? []).map((part) =>
    flash.metadata.some(({ offset }) => offset === part.offset)
      ? { ...part, bytes: enrollingRecord(part.bytes, code) }
      : part,
  );
  return { ...build, more };
}
