/**
 * Finds the messages that switch a device on and off, for its model. A node learns a device's controls only
 * from its messages, and an automation cannot wait for the next of those after a restart or a failover.
 */
import type { StateModel, Switch } from "../../../model/device-model.ts";
import type { Control, Decoder, Publish, Target } from "./decoder.ts";

/** Other states can be set only after the device's next message. */
const SWITCHES_MAX = 16;
const CHARS_MAX = 512;

export class Switches {
  all: readonly Switch[];
  /**
   * Whether each state had a control when it was looked at. A control may run a template, so that is rare.
   */
  #seen: Map<string, boolean> | undefined;

  constructor(stored: readonly Switch[] = []) {
    this.all = stored;
  }

  /** Returns the stored switch of a state that no message has shown yet. */
  unseen(state: string): Switch | undefined {
    return this.#seen?.has(state) ? undefined : this.all.find((one) => one.state === state);
  }

  /** To be called when the device's topics may have changed. */
  lookAgain(): void {
    this.#seen = undefined;
  }

  /** Returns whether `all` has changed. */
  take(state: string, control: Control | undefined): boolean {
    this.#seen ??= new Map();
    if (this.#seen.get(state) === true || (this.#seen.has(state) && control === undefined)) return false;
    this.#seen.set(state, control !== undefined);
    const [known, others] = [
      this.all.find((one) => one.state === state),
      this.all.filter((one) => one.state !== state),
    ];
    const found = control && others.length < SWITCHES_MAX ? switchOf(state, control) : undefined;
    if (JSON.stringify(found) === JSON.stringify(known)) return false;
    this.all = others.concat(found ?? []);
    return true;
  }
}

/** Returns the control of a state that has none of its own. A plugin cannot be asked without waiting. */
export function encoderOf(
  decoder: Decoder,
  device: Omit<Target, "state" | "field">,
  { name, field = name, isReadOnly }: StateModel,
): Control | undefined {
  if (isReadOnly || decoder.isSlow || decoder.encode === undefined) return undefined;
  return (value) => decoder.encode?.({ ...device, state: name, field }, value) as Publish | undefined;
}

function switchOf(state: string, control: Control): Switch | undefined {
  try {
    const [off, on] = [control(false), control(true)];
    if (typeof off?.payload !== "string" || typeof on?.payload !== "string" || on.isUnconfirmed)
      return undefined;
    const found = { state, topic: on.topic, off: off.payload, on: on.payload };
    return off.topic === on.topic && JSON.stringify(found).length <= CHARS_MAX ? found : undefined;
  } catch {
    // The same failure is reported to whoever sets the state.
    return undefined;
  }
}
