/**
 * What several leaders and no leader share: a member's versions, its own writes, and taking those of others.
 */
import { argument } from "../../core/policy/policy.ts";
import { AntiEntropy } from "./anti-entropy.ts";
import { Calls, type Verb } from "./calls.ts";
import { CatchUp } from "./catch-up.ts";
import { checkKey, jsonOf, type Parts, type Replicated } from "./replicated.ts";
import { Rows } from "./rows.ts";
import { joined, type Merge, resolved, siblingsOf, type Versions, writerOf, written } from "./versions.ts";

/** Answered when all are on the disk. */
export const STORE: Verb<readonly (readonly [key: string, versions: Versions])[], true> = { kind: "store" };

export interface MergeOptions<Value> {
  /**
   * Merges concurrent values. Without it, update() is refused, and of concurrent calls of set() the last one
   * wins, by the members' wall clocks. A write always wins over one that it has seen.
   */
  readonly merge?: Merge<Value> | undefined;
}

/** A replicated map in which writes can be concurrent. */
export interface WithSiblings<Value> extends Replicated<Value> {
  /**
   * Returns the concurrent values of a key, newest first, with undefined for a deletion. The next write
   * replaces them.
   */
  siblings(key: string): Promise<(Value | undefined)[]>;
}

/** How a mode reaches the others. */
export interface Reach {
  read(key: string): Promise<Versions | undefined>;
  /** What a write replaces, beside what is here. */
  context(key: string): Promise<Versions | undefined>;
  spread(key: string, versions: Versions): Promise<unknown>;
}

export interface VersionedCopy {
  readonly calls: Calls;
  readonly rows: Rows<Versions>;
  readonly writer: string;
  readonly catchUp: CatchUp;
}

interface CopyOptions {
  /** Whether a read must see every acknowledged write. */
  readonly isStrict: boolean;
  readonly homesOf?: (key: string) => readonly number[];
}

export async function openCopy(parts: Parts, { isStrict, homesOf }: CopyOptions): Promise<VersionedCopy> {
  const writer = await writerOf(parts.store, parts.id, parts.random);
  const rows = await Rows.open<Versions>(parts.store, "versions/");
  const catchUp = await CatchUp.open(parts, rows.size > 0);
  const calls = new Calls(parts);
  const take = (key: string, versions: Versions) => rows.change(key, (own) => joined(own, versions));
  const repair = new AntiEntropy(parts, calls, { rows, take, ...(homesOf && { homesOf }) });
  calls.serve(STORE, async (batch) => {
    await Promise.all(batch.map(([key, versions]) => take(key, versions)));
    return true;
  });
  catchUp.start(calls, {
    needsAll: isStrict,
    fetch: (others) => Promise.all(others.map((other) => repair.pull(other))),
  });
  return { calls, rows, writer, catchUp };
}

export function withSiblings<Value>(
  { clock }: Parts,
  { calls, rows, writer, catchUp }: VersionedCopy,
  { merge, read, context, spread }: Reach & MergeOptions<Value>,
): WithSiblings<Value> {
  const checked = async (key: string): Promise<string> => {
    calls.checkOpen();
    checkKey(key);
    await catchUp.wait();
    return key;
  };
  const write = async (key: string, jsonFor: (versions: Versions) => string | null): Promise<void> => {
    rows.checkRoom(await checked(key));
    const theirs = await context(key);
    // On this disk before anybody hears of it: after a crash its dot must not be given again.
    const versions = await rows.change(key, (own) => {
      const before = joined(own, theirs);
      return written(before, writer, clock.wallMs(), jsonFor(before));
    });
    await spread(key, versions);
  };
  const peek = (key: string): Value | undefined => resolved(key, rows.get(key), merge);
  return {
    get: async (key) => resolved(key, await read(await checked(key)), merge),
    siblings: async (key) => siblingsOf<Value>(await read(await checked(key))),
    set: async (key, value) => {
      const json = jsonOf(value);
      await write(key, () => json);
    },
    delete: (key) => write(key, () => null),
    update: async (key, change) => {
      if (merge === undefined)
        throw argument(
          "replication",
          "Without a single leader, update() needs the option merge, because one of two concurrent updates " +
            "would be lost. To count, use openCrdts() or openLeaderFollowers().",
        );
      await write(key, (before) => jsonOf(change(resolved(key, before, merge))));
    },
    peek,
    keys: () => rows.keys().filter((key) => peek(key) !== undefined),
    close: () => {
      catchUp.close();
      return calls.close();
    },
  };
}
