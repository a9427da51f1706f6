/** A serial port for the app: bytes, lines, and frames that end in silence. */
import { CAPABILITY_UART } from "../../assembly/codec/limits.generated";
import { ARGUMENT, INPUT_LOST } from "../../assembly/errors/codes.generated";
import { Alarm, AlarmListener } from "./alarm";
import { claimTwo } from "./claim";
import { EdgeListener, expectEdges, subscribe } from "./edges";
import * as tardi from "./tardi";
import { Text } from "./text-buffer";

/** Formats of a Uart: data bits, parity, stop bits. */
export const UART_8N1: u32 = 0;
export const UART_8E1: u32 = 1;
export const UART_8O1: u32 = 2;
export const UART_8N2: u32 = 3;

const LINE_FEED: u8 = 10;
const CARRIAGE_RETURN: u8 = 13;
/** A chip tells of bytes by fours, or three characters after the last. */
const SILENCE_BITS: u32 = 8 * 11;
/** A read to this address empties the port's buffer. A base that cannot do that at once drops one piece. */
const NOWHERE: usize = 0xffff_ffff;
const PIECE_BYTES: u32 = 256;
const PIECES_MAX = 32;

/** Only an app with a second UART has this function, so that other apps need no extended base. */
let selectPort: ((rx: u32) => i32) | null = null;
let secondRx: u32 = 0;

/**
 * A serial port with `tx` on pin 8 or 20 and `rx` on pin 9 or 21, at 1,200 to 460,800 baud. For another one,
 * see `secondUart()`.
 * It needs the capability `uart`. Each direction has a buffer of 256 bytes or more. `status` is 0, -ARGUMENT,
 * -PIN_INVALID, -POOL_FULL, -CAPABILITY_DENIED or -NOT_SUPPORTED.
 */
export class Uart {
  readonly status: i32;
  constructor(
    tx: u32,
    private readonly rx: u32,
    readonly baud: u32,
    format: u32 = UART_8N1,
  ) {
    let status = claimTwo(tx, rx, CAPABILITY_UART);
    if (status == 0) status = usePort(rx);
    this.status = status < 0 ? status : tardi.uart_open(tx, rx, baud, format);
    expectEdges();
  }

  /** Queues the first `count` of `bytes` without waiting. Returns 0, or -PART_BUSY if they do not all fit. */
  write(bytes: StaticArray<u8>, count: i32): i32 {
    if (this.status < 0) return this.status;
    usePort(this.rx);
    return <u32>count > <u32>bytes.length ? -ARGUMENT : tardi.uart_write(changetype<usize>(bytes), count);
  }
  writeText(text: Text): i32 {
    return this.write(text.bytes, text.length);
  }
  /** Waits until the last bit has been sent. An RS-485 transceiver can then be switched to receiving. */
  flush(): i32 {
    usePort(this.rx);
    return this.status < 0 ? this.status : tardi.uart_flush();
  }
  /**
   * Copies received bytes into `into`, starting at `offset`, and returns their count. After bytes were lost
   * or garbled, it returns -INPUT_LOST once.
   */
  read(into: StaticArray<u8>, offset: i32 = 0): i32 {
    if (this.status < 0) return this.status;
    if (<u32>offset > <u32>into.length) return -ARGUMENT;
    usePort(this.rx);
    return tardi.uart_read(changetype<usize>(into) + offset, into.length - offset);
  }
  /** Discards all that was received and not yet read. */
  discard(): void {
    usePort(this.rx);
    for (let left = PIECES_MAX; left > 0 && this.status == 0; left -= 1)
      if (tardi.uart_read(NOWHERE, PIECE_BYTES) == 0) return;
  }
  /**
   * Returns whether bytes were lost or garbled. The next `read` then returns the intact bytes instead of
   * discarding them. Use it for protocols that have a checksum.
   */
  skipGarbled(): bool {
    usePort(this.rx);
    return this.status == 0 && tardi.uart_read(0, 0) < 0;
  }
  /**
   * Calls `callback` with 0 for each received line, which is then in `line` without its CR or LF. The status
   * is -INPUT_LOST for a line that is garbled or too long. Empty lines are skipped. Call this in setup()
   * only, and do not combine it with `read` or `onFrame`.
   */
  onLine(line: Text, callback: (status: i32) => void): void {
    if (this.status == 0) subscribe(this.rx, new LineReader(this, line, callback));
  }
  /**
   * Works like `onLine`, but for frames, and passes the number of bytes to `callback`. A frame ends with a
   * silence of eight characters plus 2 ms.
   */
  onFrame(frame: StaticArray<u8>, callback: (count: i32) => void): void {
    if (this.status == 0) subscribe(this.rx, new FrameReader(this, frame, callback));
  }
  /** Calls the listener whenever bytes have arrived. @internal */
  listen(listener: EdgeListener): void {
    if (this.status == 0) subscribe(this.rx, listener);
  }
}

/**
 * Opens a second serial port, on any two pins of a Pico or a virtual board. It works like the first, but its
 * hardware holds only 8 received bytes, not 32, while the board writes to flash. Call this in setup() only.
 */
export function secondUart(tx: u32, rx: u32, baud: u32, format: u32 = UART_8N1): Uart {
  const earlier = selectPort === null ? rx : secondRx;
  selectPort = (pin: u32): i32 => tardi.uart_select(u32(pin == secondRx));
  secondRx = rx;
  const uart = new Uart(tx, rx, baud, format);
  // A third port is refused, and must not take the second one's place.
  if (uart.status < 0) secondRx = earlier;
  return uart;
}

function usePort(rx: u32): i32 {
  const choose = selectPort;
  return choose === null ? 0 : choose(rx);
}

class LineReader implements EdgeListener {
  private readonly piece: StaticArray<u8> = new StaticArray<u8>(16);
  private status: i32 = 0;
  constructor(
    private readonly uart: Uart,
    private readonly line: Text,
    private readonly callback: (status: i32) => void,
  ) {}

  onEdge(_level: bool, _atUs: u64): void {
    let count = 0;
    do {
      count = this.uart.read(this.piece);
      if (count < 0) this.status = count;
      for (let at = 0; at < count; at += 1) this.take(this.piece[at]);
    } while (count == this.piece.length);
  }
  private take(byte: u8): void {
    const line = this.line;
    if (byte == LINE_FEED || byte == CARRIAGE_RETURN) {
      if (line.length > 0 || this.status < 0) this.callback(this.status);
      line.clear();
      this.status = 0;
    } else if (line.length == line.bytes.length) this.status = -INPUT_LOST;
    else {
      line.bytes[line.length] = byte;
      line.length += 1;
    }
  }
}

export class FrameReader implements EdgeListener, AlarmListener {
  private readonly alarm: Alarm = new Alarm();
  private readonly surplus: StaticArray<u8> = new StaticArray<u8>(16);
  private count: i32 = 0;
  private isDamaged: bool = false;
  constructor(
    private readonly uart: Uart,
    private readonly frame: StaticArray<u8>,
    private readonly callback: (count: i32) => void,
  ) {}

  onEdge(_level: bool, _atUs: u64): void {
    const count = this.uart.read(this.frame, this.count);
    if (count < 0) this.isDamaged = true;
    else this.count += count;
    while (this.count == this.frame.length && this.uart.read(this.surplus) != 0) this.isDamaged = true;
    this.alarm.set((SILENCE_BITS * 1000) / this.uart.baud + 2, this);
  }
  onAlarm(): void {
    if (this.isDamaged || this.count > 0) this.callback(this.isDamaged ? -INPUT_LOST : this.count);
    this.count = 0;
    this.isDamaged = false;
  }
}
