/**
 * An app may set the largest heap that one version had room for, and a later version may need a little more
 * memory beside it. Such an app still builds, with the heap that fits.
 */

import { boardNamed } from "../../definitions/definition.ts";
import { inLayout, type LayoutName } from "../../definitions/layouts.ts";
import { decode } from "../back-end/decode.ts";
import { alignUp, Layout } from "../back-end/layout.ts";

/** This is more than the collector's roots and texts take on a small board. */
const CUT_BYTES_MAX = 1024;
const HEAP_BYTES_MIN = 128;

interface Measured {
  readonly board: string;
  readonly layout: LayoutName | undefined;
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly arenaBytes: number;
  readonly heapBytes: number;
}

/** Returns the size that fits if the heap is a little too large for the board, and otherwise undefined. */
export function smallerHeap({ board, layout, wasm, arenaBytes, heapBytes }: Measured): number | undefined {
  const definition = boardNamed(board);
  if (definition.kind !== "native" || heapBytes === 0) return undefined;
  const { ram } = new Layout(decode(wasm), { flashAddress: 0, ramAddress: 0, arenaBytes });
  const cutBytes = alignUp(ram.bytes - inLayout(definition, layout).ram.app.bytes, 8);
  const isSlight = cutBytes > 0 && cutBytes <= Math.min(CUT_BYTES_MAX, heapBytes - HEAP_BYTES_MIN);
  return isSlight ? heapBytes - cutBytes : undefined;
}
