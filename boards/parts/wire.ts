/**
 * A wire joins one pin of the board with leads of parts. Whoever drives it low wins; a part's pull-up
 * resistor wins over the chip's weak pull.
 */

import { TardigradeError } from "../../protocols/error.ts";
import { checkOptions } from "../../protocols/options.ts";
import type { Timeline } from "./timeline.ts";

export type Level = 0 | 1;
/** Undefined: not driven. */
export type Drive = Level | undefined;

/** PWM is worked out instead of played edge by edge, so that a simulated day stays cheap. */
export interface PwmSignal {
  readonly hz: number;
  /** Share of the time that it is high, 0 to 1. */
  readonly duty: number;
}

/** The board's end of all wires. */
export interface BoardSide {
  changed(pin: number, level: Level): void;
  pwm(pin: number): PwmSignal | undefined;
  /** True if the board does not react to this pin's edges. It then calls reveal() before it looks again. */
  ignores(pin: number): boolean;
}

export class Wire {
  readonly leads: Lead[] = [];
  /** The leads that want to hear of each change. */
  listeners: readonly Lead[] = [];
  /** Is set by a sender that leaves out its edges while nobody looks. It must play them from `nowNs` on. */
  onReveal: ((nowNs: number) => void) | undefined;
  readonly time: Timeline;
  readonly board: BoardSide;
  readonly #pin: number;
  #level: Level = 0;
  #drive: Drive;
  #pull: Level = 0;

  constructor(pin: number, time: Timeline, board: BoardSide) {
    this.#pin = pin;
    this.time = time;
    this.board = board;
  }

  get level(): Level {
    this.reveal();
    return this.#level;
  }

  /** The wire is high and intact, and only its listeners would notice an edge. */
  get isHighAndUnwatched(): boolean {
    return this.level === 1 && this.board.ignores(this.#pin) && !this.leads.some((lead) => lead.isCut);
  }

  /** Makes the wire show its true level. It must be called before the wire is read or changed. */
  reveal(): void {
    if (this.onReveal === undefined) return;
    // Asking for the time runs the events that are due, and they may end or replace the hidden part.
    const { nowNs } = this.time;
    const { onReveal } = this;
    this.onReveal = undefined;
    onReveal?.(nowNs);
  }

  /** What the board's pin does. */
  setBoard(drive: Drive, pull: Level): void {
    if (drive === this.#drive && pull === this.#pull) return;
    this.reveal();
    this.#drive = drive;
    this.#pull = pull;
    this.settle();
  }

  settle(): void {
    let drive = this.#drive;
    let pull = this.#pull;
    for (const lead of this.leads) {
      if (lead.isCut) continue;
      if (drive !== 0) drive = lead.driven ?? drive;
      if (lead.hasPullUp) pull = 1;
    }
    if ((drive ?? pull) !== this.#level) {
      this.#level = drive ?? pull;
      this.board.changed(this.#pin, this.#level);
    }
    for (const lead of this.listeners) lead.look();
  }
}

export interface LeadOptions {
  /** Whether the lead has a pull-up resistor, in the part or in the wiring that its data sheet requires. */
  readonly pullUp?: boolean;
  readonly onChange?: (level: Level) => void;
}

/** A part's connection to a pin of the board. */
export class Lead {
  readonly pin: number;
  readonly hasPullUp: boolean;
  readonly #onChange: ((level: Level) => void) | undefined;
  #wire: Wire | undefined;
  #driven: Drive;
  #isCut = false;
  #seen: Level;

  constructor(pin: number, options: LeadOptions = {}) {
    checkOptions("parts", options, { pullUp: "boolean", onChange: "function" });
    const { pullUp = false, onChange } = options;
    if (!Number.isInteger(pin) || pin < 0)
      throw new TardigradeError(
        "ARGUMENT",
        `A part's pin must be a number such as 15, not ${JSON.stringify(pin)}.`,
      );
    this.pin = pin;
    this.hasPullUp = pullUp;
    this.#onChange = onChange;
    this.#seen = this.level;
  }

  get level(): Level {
    if (this.#wire !== undefined && !this.#isCut) return this.#wire.level;
    return this.#driven ?? (this.hasPullUp ? 1 : 0);
  }
  get driven(): Drive {
    return this.#driven;
  }
  get wire(): Wire | undefined {
    return this.#wire;
  }
  get pwm(): PwmSignal | undefined {
    return this.#isCut ? undefined : this.#wire?.board.pwm(this.pin);
  }
  get time(): Timeline {
    if (this.#wire !== undefined) return this.#wire.time;
    throw new TardigradeError(
      "ARGUMENT",
      `The part at pin ${this.pin} has no clock yet. Attach it to a board first.`,
    );
  }
  /** Set this to true to simulate a broken wire at this lead. */
  get isCut(): boolean {
    return this.#isCut;
  }
  set isCut(isCut: boolean) {
    this.#wire?.reveal();
    this.#isCut = isCut;
    this.#wire?.settle();
  }

  drive(drive: Drive): void {
    if (drive === this.#driven) return;
    this.#wire?.reveal();
    this.#driven = drive;
    this.#wire?.settle();
  }

  join(wire: Wire): void {
    if (this.#wire !== undefined)
      throw new TardigradeError(
        "ARGUMENT",
        `The part at pin ${this.pin} is on a board already; make a new one.`,
      );
    wire.reveal();
    this.#wire = wire;
    wire.leads.push(this);
    if (this.#onChange !== undefined) wire.listeners = [...wire.listeners, this];
    wire.settle();
  }

  /** Tells the part when its level is another than it last saw. */
  look(): void {
    const { level } = this;
    if (level === this.#seen) return;
    this.#seen = level;
    this.#onChange?.(level);
  }
}
