/** The faults of the drill, and the alert that each must raise. */

import type { Dispose } from "../../../io/seams.ts";
import type { Rule } from "../../../model/alerts/settings.ts";
import type { MachineResources } from "../../../model/service/machine.ts";
import type { DrillBoard } from "./drill-board.ts";
import { type DrillSite, IDLE } from "./drill-site.ts";

/** The site's alert rules. All other alerts need no settings. */
export const RULES: readonly Rule[] = [
  { name: "too-warm", metric: "temperature", device: "freezer", above: 10 },
  { name: "fire", metric: "temperature", device: "shelf-1", risesPerMinute: 3 },
  { name: "cold-chain", metric: "temperature", device: "fridge", above: 8, objective: 99 },
];

export interface DrillFault {
  readonly name: string;
  readonly code: string;
  /** Words that the alert must have. */
  readonly says: string;
  /** Words of the true cause, where that is not the alert's own. */
  readonly cause?: string;
  /** The receiver must get the alert within this time. */
  readonly withinMinutes: number;
  /** It must get the alert's end within this time after the repair. */
  readonly endsMinutes: number;
  /** Returns the repair. `certificate` writes a certificate that expires in that many days. */
  inject(site: DrillSite, certificate: (days: number) => void): Dispose;
}

type Inject = DrillFault["inject"];

const fault = (
  name: string,
  code: string,
  says: string,
  [withinMinutes, endsMinutes]: readonly [number, number],
  inject: Inject,
): DrillFault => ({ name, code, says, withinMinutes, endsMinutes, inject });

/** `set` is called with true, and with false for the repair. */
const lasting =
  (set: (site: DrillSite, isBroken: boolean) => unknown): Inject =>
  (site) => {
    set(site, true);
    return () => void set(site, false);
  };

/** Makes a fault that lasts for five seconds of each minute. */
const recurring =
  (set: (site: DrillSite, isBroken: boolean) => void): Inject =>
  (site) =>
    site.world.every("1m", () => {
      set(site, true);
      site.world.after("5s", () => set(site, false));
    });

const showing = (
  board: keyof DrillSite["boards"],
  shows: (celsius: number, minutes: number) => number,
): Inject =>
  lasting(({ boards, world: { clock } }, isBroken) => {
    const beganMs = clock.monotonicMs();
    boards[board].shows = (celsius) =>
      isBroken ? shows(celsius, (clock.monotonicMs() - beganMs) / 60_000) : celsius;
  });

const short = (resources: MachineResources): Inject =>
  lasting((site, isBroken) => {
    site.nodeNamed("barn").resources = isBroken ? { ...IDLE, ...resources } : IDLE;
  });

const shelves = ({ boards }: DrillSite): readonly DrillBoard[] => [
  boards["shelf-1"],
  boards["shelf-2"],
  boards["shelf-3"],
];

export const FAULTS: readonly DrillFault[] = [
  fault(
    "board dead",
    "DEVICE_SILENT",
    "lost power",
    [2, 1],
    lasting(({ boards }, isBroken) => boards.freezer.setPower(!isBroken)),
  ),
  fault(
    "board frozen",
    "DEVICE_SILENT",
    "hung",
    [3, 1],
    lasting(({ boards: { fridge } }, isBroken) => (isBroken ? fridge.clock.pause() : fridge.clock.resume())),
  ),
  fault(
    "switch of three boards dead",
    "DEVICE_SILENT",
    "something that they share",
    [2, 1],
    lasting((site, isBroken) => shelves(site).map((one) => one.setNetwork(!isBroken))),
  ),
  fault(
    "link flapping",
    "DEVICE_FLAPPING",
    "connection is unstable",
    [6, 11],
    recurring(({ boards }, isBroken) => boards["shelf-2"].setNetwork(!isBroken)),
  ),
  fault(
    "power supply weak",
    "RESTARTED",
    "weak supply",
    [4, 16],
    recurring(({ boards }, isBroken) => boards["shelf-3"].setPower(!isBroken)),
  ),
  fault(
    "app traps",
    "APP_TRAP",
    "runtime error",
    [2, 6],
    lasting(({ boards: { freezer } }, hasBug) => {
      freezer.hasBug = hasBug;
      // As after flashing the corrected app.
      if (!hasBug) for (const isOn of [false, true]) freezer.setPower(isOn);
    }),
  ),
  fault(
    "battery empty",
    "BATTERY_LOW",
    "at 7 %",
    [12, 1],
    lasting(({ boards }, isBroken) => Object.assign(boards.fridge, { batteryPercent: isBroken ? 7 : 100 })),
  ),
  fault(
    "sensor stuck",
    "READING_STUCK",
    "hung",
    [62, 1],
    showing("shelf-2", () => 4),
  ),
  fault(
    "sensor does not answer",
    "READING_STALE",
    "does not respond",
    [7, 1],
    showing("shelf-3", () => 127),
  ),
  fault("probe unplugged", "READING_STALE", "PART_MISSING", [3, 1], ({ boards: { freezer } }) =>
    freezer.board.circuit.unplug(freezer.probe),
  ),
  fault(
    "sensor cut off",
    "READING_IMPOSSIBLE",
    "disconnected",
    [3, 1],
    showing("shelf-2", () => -127),
  ),
  fault(
    "freezer warm",
    "THRESHOLD",
    "above 10 °C",
    [3, 6],
    showing("freezer", (celsius) => celsius + 10),
  ),
  fault(
    "temperature climbs",
    "RATE_OF_CHANGE",
    "rises",
    [4, 7],
    showing("shelf-1", (celsius, minutes) => celsius + 6 * minutes),
  ),
  fault(
    "door open too often",
    "BURN_RATE",
    "too often",
    [30, 36],
    showing("fridge", (celsius, minutes) => celsius + (minutes % 2 < 1 ? 6 : 0)),
  ),
  fault(
    "plugin in a loop",
    "PLUGIN_TIMEOUT",
    "loop",
    [3, 21],
    lasting((site, isBroken) => {
      site.pluginLoops = isBroken;
      // The fault begins with the first message on which the plugin loops.
      if (isBroken) site.externalBroker.publish("radio/gate", "");
    }),
  ),
  fault("disk nearly full", "DISK_LOW", "filling the disk", [2, 2], short({ diskFreeBytes: 3e8 })),
  fault("memory short", "MEMORY_LOW", "using the memory", [3, 3], short({ memoryFreeBytes: 2e7 })),
  fault("processor short", "PROCESSOR_SHORT", "using the CPU", [6, 6], short({ eventLoopDelayMs: 900 })),
  fault(
    "broker gone",
    "BROKER_UNREACHABLE",
    "broker is down",
    [1, 1],
    lasting((site, isBroken) => site.setBroker(!isBroken)),
  ),
  fault("forwarder blocked", "FORWARD_BLOCKED", "accepts no messages", [2, 1], (site) =>
    site.inject("uplink outage"),
  ),
  fault("certificate near its end", "CERTIFICATE_EXPIRING", "not renewed", [1, 1], (_, certificate) => {
    certificate(5);
    return () => certificate(365);
  }),
  fault("box gone", "BOX_GONE", "Node attic is unreachable", [2, 1], (site) =>
    site.inject("power cut", { at: "attic" }),
  ),
  fault("clock off", "CLOCK_OFF", "cellar is about 10 minutes behind", [5, 5], (site) =>
    site.inject("wrong clock", { at: "cellar", by: "-10m" }),
  ),
];
