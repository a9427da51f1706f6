/**
 * Which of several nodes a key belongs to, so that few keys move when nodes come and go. Four ways, of
 * assembly/hash/:
 *
 *   ring        O(log n)   any node may leave; shares spread by 8 % at 160 points; deputies in order
 *   maglev      O(1)       any node may leave; shares even to a slot; a few keys of others move too
 *   rendezvous  O(n)       any node may leave or change its weight, exactly its share moves; deputies by rank
 *   jump        O(log n)   no memory; nodes are numbered, only the last may leave; no weights
 *
 * The same members in any order give the same placement, on every machine.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { type Core, codeOfStatus } from "./core.ts";
import { heldFor } from "./forgotten.ts";
import { giveRegion, type Region, takeRegion } from "./regions.ts";

export const KEY_BYTES_MAX = 1024;
export const NODES_MAX = 4096;
/** A prime; more than a hundred slots for each of some hundred nodes, as the paper asks. */
export const MAGLEV_SLOTS = 65_537;
export const RING_POINTS = 160;
const NODE_BYTES = 16;

export interface Node {
  /** The node's unique id, with 1 to 1,024 bytes of UTF-8. */
  readonly id: string;
  /**
   * The node's share of the keys, relative to the others. It must be above 0 and at most 1,000,000, and the
   * default is 1. `jump` does not support weights.
   */
  readonly weight?: number;
}

export type PlacementKind = "ring" | "maglev" | "rendezvous" | "jump";

export interface PlacementOptions {
  readonly kind: PlacementKind;
  /** From 1 to 4,096 nodes. For `jump`, their order gives their bucket numbers. */
  readonly nodes: readonly Node[];
  /**
   * For a ring, the points for each unit of weight, from 1 to 65,536. All nodes together can have 2^20
   * points.
   */
  readonly points?: number;
  /** The number of slots in a Maglev table. It must be a prime of at most 16 million. */
  readonly slots?: number;
}

export interface Placement extends Disposable {
  readonly kind: PlacementKind;
  /** The nodes' ids. They are sorted, except for `jump`, which keeps the given order. */
  readonly nodes: readonly string[];
  /**
   * Returns the id of the node that owns a key. Throws ARGUMENT for a key that is longer than KEY_BYTES_MAX.
   */
  owner(key: string): string;
  /**
   * Returns the owner and its fallback owners, up to `count` different nodes. Only `ring` and `rendezvous`
   * support this.
   */
  owners(key: string, count: number): readonly string[];
}

export interface Move {
  readonly key: string;
  readonly from: string;
  readonly to: string;
}

/** Throws ARGUMENT. Dispose of it, or its memory stays taken. */
export function createPlacement(core: Core, options: PlacementOptions): Placement {
  const { kind } = options;
  const nodes = kind === "jump" ? [...options.nodes] : [...options.nodes].sort(byId);
  check(options, nodes);
  const { raw } = core;
  const ids = nodes.map(({ id }) => id);
  const members = takeRegion(core, nodes.length * NODE_BYTES);
  const keyRegion = takeRegion(core, KEY_BYTES_MAX);
  const ranks = takeRegion(core, nodes.length * 12);
  const regions = [members, keyRegion, ranks];
  const writeKey = keyWriter(core, keyRegion.at);
  for (const [index, { id, weight = 1 }] of nodes.entries()) {
    const hash = raw.xxh64(keyRegion.at, writeKey(id), 0n);
    const view = new DataView(core.bytes().buffer);
    view.setBigUint64(members.at + index * NODE_BYTES, BigInt.asUintN(64, hash), true);
    view.setFloat64(members.at + index * NODE_BYTES + 8, weight, true);
  }
  const table = tableOf(core, options, { members, count: nodes.length });
  if (table !== undefined) regions.push(table);
  const at = table?.at ?? 0;
  const count = nodes.length;
  const find: Record<PlacementKind, (length: number) => number> = {
    ring: (length) => raw.hashRingOwnerOf(at, keyRegion.at, length),
    maglev: (length) => raw.maglevOwnerOf(at, keyRegion.at, length),
    rendezvous: (length) => raw.rendezvousOwnerOf(members.at, count, keyRegion.at, length),
    jump: (length) => raw.jumpOwnerOf(keyRegion.at, length, count),
  };
  const findOwner = find[kind];
  const held = { isOpen: true };
  const free = heldFor(held, core, { regions });
  return {
    kind,
    nodes: ids,
    owner: (key) => {
      if (!held.isOpen) throw argument("This placement was disposed of.");
      return ids[findOwner(writeKey(key))] as string;
    },
    owners: (key, wanted) => {
      if (!held.isOpen) throw argument("This placement was disposed of.");
      if (!Number.isInteger(wanted) || wanted < 1)
        throw argument("The number of owners to return must be at least 1.");
      const most = Math.min(wanted, count);
      const length = writeKey(key);
      const scores = ranks.at;
      const to = ranks.at + most * 8;
      if (kind !== "ring" && kind !== "rendezvous")
        throw argument(`A ${kind} placement cannot return more than one owner for a key.`);
      const found =
        kind === "ring"
          ? raw.hashRingOwnersOf(at, keyRegion.at, length, most, to)
          : raw.rendezvousRankOf(members.at, count, keyRegion.at, length, most, to, scores);
      return Array.from(new Uint32Array(core.bytes().buffer, to, found), (index) => ids[index] as string);
    },
    [Symbol.dispose]: () => {
      held.isOpen = false;
      free();
    },
  };
}

