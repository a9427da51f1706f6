/**
 * Makes a program that does not fit its slot smaller and slower, by storing what it repeats only once.
 *
 * Every step relies on the same two facts. A function that has saved lr may overwrite it anywhere. And a
 * branch or a `bl` changes neither the flags nor the stack, so instructions do the same wherever they lie.
 */
import type { Label } from "../ir.ts";
import { chooseRepeats, type Token } from "../repeats.ts";
import * as thumb from "./instructions.ts";
import { bytesMax, type Item, type Linked } from "./link.ts";
import { type Addressing, farJump, type TrapHandler, unlocatedTrap } from "./stubs.ts";
import { isKind, withChoices, withFewerBranches, withHops, withoutRepeatedMoves } from "./tidy.ts";

/** A branch of two bytes very probably reaches across this many items. */
const NEAR_ITEMS = 900;
/** A branch across this many items and their pools never needs a `bl`, which would overwrite lr. */
const GROUP_ITEMS = 60;
/** Sharing endings makes further endings equal. */
const ROUNDS = 3;

/** The instructions of a subroutine, which are also its label. */
type Body = readonly Item[];

interface Encoded {
  readonly frameBytes: number;
  readonly items: readonly Item[];
}

/** All bounds checks share one handler, so a failed one is reported without its line. */
export function shorten(
  functions: readonly Encoded[],
  { link, ...addressing }: Addressing & { readonly link: (items: readonly Item[]) => Linked },
): Linked {
  const outOfBounds = {};
  const itemsOf = (hasFrame: boolean): Item[] =>
    functions.flatMap(({ frameBytes, items }) => (frameBytes > 0 === hasFrame ? items : []));
  const framed = itemsOf(true).flatMap((item): Item | Item[] => {
    const trap = isKind(item, "trap-if") ? item.trap : item;
    if (!isKind(trap, "trap-call") || (trap.to as TrapHandler).kind !== "memory") return item;
    return isKind(item, "trap-if") ? { is: "branch", condition: item.condition, to: outOfBounds } : [];
  });
  const keyOf = itemKeys();
  const bounds = new Set(functions.flatMap(({ items }) => [items[0], items.at(-1)]));
  let merged = withFewerBranches(
    withChoices(withoutRepeatedMoves(withFewerBranches(framed, bounds))),
    bounds,
  );
  for (let round = 0; round < ROUNDS; round += 1)
    merged = withFewerBranches(withSharedEndings(merged, keyOf), bounds);
  const { calls, bodies } = extractSubroutines(merged, keyOf, outOfBounds);
  const program = [
    ...withSubroutines([...itemsOf(false), ...calls], bodies, addressing),
    ...unlocatedTrap(outOfBounds, "memory", addressing),
  ];
  return link(withHops(program, link(program)));
}

/** Returns equal keys for equal instructions, and none for an item that must stay in its place. */
type KeyOf = (item: Item | undefined) => Token["key"];

function itemKeys(): KeyOf {
  const ids = new Map<Label | number, number>();
  const idOf = (label: Label | number): number => ids.get(label) ?? ids.set(label, ids.size).size - 1;
  return (item) => {
    if (typeof item === "number") return (item & 0xff00) === thumb.pushWithLr(0) ? undefined : item;
    if (isKind(item, "choice")) return item.halfwords.join();
    if (isKind(item, "literal")) return `r${item.register} ${idOf(item.value)}`;
    if (isKind(item, "branch")) return `b${item.condition} ${idOf(item.to)}`;
    return isKind(item, "call") ? `call ${idOf(item.to)}` : undefined;
  };
}

