/**
 * A contact between a pin and ground: a button, a float switch, a reed switch. It bounces, as they all do.
 */
import { checkOptions } from "../../protocols/options.ts";
import type { Part } from "./circuit.ts";
import { MS } from "./timeline.ts";
import { Lead } from "./wire.ts";

/** Shares of the bounce's time at which the contact changes again. */
const BOUNCES = [0.1, 0.35, 0.6, 1] as const;

export class Button implements Part {
  readonly title = "button";
  readonly leads: { readonly contact: Lead };
  readonly #bounceMs: number;
  #isPressed: boolean;
  #bounces: readonly (() => void)[] = [];

  /** The default of `bounceMs` is 2. */
  constructor(options: { readonly pin: number; readonly bounceMs?: number; readonly isPressed?: boolean }) {
    checkOptions("parts", options, { pin: "number", bounceMs: "number", isPressed: "boolean" });
    this.leads = { contact: new Lead(options.pin) };
    this.#bounceMs = options.bounceMs ?? 2;
    this.#isPressed = options.isPressed ?? false;
    this.#close(this.#isPressed);
  }

  get isPressed(): boolean {
    return this.#isPressed;
  }
  set isPressed(isPressed: boolean) {
    if (isPressed === this.#isPressed) return;
    this.#isPressed = isPressed;
    for (const cancel of this.#bounces) cancel();
    this.#close(isPressed);
    if (this.#bounceMs === 0) return;
    this.#bounces = BOUNCES.map((share, index) =>
      this.leads.contact.time.after(share * this.#bounceMs * MS, () =>
        this.#close(isPressed === (index % 2 === 1)),
      ),
    );
  }

  #close(isClosed: boolean): void {
    this.leads.contact.drive(isClosed ? 0 : undefined);
  }
}
