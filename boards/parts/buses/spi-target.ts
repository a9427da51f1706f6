/** A part on SPI, bit by bit; what it answers is a function of the test's. */
import { checkOptions } from "../../../protocols/options.ts";
import type { Part } from "../circuit.ts";
import { Lead, type Level } from "../wire.ts";

export interface SpiTargetOptions {
  readonly sck: number;
  readonly mosi: number;
  readonly miso: number;
  readonly cs: number;
  /** The SPI mode, 0 to 3. The default is 0. */
  readonly mode?: number;
  /** Whether the part takes the clock's idle level from the line, so that mode 1 also serves mode 3. */
  readonly detectsPolarity?: boolean;
  /** Called when `cs` falls, and when it rises. */
  readonly onSelect?: (isSelected: boolean) => void;
  /** Returns the next byte to send, given the bytes received since the part was selected. */
  readonly answer: (received: readonly number[]) => number;
}

/** An output is not valid sooner after the edge that shifts it, so that a wrong mode reads wrong bits. */
const OUTPUT_DELAY_NS = 20;

export class SpiTarget implements Part {
  readonly title = "SPI part";
  readonly leads: Readonly<Record<"sck" | "mosi" | "miso" | "cs", Lead>>;
  /** Bytes of the last transfer. */
  received: number[] = [];
  readonly #answer: SpiTargetOptions["answer"];
  #bits = 0;
  #incoming = 0;
  #outgoing = 0;

  constructor(options: SpiTargetOptions) {
    checkOptions("parts", options, {
      sck: "any",
      mosi: "any",
      miso: "any",
      cs: "any",
      mode: "number",
      detectsPolarity: "boolean",
      onSelect: "function",
      answer: "function",
    });
    const { sck, mosi, miso, cs, mode = 0, answer } = options;
    let samplesAt: Level = mode === 0 || mode === 3 ? 1 : 0;
    const clocked = (level: Level): void => {
      if (this.leads.cs.level === 1) return;
      if (level === samplesAt) this.#sample();
      else this.#shift();
    };
    const selected = (level: Level): void => {
      this.leads.miso.drive(undefined);
      options.onSelect?.(level === 0);
      if (level === 1) return;
      if (options.detectsPolarity) samplesAt = this.leads.sck.level === (mode & 1) ? 1 : 0;
      this.received = [];
      this.#bits = 0;
      if ((mode & 1) === 0) this.#shift();
    };
    this.#answer = answer;
    this.leads = {
      sck: new Lead(sck, { onChange: clocked }),
      mosi: new Lead(mosi),
      miso: new Lead(miso),
      cs: new Lead(cs, { pullUp: true, onChange: selected }),
    };
  }

  #sample(): void {
    this.#incoming = ((this.#incoming << 1) | this.leads.mosi.level) & 0xff;
    this.#bits = (this.#bits + 1) % 8;
    if (this.#bits === 0) this.received.push(this.#incoming);
  }
  #shift(): void {
    const { miso, cs } = this.leads;
    if (this.#bits === 0) this.#outgoing = this.#answer(this.received);
    const bit = this.#outgoing & (0x80 >> this.#bits) ? 1 : 0;
    miso.time.after(OUTPUT_DELAY_NS, () => miso.drive(cs.level === 0 ? bit : undefined));
  }
}