/** Lists the keys whose owner differs between two placements, in the order of `keys`. */
export function migrationPlan(keys: Iterable<string>, before: Placement, after: Placement): readonly Move[] {
  const moves: Move[] = [];
  for (const key of keys) {
    const from = before.owner(key);
    const to = after.owner(key);
    if (from !== to) moves.push({ key, from, to });
  }
  return moves;
}

function check({ kind }: PlacementOptions, nodes: readonly Node[]): void {
  if (nodes.length === 0 || nodes.length > NODES_MAX)
    throw argument(`A placement must have 1 to ${NODES_MAX} nodes.`);
  const seen = new Set<string>();
  for (const { id, weight } of nodes) {
    const bytes = new TextEncoder().encode(id).length;
    if (bytes === 0 || bytes > KEY_BYTES_MAX)
      throw argument(`A node's id must have 1 to ${KEY_BYTES_MAX} bytes.`);
    if (seen.has(id)) throw argument(`The node "${id.slice(0, 40)}" is listed twice.`);
    seen.add(id);
    if (weight === undefined) continue;
    if (kind === "jump")
      throw argument(
        "Jump hashing does not support weights. Remove them, or choose another kind of placement.",
      );
    if (!(weight > 0) || weight > 1e6) throw argument(`The weight of "${id.slice(0, 40)}" must be above 0.`);
  }
}

function tableOf(
  core: Core,
  { kind, points = RING_POINTS, slots = MAGLEV_SLOTS }: PlacementOptions,
  { members, count }: { readonly members: Region; readonly count: number },
): Region | undefined {
  const { raw } = core;
  if (kind !== "ring" && kind !== "maglev") return undefined;
  const isWhole = Number.isInteger(points) && points > 0 && Number.isInteger(slots) && slots > 0;
  const bytes = !isWhole
    ? 0
    : kind === "ring"
      ? raw.hashRingBytes(members.at, count, points)
      : raw.maglevBytes(Math.min(slots, 0xffff_ffff), count);
  if (bytes === 0) {
    throw argument(
      kind === "ring"
        ? "A ring must have 1 to 65,536 points for each unit of weight, and at most 2^20 in total."
        : "The number of slots in a Maglev table must be a prime, at least the number of nodes, and at most 2^24.",
    );
  }
  const table = takeRegion(core, bytes);
  const status =
    kind === "ring"
      ? raw.hashRingBuild(table.at, table.bytes, members.at, count, points)
      : raw.maglevBuild(table.at, table.bytes, slots, members.at, count);
  if (status === 0) return table;
  giveRegion(core, table);
  throw new TardigradeError(codeOfStatus(status), "The placement could not be made.", {
    context: { component: "placement", kind },
  });
}

/**
 * Writes a key's UTF-8 into the core and gives its length. ASCII, which ids are, is copied without an
 * encoder.
 */
function keyWriter(core: Core, at: number): (key: string) => number {
  const encoder = new TextEncoder();
  let bytes = core.bytes();
  return (key) => {
    if (bytes.buffer !== core.raw.memory.buffer) bytes = core.bytes();
    if (key.length > KEY_BYTES_MAX) throw argument(`A key can have at most ${KEY_BYTES_MAX} bytes.`);
    for (let index = 0; index < key.length; index += 1) {
      const unit = key.charCodeAt(index);
      if (unit < 0x80) bytes[at + index] = unit;
      else {
        const { read, written } = encoder.encodeInto(key, bytes.subarray(at, at + KEY_BYTES_MAX));
        if (read < key.length) throw argument(`A key can have at most ${KEY_BYTES_MAX} bytes.`);
        return written;
      }
    }
    return key.length;
  };
}

function byId(a: Node, b: Node): number {
  return a.id < b.id ? -1 : 1;
}

function argument(message: string): TardigradeError {
  return new TardigradeError("ARGUMENT", message, { context: { component: "placement" } });
}
