/**
 * A client of the replicated key-value store. Its commands go through a session, so that one that is sent a
 * second time, because its answer was lost or its leader died, is applied once (Ongaro's thesis, 6.3). Reads
 * are linearizable.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { checkOptions } from "../../core/policy/options.ts";
import { encodeCommand, type KvCommand, type KvCondition } from "../kv/command.ts";
import type { KvEvent } from "../kv/events.ts";
import { type KvItem, type KvRange, type KvRangeOptions, RANGE_OPTIONS } from "../kv/read.ts";
import { decodeResult, type KvResult } from "../kv/result.ts";
import type { KvNodeStatus, NodeRole } from "../kv-node.ts";
import { decodeEvents, decodeItems, encodeRange, encodeRequest, MORE } from "../service/protocol.ts";
import { type Answer, Requests, type RequestsOptions } from "./requests.ts";

/** Commands that may be under way: as many as a session holds results of. */
const WINDOW = 1_000;
const utf8 = new TextEncoder();
const text = new TextDecoder();

export interface WriteResult {
  /** False when the condition did not hold; then nothing was changed. */
  readonly done: boolean;
  /** The store's revision after the write. */
  readonly revision: number;
  /** The revision at which the key was last modified before this write, or 0 if the key did not exist. */
  readonly previousRevision: number;
}

export interface KvWatchOptions {
  /** Selects the keys with from <= key < to, in UTF-8 order. An empty `to` means no upper limit. */
  readonly keys: { readonly from: string; readonly to: string };
  /** The first revision to report. Without it, the watch reports only the changes after its start. */
  readonly fromRevision?: number;
  /** Receives the changes in the order of their revisions, once each. */
  onEvents(events: readonly KvEvent[]): void;
}

/** How requests reach the cluster: by one node, or by all (pbft/quorum-requests.ts). */
type Sender = Pick<Requests, "send" | "close"> & { readonly followsLeader?: boolean };

export class KvClient {
  readonly #requests: Sender;
  #session: Promise<number> | undefined;
  #sequence = 0;
  /** Sequences that are under way, in order. */
  readonly #outstanding = new Set<number>();
  #blocked: (() => void)[] = [];

  constructor(way: RequestsOptions | Sender) {
    this.#requests = "send" in way ? way : new Requests(way);
  }

  /** Whether this client is connected to the leader, and learns of elections from a node in its process. */
  get followsLeader(): boolean {
    return this.#requests.followsLeader === true;
  }

