/** Modbus RTU as master (Modbus over Serial Line 1.02; Application Protocol 1.1b3). */
import {
  ARGUMENT,
  Driver,
  now,
  Output,
  PART_BUSY,
  PART_DATA,
  PART_MISSING,
  PART_REFUSED,
  Steps,
  Uart,
} from "tardigrade/firmware";

const READ_HOLDING: u8 = 3;
const READ_INPUT: u8 = 4;
const WRITE_COIL: u8 = 5;
const WRITE_REGISTER: u8 = 6;
const WRITE_REGISTERS: u8 = 16;
const EXCEPTION: u8 = 0x80;
const REQUEST_BYTES: i32 = 8;
/** Unit, function, a count or an exception's code, and the CRC. */
const ANSWER_BYTES_MIN: i32 = 5;
const REGISTERS_MAX: u32 = 125;
const WRITTEN_REGISTERS_MAX: u32 = 123;
/** Where the values of function 16 begin. */
const VALUES_AT: i32 = 7;
const FRAME_BYTES_MAX: i32 = 256;
const STRAY_BYTES_MAX: i32 = 16;
const UNIT_MAX: u32 = 247;
/** 3.5 characters, which end a frame. */
const SILENCE_BITS: u32 = 39;

/** A board has one request under way at a time, even if it has two lines. */
const request = new StaticArray<u8>(FRAME_BYTES_MAX);
const answer = new StaticArray<u8>(FRAME_BYTES_MAX + STRAY_BYTES_MAX);
let requestBytes: i32 = 0;
/** Where the frame begins in `answer`. */
let start: i32 = 0;
let asking: Steps | null = null;

/**
 * One device on the line, `unit` 1 to 247. `enable` is the pin at DE and /RE of a transceiver that does not
 * turn round by itself. Addresses count from 0: register 30001 of a manual is input 0. A request returns 0,
 * -ARGUMENT, or -PART_BUSY while any is under way; `done` gets 0, -PART_MISSING after `timeoutMs` of silence,
 * -PART_DATA, or -PART_REFUSED for an exception. Stray bytes around an answer are skipped.
 */
export class Modbus implements Driver {
  /** Code of the last answer's exception, else 0: 1 function, 2 address, 3 value, 4 the device failed. */
  exception: i32 = 0;
  /** Set this for a device that puts the low half of a 32-bit value into the first of its two registers. */
  isLowWordFirst: bool = false;
  private readonly steps: Steps;
  private received: i32 = 0;
  private isGarbled: bool = false;
  private untilUs: u64 = 0;

  constructor(
    private readonly uart: Uart,
    private readonly unit: u32,
    private readonly enable: Output | null = null,
    private readonly timeoutMs: u32 = 500,
  ) {
    this.steps = new Steps("modbus", unit);
  }
  /** Function 4, for 1 to 125 registers. */
  readInputs(address: u32, count: u32, done: (status: i32) => void): i32 {
    return this.ask(READ_INPUT, address, count, done);
  }
  /** Function 3, likewise. */
  readHoldings(address: u32, count: u32, done: (status: i32) => void): i32 {
    return this.ask(READ_HOLDING, address, count, done);
  }
  /** Function 6; 0 to 65535. */
  writeRegister(address: u32, value: u32, done: (status: i32) => void): i32 {
    return this.ask(WRITE_REGISTER, address, value, done);
  }
  /** Function 16, for 1 to 123 registers. `bytes` has two for each register, the high one first. */
  writeRegisters(address: u32, bytes: StaticArray<u8>, done: (status: i32) => void): i32 {
    const count = u32(bytes.length >> 1);
    if ((bytes.length & 1) != 0 || count - 1 >= WRITTEN_REGISTERS_MAX) return -ARGUMENT;
    const status = this.ask(WRITE_REGISTERS, address, count, done);
    for (let at = 0; at < bytes.length && status == 0; at += 1) request[VALUES_AT + at] = bytes[at];
    return status;
  }
  /** Writes a 32-bit integer to two registers, by function 16. */
  writeInt32(address: u32, value: i32, done: (status: i32) => void): i32 {
    const status = this.ask(WRITE_REGISTERS, address, 2, done);
    if (status < 0) return status;
    putWord(VALUES_AT, this.isLowWordFirst ? value : value >> 16);
    putWord(VALUES_AT + 2, this.isLowWordFirst ? value >> 16 : value);
    return 0;
  }
  /** Writes a 32-bit float to two registers, by function 16. */
  writeFloat(address: u32, value: f64, done: (status: i32) => void): i32 {
    return this.writeInt32(address, reinterpret<i32>(f32(value)), done);
  }
  /** Function 5. */
  writeCoil(address: u32, on: bool, done: (status: i32) => void): i32 {
    return this.ask(WRITE_COIL, address, on ? 0xff00 : 0, done);
  }
  /** A register that was read, by its place in the answer, until the next request; -ARGUMENT for none. */
  register(index: i32): i32 {
    const steps = this.steps;
    if (asking !== steps || steps.isRunning || steps.status < 0 || request[1] > READ_INPUT) return -ARGUMENT;
    if (index < 0 || index >= i32(request[5])) return -ARGUMENT;
    return (i32(answer[start + 3 + 2 * index]) << 8) | answer[start + 4 + 2 * index];
  }
  /** Two registers as a 32-bit float; NaN for none. */
  float(index: i32): f64 {
    return this.hasPair(index) ? f64(reinterpret<f32>(this.pair(index))) : NaN;
  }
  /** Two registers as a signed 32-bit integer; NaN for none. */
  int32(index: i32): f64 {
    return this.hasPair(index) ? f64(this.pair(index)) : NaN;
  }
  /** Two registers as an unsigned 32-bit integer; NaN for none. */
  uint32(index: i32): f64 {
    return this.hasPair(index) ? f64(u32(this.pair(index))) : NaN;
  }

