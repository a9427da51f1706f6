/** Compiles an app for a slot in another program's flash. firmware/component/image/relocatable.h reads it. */

import { trapChain } from "../back-end/call-chain.ts";
import { PROCESSORS, type Processor } from "../back-end/processors.ts";
import { compileRelocatable } from "../back-end/relocatable/compile.ts";
import { buildOwn } from "../build.ts";
import type { TrapPlaces } from "../debug/trap-text.ts";
import { type Compilable, imageHeader } from "../image/image.ts";
import { abiEntries } from "../slot/module.ts";
import { ENTRIES } from "../slot/slot-code.ts";
import { locator } from "../wasm/source-map.ts";

const MAGIC = 0x5244_5254;
const ABI = 1;
/** A trap says where it was in 16 bits, which count halfwords. */
const LOCATED_BYTES_MAX = 2 ** 17;

export interface RelocatableImage extends TrapPlaces {
  readonly bytes: Uint8Array;
}

export async function relocatableImage(processor: Processor, app: Compilable): Promise<RelocatableImage> {
  const { id, backEnd } = PROCESSORS[processor];
  const { wasm, arenaBytes, names } = app;
  const code = compileRelocatable(backEnd, {
    wasm,
    arenaBytes,
    names,
    runtime: (await buildOwn("runtime")).wasm,
    imports: abiEntries().map(({ name }) => name),
    locate: locator(app),
  });
  const { bytes, constantBytes, ramBytes, importCount, exports } = code;
  const entries = ENTRIES.map((name) => exports.get(name) as number);
  const header = imageHeader(
    [MAGIC, ABI, id, importCount, constantBytes, ramBytes, arenaBytes, ...entries],
    app,
  );
  const halvesOf = (detail: number) =>
    bytes.length - constantBytes < LOCATED_BYTES_MAX ? [detail & 0xffff, detail >>> 16] : [];
  return {
    bytes: Buffer.concat([header, bytes]),
    framesOf: (detail, callers = []) => {
      const [check, caller] = halvesOf(detail).map((half) => 2 * half);
      return trapChain(code, check, [caller ?? [], callers.map((half) => 2 * half)].flat());
    },
  };
}
