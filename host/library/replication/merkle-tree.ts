/**
 * A hash tree over keys, three levels of sixteen below its root. The root is node 0, the children of node n
 * are 16 n + 1 to 16 n + 16. A node is the sum of what lies below it, so a change costs four additions. It
 * finds differences between members that trust each other, and proves nothing.
 */

const WIDTH = 16;
const FIRST_LEAF = 1 + WIDTH + WIDTH ** 2;
const MODULUS = 2 ** 48;

export class MerkleTree {
  readonly #sums = new Map<number, number>();
  readonly #leaves = new Map<number, Map<string, number>>();

  /** Without a hash the key is taken out. */
  set(key: string, hash: number | undefined): void {
    const leaf = FIRST_LEAF + (hashOf(key) % WIDTH ** 3);
    const keys = this.#leaves.get(leaf) ?? new Map<string, number>();
    const change = MODULUS + (hash ?? 0) - (keys.get(key) ?? 0);
    this.#leaves.set(leaf, keys);
    if (hash === undefined) keys.delete(key);
    else keys.set(key, hash);
    for (let node = leaf; node >= 0; node = Math.floor((node - 1) / WIDTH))
      this.#sums.set(node, (this.sum(node) + change) % MODULUS);
  }

  sum(node: number): number {
    return this.#sums.get(node) ?? 0;
  }

  /** The keys of a leaf, with their hashes. */
  leaf(node: number): ReadonlyMap<string, number> {
    return this.#leaves.get(node) ?? new Map();
  }
}

export function isLeaf(node: number): boolean {
  return node >= FIRST_LEAF;
}

export function childrenOf(node: number): number[] {
  return Array.from({ length: WIDTH }, (_, index) => WIDTH * node + 1 + index);
}

/** 48 bits. Members compare it and place keys by it, so it must stay as it is. */
export function hashOf(text: string): number {
  let [low, high] = [0x811c9dc5, 0x9e3779b9];
  for (let at = 0; at < text.length; at += 1) {
    low = stirred(low ^ text.charCodeAt(at));
    high = (Math.imul(high, 0x01000193) + low) | 0;
  }
  return (stirred(high) >>> 16) * 2 ** 32 + (stirred(low) >>> 0);
}

function stirred(bits: number): number {
  const half = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  const whole = Math.imul(half ^ (half >>> 13), 0xc2b2ae35);
  return whole ^ (whole >>> 16);
}
