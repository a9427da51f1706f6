/** Stepper motors behind a driver with STEP and DIR, and behind a ULN2003. Their torque is not modelled. */
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { SECOND, US } from "./timeline.ts";
import { Lead, type Level } from "./wire.ts";

/** A shorter pulse is ignored. */
const PULSE_NS_MIN = 2 * US;
/** The coils that are on in each full step, with IN1 in the lowest bit. */
const PHASES = [0b0011, 0b0110, 0b1100, 0b1001];

/** A motor behind an A4988 or a similar driver. It counts up while DIR is high. */
export class Stepper implements Part {
  readonly title = "stepper driver";
  readonly leads: { readonly step: Lead; readonly dir: Lead };
  position = 0;
  /** The highest speed between two steps so far, in steps a second. */
  topSpeed = 0;
  #roseNs = Number.NEGATIVE_INFINITY;
  #direction = 0;

  constructor(options: { readonly step: number; readonly dir: number }) {
    checkOptions("parts", options, { step: "number", dir: "number" });
    this.leads = {
      step: new Lead(options.step, { onChange: (level) => this.#edge(level) }),
      dir: new Lead(options.dir),
    };
  }

  show(): readonly string[] {
    return [`at step ${this.position}`];
  }

  #edge(level: Level): void {
    const { nowNs } = this.leads.step.time;
    if (level === 1) {
      this.topSpeed = Math.max(this.topSpeed, SECOND / (nowNs - this.#roseNs));
      this.#roseNs = nowNs;
      this.#direction = this.leads.dir.level === 1 ? 1 : -1;
    } else if (nowNs - this.#roseNs >= PULSE_NS_MIN) this.position += this.#direction;
  }
}

/** A unipolar motor, such as the 28BYJ-48, in full steps. It counts up from IN1 towards IN4. */
export class Uln2003 implements Part {
  readonly title = "ULN2003";
  readonly leads: Readonly<Record<"in1" | "in2" | "in3" | "in4", Lead>>;
  position = 0;

  constructor(options: Readonly<Record<"in1" | "in2" | "in3" | "in4", number>>) {
    checkOptions("parts", options, { in1: "number", in2: "number", in3: "number", in4: "number" });
    const lead = (pin: number) => new Lead(pin, { onChange: () => this.#follow() });
    this.leads = {
      in1: lead(options.in1),
      in2: lead(options.in2),
      in3: lead(options.in3),
      in4: lead(options.in4),
    };
  }

  show(): readonly string[] {
    return [`at step ${this.position}`];
  }

  #follow(): void {
    const coils = Object.values(this.leads).reduce((bits, { level }, at) => bits | (level << at), 0);
    this.position += [1, -1].find((step) => PHASES[(this.position + step) & 3] === coils) ?? 0;
  }
}
