/** Where transactions and events are kept: texts by key, each write durable and conditional. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { SharedStore } from "../client/shared-store.ts";
import { VALUE_BYTES_MAX } from "../kv/limits.ts";

const PAGE_KEYS = 256;
const utf8 = new TextEncoder();
const text = new TextDecoder();

export interface KeyRange {
  readonly from: string;
  /** Not included. */
  readonly to: string;
  readonly limit: number;
  readonly reverse?: boolean;
}

/**
 * Stores the records of transactions. A read returns only data that is on disk, and it sees every write that
 * has resolved.
 */
export interface Store {
  get(key: string): Promise<string | undefined>;
  /**
   * Returns the entries in a range. It may return fewer than `limit`, but it returns none only if the range
   * is empty.
   */
  range(range: KeyRange): Promise<readonly (readonly [key: string, value: string])[]>;
  /**
   * Writes a key only if it has the expected value, and otherwise returns false. Undefined stands for a
   * missing key. If it rejects, the write may still have happened.
   */
  swap(key: string, expected: string | undefined, value: string | undefined): Promise<boolean>;
}

/**
 * Keeps the records under `stores/NAME/` in a client from `openCluster()` or `openEtcd()` of
 * tardigrade/cluster.
 */
export function clusterStore(kv: Pick<SharedStore, "get" | "range" | "put" | "delete">, name: string): Store {
  const prefix = `stores/${encodeURIComponent(name)}/`;
  return {
    get: async (key) => {
      const item = await kv.get(prefix + key);
      return item && text.decode(item.value);
    },
    range: async (range) => {
      const { items } = await kv.range({ ...range, from: prefix + range.from, to: prefix + range.to });
      return items.map(({ key, value }) => [key.slice(prefix.length), text.decode(value)]);
    },
    swap: async (key, expected, value) => {
      const when = expected === undefined ? { revision: 0 } : { value: utf8.encode(expected) };
      const write =
        value === undefined
          ? kv.delete(prefix + key, when)
          : kv.put(prefix + key, utf8.encode(value), { when });
      return (await write).done;
    },
  };
}

/** The keys below a prefix that ends in a slash. */
export function below(prefix: string): Pick<KeyRange, "from" | "to"> {
  return { from: prefix, to: `${prefix.slice(0, -1)}0` };
}

export async function* entriesOf(
  store: Store,
  range: Pick<KeyRange, "from" | "to">,
): AsyncGenerator<readonly [string, string]> {
  for await (const page of pagesOf(store, range)) yield* page;
}

/** Works like entriesOf(), but yields many entries at once, which saves several promises for each. */
export async function* pagesOf(
  store: Store,
  { from, to }: Pick<KeyRange, "from" | "to">,
): AsyncGenerator<readonly (readonly [string, string])[]> {
  for (let next = from; ;) {
    const page = await store.range({ from: next, to, limit: PAGE_KEYS });
    if (page.length === 0) return;
    yield page;
    next = `${page.at(-1)?.[0]}\u0000`;
  }
}

/**
 * Throws PAYLOAD_OVERSIZE. The bound is the replicated store's in a folder too, so that a program can move.
 */
export function jsonWithin(what: string, value: unknown, bytesMax = VALUE_BYTES_MAX): string {
  const json = JSON.stringify(value) ?? "null";
  if (json.length * 3 <= bytesMax || utf8.encode(json).length <= bytesMax) return json;
  throw new TardigradeError(
    "PAYLOAD_OVERSIZE",
    `${what} can have at most ${bytesMax} bytes of JSON. Store large data elsewhere, and pass a reference to it.`,
  );
}
