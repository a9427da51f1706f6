/**
 * The RS-485 pair between the boards of a test or of `tardi dev`. Each board has wires and a time of its own, so the line carries whole
 * characters from one to the others, each when it has ended. A board therefore notices a sender one character later than on a
 * real line, and collisions are a little more likely. A board with a slow clock falls further behind during a long frame.
 *
 * Characters that overlap in time garble each other for whoever hears both. Every sender hears its own echo.
 *
 * Without noise or a second sender, the line carries a frame whole. It passes the inner characters on when the first
 * one has ended, and the boards wake only for the first and the last. If anything changes meanwhile, the line takes
 * back what has not been sent yet, and goes on with single characters.
 */
import { characterNs } from "../../../../boards/parts/buses/uart.ts";
import type { Rs485 } from "../../../../boards/parts/rs485.ts";
import { MS } from "../../../../boards/parts/timeline.ts";
import type { BoardClock } from "../../../../boards/simulators/virtual/wire-clock.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { SeededRandom } from "../../machine/random.ts";
import type { Target } from "./target.ts";

/** The line of a group under test. Boards are named by their numbers. */
export interface TestLine {
  /** Cuts a board off the line. With "send" or "receive", only that direction fails, as with a broken transceiver. */
  cut(number: number, direction?: "send" | "receive"): void;
  /** Breaks the line in two, with these boards on one side. */
  split(numbers: readonly number[]): void;
  /** Garbles this share of the characters, from 0 to 1, and puts as many stray ones into the pauses. */
  setNoise(share: number): void;
  /** Ends all cuts, splits and noise. */
  repair(): void;
  /** The time for which the boards have sent so far, in milliseconds. */
  readonly busyMs: number;
  /** Counts the characters that have overlapped one of another board. */
  readonly collisions: number;
}

/** A board at the line. */
export interface Station {
  readonly number: number;
  readonly transceiver: Rs485;
  readonly target: Pick<Target, "board" | "catchUp">;
  /** Its wires count from this clock's 0. */
  readonly clock: BoardClock;
}

interface Tap extends Station {
  canSend: boolean;
  canReceive: boolean;
  isApart: boolean;
  /** When its last character ended. */
  sentUntilMs: number;
}

/** This byte ends a frame of a group (firmware/sdk/group/line.ts). */
const DELIMITER = 0;

export class SharedLine implements TestLine {
  busyMs = 0;
  collisions = 0;
  readonly #clock: BoardClock;
  readonly #random: SeededRandom;
  #taps: readonly Tap[] = [];
  #noise = 0;
  #stopStrays = (): void => {};
  /** The characters that have been sent, but not carried yet. */
  #uncarried = 0;
  /** The board whose frame is being carried whole. */
  #frameSender: Tap | undefined;

  constructor(clock: BoardClock, random: SeededRandom) {
    this.#clock = clock;
    this.#random = random;
  }

  /** Returns a function that takes the board off the line for good. */
  attach(station: Station): () => void {
    const tap: Tap = { ...station, canSend: true, canReceive: true, isApart: false, sentUntilMs: -1 };
    this.#taps = [...this.#taps, tap];
    station.transceiver.onSent = (byte, isWhole, endNs) => {
      this.#breakFrame();
      // A virtual board runs ahead while it waits for its UART, and an emulated one lags by up to a step.
      const aheadMs = endNs / MS - station.clock.monotonicMs();
      const endMs = this.#clock.monotonicMs() + aheadMs;
      // A board that drives DE waits for its UART. A later echo would hold up the answer to its frame.
      const isEchoed = station.transceiver.isDriving;
      if (isEchoed && tap.canSend && tap.canReceive) station.transceiver.receive(byte);
      this.#uncarried += 1;
      this.#clock.alarm(aheadMs, () => this.#carry(tap, isWhole ? byte : undefined, endMs, isEchoed));
    };
    return () => {
      this.#taps = this.#taps.filter((other) => other !== tap);
    };
  }

  cut(number: number, direction?: "send" | "receive"): void {
    if (direction !== undefined && direction !== "send" && direction !== "receive")
      throw new TardigradeError("ARGUMENT", `A direction is "send" or "receive", not "${direction}".`);
    this.#breakFrame();
    for (const tap of this.#tapsOf(number)) {
      if (direction !== "receive") tap.canSend = false;
      if (direction !== "send") tap.canReceive = false;
    }
  }

