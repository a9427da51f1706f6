/**
 * Receives the messages that a board has kept in flash. They arrive beside its current messages, and their
 * numbers are below the session's watermark. So they have an order and acknowledgements of their own, and the
 * state says which of them are stored already.
 *
 * Each is logged as an ordinary message, together with its boot's time and metric names. A backlog can span
 * more boots than a device's row remembers, and the forwarder may read the log much later.
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { decodeLater, decodeMessage } from "../../../../protocols/message.ts";
import type { Backlog } from "../../../../protocols/messages.generated.ts";
import { type ErrorCode, LIMITS } from "../../../../protocols/table.ts";
import { codeOf } from "../../../model/ports.ts";
import type { DeviceBoots } from "./device-boots.ts";
import type { IngestOptions, StoredDevice } from "./ingest-options.ts";
import { isTaken } from "./message-kinds.ts";
import { checksumInBacklog, type MetricNames, namesInBacklog, type RecordContext } from "./record-context.ts";
import { isAfter, type Numbered, type Session, speaksKnownProtocol } from "./session.ts";

/** How often to look whether the state has caught up with a hello. */
const STATE_LOOK_MS = 20;
/**
 * A board reports TIME_ESTIMATED before the messages that it concerns, unless they are the first of its
 * backlog. So a backlog that begins with an unknown boot waits this long for the report. The wait must stay
 * well below the SETTLE_MS of tardigrade/testing, which would otherwise not notice the backlog.
 */
const REPORT_MS = 100;

/** The backlog of one session. */
interface Transfer {
  readonly number: number;
  /** The index of the last message that was taken. */
  index: number;
  /** How many of those messages are not yet on disk. */
  pending: number;
  originMs: number;
  metrics: MetricNames | undefined;
  /** Messages that wait for the state. Beyond a window they are ignored, and the board repeats them. */
  readonly early: Backlog[];
}

export interface BacklogOutcomes {
  readonly accepted: () => void;
  readonly duplicate: (device: string) => void;
  readonly refused: (code: ErrorCode, device: string, message: string) => void;
}

export class Backlogs {
  readonly #options: IngestOptions;
  readonly #boots: DeviceBoots;
  readonly #outcomes: BacklogOutcomes;
  readonly #transfers = new WeakMap<Session, Transfer>();
  #isClosed = false;

  constructor(options: IngestOptions, boots: DeviceBoots, outcomes: BacklogOutcomes) {
    this.#boots = boots;
    this.#options = options;
    this.#outcomes = outcomes;
  }

  /** The session has accepted the hello with this number. */
  begin(session: Session, number: number): void {
    this.#transfers.set(session, {
      number,
      index: 0,
      pending: 0,
      originMs: 0,
      metrics: undefined,
      early: [],
    });
  }

  receive(session: Session, part: Backlog): void {
    const transfer = this.#transfers.get(session);
    if (transfer?.number !== part.session || transfer.early.length >= LIMITS.MESSAGE_WINDOW_MAX) return;
    if (transfer.early.push(part) > 1) return;
    const first = transfer.index === 0 && part.message ? numberedIn(part.message) : undefined;
    if (first === undefined || this.#boots.knows(session, first.boot)) return this.#drain(session, transfer);
    // This confirms nothing, but it wakes the board, which then sends its report.
    this.#acknowledge(session, transfer);
    this.#options.clock.alarm(REPORT_MS, () => this.#drain(session, transfer), { background: true });
  }

  close(): void {
    this.#isClosed = true;
  }

  #isCurrent(session: Session, transfer: Transfer): boolean {
    return !this.#isClosed && session.open && this.#transfers.get(session) === transfer;
  }

  /** A state that has the session's hello also has every message of the earlier sessions. */
  #drain(session: Session, transfer: Transfer): void {
    if (!this.#isCurrent(session, transfer)) return;
    const { clock, stored: storedOf } = this.#options;
    const stored = storedOf(session.device, session.life);
    if (stored?.hasHello(transfer.number))
      for (const part of transfer.early.splice(0)) this.#take(session, transfer, part, stored);
    else clock.alarm(STATE_LOOK_MS, () => this.#drain(session, transfer), { background: true });
  }

  #take(session: Session, transfer: Transfer, part: Backlog, stored: StoredDevice): void {
    const { device } = session;
    if (part.index !== transfer.index + 1) return this.#acknowledge(session, transfer);
    const { message: raw = new Uint8Array(0) } = part;
    const message = numberedIn(raw);
    if (message === undefined || isAfter(message, session)) {
      const text = `${device} sent a backlog that holds something other than its earlier messages.`;
      return this.#outcomes.refused("MESSAGE_FIELD", device, text);
    }
    transfer.originMs = part.originMs ?? transfer.originMs;
    if (part.metricNames) transfer.metrics = this.#namesIn(device, part.metricNames);
    try {
      if (stored.has(message)) this.#outcomes.duplicate(device);
      else this.#append(session, transfer, message, raw);
    } catch (error) {
      return this.#outcomes.refused(codeOf(error), device, (error as Error).message);
    }
    transfer.index = part.index;
    this.#acknowledge(session, transfer);
  }

  /** If no hello has had these metrics, they get their numbers as names, and never those of another app. */
  #namesIn(device: string, bytes: Uint8Array): MetricNames | undefined {
    const checksum = checksumInBacklog(bytes);
    if (checksum !== undefined) return this.#options.namesOf?.(device, checksum) ?? [];
    return bytes.length > 0 ? namesInBacklog(bytes) : undefined;
  }

  #append(session: Session, transfer: Transfer, message: Numbered, raw: Uint8Array): void {
    const { appender, meter } = this.#options;
    const { device } = session;
    const context = (clock: number): RecordContext =>
      this.#boots.backlogContextOf(session, message, clock, transfer);
    const offset =
      message.kind === "later"
        ? appender.append({ type: "later", message }, { device, raw, context })
        : appender.append(
            { type: "message", message },
            { device, raw, context, isFullyDecoded: speaksKnownProtocol(session) },
          );
    transfer.pending += 1;
    this.#outcomes.accepted();
    const onDisk = (): void => {
      meter.count("tardigrade_messages_total");
      transfer.pending -= 1;
      this.#acknowledge(session, transfer);
    };
    // If the gateway closes first, the board keeps the message.
    appender.durable(offset).then(onDisk, ignoring(OUTAGES, DISK_FAILURES));
  }

  #acknowledge(session: Session, transfer: Transfer): void {
    if (transfer.pending === 0 && this.#isCurrent(session, transfer))
      this.#options.send(session.device, {
        kind: "backlog",
        session: transfer.number,
        index: transfer.index,
      });
  }
}

function numberedIn(raw: Uint8Array): Numbered | undefined {
  const decoded = decodeMessage(raw);
  if (decoded.ok && !isTaken(decoded.message, "numbered")) return undefined;
  const message = decoded.ok ? (decoded.message as Numbered) : decodeLater(raw);
  if (message === undefined) return undefined;
  const from = message.kind === "drop" ? message.from : message.seq;
  return from > 0 && from <= message.seq ? message : undefined;
}
