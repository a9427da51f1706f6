/** Readings, events, errors and the log. */

import { onlyObject } from "./fixed-objects";
import { askForLargeTables, HAS_LARGE_TABLES } from "./large-tables";
import { Histogram } from "./statistics";
import * as tardi from "./tardi";
import {
  textAppend,
  textAppendBytes,
  textAppendInt,
  textAppendNumber,
  textLength,
  textPtr,
  textStart,
} from "./text";
import { Text } from "./text-buffer";

/** Severities of events and errors. */
export const INFO: u32 = 0;
export const WARNING: u32 = 1;
export const ERROR: u32 = 2;
export const CRITICAL: u32 = 3;
export const FATAL: u32 = 4;

const VALUE_NONE: u32 = 0;
const VALUE_NUMBER: u32 = 2;
const unitBuffer: usize = memory.data(16);
let onReading: (() => void) | null = null;

/** A named series of readings. */
export class Metric {
  constructor(readonly index: i32) {}

  /** Adds a reading with the time of the running callback. Returns 0, or a negative error code. */
  record(value: f64): i32 {
    const listener = onReading;
    if (listener !== null) listener();
    return this.index < 0 ? this.index : tardi.reading(<u32>this.index, value);
  }

  /**
   * Sends what a histogram has gathered since its last report, and empties it. The gateway adds the reports
   * up. Returns how many older messages were dropped to make room (usually 0), or a negative error code.
   * After an error the histogram keeps what was not sent. -MESSAGE_OVERSIZE means that it needs more than
   * four messages.
   */
  report(histogram: Histogram): i32 {
    return this.index < 0 ? this.index : histogram.send(<u32>this.index);
  }
}

/**
 * Declares a metric. The name can have 24 bytes, and the unit 8 bytes in UCUM style ("Cel", "%", "V"). Call
 * this in setup() only, for at most 16 metrics, or 64 in the large layout and on Wi-Fi boards.
 */
export function metric(name: string, unit: string): Metric {
  if (HAS_LARGE_TABLES) askForLargeTables();
  textStart();
  textAppend(unit);
  const unitLength = textLength() < 16 ? textLength() : 16;
  memory.copy(unitBuffer, textPtr(), unitLength);
  textStart();
  textAppend(name);
  return new Metric(tardi.metric(textPtr(), textLength(), unitBuffer, unitLength));
}

/**
 * Sends the readings gathered so far as one message. A batch is sent automatically when it has 32 readings.
 */
export function sendBatch(): i32 {
  return tardi.send_batch();
}

export function setReadingListener(listener: () => void): void {
  onReading = listener;
}

/** Reports an event. Its name can have up to 24 bytes. */
export function event(name: string, severity: u32 = INFO): i32 {
  textStart();
  textAppend(name);
  return tardi.event(textPtr(), textLength(), severity, VALUE_NONE, 0);
}

/** Reports an event together with a number. */
export function eventWith(name: string, value: f64, severity: u32 = INFO): i32 {
  textStart();
  textAppend(name);
  return tardi.event(textPtr(), textLength(), severity, VALUE_NUMBER, value);
}

/**
 * Reports an error. `code` is a number from the error table, `component` names what failed, and `detail` is
 * any number that helps to diagnose it.
 */
export function reportError(code: u32, component: string, detail: i64 = 0, severity: u32 = ERROR): i32 {
  textStart();
  textAppend(component);
  return tardi.error(code, severity, textPtr(), textLength(), detail);
}

/**
 * A log line that is built piece by piece in a fixed buffer: `line("fan on at ").number(t, 1).text("
 * Cel").info()`.
 */
export class Line {
  text(piece: string): Line {
    textAppend(piece);
    return this;
  }
  append(piece: Text): Line {
    textAppendBytes(changetype<usize>(piece.bytes), piece.length);
    return this;
  }
  int(value: i64): Line {
    textAppendInt(value);
    return this;
  }
  number(value: f64, decimals: i32 = 2): Line {
    textAppendNumber(value, decimals);
    return this;
  }
  debug(): i32 {
    return tardi.log(1, textPtr(), textLength());
  }
  info(): i32 {
    return tardi.log(2, textPtr(), textLength());
  }
  warn(): i32 {
    return tardi.log(3, textPtr(), textLength());
  }
  error(): i32 {
    return tardi.log(4, textPtr(), textLength());
  }
}

const shared = onlyObject<Line>();

/** Starts a log line with `piece`. End it with `debug()`, `info()`, `warn()` or `error()` to send it. */
export function line(piece: string): Line {
  textStart();
  textAppend(piece);
  return shared;
}
