/** The parts of running boards as lines for a terminal, and the keys that work them. */
import type { Part } from "../../../../boards/parts/circuit.ts";
import { Relay } from "../../../../boards/parts/relay.ts";
import { Servo } from "../../../../boards/parts/servo.ts";
import { Ssd1306 } from "../../../../boards/parts/ssd1306.ts";
import { Ws2812 } from "../../../../boards/parts/ws2812.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import { displayText } from "./display-text.ts";
import type { Control } from "./part-types.ts";
import { controlsOf, type Parts, type Wiring } from "./wiring.ts";

export const KEYS_HELP = "↑↓ choose  ←→ turn or hold  PgUp PgDn ten steps  1-9 click  a-e power  q quit";

const CLICK_MS = 150;
const STEPS: Readonly<Record<string, number>> = {
  left: -1,
  right: 1,
  "-": -1,
  "+": 1,
  pagedown: -10,
  pageup: 10,
};

interface Row {
  readonly part: string;
  readonly label: string;
  readonly control: Control;
  cancelRelease?: Dispose;
}

/** Keys act on all boards; the first is shown. */
export class Panel {
  readonly #boards: readonly Parts[];
  readonly #clock: Clock;
  readonly #rows: readonly Row[];
  readonly #buttons: readonly Row[];
  #chosen = 0;

  constructor(wiring: Wiring, boards: readonly Parts[], clock: Clock) {
    this.#boards = boards;
    this.#clock = clock;
    this.#rows = wiring.flatMap((wired) =>
      [...controlsOf(wired)].map(([name, control]) => ({
        part: wired.name,
        label: `${wired.name} ${name}`,
        control,
      })),
    );
    this.#buttons = this.#rows.filter(({ control }) => control.isSwitch);
  }

  /** By the name that Node's readline gives it, or its character. */
  key(key: string): void {
    const row = this.#rows[this.#chosen];
    if (row === undefined) return;
    const { length } = this.#rows;
    const steps = STEPS[key];
    const button = key === "space" || key === "return" ? row : this.#buttons[Number(key) - 1];
    if (key === "up" || key === "down")
      this.#chosen = (this.#chosen + (key === "up" ? length - 1 : 1)) % length;
    else if (steps !== undefined) this.#set(row, this.#get(row) + steps * row.control.step);
    else if (button?.control.isSwitch) {
      this.#set(button, 1);
      button.cancelRelease = this.#clock.alarm(CLICK_MS, () => this.#set(button, 0));
    }
  }

  lines(): readonly string[] {
    const parts = Object.entries(this.#boards[0] ?? {});
    const width = Math.max(
      ...this.#rows.map(({ label }) => label.length),
      ...parts.map(([name]) => name.length),
    );
    const inputs = this.#rows.map((row, at) => {
      const value = Number(this.#get(row).toPrecision(7));
      const shown = row.control.isSwitch
        ? `${value ? "yes" : "no"}  [${this.#buttons.indexOf(row) + 1}]`
        : `${value} ${row.control.unit ?? ""}`;
      return `${at === this.#chosen ? ">" : " "} ${row.label.padEnd(width)}  ${shown}`;
    });
    const outputs = parts.flatMap(([name, part]) =>
      shownBy(part).map((line, at) => `  ${(at === 0 ? name : "").padEnd(width)}  ${line}`),
    );
    return [...inputs, ...outputs];
  }

  #get({ part, control }: Row): number {
    return control.get(this.#boards[0]?.[part] as Part);
  }

  #set({ part, control, cancelRelease }: Row, value: number): void {
    cancelRelease?.();
    for (const parts of this.#boards)
      control.set(parts[part] as Part, Math.min(control.high, Math.max(control.low, value)));
  }
}

export function shownBy(part: Part): readonly string[] {
  if (part.show !== undefined) return part.show();
  if (part instanceof Ssd1306) return part.isOn ? displayText(part).map((row) => `│ ${row}`) : ["dark"];
  if (part instanceof Relay) return [part.isOn ? "on" : "off"];
  if (part instanceof Servo) return [`${part.degrees?.toFixed(0) ?? "–"}°`];
  if (!(part instanceof Ws2812)) return [];
  return [[...new Set(part.colors)].map((color) => `#${color.toString(16).padStart(6, "0")}`).join(" ")];
}
