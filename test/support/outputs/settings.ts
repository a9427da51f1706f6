/** Draws the rules that compete for each output, and writes them as a site's settings. */
import type { SeededRandom } from "../../../host/simulation/machine/random.ts";
import { BAND, type Writers } from "./ledger.ts";

export const POLL_MS = 10_000;
export const THERMOMETER_MS = 300_000;
const OUTPUTS = [
  { name: "pump", id: "pump", state: "running" },
  { name: "dial", id: "pump", state: "target" },
  { name: "heater", id: "heater", state: "running" },
  { name: "plug", id: "tasmota-plug", state: "power" },
  { name: "lamp", id: "shellyplus1-lamp", state: "switch-0" },
  { name: "freezer", id: "zigbee2mqtt-freezer", state: "state" },
  { name: "valve", id: "z-valve", state: "open" },
  { name: "coil", id: "drive", state: "run" },
] as const;

export type Plan = (typeof OUTPUTS)[number] & {
  readonly writers: Writers;
  /** The family of the sensor that its interlock reads. */
  readonly floorFamily: "zigbee2mqtt" | "tasmota";
  /** `role` stays when the automation is renamed. Only the timed ones use `waitSeconds`. */
  readonly automations: readonly {
    readonly role: string;
    name: string;
    waitSeconds: number;
    readonly always: boolean;
  }[];
};

export const DEVICE_SETTINGS = {
  plain: {
    families: ["tasmota", "shelly", "zigbee2mqtt"],
    rules: [
      {
        family: "s",
        topic: "s/{device}",
        fields: [
          { path: "start", event: "start" },
          { path: "state.*", state: "{1}" },
        ],
      },
      { family: "z", topic: "z/{device}/state", fields: [{ path: "open", state: "open" }] },
      { family: "z", topic: "z/{device}/presence", presence: { online: "up", offline: "down" } },
    ],
    controls: [{ family: "z", state: "open", topic: "z/{device}/set", on: "1", off: "0" }],
  },
  modbus: {
    tcp: [
      {
        host: "127.0.0.1",
        port: 1,
        devices: [{ device: "drive", unitId: 1, map: "drive", everyMs: POLL_MS }],
      },
    ],
    maps: [
      {
        name: "drive",
        numbering: "from-0",
        registers: [{ name: "run", table: "coil", address: 0, writable: true }],
      },
    ],
  },
};

export function pick<T>(random: SeededRandom, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T;
}

/** Each seed leaves two outputs out. */
export function drawPlans(random: SeededRandom): Plan[] {
  const leftOut = [pick(random, ["heater", "lamp"]), pick(random, ["heater", "valve", "coil"])];
  if (leftOut[0] === leftOut[1]) leftOut.push("plug");
  return OUTPUTS.filter(({ name }) => !leftOut.includes(name)).map((output) => {
    const isSwitch = output.name !== "dial";
    const heating = isSwitch ? pick(random, ["none", "none", "pair", "pair", "followed"] as const) : "none";
    const hasRuns = isSwitch && random.chance(heating === "followed" ? 0.2 : 0.8);
    const roles = [...(heating === "pair" ? ["heat", "rest"] : []), ...(hasRuns ? ["run-a", "run-b"] : [])];
    return {
      ...output,
      floorFamily: pick(random, ["zigbee2mqtt", "zigbee2mqtt", "tasmota"] as const),
      writers: {
        heating,
        hasRuns,
        minimumMs: pick(random, [0, 45_000]),
        hasInterlock: isSwitch && random.chance(0.4),
      },
      automations: roles.map((role) => ({
        role,
        name: `${output.name}-${role}`,
        waitSeconds: 30 + random.below(500),
        always: random.chance(0.7),
      })),
    };
  });
}

export function writeRules(plans: readonly Plan[]) {
  return {
    automations: plans.flatMap(writeAutomations),
    outputs: plans
      .filter(({ writers }) => writers.heating === "followed")
      .map(({ name, id, state, writers: { minimumMs } }) => ({
        name: `${name}-heating`,
        device: id,
        state,
        while: `device("zigbee2mqtt-${name}-room").temperature < ${BAND.cold}`,
        until: `device("zigbee2mqtt-${name}-room").temperature > ${BAND.warm}`,
        maxAgeSeconds: (3 * THERMOMETER_MS) / 1000,
        ...(minimumMs > 0 && { minOnSeconds: minimumMs / 1000, minOffSeconds: minimumMs / 1000 }),
      })),
    interlocks: plans
      .filter(({ writers }) => writers.hasInterlock)
      .map(({ name, id, state, floorFamily }) => ({
        name: `${name}-leak`,
        device: id,
        state,
        while: `device("${floorFamily}-${name}-floor").${floorFamily === "tasmota" ? "power" : "water_leak"}`,
      })),
  };
}

function writeAutomations(plan: Plan): object[] {
  const set = (value: boolean) => ({ device: plan.id, set: { [plan.state]: value } });
  return plan.automations.map(({ role, name, waitSeconds, always }) => {
    const common = { name, device: `s-${plan.name}` };
    if (role === "heat") return { ...common, when: `temperature < ${BAND.cold}`, steps: [set(true)] };
    if (role === "rest") return { ...common, when: `temperature > ${BAND.warm}`, steps: [set(false)] };
    return {
      ...common,
      event: "start",
      equals: role,
      steps: [set(true), { waitSeconds }, { ...set(false), ...(always && { always }) }],
    };
  });
}
