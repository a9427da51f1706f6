/**
 * etcd where a site's gateways would use our replicated store: the same keys, revisions and leases, for sites
 * that have an etcd, or have outgrown ours.
 *
 * A write whose answer is lost rejects with TIMED_OUT and may have been done: etcd has no sessions in which
 * it would count once.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { checkOptions } from "../../core/policy/options.ts";
import {
  decoded,
  EtcdHttp,
  type EtcdHttpOptions,
  EtcdRefusal,
  encoded,
  type Json,
} from "../../io/http/etcd.ts";
import type { KvCondition } from "../kv/command.ts";
import type { KvEvent } from "../kv/events.ts";
import { type KvItem, type KvRange, type KvRangeOptions, RANGE_OPTIONS } from "../kv/read.ts";
import type { WriteResult } from "./kv-client.ts";
import type { SharedStore } from "./shared-store.ts";

const READ = { isRepeatable: true } as const;
const WRITE = { isRepeatable: false } as const;
/** gRPC's NOT_FOUND and FAILED_PRECONDITION, which etcd says of leases. */
const NOT_FOUND = 5;
const EXISTS = 9;
const text = new TextDecoder();
const KEYS_MAX = 10_000;
/** etcd's own lease ids do not fit into a number, so the client draws one from two halves of this size. */
const LEASE_ID_HALF = 2 ** 26;
const GRANT_TRIES = 10;

export interface EtcdStoreOptions extends EtcdHttpOptions {
  /** Whole number below its argument. */
  readonly randomBelow: (bound: number) => number;
}

export class EtcdStore implements SharedStore {
  readonly #http: EtcdHttp;
  readonly #options: EtcdStoreOptions;

  constructor(options: EtcdStoreOptions) {
    this.#options = options;
    this.#http = new EtcdHttp(options);
  }

  async get(key: string): Promise<KvItem | undefined> {
    const { kvs } = await this.#ask("kv/range", { key: encoded(key) }, READ);
    return itemsIn(kvs)[0];
  }

