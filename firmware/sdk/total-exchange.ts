/**
 * Reports an app's stored numbers to the gateway, and takes those of a board that this one replaces.
 * protocols/app-data.ts draws the messages. Only `tardigrade/app` calls these functions, as primitives.
 *
 * An old board's total must be added exactly once, whenever the power fails. So the board first writes a receipt, and
 * then the number. If a start finds a whole receipt, and the flash still has the number from before, it writes the
 * number again. The receipt is then cut down to its ticket. Later versions must read it:
 *
 *   key    "setting:#t" and the digest of the total's name, in decimal
 *   value  +0 the number in flash before f64   +8 the number afterwards f64   +16 the ticket u32, or only the ticket
 */
import { Alarm, AlarmListener } from "./alarm";
import { readAppData, sendAppData, setTotalsListener } from "./app-data";
import { Stored } from "./storage";
import * as tardi from "./tardi";
import { textAppend, textAppendCount, textEnter, textLeave } from "./text";

const TOTALS: u32 = 9;
const ASK: u8 = 0;
const ADD: u8 = 1;
const REQUEST_BYTES: i32 = 18;
const RECEIPT_BYTES: i32 = 20;
const TICKET_BYTES: i32 = 4;
const KEY_BYTES: i32 = 20;
const NAME_BYTES: i32 = 24;
const UNIT_BYTES: i32 = 16;
const REPORT_BYTES: i32 = 26 + NAME_BYTES + UNIT_BYTES;
const REPORT_MS: u32 = 60_000;

let newest: Total | null = null;
let count: u32 = 0;

class Total implements AlarmListener {
  readonly older: Total | null = newest;
  readonly index: u32 = count++;
  readonly alarm: Alarm = new Alarm();
  uses: u32 = 0;
  ticket: u32 = 0;
  /** The receipt in flash is still whole. */
  isOpen: bool = false;
  /** The number that the flash had when that receipt was written. */
  before: f64 = 0;

  /** The app's value is the stored one times `slope` plus `zero`, because the flash may have another unit. */
  constructor(
    readonly number: Stored,
    readonly name: string,
    readonly unit: string,
    readonly initial: f64,
    readonly slope: f64,
    readonly zero: f64,
  ) {}

  /** Reports the total. If that is lost, the gateway asks after the board's next hello. */
  onAlarm(): void {
    this.close();
    let end = putBytes(message(), TOTALS | (this.index << 8) | (count << 16) | (this.uses << 24), 4);
    end = putBytes(end, this.ticket, 4);
    end = putBytes(end, reinterpret<u64>(this.number.value * this.slope + this.zero), 8);
    end = putBytes(end, reinterpret<u64>(this.initial), 8);
    end = putText(putText(end, this.name, NAME_BYTES), this.unit, UNIT_BYTES);
    sendAppData(message(), <u32>(end - message()));
  }

  /** Reads the receipt, or writes its last `bytes`. Returns a length or a status. */
  receipt(bytes: i32): i32 {
    const key = memory.data(KEY_BYTES);
    const digest = digestOf(this.name, "");
    textEnter(key, KEY_BYTES, 0);
    textAppend("setting:#t");
    textAppendCount(digest);
    const length = textLeave();
    if (bytes == 0) return tardi.value_read(key, length, receipt(), RECEIPT_BYTES);
    store<u32>(receipt(), this.ticket, 16);
    return tardi.value_write(key, length, receipt() + RECEIPT_BYTES - bytes, bytes);
  }

  /** The app may later set the number to the one from before, so the receipt must not stay whole. */
  close(): void {
    const saved = this.number.saved;
    if (this.isOpen && (saved != this.before || saved == this.number.value))
      this.isOpen = this.receipt(TICKET_BYTES) < 0;
  }

  take(ticket: u32, given: f64, isAdded: bool): void {
    const last = this.ticket;
    const number = this.number;
    const target = isAdded
      ? number.value + (given - this.initial) / this.slope
      : (given - this.zero) / this.slope;
    if (ticket == last || !isFinite(target)) return;
    store<f64>(receipt(), number.saved);
    store<f64>(receipt(), target, 8);
    this.ticket = ticket;
    if (this.receipt(RECEIPT_BYTES) < 0) this.ticket = last;
    else {
      this.isOpen = true;
      this.before = number.saved;
      number.set(target);
    }
  }
}

/** Returns the handle for noteTotalUse(). The three first arguments are addresses. `initial` is in the app's unit. */
export function offerTotal(
  number: usize,
  name: usize,
  unit: usize,
  initial: f64,
  slope: f64,
  zero: f64,
): i32 {
  const stored = changetype<Stored>(number);
  if (stored.status < 0) return 0;
  const total = new Total(stored, changetype<string>(name), changetype<string>(unit), initial, slope, zero);
  const length = total.receipt(0);
  total.isOpen = length == RECEIPT_BYTES;
  if (length >= TICKET_BYTES) total.ticket = load<u32>(receipt() + (total.isOpen ? 16 : 0));
  total.before = load<f64>(receipt());
  if (total.isOpen && stored.saved == total.before) stored.set(load<f64>(receipt(), 8));
  total.close();
  newest = total;
  setTotalsListener(receive);
  noteTotalUse(changetype<i32>(total), 0);
  return changetype<i32>(total);
}

/** `use` is 1 for add(), and 2 for set(). The total is reported a minute later. */
export function noteTotalUse(handle: i32, use: u32): void {
  if (handle == 0) return;
  const total = changetype<Total>(handle);
  total.uses |= use;
  if (!total.alarm.isSet) total.alarm.set(REPORT_MS, total);
}

/** Returns whether the message was about totals. Only one of the right length fits into the buffer. */
function receive(length: i32): bool {
  const bytes = message();
  if (length != REQUEST_BYTES || readAppData(bytes) != length || load<u8>(bytes) != TOTALS) return false;
  const mode = load<u8>(bytes, 1);
  // The message lies so that these three numbers are aligned.
  const ticket = load<u32>(bytes, 2);
  const key = load<u32>(bytes, 6);
  const given = load<f64>(bytes, 10);
  let total = newest;
  while (total !== null) {
    if (key == (mode == ASK ? total.index : digestOf(total.name, total.unit))) {
      if (mode != ASK) total.take(ticket, given, mode == ADD);
      total.onAlarm();
    }
    total = total.older;
  }
  return true;
}

function putBytes(at: usize, value: u64, bytes: usize): usize {
  for (let byte: usize = 0; byte < bytes; byte += 1) store<u8>(at + byte, <u8>(value >> (8 * <u64>byte)));
  return at + bytes;
}

function putText(at: usize, text: string, bytesMax: i32): usize {
  textEnter(at + 1, bytesMax, 0);
  textAppend(text);
  const length = textLeave();
  store<u8>(at, length);
  return at + 1 + length;
}

/** Returns FNV-1a of a name and a unit. It overwrites the message. */
function digestOf(name: string, unit: string): u32 {
  const start = message();
  const middle = putText(start, name, NAME_BYTES);
  const end = putText(middle, unit, UNIT_BYTES);
  let digest: u32 = 0x811c_9dc5;
  for (let at = start + 1; at < end; at += 1)
    if (at != middle) digest = (digest ^ load<u8>(at)) * 0x0100_0193;
  return digest;
}

// These are functions, because a constant would take its memory in apps that never use it.
function message(): usize {
  return memory.data(REPORT_BYTES + 6, 8) + 6;
}
function receipt(): usize {
  return memory.data(RECEIPT_BYTES, 8);
}
