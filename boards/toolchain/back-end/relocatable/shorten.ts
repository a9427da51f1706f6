/**
 * Makes relocatable code smaller and slower, by storing what it repeats only once.
 *
 * A function that has saved its return address may call a subroutine anywhere. Such a call changes neither
 * the flags nor the stack, so instructions do the same in a subroutine as in their place.
 */
import type { Label } from "../ir.ts";
import { chooseRepeats, type Token } from "../repeats.ts";
import type { Subroutines, Surroundings } from "./back-end.ts";
import type { Item } from "./link.ts";
import { bytesOf, fixed, isMark, labelOf, OUT_OF_BOUNDS, type Piece, pieceKeys, targetOf } from "./pieces.ts";

/** A jump of two bytes reaches a little further than this on both processors. */
const SHORT_JUMP_BYTES = 1900;
/** Sharing makes further sequences equal. */
const ROUNDS = 2;
const ENDING_PIECES_MAX = 30;

export function shorten(
  functions: readonly (readonly Piece[])[],
  how: Subroutines,
  around: Surroundings,
): Item[] {
  const handler = around.stub("out of bounds", () => how.outOfBounds(around));
  let program = functions.flat();
  for (let round = 0; round < ROUNDS; round += 1) program = withSubroutines(program, how, 4);
  if (how.shortCallBytes !== undefined)
    for (let round = 0; round < ROUNDS; round += 1)
      program = partsOf(program, 2 * how.shortCallBytes).flatMap((part) => withSubroutines(part, how, 2));
  for (let round = 0; round < ROUNDS; round += 1) program = withoutIdleJumps(withSharedEndings(program, how));
  return withNearHandlers(program, how, handler);
}

/** Cuts the program into parts of about the same size, at places that nothing runs across. */
function partsOf(program: readonly Piece[], bytesMax: number): Piece[][] {
  const distance = distancesIn(program);
  const total = distance(0, program.length);
  const partBytes = total / Math.ceil(total / bytesMax);
  const parts: Piece[][] = [[]];
  for (const [index, piece] of program.entries()) {
    parts.at(-1)?.push(piece);
    if (piece.isFinal && distance(0, index) > parts.length * partBytes) parts.push([]);
  }
  return parts;
}

/** Each subroutine lies behind a function amid its callers, where short calls may reach it. */
function withSubroutines(program: readonly Piece[], how: Subroutines, callBytes: number): Piece[] {
  const placed = program.map((piece) => [piece]);
  const behind = program.map((): Piece[] => []);
  const gaps = [...program.keys()].filter((index) => program[index]?.endsFunction);
  const lastGap = program.findLastIndex(({ isFinal }) => isFinal);
  for (const { starts, length } of chooseRepeats(tokensOf(program, callBytes), {
    callBytes,
    returnBytes: 2,
  })) {
    const first = starts[0] as number;
    const body = program.slice(first, first + length).map((piece) => ({ ...piece, isMovable: false }));
    const { asEnding, isFinal = false } = body.at(-1) as Piece;
    for (const start of starts) {
      // A call keeps its line for the report of a trap.
      const sites = (program[start + length - 1] as Piece).items.filter(isMark);
      placed.fill([], start, start + length);
      const items = [isFinal ? how.jump(body) : how.call(body), ...sites];
      placed[start] = [{ items, isMovable: true, asEnding: [how.jump(body)], isFinal }];
    }
    const middle = (first + (starts.at(-1) as number)) / 2;
    const gap = gaps.reduce((a, b) => (Math.abs(a - middle) < Math.abs(b - middle) ? a : b), lastGap);
    behind[gap]?.push(fixed({ label: body }), ...(asEnding ? body.slice(0, -1) : body), {
      ...fixed(...(asEnding ?? [how.returnFromCall])),
      isFinal: true,
    });
  }
  return placed.flatMap((pieces, index) => [...pieces, ...(behind[index] as Piece[])]);
}

/** Drops each jump to the place just behind it. */
function withoutIdleJumps(program: readonly Piece[]): Piece[] {
  return program.filter(({ items, isFinal }, index) => {
    const to = isFinal && items.length === 1 ? targetOf(items[0] as Item) : undefined;
    for (let at = index + 1; to !== undefined && at < program.length; at += 1)
      for (const item of (program[at] as Piece).items) {
        if (!isMark(item)) return true;
        if (labelOf(item) === to) return false;
      }
    return true;
  });
}

/** Pieces that end with a return or a jump become a jump to the same ones further up. */
function withSharedEndings(program: readonly Piece[], how: Subroutines): Piece[] {
  const keyOf = pieceKeys();
  const distance = distancesIn(program);
  const placed = program.map((piece) => [piece]);
  /** This has the index of each ending's latest copy. */
  const copies = new Map<string, number>();
  for (const [end, { isFinal }] of program.entries()) {
    if (!isFinal) continue;
    const endings: { key: string; start: number; copy: number | undefined }[] = [];
    for (let start = end, key = ""; start > end - ENDING_PIECES_MAX; start -= 1) {
      const piece = program[start] as Piece;
      if (piece.items.some((item) => isMark(item) && "label" in item) || (piece.isFinal && start < end))
        break;
      // A call keeps its line for the report of a trap.
      key += `${keyOf(piece)}${JSON.stringify(piece.items.filter(isMark))}`;
      endings.push({ key, start, copy: copies.get(key) });
    }
    const found = endings.findLast(
      ({ start, copy }) =>
        copy !== undefined && distance(start, end + 1) > (distance(copy, start) < SHORT_JUMP_BYTES ? 2 : 4),
    );
    for (const { key, start } of endings) if (start < (found?.start ?? Infinity)) copies.set(key, start);
    if (found?.copy === undefined) continue;
    placed[found.copy]?.unshift(fixed({ label: found }));
    placed.fill([], found.start, end);
    placed[end] = [{ ...fixed(how.jump(found)), isFinal }];
  }
  return placed.flat();
}

function tokensOf(program: readonly Piece[], callBytes: number): Token[] {
  const near = new Set(callBytes === 2 ? program.flatMap(({ items }) => items.map(labelOf)) : []);
  const keyOf = pieceKeys();
  return program.map((piece) => ({
    key: piece.isMovable ? keyOf(piece) : undefined,
    bytes: bytesOf(piece, near),
    isLast: piece.asEnding !== undefined,
  }));
}

/** Puts jumps to the handler between the code, so that most checks reach one with their shortest branch. */
function withNearHandlers(program: readonly Piece[], how: Subroutines, handler: Label): Item[] {
  const distance = distancesIn(program);
  /** The latest jump lies behind the piece with this index. It is its own label. */
  let near: { readonly index: number } | undefined;
  const handlerFor = (check: number): Label => {
    if (near !== undefined && distance(near.index + 1, check) < how.nearBytes) return near;
    near = undefined;
    for (let index = check; distance(check, index + 1) < how.nearBytes; index += 1)
      if (program[index]?.isFinal) near = { index };
    return near ?? handler;
  };
  return program.flatMap(({ items }, index) => [
    ...items.map((item) =>
      typeof item !== "number" && targetOf(item) === OUT_OF_BOUNDS
        ? { ...item, to: handlerFor(index) }
        : item,
    ),
    ...(near?.index === index ? [{ label: near }, how.jump(handler)] : []),
  ]);
}

/** Returns a function that gives the bytes between two indexes. */
function distancesIn(program: readonly Piece[]): (from: number, to: number) => number {
  const offsets = [0];
  for (const piece of program) offsets.push((offsets.at(-1) as number) + bytesOf(piece));
  return (from, to) => (offsets[to] as number) - (offsets[from] as number);
}
