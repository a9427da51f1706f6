/**
 * Turns the addresses of a crash into frames of the source. It needs only a table and no compiler, so a release can carry
 * that table for each of its images.
 */
import type { Site } from "../back-end/ir.ts";
import { locator, type SourceFrame } from "../wasm/source-map.ts";
import { type CodeMap, hangChain, trapChain } from "./call-chain.ts";

/** Knows where in the source the traps of one build are. A native board's AppImage is one. */
export interface TrapPlaces {
  /** Takes the detail of an APP_TRAP, or 0 for a hang, and the callers of its crash note. Returns the frames innermost first. */
  readonly framesOf: (detail: number, callers?: readonly number[]) => readonly SourceFrame[];
}

export type FrameTable = SlotTable | HostedTable | VirtualTable | { readonly kind: "none" };

/** One of our own boards reports parts of absolute addresses (back-end/thumb/trap-word.ts). */
export interface SlotTable extends CodeMap {
  readonly kind: "slot";
  readonly slotAddress: number;
  readonly isLarge: boolean;
}

/** An app in another program's slot reports halfwords from the start of its code. */
export interface HostedTable extends CodeMap {
  readonly kind: "hosted";
  readonly codeBytes: number;
}

/** A virtual board reports offsets of instructions in the app's WebAssembly. */
export interface VirtualTable {
  readonly kind: "virtual";
  readonly starts: readonly (readonly [offset: number, functionIndex: number])[];
}

/** A hosted trap says where it was in 16 bits, which count halfwords. */
const LOCATED_BYTES_MAX = 2 ** 17;

export function placesIn(table: FrameTable, app: Parameters<typeof locator>[0]): TrapPlaces {
  switch (table.kind) {
    case "slot":
      return { framesOf: (detail, callers = []) => slotFrames(table, detail, callers) };
    case "hosted":
      return { framesOf: (detail, callers = []) => hostedFrames(table, detail, callers) };
    case "virtual": {
      const locate = locator(app);
      return {
        framesOf: (detail, callers = []) =>
          (callers.length > 0 ? callers : [detail % 2 ** 32]).flatMap((at) => {
            const found = table.starts.findLast(([offset]) => offset <= at);
            return found === undefined ? [] : locate(found[1], at);
          }),
      };
    }
    case "none":
      return { framesOf: () => [] };
  }
}

function slotFrames(table: SlotTable, detail: number, callers: readonly number[]): Site {
  const words = callers.map((halfwords) => table.slotAddress + 2 * halfwords);
  if (detail === 0) return hangChain(table, words);
  const [check, caller] = trapAddresses(table.sites, detail, table.isLarge);
  return trapChain(table, check, [caller ?? [], words].flat());
}

function hostedFrames(table: HostedTable, detail: number, callers: readonly number[]): Site {
  const halves = table.codeBytes < LOCATED_BYTES_MAX ? [detail & 0xffff, detail >>> 16] : [];
  const [check, caller] = halves.map((half) => 2 * half);
  return trapChain(table, check, [caller ?? [], callers.map((half) => 2 * half)].flat());
}

/** Returns the addresses of the check and of its caller. One whose bits fit several places is undefined. */
function trapAddresses(
  sites: ReadonlyMap<number, Site>,
  word: number,
  isLarge: boolean,
): readonly [check: number | undefined, caller: number | undefined] {
  const find = (bits: number, mask: number): number | undefined => {
    const [found, other] = [...sites.keys()].filter((address) => ((address ^ bits) & mask) === 0);
    return other === undefined ? found : undefined;
  };
  return [isLarge ? find(word << 1, 0x3fffe) : find(word, 0xfffe), find(word >>> 16, 0xfffe)];
}
