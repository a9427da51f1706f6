/** Encodes a function as pieces, which shorten.ts can compare and move. */
import type { Code, Label } from "../ir.ts";
import type { Encoder } from "./back-end.ts";
import { encodeBlocks } from "./blocks.ts";
import type { Item, Mark } from "./link.ts";

/** These items stay together, because they are one instruction or depend on each other. */
export interface Piece {
  readonly items: readonly Item[];
  /** Whether it may become a part of a subroutine. */
  readonly isMovable: boolean;
  /** A subroutine that ends with this call or return has these items in its place. */
  readonly asEnding?: readonly Item[];
  /** Nothing runs on behind this piece. */
  readonly isFinal?: boolean;
  readonly endsFunction?: boolean;
}

/** All bounds checks branch here, so a failed one is reported without its line. */
export const OUT_OF_BOUNDS: Label = {};

export function fixed(...items: readonly Item[]): Piece {
  return { items, isMovable: false };
}

/** Encodes a function, apart from its prologue. */
export function encodePieces(code: Code, encoder: Encoder): Piece[] {
  const isMovable = encoder.savesReturnAddress;
  const jump = (to: Label): Piece => ({ ...fixed(encoder.jump(to)), isFinal: true });
  let exit: Label | undefined;
  const parts = encodeBlocks<Piece | Mark>(
    code,
    {
      epilogue: () => {
        const items = encoder.epilogue();
        if (exit !== undefined && items.length > 1) return [jump(exit)];
        exit = {};
        return [{ label: exit }, { items, isMovable: true, asEnding: items, isFinal: true }];
      },
      jump,
      trap: (kind) => ({ ...fixed(encoder.trap(kind)), isFinal: true }),
      straight: (one) => {
        const items = encoder.straight(one);
        if (one.op === "call") return [{ items, isMovable, asEnding: encoder.tailCall(one) }];
        return items.length === 0 ? [] : [{ items, isMovable: isMovable && !items.some(isMark) }];
      },
      branchIf: (test, to) => {
        const items = encoder.branchIf(test, to);
        const comparison = items.splice(
          0,
          items.findIndex((item) => typeof item !== "number"),
        );
        const branch = { items, isMovable: isMovable && to === OUT_OF_BOUNDS && items.length === 1 };
        return comparison.length === 0 ? [branch] : [{ items: comparison, isMovable }, branch];
      },
    },
    OUT_OF_BOUNDS,
  );
  const targets = new Set(parts.flatMap((part) => ("items" in part ? part.items.map(targetOf) : [])));
  const pieces: Piece[] = [];
  for (const part of parts) {
    if ("items" in part) pieces.push(part);
    else if ("site" in part) {
      const trap = pieces.pop() as Piece;
      pieces.push({ ...trap, items: [...trap.items, part] });
    } else if (targets.has(part.label)) pieces.push(fixed(part));
  }
  return pieces;
}

/** Returns a function that gives equal keys to pieces with the same instructions. */
export function pieceKeys(): (piece: Piece) => string {
  const ids = new Map<Label, number>();
  const keyOf = (item: Item): string => {
    if (typeof item === "number") return `${item}`;
    if (isMark(item)) return "";
    if (!ids.has(item.to)) ids.set(item.to, ids.size);
    return `${item.forms.at(-1)?.encode(0)} to ${ids.get(item.to)}`;
  };
  return ({ items }) => items.map(keyOf).join(";");
}

/** This is an estimate, because only the linker knows which form a reference needs. */
export function bytesOf({ items, asEnding }: Piece, near?: ReadonlySet<Label | undefined>): number {
  let bytes = 0;
  for (const item of items) {
    if (typeof item === "number") bytes += 2;
    else if ("to" in item) bytes += item.forms.at(asEnding && !near?.has(item.to) ? -1 : 0)?.bytes ?? 0;
  }
  return bytes;
}

export function isMark(item: Item): item is Mark {
  return typeof item !== "number" && !("to" in item);
}

export function targetOf(item: Item): Label | undefined {
  return typeof item === "number" || isMark(item) ? undefined : item.to;
}

export function labelOf(item: Item): Label | undefined {
  return isMark(item) && "label" in item ? item.label : undefined;
}
