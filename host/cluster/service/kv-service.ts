/**
 * Service of a node for one client: requests in, responses out, as bytes (protocol.ts). Commands and changes
 * of members are the leader's; reads and watches any node serves. What is asked wrongly is answered with a
 * code and harms nothing else.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import { u16At, u32At } from "../bytes.ts";
import { CommandReader } from "../kv/command-reader.ts";
import { type KvResults, RESULT_BYTES } from "../kv/result.ts";
import type { Watcher } from "../kv/watch.ts";
import type { KvNode, NodeRole } from "../kv-node.ts";
import { codeOf, invalid, mustBeAllowed, type Read, readOf } from "./operations.ts";
import {
  CLIENT_PROTOCOL_VERSION,
  decodeRange,
  encodeEvents,
  encodeResponse,
  KIND,
  MORE,
  REQUEST_HEAD_BYTES,
  textOf,
} from "./protocol.ts";

/** Requests of one client that may be under way; beyond it they are refused with QUEUE_FULL. */
export const CLIENT_REQUESTS_MAX = 4_096;
/** Watches of one client. */
export const CLIENT_WATCHES_MAX = 256;
const EVENTS_A_RESPONSE = 256;
const SNAPSHOT_CHUNK_BYTES = 262_144;
/** What a node serves where it is not trusted alone. */
const OF_REPLICAS: ReadonlySet<number> = new Set([
  KIND.hello,
  KIND.bundle,
  KIND.watch,
  KIND.cancel,
  KIND.status,
]);
const utf8 = new TextEncoder();

interface Asked {
  readonly id: number;
  readonly kind: number;
}

export interface ClientSide {
  /** The bytes are the callee's. */
  send(response: Uint8Array): void;
  /** False while so much waits that watches should not add to it. */
  isClear(): boolean;
  /** Ends the connection: it does not speak this protocol. */
  end(code: ErrorCode): void;
}

export class KvClientSession {
  readonly #node: KvNode;
  readonly #client: ClientSide;
  readonly #watches = new Map<number, Watcher>();
  readonly #command = new CommandReader();
  #greeted = false;
  #underWay = 0;
  #closed = false;

  constructor(node: KvNode, client: ClientSide) {
    this.#node = node;
    this.#client = client;
  }

  /** `request` is read within the call. */
  handle(request: Uint8Array): void {
    if (request.length < REQUEST_HEAD_BYTES || u16At(request, 6) !== 0) {
      this.#client.end("PEER_HELLO");
      return;
    }
    const asked = { id: u32At(request, 0), kind: request[4] as number };
    const isHello = asked.kind === KIND.hello;
    if (isHello === this.#greeted) {
      this.#client.end("PEER_HELLO");
      return;
    }
    try {
      this.#dispatch(asked, request);
    } catch (error) {
      this.#refuse(asked, error);
    }
  }

