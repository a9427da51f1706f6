/**
 * Assigns keys to nodes with the same results as tardigrade/hash on the host, so that a device can find its
 * gateway or shard by itself. An owner is given as an index, in the order in which the nodes were added.
 */

import { ARGUMENT, POOL_FULL } from "../../assembly/errors/codes.generated";
import { jumpHash } from "../../assembly/hash/jump";
import { maglevBuild, maglevBytes, maglevOwner } from "../../assembly/hash/maglev";
import { NODE_BYTES, NODES_MAX } from "../../assembly/hash/nodes";
import { rendezvousOwner, rendezvousRank } from "../../assembly/hash/rendezvous";
import { ringBuild, ringBytes, ringOwner, ringOwners } from "../../assembly/hash/ring";
import { xxh64 } from "../../assembly/hash/xxh64";
import { announced } from "./announce";
import { textAppend, textLength, textPtr, textStart } from "./text";

/**
 * Returns the 64-bit XXH64 hash of a string's first 160 bytes of UTF-8. The host hashes ids and keys the same
 * way.
 */
export function hashOf(text: string): u64 {
  textStart();
  textAppend(text);
  return xxh64(textPtr(), textLength(), 0);
}

/**
 * Returns the bucket of a key, out of `buckets` (1 to 2^31 - 1), without using a table. Adding the nth bucket
 * moves 1/n of the keys, all to the new bucket. Returns -ARGUMENT if there are no buckets.
 */
export function jumpBucket(key: u64, buckets: i32): i32 {
  return buckets > 0 ? jumpHash(key, buckets) : -ARGUMENT;
}

/**
 * The list of nodes to which keys are assigned. The same ids and weights give the same owners on every
 * machine.
 */
export class Nodes {
  readonly at: usize;
  private readonly capacity: u32;
  private last: string = "";
  count: u32 = 0;

  /**
   * `capacity` is the number of nodes (1 to 4,096, at 16 bytes each). With any other value, no node can be
   * added.
   */
  constructor(capacity: u32) {
    this.capacity = capacity > NODES_MAX ? 0 : capacity;
    this.at = heap.alloc(max<usize>(<usize>this.capacity * NODE_BYTES, NODE_BYTES));
  }
  /**
   * Adds a node. Call this in setup(), before you create a HashRing or Maglev. Add ids in ascending order,
   * because Maglev's table depends on the order. `weight` is the node's relative share of the keys (above 0,
   * at most a million). Returns the node's index or -POOL_FULL. Returns -ARGUMENT for an id that is empty or
   * out of order, or a weight out of range.
   */
  add(id: string, weight: f64 = 1): i32 {
    if (!(weight > 0) || weight > 1.0e6 || !(id > this.last)) return -ARGUMENT;
    if (this.count == this.capacity) return -POOL_FULL;
    const node = this.at + <usize>this.count * NODE_BYTES;
    store<u64>(node, hashOf(id));
    store<f64>(node, weight, 8);
    this.last = id;
    this.count += 1;
    return <i32>(this.count - 1);
  }
}

/**
 * Rendezvous hashing. It needs no table, so nodes can be added at any time, but a lookup takes time for each
 * node. A new node takes its share of the keys, and no other key moves.
 */
export class Rendezvous {
  private readonly nodes: Nodes;
  private readonly most: u32;
  private readonly ranks: usize;
  private readonly scores: usize;

  /** `deputies` is the number of fallback owners that `rank` finds in addition to the owner (at most 255). */
  constructor(nodes: Nodes, deputies: u32 = 0) {
    this.nodes = nodes;
    this.most = min<u32>(deputies, 255) + 1;
    this.ranks = heap.alloc((<usize>this.most) << 2);
    this.scores = heap.alloc((<usize>this.most) << 3);
  }
  /** Returns the index of the key's owner, or -ARGUMENT if there are no nodes. */
  owner(key: u64): i32 {
    return rendezvousOwner(this.nodes.at, this.nodes.count, key);
  }
  /**
   * Finds the key's owner and fallback owners, which you then read with `ranked`. Returns their count, or
   * -ARGUMENT.
   */
  rank(key: u64): i32 {
    return rendezvousRank(this.nodes.at, this.nodes.count, key, this.most, this.ranks, this.scores);
  }
  /**
   * Returns a node's index from the last call of `rank`. Place 0 is the owner, and 1 is the first fallback
   * owner.
   */
  ranked(place: u32): i32 {
    return place < this.most ? <i32>load<u32>(this.ranks + ((<usize>place) << 2)) : -ARGUMENT;
  }
}

/**
 * A consistent-hash ring, at 16 bytes a point. The keys of a node that leaves are spread over many others.
 */
export class HashRing {
  private readonly at: usize;
  private readonly most: u32;
  private readonly owners: usize;
  /** 0, or -ARGUMENT if an option is out of range. */
  readonly status: i32;

  /**
   * `points` is the number of points for a node of weight 1 (1 to 65,536; the host's default is 160).
   * `deputies` is the number of fallback owners (at most 255).
   */
  constructor(nodes: Nodes, points: u32, deputies: u32 = 0) {
    const bytes = ringBytes(nodes.at, nodes.count, points);
    this.at = heap.alloc(max<usize>(<usize>bytes, 8));
    this.most = min<u32>(deputies, 255) + 1;
    this.owners = heap.alloc((<usize>this.most) << 2);
    this.status = announced(ringBuild(this.at, bytes, nodes.at, nodes.count, points));
  }
  owner(key: u64): i32 {
    return this.status == 0 ? ringOwner(this.at, key) : this.status;
  }
  rank(key: u64): i32 {
    return this.status == 0 ? ringOwners(this.at, key, this.most, this.owners) : this.status;
  }
  ranked(place: u32): i32 {
    return place < this.most ? <i32>load<u32>(this.owners + ((<usize>place) << 2)) : -ARGUMENT;
  }
}

/**
 * Maglev hashing, with a table of 2 bytes a slot. A lookup takes one division and one read. The nodes' shares
 * are even to within one slot.
 */
export class Maglev {
  private readonly at: usize;
  /** 0, or -ARGUMENT if an option is out of range. */
  readonly status: i32;

  /**
   * `slots` must be a prime that is at least the number of nodes, such as 251 or 1,021. About a hundred slots
   * for each node keep the shares even. The host's default is 65,537.
   */
  constructor(nodes: Nodes, slots: u32) {
    const bytes = maglevBytes(slots, nodes.count);
    this.at = heap.alloc(max<usize>(<usize>bytes, 8));
    this.status = announced(maglevBuild(this.at, bytes, slots, nodes.at, nodes.count));
  }
  owner(key: u64): i32 {
    return this.status == 0 ? maglevOwner(this.at, key) : this.status;
  }
}
