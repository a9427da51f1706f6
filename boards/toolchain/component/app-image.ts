/** Compiles an app for a slot in another program's flash. firmware/component/image/relocatable.h reads it. */

import { PROCESSORS, type Processor } from "../back-end/processors.ts";
import { compileRelocatable } from "../back-end/relocatable/compile.ts";
import { buildOwn } from "../build.ts";
import { type Compilable, imageHeader } from "../image/image.ts";
import { abiEntries } from "../slot/module.ts";
import { ENTRIES } from "../slot/slot-code.ts";
import { locator, type SourceFrame } from "../wasm/source-map.ts";

const MAGIC = 0x5244_5254;
const ABI = 1;
/** A trap says where it was in 16 bits, which count halfwords. */
const LOCATED_BYTES_MAX = 2 ** 17;

export interface RelocatableImage {
  readonly bytes: Uint8Array;
  /** Takes the detail of an APP_TRAP, and returns the frames innermost first. */
  readonly framesOf: (detail: number) => readonly SourceFrame[];
}

export async function relocatableImage(processor: Processor, app: Compilable): Promise<RelocatableImage> {
  const { id, backEnd } = PROCESSORS[processor];
  const { wasm, arenaBytes, names } = app;
  const { bytes, constantBytes, ramBytes, importCount, exports, sites } = compileRelocatable(backEnd, {
    wasm,
    arenaBytes,
    names,
    runtime: (await buildOwn("runtime")).wasm,
    imports: abiEntries().map(({ name }) => name),
    locate: locator(app),
  });
  const entries = ENTRIES.map((name) => exports.get(name) as number);
  const header = imageHeader(
    [MAGIC, ABI, id, importCount, constantBytes, ramBytes, arenaBytes, ...entries],
    app,
  );
  const halvesOf = (detail: number) =>
    bytes.length - constantBytes < LOCATED_BYTES_MAX ? [detail & 0xffff, detail >>> 16] : [];
  return {
    bytes: Buffer.concat([header, bytes]),
    framesOf: (detail) => halvesOf(detail).flatMap((half) => sites.get(2 * half) ?? []),
  };
}
