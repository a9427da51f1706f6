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
const EXCEPTION: u8 = 0x80;
const REQUEST_BYTES: i32 = 8;
/** Unit, function, a count or an exception's code, and the CRC. */
const ANSWER_BYTES_MIN: i32 = 5;
const REGISTERS_MAX: u32 = 125;
const UNIT_MAX: u32 = 247;
/** 3.5 characters, which end a frame. */
const SILENCE_BITS: u32 = 39;

/** A board has one Uart, and a master one request under way. */
const request = new StaticArray<u8>(REQUEST_BYTES);
const answer = new StaticArray<u8>(256);
let asking: Steps | null = null;

/**
 * One device on the line, `unit` 1 to 247. `enable` is the pin at DE and /RE of a transceiver that does not
 * turn round by itself. Addresses count from 0: register 30001 of a manual is input 0. A request returns 0,
 * -ARGUMENT, or -PART_BUSY while any is under way; `done` gets 0, -PART_MISSING after `timeoutMs` of silence,
 * -PART_DATA, or -PART_REFUSED for an exception.
 */
export class Modbus implements Driver {
  /** Code of the last answer's exception, else 0: 1 function, 2 address, 3 value, 4 the device failed. */
  exception: i32 = 0;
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
  /** Function 5. */
  writeCoil(address: u32, on: bool, done: (status: i32) => void): i32 {
    return this.ask(WRITE_COIL, address, on ? 0xff00 : 0, done);
  }
  /** A register that was read, by its place in the answer, until the next request; -ARGUMENT for none. */
  register(index: i32): i32 {
    const steps = this.steps;
    if (asking !== steps || steps.isRunning || steps.status < 0 || request[1] > READ_INPUT) return -ARGUMENT;
    if (index < 0 || index >= i32(request[5])) return -ARGUMENT;
    return (i32(answer[3 + 2 * index]) << 8) | answer[4 + 2 * index];
  }
  /** Two registers as a float of 32 bits, the high one first; NaN for none. */
  float(index: i32): f64 {
    const high = this.register(index);
    const low = this.register(index + 1);
    return high < 0 || low < 0 ? NaN : f64(reinterpret<f32>((high << 16) | low));
  }

  /** @internal */
  step(step: i32): i32 {
    const status = step == 0 ? this.send() : this.listen();
    return status > 0 ? i32((SILENCE_BITS * 1000) / this.uart.baud) + 1 : status;
  }

  private ask(code: u8, address: u32, value: u32, done: (status: i32) => void): i32 {
    if (this.unit - 1 >= UNIT_MAX || address > 0xffff || value > 0xffff) return -ARGUMENT;
    if (code <= READ_INPUT && value - 1 >= REGISTERS_MAX) return -ARGUMENT;
    if (asking !== null && (asking as Steps).isRunning) return -PART_BUSY;
    asking = this.steps;
    putWord(0, (this.unit << 8) | code);
    putWord(2, address);
    putWord(4, value);
    putWord(6, bswap<u16>(u16(crcOf(request, 6))));
    return this.steps.run(this, done);
  }

  /** 1 when it is sent. */
  private send(): i32 {
    const enable = this.enable;
    if (enable !== null) enable.write(true);
    const status = this.uart.write(request, REQUEST_BYTES);
    this.uart.flush();
    if (enable !== null) enable.write(false);
    // A late answer to an earlier request, or this one's echo.
    this.uart.read(answer);
    this.received = this.exception = 0;
    this.isGarbled = false;
    this.untilUs = now() + u64(this.timeoutMs) * 1000;
    return status < 0 ? status : 1;
  }

  /** 1 until the line has been silent for a step. */
  private listen(): i32 {
    const count = this.uart.read(answer, this.received);
    if (count < 0) this.isGarbled = true;
    else this.received += count;
    const isInTime = now() < this.untilUs;
    if (this.isGarbled) return count != 0 && isInTime ? 1 : -PART_DATA;
    if (this.received == 0) return isInTime ? 1 : -PART_MISSING;
    return count > 0 ? 1 : this.check(this.received);
  }

  private check(length: i32): i32 {
    if (length < ANSWER_BYTES_MIN || crcOf(answer, length) != 0 || answer[0] != request[0]) return -PART_DATA;
    if (answer[1] == (request[1] | EXCEPTION)) {
      this.exception = answer[2];
      return -PART_REFUSED;
    }
    const isRead = request[1] <= READ_INPUT;
    if (length != (isRead ? ANSWER_BYTES_MIN + 2 * i32(request[5]) : REQUEST_BYTES)) return -PART_DATA;
    // A write is answered by its echo.
    const echoed = isRead ? 2 : length;
    for (let at = 1; at < echoed; at += 1) if (answer[at] != request[at]) return -PART_DATA;
    return 0;
  }
}

function putWord(at: i32, word: u32): void {
  request[at] = u8(word >> 8);
  request[at + 1] = u8(word);
}

function crcOf(bytes: StaticArray<u8>, length: i32): u32 {
  let crc: u32 = 0xffff;
  for (let at = 0; at < length; at += 1) {
    crc ^= bytes[at];
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >> 1) ^ ((crc & 1) * 0xa001);
  }
  return crc;
}
