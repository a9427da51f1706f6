/** The inputs of an app that no part of its wiring drives. The page drives them instead. */
import { PICO_ADC } from "../../../boards/definitions/board-pins.ts";
import { MS } from "../../../boards/parts/timeline.ts";
import { type Drive, Lead } from "../../../boards/parts/wire.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { LocalBoard } from "../local-board.ts";
import { CLICK_MS, type InputAction, type InputView } from "./types.ts";

interface OpenPin {
  readonly lead: Lead;
  /** The pin keeps its control when it is off, as it is without power. */
  wasInput: boolean;
  /** The level that the switch has set. Until then the pin has the level of its own pull. */
  held?: Drive;
  cancelPulse?: () => void;
}

export class OpenInputs {
  readonly #board: LocalBoard;
  readonly #pins = new Map<string, OpenPin>();

  constructor(board: LocalBoard, pins: readonly number[]) {
    const { parts, circuit, uses, pinPrefix } = board;
    this.#board = board;
    const taken = Object.values(parts).flatMap(({ leads }) => Object.values(leads).map(({ pin }) => pin));
    for (const pin of pins.filter((one) => !taken.includes(one))) {
      const lead = new Lead(pin);
      circuit.connect(lead);
      const wasInput = uses.some((one) => one.pin === pin && one.use === "input");
      this.#pins.set(pinPrefix + pin, { lead, wasInput });
    }
  }

  views(): InputView[] {
    const { analogLevels, pinout, pinMode } = this.#board;
    const { fullScaleVolts } = pinout.adcRange ?? PICO_ADC;
    // An app can also make a pin an input after its setup().
    for (const open of this.#pins.values()) open.wasInput ||= pinMode(open.lead.pin) === "input";
    const digital = [...this.#pins].flatMap(([name, { lead, wasInput }]) =>
      wasInput ? { name, value: lead.level } : [],
    );
    const analog = [...analogLevels]
      .toSorted(([one], [other]) => one - other)
      .map(([channel, level]) => ({
        name: `ADC${channel}`,
        value: level * 100,
        volts: level * fullScaleVolts,
      }));
    return [...digital, ...analog];
  }

  /** Throws ARGUMENT for an input that the page does not offer, and for a value outside its range. */
  act(action: InputAction): void {
    const { analogLevels, circuit } = this.#board;
    const { input } = action;
    const open = this.#pins.get(input);
    if (!open?.wasInput) {
      const channel = analogLevels.keys().find((one) => `ADC${one}` === input);
      if (channel === undefined || action.kind === "pulse")
        refuse(`The app has no such input ${input} without a part.`);
      if (!(action.value >= 0 && action.value <= 100)) refuse(`${input} must be from 0 to 100.`);
      analogLevels.set(channel, action.value / 100);
      return;
    }
    if (action.kind === "drive") {
      if (action.value !== 0 && action.value !== 1) refuse(`${input} must be 0 or 1.`);
      open.held = action.value;
    }
    const rest = (): void => open.lead.drive(open.held);
    open.cancelPulse?.();
    rest();
    if (action.kind === "drive") return;
    open.lead.drive(open.lead.level ? 0 : 1);
    open.cancelPulse = circuit.time.after(CLICK_MS * MS, rest);
  }
}

function refuse(message: string): never {
  throw new TardigradeError("ARGUMENT", message);
}