/** Instructions that end with a return or a jump become a branch to the same ones further up. */
function withSharedEndings(program: readonly Item[], keyOf: KeyOf): Item[] {
  const kept: Item[] = [];
  const labels = new Map<number, Label>();
  /** The index in `kept` of each ending's latest copy. */
  const endings = new Map<string, number>();
  let runStart = 0;
  for (const item of program) {
    if (isKind(item, "gap") || isKind(item, "trap-call")) {
      const own: [ending: string, at: number][] = [];
      for (let at = kept.length - 1, ending = ""; at >= Math.max(runStart, kept.length - 30); at -= 1) {
        const one = kept[at];
        // A call keeps its line for the report of a trap.
        ending += `${keyOf(one)}${isKind(one, "call") ? JSON.stringify(one.site) : ""};`;
        own.push([ending, at]);
      }
      const found = own.findLast(([ending, at]) => {
        const earlier = endings.get(ending);
        return earlier !== undefined && kept.length - at > (at - earlier < NEAR_ITEMS ? 1 : 4);
      });
      for (const [ending, at] of own) if (found === undefined || at < found[1]) endings.set(ending, at);
      if (found !== undefined) {
        const earlier = endings.get(found[0]) as number;
        const to = labels.get(earlier) ?? {};
        labels.set(earlier, to);
        kept.splice(found[1], kept.length, { is: "branch", to });
      }
    }
    kept.push(item);
    if (keyOf(item) === undefined) runStart = kept.length;
  }
  return kept.flatMap((item, at): Item[] => {
    const label = labels.get(at);
    return label === undefined ? [item] : [{ is: "label", label }, item];
  });
}

/**
 * A repeated sequence becomes a subroutine. If it ends with a call, the subroutine jumps to that function.
 */
function extractSubroutines(
  program: readonly Item[],
  keyOf: KeyOf,
  outOfBounds: Label,
): { calls: Item[]; bodies: Body[] } {
  const tokens = program.map((item): Token => {
    const isMovable = !isKind(item, "branch") || item.to === outOfBounds;
    const isLast = isKind(item, "call");
    // Literals and checks count a part of the word or the jump that they share with their neighbours.
    return {
      key: isMovable ? keyOf(item) : undefined,
      bytes: isKind(item, "literal") || isKind(item, "branch") ? 3 : bytesMax(item),
      isLast,
    };
  });
  const shortened: (Item | undefined)[] = [...program];
  const bodies = chooseRepeats(tokens, { callBytes: 4, returnBytes: 2 }).map(({ starts, length }) => {
    const [first = 0] = starts;
    const body = program.slice(first, first + length);
    for (const start of starts) {
      const last = program[start + length - 1];
      shortened.fill(undefined, start, start + length);
      shortened[start] = { is: "call", to: body, site: isKind(last, "call") ? last.site : [] };
    }
    return body;
  });
  return { calls: shortened.filter((item) => item !== undefined), bodies };
}

/** The subroutines that end in a function of the program lie before it, and the last one runs into it. */
function withSubroutines(program: readonly Item[], bodies: readonly Body[], addressing: Addressing): Item[] {
  const byCallee = Map.groupBy(bodies, (body) => body.find((item) => isKind(item, "call"))?.to);
  const placed = program.flatMap((item) => {
    const group = isKind(item, "label") ? byCallee.get(item.label) : undefined;
    if (group === undefined || !isKind(item, "label")) return item;
    byCallee.delete(item.label);
    const jumpItems = farJump(item.label, addressing).length + 1;
    return [...subroutinesOf(group, item.label, addressing).slice(0, -jumpItems), item];
  });
  return [...placed, ...[...byCallee].flatMap(([callee, group]) => subroutinesOf(group, callee, addressing))];
}

function subroutinesOf(
  bodies: readonly Body[],
  callee: Label | number | undefined,
  addressing: Addressing,
): Item[] {
  const items: Item[] = [];
  let [jump, groupStart] = [{}, 0];
  for (const body of bodies) {
    items.push({ is: "label", label: body }, ...(callee === undefined ? body : body.slice(0, -1)));
    if (callee === undefined) items.push(thumb.bx(thumb.LR));
    else if (body !== bodies.at(-1) && items.length - groupStart < GROUP_ITEMS)
      items.push({ is: "branch", to: jump });
    else {
      items.push({ is: "label", label: jump }, ...farJump(callee, addressing));
      [jump, groupStart] = [{}, items.length];
    }
    items.push({ is: "gap" });
  }
  return items;
}
