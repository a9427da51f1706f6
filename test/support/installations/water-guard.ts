/**
 * Judges when a relay of the garden goes on and off. Its limits are shorter than those of the apps, which
 * would otherwise hide a missing "off".
 */
import type { Relay, SiteBoard } from "../../../host/exports/testing.ts";
import { addBoard, allowUnconfirmed } from "./devices.ts";
import type { Site } from "./site.ts";
import { hourOf, MINUTE } from "./time.ts";

export const ACTORS = ["pump", "valve-1", "valve-2"];

/** A run waits for 20 minutes. If it begins during an outage, it may first try a step for five minutes. */
const ON_MINUTES_MAX = { usual: 20.5, delayed: 25.5 };

export class WaterGuard {
  readonly #site: Site;
  readonly #id: string;
  readonly #hours: readonly number[];
  #stopTimer = (): void => undefined;

  constructor(site: Site, id: string, hours: readonly number[]) {
    this.#site = site;
    this.#id = id;
    this.#hours = hours;
  }

  /** Adds the board whose relay is judged. */
  async addBoard<Parts extends { relay: Relay }>(
    onChange: (isOn: boolean) => void,
    options: Parameters<typeof addBoard<Parts>>[2] = {},
  ): Promise<SiteBoard<Parts>> {
    const { life, name } = this.#site;
    const isCutShort = life.tracker({
      site: name,
      device: this.#id,
      what: "was cut short by a power cut",
      allows: ["OUTPUT_UNCERTAIN"],
      isEffect: true,
    });
    const switched = (isOn: boolean): void => {
      onChange(isOn);
      this.#stopTimer();
      life.simulation.after(0, () => isCutShort(!board.hasPower));
      if (!isOn) return;
      if (!this.#isDue()) this.#fail("went on outside its hours");
      this.beginRun();
    };
    const board = await addBoard<Parts>(this.#site, this.#id, {
      ...options,
      wire: (parts) => {
        options.wire?.(parts);
        parts.relay.onChange = switched;
      },
    });
    allowUnconfirmed(this.#site, board, () => board.parts.relay.isOn || this.#isDue());
    return board;
  }

  /** Starts the relay's time again. An outage after the first seconds excuses nothing. */
  beginRun(): void {
    const { life, name } = this.#site;
    const sinceMs = life.nowMs;
    this.#stopTimer();
    this.#stopTimer = life.simulation.after("10s", () => {
      const minutes = ON_MINUTES_MAX[life.ledger.wasDisturbed(name, ACTORS, sinceMs) ? "delayed" : "usual"];
      this.#stopTimer = life.simulation.after(sinceMs + minutes * MINUTE - life.nowMs, () =>
        this.#fail(`is on after ${minutes} minutes`),
      );
    });
  }

  /** The site must follow the clocks of most nodes. A run may begin and act five minutes late. */
  #isDue(): boolean {
    const { life, nodes } = this.#site;
    const due = nodes.filter(({ clockOffMs }) =>
      this.#hours.some((hour) => Math.abs((hourOf(life.nowMs + clockOffMs) - hour) * 60 - 15) < 15.1),
    );
    return due.length > nodes.length / 2;
  }

  #fail(what: string): void {
    this.#site.life.ledger.fail(`Water left running: ${this.#id} ${what}.`);
  }
}