  /** The client is gone. */
  close(): void {
    this.#closed = true;
    for (const watcher of this.#watches.values()) watcher.close();
    this.#watches.clear();
  }

  /** The client takes more: watches go on. */
  clear(): void {
    for (const [id, watcher] of this.#watches) this.#push(id, watcher);
  }

  #dispatch(asked: Asked, request: Uint8Array): void {
    if (this.#node.replica !== undefined && !OF_REPLICAS.has(asked.kind))
      throw new TardigradeError(
        "FORBIDDEN",
        "This request is not available with PBFT, because a single node cannot be trusted to answer it.",
      );
    switch (asked.kind) {
      case KIND.hello:
        this.#hello(asked, request);
        return;
      case KIND.command:
        this.#propose(asked, request);
        return;
      case KIND.get:
      case KIND.range:
        this.#read(asked, readOf(request));
        return;
      case KIND.bundle:
        this.#submit(request);
        return;
      case KIND.watch:
        this.#watch(asked, request);
        return;
      case KIND.cancel:
        this.#cancel(asked, request);
        return;
      case KIND.status:
        this.#answer(asked, { body: utf8.encode(JSON.stringify(this.#node.status)) });
        return;
      case KIND.change:
        this.#change(asked, request);
        return;
      case KIND.snapshot:
        void this.#snapshot(asked);
        return;
      default:
        throw new TardigradeError(
          "ARGUMENT",
          `This node does not know the request type ${asked.kind}; update this node.`,
        );
    }
  }

  #hello(asked: Asked, request: Uint8Array): void {
    if (
      request.length < REQUEST_HEAD_BYTES + 2 ||
      u16At(request, REQUEST_HEAD_BYTES) !== CLIENT_PROTOCOL_VERSION
    ) {
      this.#refuse(
        asked,
        new TardigradeError(
          "PEER_VERSION",
          "The client uses a different protocol version. Use the same version for client and node.",
        ),
      );
      this.#client.end("PEER_VERSION");
      return;
    }
    this.#greeted = true;
    const body = new Uint8Array(4);
    new DataView(body.buffer).setUint32(0, this.#node.id, true);
    this.#answer(asked, { body });
  }

  #propose(asked: Asked, request: Uint8Array): void {
    const command = request.subarray(REQUEST_HEAD_BYTES);
    mustBeAllowed(this.#command, command);
    this.#begin();
    try {
      this.#node.propose(command, {
        applied: (results, slot) => this.#applied(asked, results, slot),
        failed: (error) => {
          this.#underWay -= 1;
          this.#refuse(asked, error);
        },
      });
    } catch (error) {
      this.#underWay -= 1;
      throw error;
    }
  }

  #applied(asked: Asked, results: KvResults, slot: number): void {
    this.#underWay -= 1;
    const at = slot * RESULT_BYTES;
    this.#answer(asked, { body: results.bytes.subarray(at, at + RESULT_BYTES) });
  }

  #submit(request: Uint8Array): void {
    const { replica } = this.#node;
    if (replica === undefined) throw invalid("this cluster does not run PBFT");
    replica.submit(request.subarray(REQUEST_HEAD_BYTES), (response) => {
      if (!this.#closed) this.#client.send(response);
    });
  }

  #read(asked: Asked, read: Read): void {
    this.#begin();
    this.#node.driver.read().then(
      () => {
        this.#underWay -= 1;
        try {
          this.#answer(asked, read(this.#node.machine));
        } catch (error) {
          this.#refuse(asked, error);
        }
      },
      (error: unknown) => {
        this.#underWay -= 1;
        this.#refuse(asked, error);
      },
    );
  }

  // ---- watches

  #watch(asked: Asked, request: Uint8Array): void {
    const range = decodeRange(request);
    if (range === undefined) throw invalid("the watch's range is invalid");
    if (this.#watches.size >= CLIENT_WATCHES_MAX || this.#watches.has(asked.id))
      throw new TardigradeError("KV_WATCHERS_FULL", `A client has at most ${CLIENT_WATCHES_MAX} watches.`);
    const watcher = this.#node.watch({
      ...{ from: range.from, to: range.to },
      ...(range.fromRevision === 0 ? {} : { fromRevision: range.fromRevision }),
      onReady: () => this.#push(asked.id, watcher),
    });
    this.#watches.set(asked.id, watcher);
    // That it began, and what has happened since.
    this.#answer(asked, { flags: MORE });
    this.#push(asked.id, watcher);
  }

  #push(id: number, watcher: Watcher): void {
    if (this.#closed || this.#watches.get(id) !== watcher) return;
    const asked = { id, kind: KIND.watch };
    while (watcher.queued > 0 && this.#client.isClear())
      this.#answer(asked, { flags: MORE, body: encodeEvents(watcher.take(EVENTS_A_RESPONSE)) });
    const { ended } = watcher;
    if (ended === undefined || ended === "closed") return;
    this.#watches.delete(id);
    this.#answer(asked, { code: ERRORS[ended].number });
  }

  #cancel(asked: Asked, request: Uint8Array): void {
    if (request.length !== REQUEST_HEAD_BYTES + 4) throw invalid("the cancellation names no watch");
    const id = u32At(request, REQUEST_HEAD_BYTES);
    this.#watches.get(id)?.close();
    this.#watches.delete(id);
    this.#answer(asked, {});
  }

  // ---- the cluster

  #change(asked: Asked, request: Uint8Array): void {
    const change = parseChange(textOf(request.subarray(REQUEST_HEAD_BYTES)));
    if (change.do === "transfer") {
      // An election, or an earlier try of this request, may have made that node the leader already.
      if (change.id !== this.#node.id || !this.#node.isLeader) this.#node.driver.transfer(change.id);
      this.#answer(asked, {});
      return;
    }
    if (change.do === "remove") {
      this.#node.remove(change.id);
      this.#answer(asked, {});
      return;
    }
    this.#add(asked, change);
  }

  #add(asked: Asked, { id, role, addresses }: Addition): void {
    this.#begin();
    const announced = addresses === undefined ? Promise.resolve() : this.#node.announce(id, addresses);
    announced
      .then(() => this.#node.add(id, role))
      .then(
        () => {
          this.#underWay -= 1;
          this.#answer(asked, {});
        },
        (error: unknown) => {
          this.#underWay -= 1;
          this.#refuse(asked, error);
        },
      );
  }

  async #snapshot(asked: Asked): Promise<void> {
    try {
      await this.#node.driver.read();
      // Whole before it is sent: no batch may be applied in between.
      const chunks = [...this.#node.machine.snapshot(SNAPSHOT_CHUNK_BYTES)];
      for (const body of chunks) this.#answer(asked, { flags: MORE, body });
      this.#answer(asked, {});
    } catch (error) {
      this.#refuse(asked, error);
    }
  }

  // ---- answers

  #begin(): void {
    if (this.#underWay >= CLIENT_REQUESTS_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `A client has at most ${CLIENT_REQUESTS_MAX} requests under way.`,
      );
    this.#underWay += 1;
  }

  #answer(
    asked: Asked,
    answer: { readonly body?: Uint8Array; readonly flags?: number; readonly code?: number },
  ): void {
    if (this.#closed) return;
    this.#client.send(encodeResponse(asked, { ...answer, leader: this.#node.leader }));
  }

  #refuse(asked: Asked, error: unknown): void {
    if (this.#closed) return;
    const code = codeOf(error);
    const { leader } = this.#node;
    const isRedirect = code === "RAFT_NOT_LEADER" && leader !== this.#node.id && !this.#node.isStopped;
    const address = isRedirect ? this.#node.clientAddress(leader) : undefined;
    this.#answer(asked, {
      code: ERRORS[code].number,
      ...(address === undefined ? {} : { body: utf8.encode(address) }),
    });
  }
}

