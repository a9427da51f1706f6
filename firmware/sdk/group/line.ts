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
 */
import { cobsDecode, cobsEncode } from "../../../assembly/codec/cobs";
import { Alarm, AlarmListener } from "../alarm";
import { EdgeListener } from "../edges";
import { LOW, Output } from "../pins";
import { exactNow, random } from "../timer";
import { Uart } from "../uart";
import { FRAME_BYTES_MAX, takeFrame } from "./frames";
import { hasFrame, memberStep, nextFrame } from "./member";
import { identity, readClock, WORK } from "./node";

/** A slot covers the time from one board's decision to send until the next board has received its first byte. */
const SLOT_US: u32 = 4000;
/** A round follows the last one after one to two of these. The chance keeps two groups on one line out of step. */
const ROUND_US: u32 = 65_536;
/** This assumes a parity bit or a second stop bit. */
const CHARACTER_BITS: u32 = 11;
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
    if (hasFrame() && this.waitUs() == 0) this.send();
    this.plan();
  }

  plan(): void {
    // Within another board's frame, the end of that frame plans anew.
    const isNext = hasFrame() && (this.count == 0 || this.waitUs() == 0);
    this.alarm.setMicroseconds(isNext ? this.waitUs() : ROUND_US + (random() % ROUND_US), this);
  }

  private waitUs(): u32 {
    const turnUs = this.silentFromUs + SLOT_US * this.slot;
    return <u32>(turnUs - min(turnUs, exactNow()));
  }

  /** Returns whether a frame of the group has ended. */
  private receive(): bool {
    const isGarbled = this.uart.skipGarbled();
    const count = this.uart.read(this.bytes);
    if (isGarbled || count != 0) this.silentFromUs = max(this.silentFromUs, exactNow());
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
    if (length <= 0) return false;
    readClock();
    return takeFrame(INCOMING, length);
  }

  private send(): void {
    const bytes = changetype<usize>(this.bytes);
    const frameBytes = nextFrame(bytes);
    memory.copy(WORK, bytes, frameBytes);
    const length = cobsEncode(WORK, frameBytes, bytes + 1, ENCODED_BYTES_MAX - 2) + 2;
    store<u8>(bytes, 0);
    store<u8>(bytes + length - 1, 0);
    // Every other board gets its turn before this one sends again.
    const characterUs = (CHARACTER_BITS * 1_000_000) / this.uart.baud;
    this.silentFromUs = exactNow() + length * characterUs + 2 * SLOT_US * identity.size;
    this.slot = identity.number + (random() & 1) * identity.size;
    const enable = this.enable;
    if (enable !== null) enable.write(true);
    this.uart.write(this.bytes, length);
    if (enable === null) return;
    // This waits, because a later callback could be late, and the driver would jam the line meanwhile.
    this.uart.flush();
    enable.write(false);
  }
}
