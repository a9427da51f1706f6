/**
 * The forwarder's open packets by their ids, and those that the receiver has refused. A subclass saves the
 * changes, so that the next forwarder finds them.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Instead, OutgoingPacket, PacketRefusal, PacketStore } from "../../../io/seams.ts";
import type { StoredRecord } from "./forwarder-message.ts";
import type { Flow } from "./forwarder-records.ts";

export type Done = (error?: Error) => void;

export interface FlowChange {
  /** A part counts only if the change after it is kept, too. */
  readonly type: "publish" | "part" | "pubrel" | "refused" | "removed";
  readonly flow: Flow;
}

/** Returns whether a change needs the packet's topic and payload. The others need only its id. */
export function hasContent(type: FlowChange["type"]): boolean {
  return type === "publish" || type === "part";
}

export interface FlowEvents {
  /** The receiver has accepted all packets of the record at this offset. */
  readonly onRemoved: (offset: number) => void;
  /** Decides what to do with a refused packet. By default it is set aside. */
  readonly onRefused?: (packet: Flow, refusal: PacketRefusal) => Instead;
  /** A packet was set aside; there is room for another. */
  readonly onAside?: () => void;
}

export abstract class FlowBook implements PacketStore {
  readonly #events: FlowEvents;
  protected readonly flows = new Map<number, Flow>();
  /** The number of open packets of each record, by its offset. */
  readonly #pieces = new Map<number, number>();
  #asideCount = 0;
  #asideBytes = 0;
  #lastOffset: number;

  constructor(events: FlowEvents, flows: Iterable<Flow>, lastOffset: number) {
    this.#events = events;
    this.#lastOffset = lastOffset;
    for (const flow of flows) this.#add(flow);
  }

  /** Returns whether a record needs no forwarding, because it was sent already or is another node's. */
  isDone({ record }: StoredRecord): boolean {
    return record.origin !== undefined;
  }
  /** Notes a record that is not forwarded. */
  passed(_offset: number): void {}
  /** These records become one packet, which is put under the offset of the last. */
  batched(_offsets: readonly number[]): void {}

  abstract readonly unique: string;
  abstract readonly session: string | undefined;
  abstract setSession(clientId: string, done: Done): void;
  abstract outstanding(done: (packets: readonly OutgoingPacket[]) => void): void;
  abstract close(): Promise<void>;
  /** Keeps the changes of one call, all or none. Calls `done` when they are durable, and not before. */
  protected abstract write(changes: readonly FlowChange[], done?: Done): void;

  /** Offset of the newest record that became a packet; -1 before the first. */
  get lastOffset(): number {
    return this.#lastOffset;
  }

  get hasSent(): boolean {
    return this.#lastOffset >= 0;
  }

  /** The number of open packets, without those that are set aside. */
  get outstandingCount(): number {
    return this.flows.size - this.#asideCount;
  }

  /** The offsets of the records whose packets are on their way. A batch has that of its last record. */
  get openOffsets(): readonly number[] {
    return [...this.flows.values()].flatMap(({ state, offset }) => (state === "refused" ? [] : offset));
  }

  get aside(): { readonly count: number; readonly bytes: number } {
    return { count: this.#asideCount, bytes: this.#asideBytes };
  }

  put(packet: OutgoingPacket, offset: number, done: Done): void {
    const before = this.flows.get(packet.messageId);
    if (packet.state === "pubrel") {
      // A receipt that came again after the flow was complete; there is nothing to keep.
      if (before === undefined) done();
      else this.#setState(before, "pubrel", done);
      return;
    }
    const flow = {
      ...packet,
      payload: packet.payload.slice(),
      offset: offset < 0 ? (before?.offset ?? -1) : offset,
    };
    if (before !== undefined) this.#count(before, -1);
    // A packet that is published again keeps its place. A new message under a used id goes to the end.
    if (before?.offset !== flow.offset) this.flows.delete(flow.messageId);
    this.#add(flow);
    if (flow.offset > this.#lastOffset) this.#lastOffset = flow.offset;
    this.write([{ type: "publish", flow }], done);
  }

  replace(messageId: number, packets: readonly OutgoingPacket[], done: Done): void {
    const before = this.flows.get(messageId);
    if (before === undefined) {
      done(
        new TardigradeError(
          "INTERNAL",
          `The forwarder has no MQTT packet in flight with the id ${messageId}.`,
        ),
      );
      return;
    }
    const parts = packets.map((packet) => ({ ...packet, offset: before.offset }));
    for (const part of parts) this.#add(part);
    this.#delete(before);
    const changes = parts.map((flow) => ({ type: "part", flow }) as const);
    this.write([...changes, { type: "removed", flow: before }], done);
  }

  refuse(messageId: number, refusal: PacketRefusal): Instead {
    const flow = this.flows.get(messageId);
    if (flow === undefined) return "aside";
    const instead = this.#events.onRefused?.(flow, refusal) ?? "aside";
    if (instead === "aside" && flow.state !== "refused") {
      this.#setState(flow, "refused", undefined);
      this.#events.onAside?.();
    }
    return instead;
  }

  /** Gives the open batches this topic. Call it before the link reads them. */
  readdressBatches(topic: string): void {
    for (const flow of this.flows.values())
      if (flow.topic.endsWith("/bridge/batch")) this.flows.set(flow.messageId, { ...flow, topic });
  }

  /** Drops the oldest packet that is set aside. Returns its offset, or -1 if there is none. */
  dropAside(): number {
    for (const flow of this.flows.values()) {
      if (flow.state !== "refused") continue;
      this.#end(flow);
      return flow.offset;
    }
    return -1;
  }

  remove(messageId: number): void {
    const flow = this.flows.get(messageId);
    if (flow === undefined) return;
    this.#end(flow);
    if (!this.#pieces.has(flow.offset)) this.#events.onRemoved(flow.offset);
  }

  get(messageId: number): OutgoingPacket | undefined {
    return this.flows.get(messageId);
  }

  #setState(flow: Flow, state: "pubrel" | "refused", done: Done | undefined): void {
    const next = { ...flow, state };
    this.#count(flow, -1);
    // It keeps its place in the order.
    this.flows.set(flow.messageId, next);
    this.#count(next, 1);
    this.write([{ type: state, flow: next }], done);
  }

  #end(flow: Flow): void {
    this.#delete(flow);
    // Nobody waits for this write. If it is lost, the release is repeated, which does no harm.
    this.write([{ type: "removed", flow }]);
  }

  #add(flow: Flow): void {
    this.flows.set(flow.messageId, flow);
    this.#count(flow, 1);
  }

  #delete(flow: Flow): void {
    this.flows.delete(flow.messageId);
    this.#count(flow, -1);
  }

  #count(flow: Flow, by: 1 | -1): void {
    const pieces = (this.#pieces.get(flow.offset) ?? 0) + by;
    if (pieces === 0) this.#pieces.delete(flow.offset);
    else this.#pieces.set(flow.offset, pieces);
    if (flow.state !== "refused") return;
    this.#asideCount += by;
    this.#asideBytes += by * flow.payload.length;
  }
}
