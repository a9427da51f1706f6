/** A site with the rules of an example from the manual, and a model for each device that those rules name. */
import type { Overrides } from "../../../host/config/overrides.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { AutomatedSite, report, worldOfTest } from "./site.ts";

/** The values of each device. A number is a reading, and a boolean is a state. */
export type Values = Readonly<Record<string, Readonly<Record<string, Value>>>>;

const REPORT_EVERY = "1m";

export class ExampleSite {
  readonly site: AutomatedSite;
  /** Each function reads an output at its device, as a judge of the pins would. */
  readonly #outputs = new Map<string, (state: string) => Value | undefined>();
  readonly #sensed: Record<string, Record<string, Value>> = {};
  #bridge: ReturnType<AutomatedSite["addZigbeeBridge"]> | undefined;

  /** The simulation begins at `startsAt`, such as "05:40", in the site's time. */
  constructor(settings: Overrides, startsAt: string) {
    const world = worldOfTest(`2026-01-05T${startsAt}Z`);
    this.site = new AutomatedSite({ ...settings, timeZone: "UTC" }, 1, world);
  }

  addSensor(id: string, first: Values[string]): void {
    const { site } = this;
    const values = { ...first };
    this.#sensed[id] = values;
    if (id.startsWith("zigbee2mqtt-")) {
      this.#bridge ??= site.addZigbeeBridge();
      const sensor = this.#bridge.addSensor(id.replace("zigbee2mqtt-", ""), () => values);
      return void site.world.every(REPORT_EVERY, () => sensor.report());
    }
    if (id === "inverter")
      return void site.addModbusDevice(id, { read: () => [0, Number(values.power), 0, 0, 1] });
    const metrics = Object.keys(values).filter((name) => typeof values[name] === "number");
    const board = site.board(id, { hasWill: true, metrics: metrics.map((name) => ({ name, unit: "" })) });
    site.world.every(REPORT_EVERY, () => {
      const readings = metrics.map((name) => Number(values[name]));
      if (metrics.length > 0) board.telemetry(readings, { areMetrics: true });
      else report(board, values);
    });
  }

  addLoad(id: string, state: string, first: Value): void {
    const { site } = this;
    if (id.startsWith("tasmota-")) {
      const plug = site.addTasmotaPlug(id.replace("tasmota-", ""));
      return void this.#outputs.set(id, () => plug.isOn);
    }
    if (id === "chiller" && "modbus" in site.file) {
      const registers = [0, 0, 0];
      site.addModbusDevice(id, {
        read: ({ start }) => registers.slice(start),
        write: ({ start, values }) => void registers.splice(start, values.length, ...values),
      });
      return void this.#outputs.set(id, () => registers[2] === 1);
    }
    const board = site.board(id, { hasWill: true });
    board.reported[state] = first;
    this.#outputs.set(id, (name) => board.reported[name]);
  }

  sense(values: Values): void {
    for (const [id, own] of Object.entries(values)) Object.assign(this.#sensed[id] ?? {}, own);
  }

  outputOf(id: string, state: string): Value | undefined {
    return this.#outputs.get(id)?.(state);
  }
}
