/**
 * What is wired to a simulated board. Parts see levels and time and nothing else, so the same part serves the
 * virtual board and the emulated Pico, and a driver that breaks a data sheet's timing fails on both.
 *
 *   board's pin ── Wire ──┬── Lead ── bus (I2C target, 1-Wire device, UART) ── part
 *                         └── Lead ── …
 */
import { Timeline } from "./timeline.ts";
import { type BoardSide, Lead, Wire } from "./wire.ts";

export interface Part {
  /** As its data sheet calls it. */
  readonly title: string;
  /** By the names of its pins. */
  readonly leads: Readonly<Record<string, Lead>>;
  /** It loses its supply, or gets it back: either way it forgets what it was doing. */
  reset?(): void;
}

export class Circuit {
  readonly time = new Timeline();
  /** Filled in by the board that gets the circuit. */
  readonly board: BoardSide = { changed: () => {}, pwm: () => undefined };
  readonly #parts: readonly Part[];
  readonly #wires: (Wire | undefined)[] = [];

  constructor(parts: readonly Part[] = []) {
    this.#parts = parts;
    for (const part of parts) for (const lead of Object.values(part.leads)) this.connect(lead);
  }

  /** Undefined where nothing was ever connected. */
  wireAt(pin: number): Wire | undefined {
    return this.#wires[pin];
  }
  wire(pin: number): Wire {
    this.#wires[pin] ??= new Wire(pin, this.time, this.board);
    return this.#wires[pin];
  }
  connect(lead: Lead): void {
    lead.join(this.wire(lead.pin));
  }

  /** Parts have the board's supply: a power cut resets them, a reset of the chip does not. */
  supplyChanged(): void {
    for (const part of this.#parts) part.reset?.();
  }

  /** Takes a part off, supply and all. Returns what puts it back. */
  unplug(part: Part): () => void {
    const cut = (isCut: boolean): void => {
      for (const lead of Object.values(part.leads)) lead.isCut = isCut;
      part.reset?.();
    };
    cut(true);
    return () => cut(false);
  }

  /** Shorts the wire at a pin to ground. Returns what mends it. */
  short(pin: number): () => void {
    const lead = new Lead(pin);
    this.connect(lead);
    lead.drive(0);
    return () => lead.drive(undefined);
  }
}
