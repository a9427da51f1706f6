/** An electricity meter or an inverter that a site polls over Modbus. */
import assert from "node:assert/strict";
import { Amounts } from "./amounts.ts";
import { CONSEQUENCES } from "./events.ts";
import { Samples } from "./samples.ts";
import type { Site } from "./site.ts";
import { hourOf, MINUTE } from "./time.ts";

export class Meter {
  readonly site: Site;
  readonly id: string;
  readonly amounts: Amounts;
  readonly samples: Samples;
  readonly #pollMs: number;
  watts = 0;
  totalWh = 9_000_000;
  /** A tenant overloads the line, or the inverter has a fault. */
  hasTrouble = false;
  /** So many of the next readings have a wrong digit. */
  misreadings = 0;

  constructor(site: Site, id: string, wattsAt: (hour: number, hasTrouble: boolean) => number) {
    const { serial = [], tcp = [] } = site.config.modbus ?? {};
    const entry = [...serial, ...tcp].flatMap(({ devices }) => devices).find(({ device }) => device === id);
    assert(entry?.everyMs, `The example does not poll ${id}.`);
    this.#pollMs = entry.everyMs;
    this.site = site;
    this.id = id;
    this.amounts = new Amounts(site, id, "energy");
    this.samples = new Samples(site, id, "power");
    const device = site.simulated.addModbusDevice(id, {
      // After a timeout, the gateway first makes a shorter request, whose values it does not use.
      read: ({ count }) => (count === (id === "inverter" ? 5 : 4) ? this.poll() : Array(count).fill(0)),
    });
    site.life.every(MINUTE, () => {
      this.watts = Math.round(wattsAt(hourOf(site.life.nowMs), this.hasTrouble));
      if (!device.hasPower) return;
      this.totalWh += this.watts / 60;
      this.amounts.add(this.watts / 60_000);
    });
  }

  /** Returns its registers. Like some real ones, the inverter gives 0 for its counter all night. */
  poll(): readonly number[] {
    const { life } = this.site;
    const isAsleep = this.id === "inverter" && Math.abs(hourOf(life.nowMs) - 13) > 7;
    const wh = isAsleep ? 0 : Math.round(this.totalWh) + (this.misreadings > 0 ? 1_000_000 : 0);
    if (!isAsleep && this.misreadings === 0) this.amounts.read();
    this.misreadings = Math.max(this.misreadings - 1, 0);
    this.samples.add(this.watts);
    // A reading is on disk within a second.
    life.simulation.after(1000, () => this.site.isUp || this.samples.mayLose(life.nowMs - 1000));
    return [0, this.watts, wh >>> 16, wh & 0xffff, this.hasTrouble ? 2 : Number(!isAsleep)];
  }

  trouble(what: string, code: string, ruleMs: number): Promise<void> {
    const { life, name } = this.site;
    const duty = { codes: [code], withinMs: ruleMs + this.#pollMs + 2 * MINUTE, to: ["site"] } as const;
    return life.during(
      { site: name, device: this.id, what, duty, lagMs: this.#pollMs + MINUTE },
      life.minutes(35, 120),
      (isSo) => {
        this.hasTrouble = isSo;
      },
    );
  }

  silence(what: string): Promise<void> {
    const { life, name } = this.site;
    const duty = {
      codes: ["MODBUS_SILENT", "DEVICE_SILENT"],
      withinMs: 3 * this.#pollMs + 3 * MINUTE,
      to: ["site"],
    } as const;
    return life.during(
      { site: name, device: this.id, what, duty, allows: CONSEQUENCES, lagMs: this.#pollMs },
      life.minutes(25, 150),
      this.site.fault("network outage", { at: this.id }),
    );
  }

  async replace(): Promise<void> {
    await this.silence("is being replaced");
    this.totalWh = 0;
    this.amounts.lose();
  }
}
