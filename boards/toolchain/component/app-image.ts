/** Compiles an app for a slot in another program's flash. firmware/component/image/relocatable.h reads it. */

import type { Processor } from "../back-end/processor-names.ts";
import { PROCESSORS } from "../back-end/processors.ts";
import { compileRelocatable } from "../back-end/relocatable/compile.ts";
import { buildOwn } from "../build.ts";
import { type HostedTable, placesIn, type TrapPlaces } from "../debug/frame-table.ts";
import { type Compilable, imageHeader } from "../image/image.ts";
import { abiEntries } from "../slot/module.ts";
import { ENTRIES } from "../slot/slot-code.ts";
import { locator } from "../wasm/source-map.ts";

const MAGIC = 0x5244_5254;
const ABI = 1;

export interface RelocatableImage extends TrapPlaces {
  readonly bytes: Uint8Array;
  readonly frames: HostedTable;
}

export async function relocatableImage(processor: Processor, app: Compilable): Promise<RelocatableImage> {
  const { id, backEnd } = PROCESSORS[processor];
  const { wasm, arenaBytes, names } = app;
  const code = compileRelocatable(backEnd, {
    wasm,
    arenaBytes,
    names,
    checksTime: true,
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
  const { sites, functions } = code;
  const frames: HostedTable = { kind: "hosted", codeBytes: bytes.length - constantBytes, sites, functions };
  return { bytes: Buffer.concat([header, bytes]), frames, ...placesIn(frames, app) };
}
