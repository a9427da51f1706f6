/**
 * A watch at all nodes. The next event of an honest node is the true next one, so an event is passed on when
 * it is the next of f + 1 nodes.
 */
import { errorCodeOf } from "../../../protocols/error.ts";
import type { ErrorCode } from "../../../protocols/table.ts";
import { equalBytes, putU32, u16At } from "../../cluster/bytes.ts";
import type { KvEvent } from "../../cluster/kv/events.ts";
import {
  decodeEvents,
  encodeEvents,
  encodeRange,
  encodeRequest,
  type RangeRequest,
  RESPONSE_HEAD_BYTES,
} from "../../cluster/service/protocol.ts";

/** What one node may be ahead of the others; beyond it its events are dropped, and asked for again. */
const AHEAD_BYTES_MAX = 16 * 1024 * 1024;
/** What an event costs beside its key and value. */
const EVENT_BYTES = 200;

export interface QuorumWatchOptions {
  readonly range: RangeRequest;
  readonly needed: number;
  /** Sends a request under a new id, and returns that. */
  readonly ask: (node: number, request: Uint8Array) => number;
  readonly onEvents: (body: Uint8Array) => void;
  readonly onEnd: (code: ErrorCode) => void;
}

interface Source {
  readonly id: number;
  events: KvEvent[];
  ended: ErrorCode | undefined;
}

export class QuorumWatch {
  readonly #options: QuorumWatchOptions;
  readonly #sources = new Map<number, Source>();
  #next: number;

  constructor(options: QuorumWatchOptions) {
    this.#options = options;
    this.#next = options.range.fromRevision;
  }

  /** Begins anew at this node, behind what was passed on. */
  begin(node: number): void {
    const { range, ask } = this.#options;
    this.#cancelAt(node);
    const id = ask(node, encodeRange("watch", { ...range, fromRevision: this.#next }));
    this.#sources.set(node, { id, events: [], ended: undefined });
  }

  /** A node that has ended it by itself may be of use again. */
  revive(): void {
    for (const [node, { ended }] of [...this.#sources]) if (ended !== undefined) this.begin(node);
  }

  /** False when the response is not this watch's. */
  take(node: number, id: number, response: Uint8Array): boolean {
    const source = this.#sources.get(node);
    if (source?.id !== id) return false;
    if (source.ended !== undefined) return true;
    const code = u16At(response, 6);
    if (code !== 0) this.#ended(source, errorCodeOf(code) ?? "ERROR_UNKNOWN");
    else {
      source.events = source.events.concat(decodeEvents(response.slice(RESPONSE_HEAD_BYTES)) ?? []);
      this.#passOn();
      if (source.events.reduce((sum, event) => sum + bytesOf(event), 0) > AHEAD_BYTES_MAX) this.begin(node);
    }
    return true;
  }

  #ended(source: Source, code: ErrorCode): void {
    source.ended = code;
    if ([...this.#sources.values()].filter(({ ended }) => ended === code).length < this.#options.needed)
      return;
    for (const node of this.#sources.keys()) this.#cancelAt(node);
    this.#options.onEnd(code);
  }

  #passOn(): void {
    const sources = [...this.#sources.values()];
    const agreed: KvEvent[] = [];
    for (;;) {
      for (const { events } of sources)
        while ((events[0]?.revision ?? this.#next) < this.#next) events.shift();
      const heads = sources.flatMap(({ events }) => events.slice(0, 1));
      const event = heads.find((a) => heads.filter((b) => isSame(a, b)).length >= this.#options.needed);
      if (event === undefined) break;
      agreed.push(event);
      this.#next = event.revision + 1;
    }
    if (agreed.length > 0) this.#options.onEvents(encodeEvents(agreed));
  }

  #cancelAt(node: number): void {
    const source = this.#sources.get(node);
    if (source === undefined || source.ended !== undefined) return;
    const body = new Uint8Array(4);
    putU32(body, 0, source.id);
    this.#options.ask(node, encodeRequest("cancel", body));
  }
}

function bytesOf(event: KvEvent): number {
  return EVENT_BYTES + event.key.length + (event.type === "put" ? event.value.length : 0);
}

function isSame(a: KvEvent, b: KvEvent): boolean {
  if (a === b || a.revision !== b.revision) return a === b;
  const [one, other] = [encodeEvents([a]), encodeEvents([b])];
  return one.length === other.length && equalBytes(one, 0, other);
}
