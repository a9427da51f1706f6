/** One simulated board with its parts, as the page shows it and acts on it. */
import type { Part } from "../../../boards/parts/circuit.ts";
import { Relay } from "../../../boards/parts/relay.ts";
import { Ssd1306 } from "../../../boards/parts/ssd1306.ts";
import { MS } from "../../../boards/parts/timeline.ts";
import { Ws2812 } from "../../../boards/parts/ws2812.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { shownBy } from "../../simulation/tools/firmware/panel.ts";
import { controlsOf, type WiredPart } from "../../simulation/tools/firmware/wiring.ts";
import type { LocalBoard } from "../local-board.ts";
import { OpenInputs } from "./open-inputs.ts";
import { PinRecorder } from "./pin-recorder.ts";
import { type BoardAction, type BoardView, CLICK_MS, type PartView } from "./types.ts";

const DISPLAY_WIDTH = 128;
const RELAY_LIGHT = 0x22cc55;

export class Workbench {
  readonly recorder: PinRecorder;
  readonly #board: LocalBoard;
  readonly #inputs: OpenInputs;
  readonly #isOn = { power: true, link: true };

  /** The board must not have been powered on yet. */
  constructor(board: LocalBoard) {
    this.#board = board;
    const { circuit, pinout, pinPrefix } = board;
    const pins = Array.from({ length: pinout.pins }, (_, pin) => pin).filter(
      (pin) => !pinout.reservedPins.includes(pin) || circuit.wireAt(pin) !== undefined,
    );
    this.recorder = new PinRecorder(circuit, pins, pinPrefix);
    this.#inputs = new OpenInputs(board, pins);
  }

  view(): BoardView {
    const { title, pinPrefix, wiring, parts } = this.#board;
    return {
      title,
      pinPrefix,
      isPowered: this.#isOn.power,
      isLinked: this.#isOn.link,
      parts: wiring.map((wired) => viewOf(wired, parts[wired.name] as Part)),
      inputs: this.#inputs.views(),
      pins: this.recorder.views(),
    };
  }

  /** Throws ARGUMENT for a control that does not exist, and for a value outside its range. */
  act(action: BoardAction): void {
    const { wiring, parts, circuit, setPower, setLink } = this.#board;
    if ("input" in action) return this.#inputs.act(action);
    if (!("part" in action)) {
      if (this.#isOn[action.kind] !== action.isOn)
        (action.kind === "power" ? setPower : setLink)(action.isOn);
      this.#isOn[action.kind] = action.isOn;
      return;
    }
    const wired = wiring.find(({ name }) => name === action.part);
    const [part, control] = [parts[action.part], wired && controlsOf(wired).get(action.control)];
    if (part === undefined || control === undefined)
      throw new TardigradeError("ARGUMENT", `The wiring has no control ${action.part} ${action.control}.`);
    const value = action.kind === "set" ? action.value : 1;
    if (!(value >= control.low && value <= control.high))
      throw new TardigradeError(
        "ARGUMENT",
        `${action.control} must be from ${control.low} to ${control.high}.`,
      );
    control.set(part, value);
    // In the board's own time, so that a busy machine does not turn a click into a long press.
    if (action.kind === "click") circuit.time.after(CLICK_MS * MS, () => control.set(part, 0));
  }
}

function viewOf(wired: WiredPart, part: Part): PartView {
  return {
    name: wired.name,
    title: part.title,
    pins: Object.fromEntries(Object.entries(part.leads).map(([name, { pin }]) => [name, pin])),
    controls: [...controlsOf(wired)].map(([name, control]) => {
      const { low, high, step, unit = "", isSwitch = false } = control;
      return { name, value: control.get(part), low, high, step, unit, isSwitch };
    }),
    lines: shownBy(part).map((line) => line.replace(/^│ /, "")),
    ...(part instanceof Ssd1306 && { pixels: pixelsOf(part) }),
    ...(part instanceof Ws2812 && { lights: part.colors }),
    ...(part instanceof Relay && { lights: [part.isOn ? RELAY_LIGHT : 0] }),
  };
}

function pixelsOf(display: Ssd1306): string[] {
  const rowAt = (y: number) => Array.from({ length: DISPLAY_WIDTH }, (_, x) => Number(display.pixel(x, y)));
  return Array.from({ length: display.height }, (_, y) => rowAt(y).join(""));
}
