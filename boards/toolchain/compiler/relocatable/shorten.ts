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
import { bytesOf, fixed, isMark, OUT_OF_BOUNDS, type Piece, pieceKeys, targetOf } from "./pieces.ts";

/** A jump of two bytes reaches a little further than this on both processors. */
const SHORT_JUMP_BYTES = 1900;
const ENDING_PIECES_MAX = 30;

export function shorten(
  functions: readonly (readonly Piece[])[],
  how: Subroutines,
  around: Surroundings,
): Item[] {
  const handler = around.stub("out of bounds", () => how.outOfBounds(around));
  return withNearHandlers(withSharedEndings(withSubroutines(functions, how), how), how, handler);
}

/** Each subroutine lies behind the function in the middle of its callers, where short calls may reach it. */
function withSubroutines(functions: readonly (readonly Piece[])[], how: Subroutines): Piece[] {
  const program = functions.flat();
  let end = -1;
  const ends = functions.flatMap(({ length }) => {
    end += length;
    return new Array<number>(length).fill(end);
  });
  const placed = program.map((piece) => [piece]);
  for (const { starts, length } of chooseRepeats(tokensOf(program), { callBytes: 4, returnBytes: 2 })) {
    const middle = starts[starts.length >> 1] as number;
    const body = program.slice(middle, middle + length);
    const { asEnding, isFinal = false } = body.at(-1) as Piece;
    for (const start of starts) {
      // A call keeps its line for the report of a trap.
      const sites = (program[start + length - 1] as Piece).items.filter(isMark);
      placed.fill([], start, start + length);
      placed[start] = [{ ...fixed(isFinal ? how.jump(body) : how.call(body), ...sites), isFinal }];
    }
    placed[ends[middle] as number]?.push(fixed({ label: body }), ...(asEnding ? body.slice(0, -1) : body), {
      ...fixed(...(asEnding ?? [how.returnFromCall])),
      isFinal: true,
    });
  }
  return placed.flat();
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

function tokensOf(program: readonly Piece[]): Token[] {
  const keyOf = pieceKeys();
  return program.map((piece) => ({
    key: piece.isMovable ? keyOf(piece) : undefined,
    bytes: bytesOf(piece),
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
