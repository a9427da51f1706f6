/** The stream of what happens: live, or first from the log for a listener that resumes. */

import type { Dispose } from "../../../io/seams.ts";
import type { GatewayEvent } from "../../../model/service/service.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import { decodeRecord } from "../ingest/record.ts";
import { type Applied, eventOf } from "./apply-message.ts";
import { timeOf } from "./boot-clocks.ts";
import { type DeviceRow, readingsOf } from "./device-row.ts";
import type { Interpreter } from "./interpreter.ts";
import type { SiteRuns } from "./site-runs.ts";

export const LISTENERS_MAX = 256;
/** Records replayed for one listener; beyond it the oldest are left out. */
export const REPLAY_MAX = 10_000;
/** Live events held back while a replay runs; beyond it the listener misses the oldest of them. */
const HELD_MAX = 10_000;
const READ_BYTES = 1024 * 1024;

type Listener = (event: GatewayEvent) => void;

export class EventHub {
  readonly #listeners = new Set<Listener>();
  readonly #ofRare = new Set<Listener>();
  readonly #log: SegmentLog;
  readonly #row: (device: string) => DeviceRow | undefined;
  readonly #runs: Pick<SiteRuns, "sourceAt">;
  readonly #interpreter: Interpreter;
  readonly #onError: (error: unknown) => void;

  constructor(options: {
    readonly log: SegmentLog;
    readonly row: (device: string) => DeviceRow | undefined;
    readonly runs: Pick<SiteRuns, "sourceAt">;
    readonly interpreter: Interpreter;
    readonly onError: (error: unknown) => void;
  }) {
    this.#log = options.log;
    this.#row = options.row;
    this.#runs = options.runs;
    this.#interpreter = options.interpreter;
    this.#onError = options.onError;
  }

  get isWatched(): boolean {
    return this.#listeners.size > 0;
  }

  /** Somebody also wants the events that each message of a device causes. */
  get hasClients(): boolean {
    return this.#listeners.size > this.#ofRare.size;
  }

  /** Listens without making the gateway build an event for each message of a device. */
  listenToRare(listener: Listener): Dispose {
    this.#ofRare.add(listener);
    this.#listeners.add(listener);
    return () => {
      this.#ofRare.delete(listener);
      this.#listeners.delete(listener);
    };
  }

  emit(event: GatewayEvent): void {
    for (const listener of this.#listeners) {
      try {
        listener(event);
      } catch (error) {
        this.#onError(error);
      }
    }
  }

  /** Beyond LISTENERS_MAX the listener gets nothing; callers bound their own clients below that. */
  listen(listener: Listener, from: number | undefined): Dispose {
    if (this.#listeners.size - this.#ofRare.size >= LISTENERS_MAX) {
      this.#onError(
        new RangeError(`There are ${LISTENERS_MAX} event listeners already, which is the limit.`),
      );
      return () => {};
    }
    if (from === undefined) {
      this.#listeners.add(listener);
      return () => this.#listeners.delete(listener);
    }
    return this.#resume(listener, from);
  }

  #resume(listener: Listener, from: number): Dispose {
    const held: GatewayEvent[] = [];
    let open = true;
    let current: Listener = (event) => {
      held.push(event);
      if (held.length > HELD_MAX) held.shift();
    };
    const hold: Listener = (event) => current(event);
    this.#listeners.add(hold);
    const end = this.#log.syncedEnd;
    const replay = async (): Promise<void> => {
      let last = from;
      for await (const event of this.#replay(from, end)) {
        if (!open) return;
        last = event.offset;
        listener(event);
      }
      for (const event of held) if (open && (event.offset > last || event.offset < 0)) listener(event);
      current = listener;
    };
    replay().catch((error: unknown) => {
      current = listener;
      this.#onError(error);
    });
    return () => {
      open = false;
      this.#listeners.delete(hold);
    };
  }

  async *#replay(from: number, end: number): AsyncGenerator<GatewayEvent> {
    let next = Math.max(from, this.#log.start);
    let count = 0;
    while (next < end && count < REPLAY_MAX) {
      // The scan of the data folder reports damage. A listener gets the events on both sides of it.
      const page = await this.#log.read(next, READ_BYTES, () => undefined);
      if (page.records.length === 0) return;
      for (const { offset, payload } of page.records) {
        if (offset <= from || offset >= end || count >= REPLAY_MAX) continue;
        count += 1;
        const event = this.#event(offset, payload);
        if (event !== undefined) yield event;
      }
      next = page.next;
    }
  }

  #event(offset: number, payload: Uint8Array): GatewayEvent | undefined {
    const { device, stamp, body, origin, context } = decodeRecord(payload);
    if (body.type === "alert") return { type: "alert", offset, alert: body.alert };
    const row = this.#row(device);
    if (row === undefined || body.type !== "message") return undefined;
    const { message } = body;
    const source = this.#runs.sourceAt(offset, origin);
    if (message.kind === "telemetry" && message.state === undefined)
      return {
        type: "readings",
        offset,
        device,
        total: row.counts.readings,
        readings: readingsOf(row, this.#interpreter.bootOf(row, message, { context, source }), message),
      };
    if (message.kind !== "event" && message.kind !== "log" && message.kind !== "error") return undefined;
    const timeMs = timeOf(this.#interpreter.bootOf(row, message, { context, source }), message);
    return shownEvent({
      ...eventOf(message, stamp),
      offset,
      row,
      timeMs,
      boot: message.boot,
      seq: message.seq,
    });
  }
}

/** What a device said, as listeners hear it. */
export function shownEvent(event: Extract<Applied, { type: "event" | "log" | "error" }>): GatewayEvent {
  const { type, offset, row, timeMs, hlc, hlcFrom, severity, name, text, value } = event;
  const words = text === undefined ? {} : { text };
  const what = value === undefined ? {} : { value };
  return { type, offset, device: row.id, timeMs, hlc, hlcFrom, severity, name, ...words, ...what };
}
