/**
 * The CRDTs of tardigrade/replica as the values of several leaders: a key holds a replica's bytes in base64.
 */
import type { Replica, ReplicaOptions } from "../../core/replica/replicas.ts";
import type { MultiLeader } from "./multi-leader.ts";
import type { Merge } from "./versions.ts";

/** One of `replicatedCounter`, `replicatedSet`, `replicatedMap` and `replicatedRegister`. */
export type CrdtKind<Crdt extends Replica> = (options: ReplicaOptions) => Crdt;

export interface ReplicatedCrdts<Crdt> {
  /**
   * Returns a copy of this member's state for the key, which is empty for an unknown key. Changes to the copy
   * are not stored.
   */
  get(key: string): Promise<Crdt>;
  /**
   * Changes a key's state, which can have at most 12 KB. Resolves when the change is on this member's disk.
   */
  change(key: string, change: (crdt: Crdt) => void): Promise<void>;
  /** Returns the keys that this member has, sorted. */
  keys(): string[];
  close(): Promise<void>;
}

export function mergeOf<Crdt extends Replica>(kind: CrdtKind<Crdt>): Merge<string> {
  return (siblings) => textOf(loaded(kind, "merge", siblings));
}

/** `store` has the merge of that kind. */
export function crdtsIn<Crdt extends Replica>(
  store: MultiLeader<string>,
  kind: CrdtKind<Crdt>,
): ReplicatedCrdts<Crdt> {
  const load = (text: string | undefined): Crdt =>
    loaded(kind, store.writer, text === undefined ? [] : [text]);
  return {
    get: async (key) => load(await store.get(key)),
    change: (key, change) =>
      store.update(key, (text) => {
        const crdt = load(text);
        change(crdt);
        return textOf(crdt);
      }),
    keys: store.keys,
    close: store.close,
  };
}

function loaded<Crdt extends Replica>(kind: CrdtKind<Crdt>, node: string, texts: readonly string[]): Crdt {
  const crdt = kind({ node });
  for (const text of texts) crdt.merge(Uint8Array.from(atob(text), (character) => character.charCodeAt(0)));
  return crdt;
}

function textOf(crdt: Replica): string {
  return btoa(Array.from(crdt.bytes(), (byte) => String.fromCharCode(byte)).join(""));
}
