/**
 * Says when a stored message was made, and what its metrics are called. Everything that reads the log asks
 * here, so the history, the uplink and the event stream agree.
 */

import type { ClockCorrection } from "../../../model/wall-clock.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import type { LogRecord } from "../ingest/record.ts";
import { checksumOfNames, type MetricNames, OTHER_CLOCK } from "../ingest/record-context.ts";
import { type BootClock, bootClock, type Timed } from "./boot-clocks.ts";
import { ClockMoves } from "./clock-moves.ts";
import type { DeviceRow } from "./device-row.ts";
import { NameLists, type SavedList } from "./name-lists.ts";
import { parseRow } from "./upgrade-row.ts";

/** `source` is the run that wrote the record, in a site. */
type Written = Pick<LogRecord, "context"> & { readonly source?: string | undefined };

export class Interpreter {
  readonly moves: ClockMoves;
  readonly #names: NameLists;

  constructor(state: StateReader, logStart: () => number = () => 0) {
    this.moves = new ClockMoves(state, logStart);
    this.#names = new NameLists(state, logStart);
  }

  /**
   * Returns the start and the names of a message's boot, with the corrections that its clock has had so far.
   */
  bootOf(row: DeviceRow, message: Timed, { context, source }: Written): BootClock {
    // A record in the format of 0.3.0 says neither, so the device's row is all that there is.
    if (context?.originUs === undefined) return bootClock(row, message, source);
    const { originUs, clock, life, names = [] } = context;
    const { boot } = message;
    const originMs = originUs / 1000 + this.moves.correctionOf(clock).correctionMs;
    if (typeof names !== "number") return { boot, originMs, metrics: names };
    // If damage has taken the list, another of the same boot is right too, because such lists only grow.
    const metrics = this.#names.find(row.id, names) ?? (life === row.life ? namesInRow(row, boot) : []);
    return { boot, originMs, metrics };
  }

  namesOf(device: string, checksum: number): MetricNames | undefined {
    return this.#names.find(device, checksum);
  }

  /** Returns the list with the offset up to which it is kept. */
  keptNames(device: string, checksum: number): SavedList | undefined {
    return this.#names.saved(device, checksum);
  }

  /** Returns the correction of the record's clock, or undefined if no gateway can correct its time. */
  correctionOf({ context }: Written): ClockCorrection | undefined {
    return context === undefined || context.clock === OTHER_CLOCK
      ? undefined
      : this.moves.correctionOf(context.clock);
  }

  /** Keeps the names that a record defines or uses. Call it for each record before it is applied. */
  learn(
    transaction: StateTransaction,
    row: DeviceRow,
    record: LogRecord & { readonly offset: number },
  ): void {
    const { body, context, offset } = record;
    if (body.type === "message" && body.message.kind === "telemetry" && typeof context?.names === "number") {
      // A third-party device's list is kept only when it is used, because discovery makes many that never
      // are.
      const names = this.#names.find(row.id, context.names) ?? namesInRow(row, body.message.boot);
      if (checksumOfNames(names) === context.names) this.#names.keep(transaction, row.id, names, offset);
    } else if (body.type === "hello" && !isAdapterBoot(body.hello.boot))
      this.#names.keep(transaction, row.id, body.hello.metrics, offset);
    else if (body.type === "device")
      for (const { metrics } of parseRow(body.json).boots)
        this.#names.keep(transaction, row.id, metrics, offset);
  }
}

function namesInRow({ boots }: DeviceRow, boot: number): MetricNames {
  return boots.find((one) => one.boot === boot)?.metrics ?? [];
}