interface Addition {
  readonly do: "add";
  readonly id: number;
  readonly role: NodeRole;
  readonly addresses?: { readonly peer: string; readonly client: string };
}
type Change =
  | Addition
  | { readonly do: "remove"; readonly id: number }
  | { readonly do: "transfer"; readonly id: number };

const ROLES = ["voter", "learner"] as const satisfies readonly NodeRole[];

function parseChange(json: string | undefined): Change {
  let value: Record<string, unknown>;
  try {
    value = JSON.parse(json ?? "") as Record<string, unknown>;
  } catch {
    throw invalid("the change is not valid JSON");
  }
  const { do: what, id } = value;
  if (typeof id !== "number" || id !== id >>> 0 || id === 0)
    throw invalid("a node's id must be from 1 to 2^32 - 1");
  if (what === "remove") return { do: "remove", id };
  if (what === "transfer") return { do: "transfer", id };
  const role = ROLES.find((known) => known === value.role);
  if (what !== "add" || role === undefined)
    throw invalid("a change must add a node, remove a node or transfer leadership");
  const addresses = value.addresses as { peer?: unknown; client?: unknown } | undefined;
  if (addresses === undefined) return { do: "add", id, role };
  const { peer, client } = addresses;
  if (typeof peer !== "string" || typeof client !== "string") throw invalid("addresses must be strings");
  return { do: "add", id, role, addresses: { peer, client } };
}
