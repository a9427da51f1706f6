/** Jumpers from pins to 3.3 V, which give a board its number as `jumperNumber()` reads it. */
import { TardigradeError } from "../../protocols/error.ts";
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { Lead } from "./wire.ts";

export class Jumpers implements Part {
  readonly title = "jumpers";
  readonly leads: Readonly<Record<string, Lead>>;
  #number = 1;

  /** The options are the pins of the jumpers that add 1, 2 and 4. */
  constructor(options: { readonly first: number; readonly second: number; readonly third?: number }) {
    checkOptions("parts", options, { first: "number", second: "number", third: "number" });
    const { first, second, third } = options;
    this.leads = {
      first: new Lead(first),
      second: new Lead(second),
      ...(third === undefined ? {} : { third: new Lead(third) }),
    };
  }

  /** The number that the jumpers are set to. It is 1 at first. */
  get number(): number {
    return this.#number;
  }
  set number(number: number) {
    const leads = Object.values(this.leads);
    const most = 2 ** leads.length;
    if (!(Number.isInteger(number) && number >= 1 && number <= most))
      throw new TardigradeError(
        "ARGUMENT",
        `${leads.length} jumpers give the numbers 1 to ${most}, not ${number}. With the pin "third", they give up to 8.`,
      );
    this.#number = number;
    for (const [bit, lead] of leads.entries()) lead.drive(((number - 1) >> bit) & 1 ? 1 : undefined);
  }
}
