/**
 * Pass 7: the items of all functions to bytes. Large constants go into pools, which neighbouring functions
 * share; each branch begins in its shortest form and grows until all reach:
 *
 *                 2 bytes            4 bytes                6 bytes
 *   branch        b (2 KB)           bl
 *   branch if     beq (256 bytes)    bne 1f; b; 1:          bne 1f; bl; 1:
 *   trap if       beq to its call                           bne 1f; bl trap; 1:
 */

import { CONDITIONS, type Condition, type Label, type Site } from "../ir.ts";
import * as thumb from "./instructions.ts";

/** Takes no room unless a `trap-if` reaches it. */
export interface TrapCall {
  readonly is: "trap-call";
  readonly to: Label;
  readonly site: Site;
}
/** A label as a value is a function's address, with the bit that says Thumb. */
type Word = { readonly is: "word"; readonly value: number | Label };

/** A number is a finished halfword. */
export type Item =
  | number
  | TrapCall
  | Word
  /** Finished halfwords that must stay together, because they branch among themselves. */
  | { readonly is: "choice"; readonly halfwords: readonly number[] }
  | { readonly is: "label"; readonly label: Label }
  | { readonly is: "branch"; readonly condition?: Condition; readonly to: Label }
  | { readonly is: "trap-if"; readonly condition: Condition; readonly trap: TrapCall }
  | { readonly is: "call"; readonly to: Label | number; readonly site: Site }
  | { readonly is: "call-register"; readonly register: number; readonly site: Site }
  | { readonly is: "literal"; readonly register: number; readonly value: number | Label; word?: Word }
  /** Nothing runs across a gap, so a pool may lie there. */
  | { readonly is: "gap" | "align" };
type Unfinished = Exclude<Item, number>;

export interface Linked {
  readonly halfwords: readonly number[];
  readonly addressOf: (label: Label) => number;
  /** By return address. */
  readonly sites: ReadonlyMap<number, Site>;
}

const BYTES_MAX = {
  label: 0,
  gap: 0,
  align: 2,
  literal: 2,
  "call-register": 2,
  word: 4,
  call: 4,
  "trap-call": 4,
  branch: 6,
  "trap-if": 6,
};
export const bytesMax = (item: Item): number =>
  typeof item === "number" ? 2 : item.is === "choice" ? 2 * item.halfwords.length : BYTES_MAX[item.is];
/** Less one more item, the jump around a pool, and its alignment. */
const POOL_DISTANCE_MAX = thumb.REACH_BYTES - 16;
const NEAR_BYTES = 256;
const FAR_BYTES = 2048;

export function link(program: readonly Item[], start: number): Linked {
  const items = withPools(program);
  const { addresses, sizes } = relax(items, start);
  const addressOf = (label: Label | number) =>
    typeof label === "number" ? label : (addresses.get(label) as number);
  const halfwords: number[] = [];
  const sites = new Map<number, Site>();
  const here = () => start + 2 * halfwords.length;
  const distance = (to: Label | number) => addressOf(to) - here() - 4;
  const call = (encoded: readonly number[], site: Site) => {
    halfwords.push(...encoded);
    if (site.length > 0) sites.set(here(), site);
  };
  const finish = (item: Unfinished, bytes: number): unknown => {
    switch (item.is) {
      case "call":
      case "trap-call":
        return call(thumb.bl(distance(item.to)), item.site);
      case "choice":
        return halfwords.push(...item.halfwords);
      case "call-register":
        return call([thumb.blx(item.register)], item.site);
      case "literal":
        return halfwords.push(thumb.loadLiteral(item.register, distance(item.word as Word) + (here() % 4)));
      case "word": {
        const value = typeof item.value === "number" ? item.value : addressOf(item.value) + 1;
        return halfwords.push(value & 0xffff, value >>> 16);
      }
      case "branch":
      case "trap-if": {
        const to = item.is === "branch" ? item.to : item.trap;
        if (item.condition === undefined)
          return halfwords.push(...(bytes === 2 ? [thumb.branch(distance(to))] : thumb.bl(distance(to))));
        const { code, not } = CONDITIONS[item.condition];
        if (bytes === 2) return halfwords.push(thumb.branchIf(code, distance(to)));
        halfwords.push(thumb.branchIf(CONDITIONS[not].code, bytes - 4));
        return finish(item.is === "branch" ? { is: "branch", to } : item.trap, bytes - 2);
      }
      default:
        return halfwords.push(0);
    }
  };
  for (const item of items) {
    if (typeof item === "number") halfwords.push(item);
    else if (sizes.get(item) !== 0) finish(item, sizes.get(item) as number);
  }
  return { halfwords, addressOf, sites };
}

/**
 * A pool goes into the last gap that its first load still reaches, however branches grow; where there is
 * none, the code jumps around it.
 */
function withPools(program: readonly Item[]): Item[] {
  const isGap = (item: Item | undefined) => typeof item === "object" && item.is === "gap";
  const items: Item[] = [];
  const pool = new Map<number | Label, Word>();
  /** The furthest that a word would be from its first load if the pool began here. */
  let distance = 0;
  const flush = () => {
    items.push({ is: "align" }, ...pool.values());
    pool.clear();
    distance = 0;
  };
  for (const [index, item] of program.entries()) {
    items.push(item);
    if (typeof item === "object" && item.is === "literal") {
      item.word = pool.get(item.value) ?? { is: "word", value: item.value };
      pool.set(item.value, item.word);
      distance = Math.max(distance, 4 * pool.size);
    }
    if (pool.size === 0) continue;
    distance += bytesMax(item);
    if (isGap(item)) {
      let ahead = distance;
      for (let at = index + 1; at < program.length && !isGap(program[at]); at += 1)
        ahead += bytesMax(program[at] as Item);
      if (ahead > POOL_DISTANCE_MAX) flush();
    } else if (distance > POOL_DISTANCE_MAX) {
      const label = {};
      items.push({ is: "branch", to: label });
      flush();
      items.push({ is: "label", label });
    }
  }
  flush();
  return items;
}

/** It ends, since a branch only grows, and twice at most. */
function relax(items: readonly Item[], start: number) {
  const branches = items.filter(
    (item) => typeof item === "object" && (item.is === "branch" || item.is === "trap-if"),
  );
  const sizes = new Map<Unfinished, number>(branches.map((item) => [item, 2]));
  const addresses = new Map<Label, number>();
  for (let hasGrown = true; hasGrown;) {
    const reached = new Set(
      branches.map((item) => item.is === "trap-if" && sizes.get(item) === 2 && item.trap),
    );
    let address = start;
    for (const item of items) {
      if (typeof item === "number") {
        address += 2;
        continue;
      }
      addresses.set(item.is === "label" ? item.label : item, address);
      if (item.is === "align") sizes.set(item, address % 4);
      else if (item.is === "trap-call") sizes.set(item, reached.has(item) ? 4 : 0);
      else if (!sizes.has(item)) sizes.set(item, bytesMax(item));
      address += sizes.get(item) as number;
    }
    hasGrown = false;
    for (const item of branches) {
      const distance =
        (addresses.get(item.is === "branch" ? item.to : item.trap) as number) -
        (addresses.get(item) as number) -
        4;
      const jumpBytes = item.is === "branch" && Math.abs(distance) < FAR_BYTES - 2 ? 2 : 4;
      const bytes =
        item.condition === undefined ? jumpBytes : Math.abs(distance) < NEAR_BYTES ? 2 : 2 + jumpBytes;
      if (bytes <= (sizes.get(item) as number)) continue;
      sizes.set(item, bytes);
      hasGrown = true;
    }
  }
  return { addresses, sizes };
}
