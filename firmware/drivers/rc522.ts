/** NXP MFRC522, which reads the identifier of an ISO 14443 A card or tag, such as MIFARE or NTAG. */
import { Driver, PART_DATA, PART_MISSING, Spi, Steps, Text, waitMicroseconds } from "tardigrade/firmware";

const COMMAND: u32 = 0x01;
const COM_IRQ: u32 = 0x04;
const ERROR: u32 = 0x06;
const FIFO_DATA: u32 = 0x09;
const FIFO_LEVEL: u32 = 0x0a;
const BIT_FRAMING: u32 = 0x0d;
const TX_CONTROL: u32 = 0x14;
const TX_ASK: u32 = 0x15;
const T_MODE: u32 = 0x2a;
const T_PRESCALER: u32 = 0x2b;
const T_RELOAD_LOW: u32 = 0x2d;

const IDLE: u32 = 0x00;
const TRANSCEIVE: u32 = 0x0c;
const SOFT_RESET: u32 = 0x0f;
const RX_IRQ: i32 = 0x20;
const TIMER_IRQ: i32 = 0x01;
/** Buffer overflow, collision, parity and protocol. */
const ERRORS: i32 = 0x1b;
const FIELD_OFF: u32 = 0x80;
const FIELD_ON: u32 = 0x83;
/** The timer counts 25 microseconds, and gives a card 3 ms to begin its answer. */
const PRESCALER: i32 = 0xa9;
const TIMEOUT_TICKS: u32 = 120;
const LOOKS_MAX: i32 = 100;
const RESET_MS: i32 = 25;
const CARD_START_MS: i32 = 5;

/** What the reader and a card send (ISO 14443-3). */
const WAKE_UP: u8 = 0x52;
const SELECT: u8 = 0x93;
const CASCADE_TAG: u8 = 0x88;
const UID_GOES_ON: u8 = 0x04;

const pair = new StaticArray<u8>(2);
const frame = new StaticArray<u8>(9);
const answer = new StaticArray<u8>(5);

/**
 * An RC522 module on SPI, in mode 0 at up to 10 MHz, with RST tied to 3V3. It reads identifiers, and not a
 * card's memory. Identifiers can be copied to other cards, so they do not prove who holds a card.
 */
export class Rc522 implements Driver {
  /** The card's identifier as 8, 14 or 20 hexadecimal digits. It is empty if no card was read. */
  readonly uid: Text = new Text(20);
  private readonly steps: Steps = new Steps("rc522", 0);

  constructor(private readonly bus: Spi) {}

  /**
   * Looks for a card, and calls `done` after 90 ms with 0, a code of Spi, -PART_MISSING without a reader, or
   * -PART_DATA. A garbled answer, as from two cards at once, counts as no card.
   */
  read(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    this.uid.clear();
    if (step == 1) return this.switchFieldOn();
    if (step == 0) {
      const status = this.put(COMMAND, SOFT_RESET);
      return status < 0 ? status : RESET_MS;
    }
    const status = this.identify();
    if (status <= 0) this.uid.clear();
    this.put(TX_CONTROL, FIELD_OFF);
    return min(status, 0);
  }

  /** Clones have many version numbers, so a register that keeps its value shows that a reader is there. */
  private switchFieldOn(): i32 {
    this.put(T_MODE, 0x80); // The timer starts at the end of each transmission.
    this.put(T_PRESCALER, PRESCALER);
    this.put(T_RELOAD_LOW, TIMEOUT_TICKS);
    this.put(TX_ASK, 0x40); // 100 % modulation
    this.put(TX_CONTROL, FIELD_ON);
    return this.get(T_PRESCALER) == PRESCALER ? CARD_START_MS : -PART_MISSING;
  }

  /** Returns 1 for a card, 0 for none, or a negative error code. */
  private identify(): i32 {
    frame[0] = WAKE_UP;
    let status = this.exchange(1, 2);
    for (let level = 0; level < 3 && status > 0; level += 1) {
      status = this.select(level);
      const goesOn = (answer[0] & UID_GOES_ON) != 0;
      if (status <= 0 || (goesOn && frame[2] != CASCADE_TAG)) break;
      for (let at = goesOn ? 3 : 2; at < 6; at += 1) this.uid.hex(frame[at], 2);
      if (!goesOn) return 1;
    }
    return min(status, 0);
  }

  /** Asks for four bytes of the identifier, leaves them in `frame`, and has the card confirm them. */
  private select(level: i32): i32 {
    frame[0] = SELECT + u8(2 * level);
    frame[1] = 0x20;
    let status = this.exchange(2, 5);
    if (status <= 0 || (answer[0] ^ answer[1] ^ answer[2] ^ answer[3]) != answer[4]) return min(status, 0);
    frame[1] = 0x70;
    for (let at = 0; at < 5; at += 1) frame[2 + at] = answer[at];
    const crc = crcOf(frame, 7);
    frame[7] = u8(crc);
    frame[8] = u8(crc >> 8);
    status = this.exchange(9, 3);
    return status > 0 ? i32(crcOf(answer, 3) == 0) : status;
  }

  /** Returns 1 for an intact answer of the expected length, 0 for another or none, or -PART_DATA. */
  private exchange(sends: i32, expects: i32): i32 {
    this.put(COMMAND, IDLE);
    this.put(COM_IRQ, 0x7f);
    this.put(FIFO_LEVEL, 0x80);
    for (let at = 0; at < sends; at += 1) this.put(FIFO_DATA, frame[at]);
    this.put(COMMAND, TRANSCEIVE);
    // This starts the transmission. A frame of one byte has only seven bits.
    this.put(BIT_FRAMING, sends == 1 ? 0x87 : 0x80);
    for (let looks = 0; (this.get(COM_IRQ) & (RX_IRQ | TIMER_IRQ)) == 0; looks += 1) {
      if (looks == LOOKS_MAX) return -PART_DATA;
      waitMicroseconds(100);
    }
    this.put(BIT_FRAMING, 0);
    if ((this.get(ERROR) & ERRORS) != 0 || this.get(FIFO_LEVEL) != expects) return 0;
    for (let at = 0; at < expects; at += 1) answer[at] = u8(this.get(FIFO_DATA));
    return 1;
  }

  private put(register: u32, value: u32): i32 {
    pair[0] = u8(register << 1);
    pair[1] = u8(value);
    return this.bus.transfer(pair, 2);
  }
  private get(register: u32): i32 {
    this.put(0x40 | register, 0);
    return pair[1];
  }
}

/** CRC_A of ISO 14443-3. It is 0 over a frame that ends with its own. */
function crcOf(bytes: StaticArray<u8>, length: i32): u32 {
  let crc: u32 = 0x6363;
  for (let at = 0; at < length; at += 1) {
    crc ^= bytes[at];
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >> 1) ^ ((crc & 1) * 0x8408);
  }
  return crc;
}