  /** @internal */
  step(step: i32): i32 {
    const status = step == 0 ? this.send() : this.listen();
    return status > 0 ? i32((SILENCE_BITS * 1000) / this.uart.baud) + 1 : status;
  }

  private hasPair(index: i32): bool {
    return (this.register(index) | this.register(index + 1)) >= 0;
  }
  private pair(index: i32): i32 {
    const bits = (this.register(index) << 16) | this.register(index + 1);
    return this.isLowWordFirst ? rotl(bits, 16) : bits;
  }

  private ask(code: u8, address: u32, value: u32, done: (status: i32) => void): i32 {
    if (this.unit - 1 >= UNIT_MAX || address > 0xffff || value > 0xffff) return -ARGUMENT;
    if (code <= READ_INPUT && value - 1 >= REGISTERS_MAX) return -ARGUMENT;
    if (asking !== null && (asking as Steps).isRunning) return -PART_BUSY;
    asking = this.steps;
    putWord(0, (this.unit << 8) | code);
    putWord(2, address);
    putWord(4, value);
    request[VALUES_AT - 1] = u8(2 * value);
    requestBytes = code == WRITE_REGISTERS ? VALUES_AT + 2 * i32(value) + 2 : REQUEST_BYTES;
    return this.steps.run(this, done);
  }

  /** 1 when it is sent. */
  private send(): i32 {
    const enable = this.enable;
    putWord(requestBytes - 2, bswap<u16>(u16(crcOf(request, 0, requestBytes - 2))));
    if (enable !== null) enable.write(true);
    const status = this.uart.write(request, requestBytes);
    this.uart.flush();
    if (enable !== null) enable.write(false);
    // A late answer to an earlier request, or this one's echo.
    this.uart.read(answer);
    this.received = this.exception = 0;
    this.isGarbled = false;
    this.untilUs = now() + u64(this.timeoutMs + u32(requestBytes * 11_000) / this.uart.baud) * 1000;
    return status < 0 ? status : 1;
  }

  /** 1 until the line has been silent for a step. */
  private listen(): i32 {
    // The CRC judges the answer, so a garbled byte beside it must not discard it.
    if (this.uart.skipGarbled()) this.isGarbled = true;
    const count = this.uart.read(answer, this.received);
    if (count < 0) this.isGarbled = true;
    else this.received += count;
    if (count > 0) return 1;
    for (start = 0; start + ANSWER_BYTES_MIN <= this.received; start += 1) {
      if (!isAnswer(this.received - start)) continue;
      if (answer[start + 1] == request[1]) return 0;
      this.exception = answer[start + 2];
      return -PART_REFUSED;
    }
    if (this.received >= ANSWER_BYTES_MIN) return -PART_DATA;
    if (now() < this.untilUs) return 1;
    return this.isGarbled || this.received > 0 ? -PART_DATA : -PART_MISSING;
  }
}

/** Returns whether the answer to the request begins at `start`, by its unit, function, length and CRC. */
function isAnswer(available: i32): bool {
  const isException = answer[start + 1] == (request[1] | EXCEPTION);
  const isRead = request[1] <= READ_INPUT;
  const length = isException
    ? ANSWER_BYTES_MIN
    : isRead
      ? ANSWER_BYTES_MIN + 2 * i32(request[5])
      : REQUEST_BYTES;
  if (length > available) return false;
  // A write is answered with its address, and its value or count.
  const echoed = isException ? 1 : isRead ? 2 : 6;
  for (let at = 0; at < echoed; at += 1) if (answer[start + at] != request[at]) return false;
  // A shorter frame with zeros behind it has a right CRC too.
  if (echoed == 2 && i32(answer[start + 2]) != length - ANSWER_BYTES_MIN) return false;
  return crcOf(answer, start, length) == 0;
}

function putWord(at: i32, word: u32): void {
  request[at] = u8(word >> 8);
  request[at + 1] = u8(word);
}

function crcOf(bytes: StaticArray<u8>, from: i32, length: i32): u32 {
  let crc: u32 = 0xffff;
  for (let at = 0; at < length; at += 1) {
    crc ^= bytes[from + at];
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >> 1) ^ ((crc & 1) * 0xa001);
  }
  return crc;
}
