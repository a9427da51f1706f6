/** A rotary encoder with four edges a click. Its contacts switch to ground, and bounce at each edge. */
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { MS, US } from "./timeline.ts";
import { Lead } from "./wire.ts";

const EDGE_NS = 2 * MS;
const BOUNCE_NS = 100 * US;

export class RotaryEncoder implements Part {
  readonly title = "rotary encoder";
  readonly leads: { readonly a: Lead; readonly b: Lead };
  #position = 0;
  #edges = 0;
  #isTurning = false;

  constructor(options: { readonly a: number; readonly b: number }) {
    checkOptions("parts", options, { a: "number", b: "number" });
    this.leads = { a: new Lead(options.a), b: new Lead(options.b) };
  }

  /** The position in clicks. When you set it, the knob turns there at 8 ms a click. */
  get position(): number {
    return this.#position;
  }
  set position(clicks: number) {
    this.#position = Math.round(clicks);
    if (!this.#isTurning) this.#turn();
  }

  #turn(): void {
    const { time } = this.leads.a;
    const before = this.#edges;
    this.#edges += Math.sign(4 * this.#position - before);
    this.#isTurning = this.#edges !== before;
    if (!this.#isTurning) return;
    for (const [index, edges] of [this.#edges, before, this.#edges].entries())
      time.after(index * BOUNCE_NS, () => this.#show(edges & 3));
    time.after(EDGE_NS, () => this.#turn());
  }

  #show(phase: number): void {
    this.leads.a.drive(phase === 1 || phase === 2 ? 0 : undefined);
    this.leads.b.drive(phase >= 2 ? 0 : undefined);
  }
}
