/**
 * A member fetches what another has and it lacks, by walking down their Merkle trees where they differ
 * (DeCandia and others, "Dynamo", 2007, 4.7). Two that agree exchange one hash.
 */
import type { Calls, Verb } from "./calls.ts";
import { childrenOf, hashOf, isLeaf, MerkleTree } from "./merkle-tree.ts";
import { type Parts, quorumMissed } from "./replicated.ts";
import type { Rows } from "./rows.ts";

/** Of the asker's sums: the nodes at which the other's differ. */
const COMPARE: Verb<readonly (readonly [node: number, sum: number])[], number[]> = { kind: "compare" };
const LEAVES: Verb<readonly number[], (readonly [key: string, hash: number])[]> = { kind: "leaves" };
/** The rows of the first keys, as many as fit. */
const FETCH: Verb<readonly string[], (string | null)[]> = { kind: "fetch" };
const LEAVES_AT_ONCE = 32;
export const ROWS_AT_ONCE = 128;
/** With one row more, escaped and in UTF-8, it fits a frame. */
export const BATCH_CHARS_MAX = 128 * 1024;

export interface Copy<Row> {
  readonly rows: Rows<Row>;
  /** Joins another's row with ours. */
  take(key: string, row: Row): Promise<unknown>;
  /** The members that keep a key; all without. */
  readonly homesOf?: (key: string) => readonly number[];
}

export class AntiEntropy<Row> {
  readonly #calls: Calls;
  readonly #copy: Copy<Row>;
  /** For each other member, of the keys that both keep. */
  readonly #trees: ReadonlyMap<number, MerkleTree>;

  constructor({ id, members }: Parts, calls: Calls, copy: Copy<Row>) {
    const { rows, homesOf } = copy;
    const common = new MerkleTree();
    const others = members.filter((member) => member !== id);
    this.#calls = calls;
    this.#copy = copy;
    this.#trees = new Map(others.map((other) => [other, homesOf === undefined ? common : new MerkleTree()]));
    rows.follow((key, text) => {
      const hash = text === undefined ? undefined : hashOf(`${key}\n${text}`);
      const homes = homesOf?.(key);
      if (homes === undefined) common.set(key, hash);
      else if (homes.includes(id)) for (const home of homes) this.#trees.get(home)?.set(key, hash);
    });
    calls.serve(COMPARE, (sums, from) =>
      sums.filter(([node, sum]) => this.#treeOf(from).sum(node) !== sum).map(([node]) => node),
    );
    calls.serve(LEAVES, (leaves, from) => leaves.flatMap((leaf) => [...this.#treeOf(from).leaf(leaf)]));
    calls.serve(FETCH, (keys) => {
      const texts: (string | null)[] = [];
      for (
        let chars = 0;
        texts.length < keys.length && chars < BATCH_CHARS_MAX;
        chars += texts.at(-1)?.length ?? 0
      )
        texts.push(rows.text(keys[texts.length] as string) ?? null);
      return texts;
    });
    for (const other of others) calls.repeat(() => this.pull(other));
  }

  /** Afterwards this member has all that the other had before. Rejects with QUORUM_MISSED. */
  async pull(other: number): Promise<void> {
    const tree = this.#treeOf(other);
    const compare = (nodes: readonly number[]): Promise<number[]> =>
      this.#ask(
        other,
        COMPARE,
        nodes.map((node) => [node, tree.sum(node)] as const),
      );
    let nodes = await compare([0]);
    while (nodes.length > 0 && !isLeaf(nodes[0] as number)) nodes = await compare(nodes.flatMap(childrenOf));
    while (nodes.length > 0) {
      const leaves = nodes.splice(0, LEAVES_AT_ONCE);
      const theirs = await this.#ask(other, LEAVES, leaves);
      const ours = new Map(leaves.flatMap((leaf) => [...tree.leaf(leaf)]));
      await this.#fetch(
        other,
        theirs.filter(([key, hash]) => ours.get(key) !== hash).map(([key]) => key),
      );
    }
  }

  async #fetch(other: number, keys: string[]): Promise<void> {
    while (keys.length > 0) {
      const texts = await this.#ask(other, FETCH, keys.slice(0, ROWS_AT_ONCE));
      const taken = keys.splice(0, texts.length).map((key, index) => {
        const text = texts[index];
        return typeof text === "string" ? this.#copy.take(key, JSON.parse(text)) : undefined;
      });
      await Promise.all(taken);
    }
  }

  async #ask<Request, Answer>(other: number, verb: Verb<Request, Answer>, request: Request): Promise<Answer> {
    const answer = await this.#calls.ask(other, verb, request);
    if (answer === undefined) throw quorumMissed(`Member ${other} does not answer.`);
    return answer;
  }

  #treeOf(other: number): MerkleTree {
    return this.#trees.get(other) ?? new MerkleTree();
  }
}
