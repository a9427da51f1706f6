/** A relay board, with the resistor that holds it off while the pin floats. */
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { Lead, type Level } from "./wire.ts";

export class Relay implements Part {
  readonly title = "relay";
  readonly leads: { readonly in: Lead };
  /** How often the relay has switched on, however briefly. */
  starts = 0;
  /** Called when the relay switches. Use it to simulate the load, such as a pump that turns a flow meter. */
  onChange: (isOn: boolean) => void = () => {};
  readonly #on: Level;

  /** The relay is on while its pin is low, like most relay boards, unless `on` is "high". */
  constructor(options: { readonly pin: number; readonly on?: "low" | "high" }) {
    checkOptions("parts", options, { pin: "number", on: "string" });
    const { pin, on = "low" } = options;
    this.#on = on === "high" ? 1 : 0;
    const onChange = (): void => {
      this.starts += Number(this.isOn);
      this.onChange(this.isOn);
    };
    this.leads = { in: new Lead(pin, { pullUp: on === "low", onChange }) };
  }

  get isOn(): boolean {
    return this.leads.in.level === this.#on;
  }
}
