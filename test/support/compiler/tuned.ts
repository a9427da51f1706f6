/** Makes any module ask for the compiler's tuning, as an app in TypeScript does. */
import { decode } from "../../../boards/toolchain/back-end/decode.ts";
import {
  encodeUnused,
  SHORT_CODE_SECTION,
  type Unused,
} from "../../../boards/toolchain/back-end/short/request.ts";
import { MAY_GROW, TUNING_SECTION } from "../../../boards/toolchain/back-end/tuning/hints.ts";
import { customSection } from "../../../boards/toolchain/wasm/edit.ts";
import { wasmOf } from "./wat.ts";

export function tuned(wasm: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  const hints = Uint8Array.from(decode(wasm).functions, () => MAY_GROW);
  return new Uint8Array(Buffer.concat([wasm, customSection(TUNING_SECTION, hints)]));
}

/** Also marks every third arm of a branch as rare. */
export function tunedWithRareArms(wat: string): Uint8Array<ArrayBuffer> {
  let arms = 0;
  const mark = "(i32.store8 (i32.const 0) (i32.const 0))";
  return tuned(wasmOf(wat.replace(/\((then|else) /g, (arm) => (arms++ % 3 === 0 ? arm + mark : arm))));
}

/** Makes a module ask for short code, as an app in its smallest form does. */
export function shortened(
  wasm: Uint8Array<ArrayBuffer>,
  unused: Unused = { from: 0, to: 0, lastBytes: 0 },
): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.concat([wasm, customSection(SHORT_CODE_SECTION, encodeUnused(unused))]));
}