  split(numbers: readonly number[]): void {
    const apart = numbers.flatMap((number) => this.#tapsOf(number));
    this.#breakFrame();
    for (const tap of this.#taps) tap.isApart = apart.includes(tap);
  }

  setNoise(share: number): void {
    if (!(share >= 0 && share <= 1))
      throw new TardigradeError("ARGUMENT", `Noise is a share of the characters from 0 to 1, not ${share}.`);
    this.#breakFrame();
    this.#noise = share;
    this.#planStray();
  }

  repair(): void {
    for (const tap of this.#taps) Object.assign(tap, { canSend: true, canReceive: true, isApart: false });
    this.setNoise(0);
  }

  #tapsOf(number: number): readonly Tap[] {
    const taps = this.#taps.filter((tap) => tap.number === number);
    if (taps.length > 0) return taps;
    const known = this.#taps.map((tap) => tap.number).join(", ");
    throw new TardigradeError("ARGUMENT", `There is no board ${number} on the line; it has ${known}.`);
  }

  #carry(sender: Tap, byte: number | undefined, endMs: number, isEchoed: boolean): void {
    this.#uncarried -= 1;
    const lengthMs = characterMsOf(sender);
    const rivals = this.#taps.filter(
      (tap) =>
        tap !== sender &&
        (tap.sentUntilMs > endMs - lengthMs || (tap.target.board.isPowered && tap.transceiver.holdsLine)),
    );
    sender.sentUntilMs = endMs;
    this.busyMs += lengthMs;
    if (rivals.some((rival) => sender.canSend && rival.canSend && rival.isApart === sender.isApart))
      this.collisions += 1;
    for (const tap of this.#taps) {
      if (!reaches(sender, tap) || (isEchoed && tap === sender)) continue;
      const isGarbled =
        rivals.some((rival) => reaches(rival, tap)) || (this.#noise > 0 && this.#random.chance(this.#noise));
      this.#deliver(tap, isGarbled ? undefined : byte);
    }
    if (byte !== undefined && rivals.length === 0 && this.#noise === 0 && !isEchoed) this.#carryFrame(sender);
  }

  #carryFrame(sender: Tap): void {
    // An emulated board runs in steps, and takes each character from its wire.
    if (this.#uncarried > 0 || this.#taps.some(({ target }) => target.catchUp !== undefined)) return;
    const receivers = this.#taps.filter(
      (tap) => reaches(sender, tap) && tap.canReceive && tap.target.board.isPowered,
    );
    const onEnd = (passed: number): void => {
      this.#frameSender = undefined;
      sender.sentUntilMs += passed * characterMsOf(sender);
      this.busyMs += passed * characterMsOf(sender);
      if (passed < bytes.length)
        for (const { transceiver } of receivers) transceiver.withdraw(bytes.length - passed);
    };
    const bytes = sender.transceiver.sender?.takeInner(DELIMITER, onEnd) ?? [];
    if (bytes.length === 0) return;
    this.#frameSender = sender;
    for (const { transceiver } of receivers) transceiver.receiveInner(bytes);
  }

  #breakFrame(): void {
    this.#frameSender?.transceiver.sender?.catchUp(true);
  }

  /** Undefined stands for a garbled character. */
  #deliver({ target, transceiver, canReceive }: Tap, byte: number | undefined): void {
    if (!canReceive || !target.board.isPowered) return;
    target.catchUp?.();
    if (byte === undefined) transceiver.receiveGarbled(this.#random.below(256));
    else transceiver.receive(byte);
    target.catchUp?.();
  }

  #planStray(): void {
    this.#stopStrays();
    const [first] = this.#taps;
    if (this.#noise === 0 || first === undefined) return;
    const lengthMs = characterMsOf(first);
    this.#stopStrays = this.#clock.alarm((2 * this.#random.unit() * lengthMs) / this.#noise, () => {
      const isPause = this.#taps.every((tap) => tap.sentUntilMs < this.#clock.monotonicMs() - 2 * lengthMs);
      if (isPause) for (const tap of this.#taps) this.#deliver(tap, undefined);
      this.#planStray();
    });
  }
}

function reaches(sender: Tap, receiver: Tap): boolean {
  return sender.canSend && sender.isApart === receiver.isApart;
}

function characterMsOf({ transceiver }: Station): number {
  return characterNs({ baud: transceiver.baud }) / MS;
}