  async range(options: KvRangeOptions): Promise<KvRange> {
    checkOptions("cluster", options, RANGE_OPTIONS);
    const { from, to = "", limit = 0, reverse = false } = options;
    const answer = await this.#ask(
      "kv/range",
      {
        ...rangeFields(from, to),
        limit: String(limit === 0 ? KEYS_MAX : limit),
        ...(reverse ? { sort_order: "DESCEND", sort_target: "KEY" } : {}),
      },
      READ,
    );
    return { items: itemsIn(answer.kvs), more: answer.more === true, revision: revisionOf(answer) };
  }

  async put(
    key: string,
    value: Uint8Array,
    options: { readonly lease?: number; readonly when?: KvCondition } = {},
  ): ReturnType<SharedStore["put"]> {
    checkOptions("cluster", options, { lease: "number", when: "object" });
    const { lease = 0, when } = options;
    const put = { key: encoded(key), value: encoded(value), lease: String(lease), prev_kv: true };
    return this.#write(key, when, { request_put: put });
  }

  /** Puts a new key and counts those of a range, in one round trip. */
  async putAndCount(
    key: string,
    value: Uint8Array,
    { lease, from, to }: { readonly lease: number; readonly from: string; readonly to: string },
  ): Promise<WriteResult & { readonly count?: number }> {
    const put = { key: encoded(key), value: encoded(value), lease: String(lease) };
    return this.#write(
      key,
      { revision: 0 },
      { request_put: put },
      { request_range: { ...rangeFields(from, to), count_only: true } },
    );
  }

  delete(key: string, when?: KvCondition): ReturnType<SharedStore["delete"]> {
    return this.#write(key, when, { request_delete_range: { key: encoded(key), prev_kv: true } });
  }

  async watch({ keys, fromRevision = 0, onEvents }: Parameters<SharedStore["watch"]>[0]): Promise<never> {
    const create = { ...rangeFields(keys.from, keys.to), start_revision: String(fromRevision) };
    return await this.#http.stream("/v3/watch", { create_request: create }, (line) => {
      const { compact_revision = "0", canceled, events = [] } = (line.result ?? {}) as Json;
      if (Number(compact_revision) > 0)
        throw new TardigradeError("KV_COMPACTED", "etcd no longer has the changes from that revision on.");
      if (canceled === true) throw new TardigradeError("LINK_DOWN", "A member of etcd ended the watch.");
      const list = (events as Json[]).map(eventIn);
      if (list.length > 0) onEvents(list);
    });
  }

  async grantLease(ttlMs: number): Promise<number> {
    const { randomBelow } = this.#options;
    for (let tries = 0; tries < GRANT_TRIES; tries += 1) {
      const id = 1 + randomBelow(LEASE_ID_HALF) * LEASE_ID_HALF + randomBelow(LEASE_ID_HALF);
      try {
        await this.#ask("lease/grant", { ID: String(id), TTL: String(Math.ceil(ttlMs / 1000)) }, READ);
        return id;
      } catch (error) {
        // The lease may be another client's. If it is from a try whose answer was lost, it expires unused.
        if (!(error instanceof EtcdRefusal && error.code === EXISTS)) throw error;
      }
    }
    throw new TardigradeError(
      "TIMED_OUT",
      `etcd confirmed no lease in ${GRANT_TRIES} tries; check the connection to it.`,
      {
        context: { component: "etcd" },
      },
    );
  }

  async keepAlive(lease: number): Promise<void> {
    const { result } = await this.#ask("lease/keepalive", { ID: String(lease) }, READ);
    if (!(Number((result as Json | undefined)?.TTL) > 0)) throw leaseIsOver();
  }

  async revokeLease(lease: number): Promise<void> {
    await this.#ask("lease/revoke", { ID: String(lease) }, READ);
  }

  close(): void {
    this.#http.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Done when the condition holds; else the answer says what there is. */
  async #write(
    key: string,
    when: KvCondition | undefined,
    ...success: readonly Json[]
  ): Promise<WriteResult & { readonly count?: number }> {
    const answer = await this.#ask(
      "kv/txn",
      {
        compare: when === undefined ? [] : [compareFields(key, when)],
        success,
        failure: [{ request_range: { key: encoded(key) } }],
      },
      WRITE,
    );
    const [response = {}, counted] = (answer.responses ?? []) as Json[];
    const { prev_kv, prev_kvs, kvs } = Object.values(response)[0] as Json;
    const [before] = itemsIn(prev_kv === undefined ? (prev_kvs ?? kvs) : [prev_kv]);
    return {
      done: answer.succeeded === true,
      revision: revisionOf(answer),
      previousRevision: before?.modRevision ?? 0,
      ...(counted && { count: Number(Object(counted.response_range).count) }),
    };
  }

  async #ask(path: string, body: Json, how: { readonly isRepeatable: boolean }): Promise<Json> {
    try {
      return await this.#http.call(`/v3/${path}`, body, how);
    } catch (error) {
      if (!(error instanceof EtcdRefusal) || error.code === EXISTS) throw error;
      if (error.code === NOT_FOUND) throw leaseIsOver();
      const isLogin = /user name is empty|authentication failed/.test(error.message);
      const advice = isLogin ? " Set username and password to those of an etcd user." : "";
      throw new TardigradeError("KV_REFUSED", `etcd refused: ${error.message}.${advice}`, {
        context: { component: "etcd" },
        cause: error,
      });
    }
  }
}

function compareFields(key: string, when: KvCondition): Json {
  const fields = { key: encoded(key), result: "EQUAL" };
  return "revision" in when
    ? { ...fields, target: "MOD", mod_revision: String(when.revision) }
    : { ...fields, target: "VALUE", value: encoded(when.value) };
}

/** An empty `to` is the end of all keys, which etcd writes as a zero byte. */
function rangeFields(from: string, to: string): Json {
  return { key: encoded(from === "" ? "\0" : from), range_end: encoded(to === "" ? "\0" : to) };
}

function itemsIn(kvs: unknown): KvItem[] {
  return ((kvs ?? []) as Json[]).map((kv) => ({
    key: text.decode(decoded(kv.key)),
    value: decoded(kv.value),
    createRevision: Number(kv.create_revision ?? 0),
    modRevision: Number(kv.mod_revision ?? 0),
    version: Number(kv.version ?? 0),
    lease: Number(kv.lease ?? 0),
  }));
}

function eventIn({ type, kv }: Json): KvEvent {
  const [item] = itemsIn([kv]);
  const { modRevision: revision, ...rest } = item as KvItem;
  return type === "DELETE" ? { type: "delete", key: rest.key, revision } : { type: "put", ...rest, revision };
}

function revisionOf({ header }: Json): number {
  return Number((header as Json | undefined)?.revision ?? 0);
}

function leaseIsOver(): TardigradeError {
  return new TardigradeError("KV_REFUSED", "The lease has expired.", { context: { component: "etcd" } });
}
