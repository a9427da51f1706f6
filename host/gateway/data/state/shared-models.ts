/**
 * Stores each list of metrics or states once. A fleet has thousands of devices but few models, and a row has
 * such a list for its model and for each of its recent boots. So a saved row names a list by the digest of its
 * JSON, and the list has an entry of its own.
 */

import { payloadDigest } from "../../../io/mqtt/payload-digest.ts";
import type { Change, StateReader } from "../../../store/state-store.ts";
import { interned } from "../interned.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";
import type { DeviceRow } from "./device-row.ts";

const PREFIX = "gateway/model/";
const END = "gateway/model0";

type List = readonly object[];

/** A row as it is saved, in which a digest may stand for a list. */
interface Lists {
  readonly boots: readonly { metrics: List | string }[];
  readonly model?: { metrics: List | string; states?: List | string };
}

export class SharedModels {
  /** The lists that the state has, by their digest. */
  readonly #lists = new Map<string, List>();
  /** Lists are replaced and never changed, so identity counts. */
  readonly #digests = new WeakMap<List, string>();
  /** The digests that each saved row names. */
  readonly #named = new Map<string, readonly string[]>();
  #mayHaveUnused = true;

  /** Call it before any row is decoded. */
  load(state: StateReader): void {
    for (const [key, value] of state.range({ from: PREFIX, to: END })) {
      const list = interned(decodeJson(value) as List);
      this.#lists.set(key.slice(PREFIX.length), list);
      this.#digests.set(list, key.slice(PREFIX.length));
    }
  }

  /** A list that a repair has reported as lost is empty until the device describes itself again. */
  decode(bytes: Uint8Array): DeviceRow {
    const row = decodeJson(bytes) as DeviceRow;
    this.#named.set(row.id, digestsIn(row));
    return withLists(row, (list) =>
      typeof list === "string" ? (this.#lists.get(list) ?? []) : interned(list),
    );
  }

  /** Returns the row's bytes, and adds the lists that the state lacks to `changes`. */
  encode(row: DeviceRow, changes: Change[], mayShare: boolean): Uint8Array {
    const saved = mayShare ? withLists(row, (list) => this.#share(list as List, changes)) : row;
    const digests = digestsIn(saved);
    this.#mayHaveUnused ||= this.#named.get(row.id)?.some((digest) => !digests.includes(digest)) ?? false;
    this.#named.set(row.id, digests);
    return encodeJson(saved);
  }

  /** Returns the deletions of the lists that no saved row names any more. */
  takeUnused(): Change[] {
    if (!this.#mayHaveUnused) return [];
    this.#mayHaveUnused = false;
    const used = new Set([...this.#named.values()].flat());
    const unused = [...this.#lists.keys()].filter((digest) => !used.has(digest));
    for (const digest of unused) this.#lists.delete(digest);
    return unused.map((digest) => [PREFIX + digest, undefined]);
  }

  #share(list: List, changes: Change[]): List | string {
    if (list.length === 0) return list;
    const digest = this.#digests.get(list) ?? payloadDigest(encodeJson(list));
    this.#digests.set(list, digest);
    if (!this.#lists.has(digest)) changes.push([PREFIX + digest, encodeJson(list)]);
    this.#lists.set(digest, list);
    return digest;
  }
}

/** Returns the entries that a row needs if it shares its lists. A repair takes lost ones from the rows of the log. */
export function modelEntriesOf(bytes: Uint8Array): [key: string, value: Uint8Array][] {
  return listsIn(decodeJson(bytes) as Lists)
    .filter((list) => typeof list === "object" && list.length > 0)
    .map((list) => [PREFIX + payloadDigest(encodeJson(list)), encodeJson(list)]);
}

function listsIn({ boots, model }: Lists): (List | string | undefined)[] {
  return [...boots.map(({ metrics }) => metrics), model?.metrics, model?.states];
}

function digestsIn(row: Lists): string[] {
  return [...new Set(listsIn(row).filter((list) => typeof list === "string"))];
}

function withLists<Row extends Lists>(row: Row, change: (list: List | string) => List | string): Row {
  const { boots, model } = row;
  return {
    ...row,
    boots: boots.map((boot) => ({ ...boot, metrics: change(boot.metrics) })),
    ...(model && {
      model: {
        ...model,
        metrics: change(model.metrics),
        ...(model.states && { states: change(model.states) }),
      },
    }),
  };
}
