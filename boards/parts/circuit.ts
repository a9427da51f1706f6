/**
 * What is wired to a simulated board. Parts see levels and time and nothing else, so the same part serves the
 * virtual board and the emulated Pico, and a driver that breaks a data sheet's timing fails on both.
 *
 *   board's pin ── Wire ──┬── Lead ── bus (I2C target, 1-Wire device, UART) ── part
 *                         └── Lead ── …
 */
import { PICO_ADC } from "../definitions/board-pins.ts";
import { Timeline } from "./timeline.ts";
import { type BoardSide, Lead, Wire } from "./wire.ts";

/** The voltage that a part puts on an ADC channel. It overrides `board.setAnalog()`. */
export interface AnalogOutput {
  readonly channel: number;
  /** Returns the voltage as a share of the full scale, from 0 to 1. */
  share(isUnplugged: boolean): number;
  /** Makes `share()` a share of this voltage, whatever the ADC's full scale is. */
  readonly supplyVolts?: number;
}

export interface Part {
  /** The part's name in its data sheet. */
  readonly title: string;
  /** The part's leads, by pin name. */
  readonly leads: Readonly<Record<string, Lead>>;
  readonly analog?: AnalogOutput;
  /** Called when the part loses or regains power. The part forgets what it was doing. */
  reset?(): void;
  /** Returns lines that describe the part's state, for a terminal. */
  show?(): readonly string[];
}

export class Circuit {
  readonly time = new Timeline();
  /** Filled in by the board that gets the circuit. */
  readonly board: BoardSide = { changed: () => {}, pwm: () => undefined, ignores: () => false };
  readonly #parts: readonly Part[];
  readonly #wires: (Wire | undefined)[] = [];
  readonly #unplugged = new Set<Part>();

  constructor(parts: readonly Part[] = []) {
    this.#parts = parts;
    for (const part of parts) for (const lead of Object.values(part.leads)) this.connect(lead);
  }

  /** Returns the wire at a pin, or undefined if nothing was ever connected to it. */
  wireAt(pin: number): Wire | undefined {
    return this.#wires[pin];
  }
  wire(pin: number): Wire {
    this.#wires[pin] ??= new Wire(pin, this.time, this.board);
    return this.#wires[pin];
  }
  /** Returns the share of the full scale at an ADC channel, or undefined if no part is on it. */
  analogAt(channel: number, fullScaleVolts = PICO_ADC.fullScaleVolts): number | undefined {
    const part = this.#parts.find(({ analog }) => analog?.channel === channel);
    if (part?.analog === undefined) return undefined;
    const { supplyVolts = fullScaleVolts } = part.analog;
    return part.analog.share(this.#unplugged.has(part)) * (supplyVolts / fullScaleVolts);
  }
  connect(lead: Lead): void {
    lead.join(this.wire(lead.pin));
  }

  /**
   * Resets all parts, because they share the board's power supply. A reset of the chip alone does not call
   * this.
   */
  supplyChanged(): void {
    for (const part of this.#parts) part.reset?.();
  }

  /** Disconnects a part, including its power. Returns a function that connects it again. */
  unplug(part: Part): () => void {
    const cut = (isCut: boolean): void => {
      for (const lead of Object.values(part.leads)) lead.isCut = isCut;
      if (isCut) this.#unplugged.add(part);
      else this.#unplugged.delete(part);
      part.reset?.();
    };
    cut(true);
    return () => cut(false);
  }

  /** Shorts the wire at a pin to ground. Returns a function that removes the short circuit. */
  short(pin: number): () => void {
    const lead = new Lead(pin);
    this.connect(lead);
    lead.drive(0);
    return () => lead.drive(undefined);
  }
}
