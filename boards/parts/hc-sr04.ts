/** The ultrasonic distance sensor HC-SR04, in air of 20 °C. */
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { MS, SECOND, US } from "./timeline.ts";
import { Lead, type Level } from "./wire.ts";

const TRIGGER_NS_MIN = 10 * US;
const BURST_NS = 450 * US;
const NO_ECHO_NS = 38 * MS;
const CENTIMETERS_A_SECOND = 34_300;
const CENTIMETERS_MAX = 400;

export class HcSr04 implements Part {
  readonly title = "HC-SR04";
  readonly leads: { readonly trig: Lead; readonly echo: Lead };
  /** The distance to the obstacle. Beyond 400, no echo comes back. */
  centimeters = 100;
  #roseNs = 0;

  constructor(options: { readonly trig: number; readonly echo: number }) {
    checkOptions("parts", options, { trig: "number", echo: "number" });
    this.leads = {
      trig: new Lead(options.trig, { onChange: (level) => this.#trigger(level) }),
      echo: new Lead(options.echo),
    };
    this.leads.echo.drive(0);
  }

  #trigger(level: Level): void {
    const { echo } = this.leads;
    const { time } = echo;
    if (level === 1) this.#roseNs = time.nowNs;
    if (time.nowNs - this.#roseNs < TRIGGER_NS_MIN || echo.driven === 1) return;
    const { centimeters } = this;
    const echoNs =
      centimeters > CENTIMETERS_MAX ? NO_ECHO_NS : (2 * centimeters * SECOND) / CENTIMETERS_A_SECOND;
    time.after(BURST_NS, () => echo.drive(1));
    time.after(BURST_NS + echoNs, () => echo.drive(0));
  }
}
