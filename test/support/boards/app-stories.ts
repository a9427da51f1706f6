/** What happens to each example app in the oracle: its parts, and their faults by the board's uptime. */
import { Bme280 } from "../../../boards/parts/bme280.ts";
import { Button } from "../../../boards/parts/button.ts";
import { Circuit } from "../../../boards/parts/circuit.ts";
import { Ds18b20 } from "../../../boards/parts/ds18b20.ts";
import { ModbusDevice } from "../../../boards/parts/modbus-device.ts";
import { PulseMeter } from "../../../boards/parts/pulse-meter.ts";
import { Relay } from "../../../boards/parts/relay.ts";
import { Ssd1306 } from "../../../boards/parts/ssd1306.ts";
import { Ws2812 } from "../../../boards/parts/ws2812.ts";
import type { Message, Value } from "../../../protocols/messages.generated.ts";

/** From and until which second something holds; what it returns ends it. Or a message from the gateway. */
export type Happening = readonly [number, number, () => () => void] | readonly [number, Message];

export interface Life {
  readonly happenings: readonly Happening[];
  readonly seconds: number;
  readonly end: "reset" | "power cut";
}

export interface Story {
  readonly circuit: Circuit;
  readonly lives: readonly Life[];
  /** What the parts show at the end of a life. */
  look(): unknown;
}

const set =
  <T extends object, K extends keyof T>(part: T, key: K, value: T[K]) =>
  () => {
    const before = part[key];
    part[key] = value;
    return () => {
      part[key] = before;
    };
  };
const entries = (values: Record<string, Value>) =>
  Object.entries(values).map(([key, value]) => ({ key, value }));
const desired = (values: Record<string, Value>): Message => ({
  kind: "shadow",
  role: 0,
  version: 1,
  entries: entries(values),
});
const command = (id: number, name: string, args: Record<string, Value> = {}): Message => ({
  kind: "command",
  id,
  name,
  args: entries(args),
});
const life = (seconds: number, end: Life["end"], ...happenings: Happening[]): Life => ({
  seconds,
  end,
  happenings,
});

function weatherStation(): Story {
  const air = new Bme280({ sda: 16, scl: 17 });
  const display = new Ssd1306({ sda: 16, scl: 17 });
  const button = new Button({ pin: 15 });
  const circuit = new Circuit([air, display, button]);
  const hang = () => {
    air.i2c.hang();
    return () => {};
  };
  const lives = [
    life(
      53,
      "reset",
      [7, 12, set(air, "celsius", -12.5)],
      [7, 8.5, set(button, "isPressed", true)],
      [13, 22, set(air.leads.sda, "isCut", true)],
      [23, 27, set(air.i2c, "nacks", "data")],
      [28, 29, hang],
      [33, 37, () => circuit.short(16)],
      [38, 42, set(air.i2c, "stretchUs", 40_000)],
      [43, 47, set(air, "chipId", 0x58)],
      [48, 52, set(air.i2c, "stretchUs", 500)],
      [52, 53, hang],
    ),
    life(13, "power cut", [2, desired({ place: "Süd 3°" })], [3, 7, () => circuit.unplug(display)]),
    life(8, "power cut", [6, 6.2, set(button, "isPressed", true)]),
  ];
  return { circuit, lives, look: () => display.picture() };
}

function cellarPump(): Story {
  const pump = new Relay({ pin: 7 });
  const float = new Button({ pin: 14, bounceMs: 80 });
  const flow = new PulseMeter({ pin: 15 });
  const up = set(float, "isPressed", true);
  const lives = [
    life(
      32.5,
      "reset",
      [1.2, desired({ drySeconds: 3, runOnSeconds: 500 })],
      [4.2, 32.5, up],
      [5.2, 32.5, set(flow, "hertz", 50)],
      [15.5, 22.5, set(flow.leads.out, "isCut", true)],
      [25.5, command(1, "retry")],
    ),
    life(12.5, "power cut", [1.2, 8.2, up], [3.2, 12.5, set(flow, "hertz", 25)]),
    life(11.5, "power cut", [1.2, 11.5, up]),
  ];
  return { circuit: new Circuit([pump, float, flow]), lives, look: () => [pump.isOn, pump.starts] };
}

function energyMeter(): Story {
  const s0 = new PulseMeter({ pin: 15, bounceMs: 2 });
  const sdm = new ModbusDevice({ tx: 8, rx: 9, baud: 9600, enable: 10 });
  for (const [at, value] of [230.5, 0, 0, 3.125, 0, 0, 720].entries()) sdm.setFloat(2 * at, value);
  const circuit = new Circuit([s0, sdm]);
  const forget = () => {
    sdm.inputs.delete(2);
    return () => void sdm.inputs.set(2, 0);
  };
  const lives = [
    life(
      62,
      "reset",
      [1.1, 62, set(s0, "hertz", 2)],
      [15, 25, set(sdm.leads.ro, "isCut", true)],
      [26, 35, set(sdm, "isNoisy", true)],
      [36, 45, () => circuit.short(8)],
      [46, 55, forget],
    ),
    life(12, "power cut", [1.1, 12, set(s0, "hertz", 1)]),
    life(22, "power cut", [15, command(1, "set-total", { kwh: 4711.5 })]),
  ];
  return { circuit, lives, look: () => sdm.request };
}

function heating(): Story {
  const probe = (serial: number, celsius: number) =>
    Object.assign(new Ds18b20({ pin: 22, serial }), { celsius });
  const probes = [
    probe(1, 19.5),
    probe(2, 22),
    probe(3, 20),
    probe(4, 35),
    probe(5, 29),
    probe(6, -10.125),
  ] as const;
  const relays = [10, 11, 12, 13].map((pin) => new Relay({ pin }));
  const circuit = new Circuit([...probes, ...relays]);
  const lives = [
    life(
      37.5,
      "reset",
      [13.5, 15.5, set(probes[0].leads.dq, "isCut", true)],
      [15.5, 17.5, set(probes[1], "isNoisy", true)],
      [18.2, 18.4, () => circuit.unplug(probes[2])],
      [19.5, 21.5, () => circuit.short(22)],
    ),
    life(13.5, "power cut", [1, desired({ dayCelsius: 23 })]),
    life(13.5, "power cut"),
  ];
  return { circuit, lives, look: () => relays.map(({ isOn }) => isOn) };
}

function light(): Story {
  const strip = new Ws2812({ pin: 22, length: 12 });
  const button = new Button({ pin: 15 });
  const lives = [
    life(
      11,
      "reset",
      [1, 5, set(strip.leads.din, "isCut", true)],
      [2, command(1, "light", { percent: 50, color: "#FF8001" })],
    ),
    life(
      11,
      "power cut",
      [2, 2.1, set(button, "isPressed", true)],
      [9.7, 9.79, set(button, "isPressed", true)],
    ),
    life(11, "power cut", [2, command(2, "light", { color: "mauve" })]),
  ];
  return {
    circuit: new Circuit([strip, button]),
    lives,
    look: () => [...new Set(strip.colors)].map((color) => color.toString(16)),
  };
}

export const STORIES = {
  "weather-station": weatherStation,
  "cellar-pump": cellarPump,
  "energy-meter": energyMeter,
  heating,
  light,
} as const;