  async put(
    key: string,
    value: Uint8Array,
    options: { readonly lease?: number; readonly when?: KvCondition } = {},
  ): Promise<WriteResult> {
    checkOptions("cluster", options, { lease: "number", when: "object" });
    return writeResult(await this.#execute({ op: "put", key, value, ...options }));
  }

  /** Writes the key only if its current value equals `expected`. */
  compareAndSet(key: string, expected: Uint8Array, value: Uint8Array): Promise<WriteResult> {
    return this.put(key, value, { when: { value: expected } });
  }

  async delete(key: string, when?: KvCondition): Promise<WriteResult> {
    return writeResult(await this.#execute({ op: "delete", key, ...(when === undefined ? {} : { when }) }));
  }

  /**
   * Deletes the keys with from <= key < to, where an empty `to` means no upper limit. Returns how many were
   * deleted, and whether more remain.
   */
  async deleteRange(
    from: string,
    to: string,
    limit?: number,
  ): Promise<{ readonly count: number; readonly more: boolean; readonly revision: number }> {
    const command = { op: "delete-range", from, to, ...(limit === undefined ? {} : { limit }) } as const;
    const { count, more, revision } = mustBeOk(await this.#execute(command));
    return { count, more, revision };
  }

  async get(key: string): Promise<KvItem | undefined> {
    const { items } = itemsOf(await this.#ask(encodeRequest("get", utf8.encode(key))));
    return items[0];
  }

  async range(options: KvRangeOptions): Promise<KvRange> {
    checkOptions("cluster", options, RANGE_OPTIONS);
    const { from, to = "", limit = 0, reverse = false } = options;
    const answer = await this.#ask(encodeRange("range", { from, to, limit, reverse, fromRevision: 0 }));
    return { ...itemsOf(answer), more: (answer.flags & MORE) !== 0 };
  }

  /**
   * Watches keys for changes. The promise never resolves. It rejects with LINK_DOWN, KV_WATCH_SLOW or
   * KV_COMPACTED when the watch ends; start a new watch after the last revision that you received.
   */
  async watch(options: KvWatchOptions): Promise<never> {
    checkOptions("cluster", options, { keys: "object", fromRevision: "number", onEvents: "function" });
    const { keys, fromRevision = 0, onEvents } = options;
    const request = encodeRange("watch", { ...keys, limit: 0, reverse: false, fromRevision });
    await this.#requests.send(request, {
      isRepeatable: true,
      onPart: ({ body }) => {
        if (body.length > 0) onEvents(must(decodeEvents(body)));
      },
    });
    throw new TardigradeError("LINK_DOWN", "The store's node closed this client's watch for key changes.");
  }

  /**
   * Creates a lease and returns its id. The id is a fencing token, because a later lease has a higher one.
   */
  async grantLease(ttlMs: number): Promise<number> {
    return mustBeOk(await this.#execute({ op: "lease-grant", ttlMs })).value;
  }
  /** Renews a lease. Rejects with KV_REFUSED if the lease has expired. */
  async keepAlive(lease: number): Promise<void> {
    mustBeOk(await this.#execute({ op: "lease-keep-alive", lease }));
  }
  async revokeLease(lease: number): Promise<void> {
    mustBeOk(await this.#execute({ op: "lease-revoke", lease }));
  }

  /** Status of the node that answers. */
  async status(): Promise<KvNodeStatus> {
    const { body } = await this.#ask(encodeRequest("status"));
    return JSON.parse(text.decode(body)) as KvNodeStatus;
  }

  /** Adds a node to the cluster. Resolves when the leader has proposed the change. */
  async addNode(
    id: number,
    role: NodeRole,
    addresses?: { readonly peer: string; readonly client: string },
  ): Promise<void> {
    await this.#change({ do: "add", id, role, ...(addresses === undefined ? {} : { addresses }) });
  }
  async removeNode(id: number): Promise<void> {
    await this.#change({ do: "remove", id });
  }
  async transferLeadership(id: number): Promise<void> {
    await this.#change({ do: "transfer", id });
  }

  /** Streams a snapshot of the store's state from the node that responds. */
  async snapshot(onChunk: (chunk: Uint8Array) => void): Promise<void> {
    await this.#requests.send(encodeRequest("snapshot"), {
      isRepeatable: true,
      onPart: ({ body }) => onChunk(body),
    });
  }

  close(): void {
    this.#requests.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #ask(request: Uint8Array): Promise<Answer> {
    return this.#requests.send(request, { isRepeatable: true });
  }

  async #change(change: Readonly<Record<string, unknown>>): Promise<void> {
    await this.#ask(encodeRequest("change", utf8.encode(JSON.stringify(change))));
  }

  async #execute(command: KvCommand): Promise<KvResult> {
    const session = this.#session ?? this.#openSession();
    const id = await session;
    // From the oldest that is under way: the store keeps results from there on.
    while (this.#sequence - (this.#oldest ?? this.#sequence) >= WINDOW)
      await new Promise<void>((resolve) => this.#blocked.push(resolve));
    this.#sequence += 1;
    const sequence = this.#sequence;
    this.#outstanding.add(sequence);
    try {
      const acknowledgedBelow = this.#oldest ?? sequence;
      const bytes = encodeCommand(command, { id, sequence, acknowledgedBelow });
      const { body } = await this.#requests.send(encodeRequest("command", bytes), { isRepeatable: true });
      const result = must(decodeResult(body));
      if (result.code !== "SESSION_EXPIRED") return result;
      if (this.#session === session) this.#session = undefined;
      throw new TardigradeError(
        "KV_SESSION_EXPIRED",
        "The store no longer knows this client's session, so it is unknown whether the command was applied.",
        { context: { component: "kv-client" } },
      );
    } finally {
      this.#outstanding.delete(sequence);
      const blocked = this.#blocked;
      this.#blocked = [];
      for (const go of blocked) go();
    }
  }

  get #oldest(): number | undefined {
    return this.#outstanding.values().next().value;
  }

  #openSession(): Promise<number> {
    // A session that is opened twice is one too many for a while, and harms nothing.
    const opened = this.#requests
      .send(encodeRequest("command", encodeCommand({ op: "session-open" })), { isRepeatable: true })
      .then(({ body }) => mustBeOk(must(decodeResult(body))).value);
    this.#session = opened;
    opened.catch(() => {
      if (this.#session === opened) this.#session = undefined;
    });
    return opened;
  }
}

function writeResult(result: KvResult): WriteResult {
  const { revision, value: previousRevision } = result;
  if (result.code === "CONDITION") return { done: false, revision, previousRevision };
  mustBeOk(result);
  return { done: true, revision, previousRevision };
}

function itemsOf({ body }: Answer): Omit<KvRange, "more"> {
  return must(decodeItems(body));
}

function mustBeOk(result: KvResult): KvResult {
  if (result.code === "OK") return result;
  throw new TardigradeError("KV_REFUSED", `The store rejected the request: ${result.code}.`, {
    context: { component: "kv-client", reason: result.code },
  });
}

function must<T>(value: T | undefined): T {
  if (value !== undefined) return value;
  throw new TardigradeError(
    "PEER_VERSION",
    "The node's response cannot be read. Update this client to the node's version.",
    {
      context: { component: "kv-client" },
    },
  );
}
