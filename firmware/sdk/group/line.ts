/**
 * Carries a group's frames on one RS-485 pair. A frame is encoded by COBS, and has a zero byte before and after it, so that
 * noise in a pause cannot spoil it.
 *
 * The line has no master, because any board may die. A board sends when the line has been silent for as many slots as its
 * number says. The answers to a frame therefore follow each other without colliding. Two boards that begin on an idle line
 * within about a millisecond do collide. The CRC then discards both frames, and Raft repeats what matters.
 *
 * A board that always notices the end of a frame one slot late would collide with the next board every time. So each board has a
 * second slot, after the first ones of all boards, and tosses a coin for each frame.
 *
 * On a noisy line, a board sends several copies of each frame in its turn, and the others take the first that is intact. A single
 * character in a pause is noise. It does not end the silence, or the late slots would never come on a noisy line.
 */
import { cobsDecode, cobsEncode } from "../../../assembly/codec/cobs";
import { Alarm, AlarmListener } from "../alarm";
import { EdgeListener } from "../edges";
import { LOW, Output } from "../pins";
import { exactNow, random } from "../timer";
import { Uart } from "../uart";
import { FRAME_BYTES_MAX, isRoutine, nextMessage, takeFrame } from "./frames";
import { hasFrame, memberStep, nextFrame, ownStatus } from "./member";
import { identity, readClock, WORK } from "./node";
import { isNoisy, noteGarbled } from "./noise";
import { loadWord } from "./packing";
import { hasPing, PING_BYTES, takePing, writePing } from "./pings";

/** A slot covers the time from one board's decision to send until the next board has received its first byte. */
const SLOT_US: u32 = 4000;
/** The characters of a frame arrive within this time of each other. */
const GAP_US: u32 = 2000;
/** A round follows the last one after one to two of these. The chance keeps two groups on one line out of step. */
const ROUND_US: u32 = 65_536;
/** This assumes a parity bit or a second stop bit. */
const CHARACTER_BITS: u32 = 11;
/** With 2 % of the characters garbled, one copy of a vote in two is lost, and all five copies of one vote in twenty. */
const COPIES: i32 = 5;
const ROUTINE_COPIES: i32 = 2;
/** With 5 %, every second ping is lost. A copy takes less time than the wait for the next turn. */
const PING_COPIES: i32 = 3;
/** The copies of a frame must fit into the UART's queue, and have arrived within this time. */
const COPIES_BYTES_MAX: i32 = 256;
const COPIES_US: u32 = 250_000;
const ENCODED_BYTES_MAX: i32 = FRAME_BYTES_MAX + 4;
const INCOMING: usize = memory.data(ENCODED_BYTES_MAX);

/** `uart` is a Uart. `enablePin` is the pin at the transceiver's DE, or -1 if the transceiver turns round by itself. */
export function openLine(uart: usize, enablePin: i32): void {
  const enable: Output | null = enablePin < 0 ? null : new Output(enablePin, LOW);
  const line = new Line(changetype<Uart>(uart), enable);
  changetype<Uart>(uart).listen(line);
  line.plan();
}

class Line implements EdgeListener, AlarmListener {
  private readonly alarm: Alarm = new Alarm();
  /** Holds the bytes that are being read, or the frame that is being sent. */
  private readonly bytes: StaticArray<u8> = new StaticArray<u8>(ENCODED_BYTES_MAX);
  /** Counts the bytes since the last zero. Those beyond the buffer are dropped, and the frame then fails its CRC. */
  private count: i32 = 0;
  private silentFromUs: u64 = 0;
  private lastHeardUs: u64 = 0;
  /** The CRC of the last frame that was taken, and the time until which the same frame is a copy. */
  private takenCrc: u32 = 0;
  private copiesUntilUs: u64 = 0;
  private slot: u32 = identity.number;

  constructor(
    private readonly uart: Uart,
    private readonly enable: Output | null,
  ) {}

  onEdge(_level: bool, _atUs: u64): void {
    if (!this.receive()) return;
    memberStep();
    this.plan();
  }

  onAlarm(): void {
    // What has arrived during a long callback comes first, or the round would miss the answers in it.
    this.receive();
    memberStep();
    // The round may have written to flash, so the line's silence must be checked anew.
    if (this.receive()) memberStep();
    if ((hasPing() || hasFrame()) && this.waitUs() == 0) this.send();
    this.plan();
  }

  plan(): void {
    // Within another board's frame, the end of that frame plans anew, unless noise spoils it.
    const isNext = (hasPing() || hasFrame()) && (this.count == 0 || isNoisy() || this.waitUs() == 0);
    this.alarm.setMicroseconds(isNext ? this.waitUs() : ROUND_US + (random() % ROUND_US), this);
  }

  private waitUs(): u32 {
    const turnUs = max(this.silentFromUs + SLOT_US * this.slot, this.lastHeardUs + GAP_US);
    return <u32>(turnUs - min(turnUs, exactNow()));
  }

  /** Returns whether a frame of the group has ended. */
  private receive(): bool {
    const isGarbled = this.uart.skipGarbled();
    const count = this.uart.read(this.bytes);
    if (isGarbled) noteGarbled();
    if (isGarbled || count != 0) {
      const nowUs = exactNow();
      if (count > 1 || nowUs < this.lastHeardUs + GAP_US) this.silentFromUs = max(this.silentFromUs, nowUs);
      this.lastHeardUs = nowUs;
    }
    let hasTaken = false;
    for (let at = 0; at < count; at += 1) {
      const byte = unchecked(this.bytes[at]);
      if (byte == 0) {
        if (this.takeIncoming()) hasTaken = true;
      } else if (this.count < ENCODED_BYTES_MAX) {
        store<u8>(INCOMING + this.count, byte);
        this.count += 1;
      }
    }
    return hasTaken;
  }

  private takeIncoming(): bool {
    const length = cobsDecode(INCOMING, this.count, INCOMING, ENCODED_BYTES_MAX);
    this.count = 0;
    if (length < <i32>PING_BYTES) return false;
    readClock();
    if (length == PING_BYTES) return takePing(INCOMING);
    const crc = loadWord(INCOMING + length - 4);
    if ((crc == this.takenCrc && exactNow() < this.copiesUntilUs) || !takeFrame(INCOMING, length))
      return false;
    this.takenCrc = crc;
    this.copiesUntilUs = exactNow() + COPIES_US;
    return true;
  }

  private send(): void {
    const bytes = changetype<usize>(this.bytes);
    const wanted = !isNoisy()
      ? 1
      : hasPing()
        ? PING_COPIES
        : isRoutine(nextMessage())
          ? ROUTINE_COPIES
          : COPIES;
    const frameBytes = hasPing() ? writePing(bytes, ownStatus()) : nextFrame(bytes);
    memory.copy(WORK, bytes, frameBytes);
    const length = cobsEncode(WORK, frameBytes, bytes + 1, ENCODED_BYTES_MAX - 2) + 2;
    store<u8>(bytes, 0);
    store<u8>(bytes + length - 1, 0);
    const copies = min(wanted, COPIES_BYTES_MAX / length);
    // Every other board gets its turn before this one sends again.
    const characterUs = (CHARACTER_BITS * 1_000_000) / this.uart.baud;
    this.silentFromUs = exactNow() + copies * length * characterUs + 2 * SLOT_US * identity.size;
    this.slot = identity.number + (random() & 1) * identity.size;
    const enable = this.enable;
    if (enable !== null) enable.write(true);
    for (let copy = 0; copy < copies; copy += 1) this.uart.write(this.bytes, length);
    if (enable === null) return;
    // This waits, because a later callback could be late, and the driver would jam the line meanwhile.
    this.uart.flush();
    enable.write(false);
  }
}
