/** The faults that a simulated site can have, by name or drawn from the seed. */
import { TardigradeError } from "../../../../protocols/error.ts";
import { checkOptions } from "../../../../protocols/options.ts";
import type { Dispose } from "../../../io/seams.ts";
import { type Duration, durationText, msOf } from "../firmware/test-clock.ts";
import type { BrokerMachine } from "./broker-machine.ts";
import type { Device } from "./devices/device.ts";
import { SimulatedNode } from "./node.ts";
import type { Outage, Surroundings } from "./surroundings.ts";
import type { FaultName, FaultOptions, RandomFaultOptions } from "./types.ts";

const RANDOM_CLOCKS = ["-1d", "-1h", "10m", "1h", "1d"] as const;

/** After an outage, a board returns with a keep-alive of 30 s, which runs out after 45. */
const DEVICE_MISSED_MS = 50_000;

export interface FaultySite extends Surroundings {
  readonly nodes: readonly SimulatedNode[];
  readonly devices: readonly Device[];
  readonly broker: BrokerMachine | undefined;
  readonly outages: Readonly<Record<"uplink" | "receivers", Outage>>;
  /** The lasting faults of the whole site, which also hit a device that is added. */
  readonly siteFaults: Set<(device: Device) => void>;
  readonly hasUplink: boolean;
}

/** Each function begins the fault at one place, and returns what ends it there. */
interface Fault {
  readonly site?: (site: FaultySite) => Dispose;
  readonly broker?: (broker: BrokerMachine) => Dispose;
  readonly node?: (node: SimulatedNode, site: FaultySite, byMs: number) => Dispose;
  readonly device?: (device: Device, site: FaultySite) => Dispose;
}

const FAULTS: Readonly<Record<FaultName, Fault>> = {
  "power cut": {
    broker: (broker) => broker.unpowered.begin(),
    node: (node) => keepDown(node, () => node.kill({ hasPower: false })),
    device: (device) => device.unpowered.begin(),
  },
  "network outage": {
    node: (node, { lan }) => all([lan.cut((...ends) => ends.includes(node.address)), node.offline.begin()]),
    device: (device, { lan }) =>
      all([lan.cut((...ends) => ends.includes(device.id)), device.offline.begin()]),
  },
  crash: { node: (node) => keepDown(node, () => node.kill()) },
  shutdown: { node: (node) => keepDown(node, () => node.stop().then(() => node.start())) },
  freeze: { node: (node) => node.frozen.begin() },
  partition: {
    node: (node, { lan, nodes }) =>
      lan.cut(
        (...ends) =>
          ends.includes(node.address) && ends.every((end) => nodes.some(({ address }) => address === end)),
      ),
  },
  "full disk": { node: (node) => node.fullDisk.begin() },
  "wrong clock": {
    node: (node, _site, byMs) => {
      node.stepClock(byMs);
      return () => node.stepClock(-byMs);
    },
  },
  "broker shutdown": { broker: (broker) => broker.stopped.begin() },
  "broker crash": { broker: (broker) => broker.killed.begin() },
  "uplink outage": { site: ({ outages }) => outages.uplink.begin() },
  "receiver outage": { site: ({ outages }) => outages.receivers.begin() },
};

export function inject(site: FaultySite, name: FaultName, options: FaultOptions): Dispose {
  checkOptions("simulation", options, { at: "any", for: "any", by: "any" });
  const fault = faultNamed(site, name);
  if ((name === "wrong clock") !== (options.by !== undefined))
    throw refusal('The fault "wrong clock" needs the option by, such as "-1h", and no other fault has it.');
  const byMs = signedMsOf(options.by ?? 0);
  const forMs = options.for === undefined ? undefined : msOf(options.for);
  const target = "at" in options ? targetOf(site, name, options.at ?? "undefined") : undefined;
  const amount = byMs === 0 ? "" : ` (${durationText(Math.abs(byMs))} ${byMs > 0 ? "ahead" : "behind"})`;
  const what = `${name}${amount} at ${site.name}${target ? `/${nameOf(target)}` : ""}`;
  site.world.note(`Fault begins: ${what}.`);
  site.world.faults += 1;
  // Heartbeats do not go beyond the site.
  const wake = (): unknown => fault.site ?? site.wake();
  wake();
  if (target !== undefined && !(target instanceof SimulatedNode)) site.heartbeats?.wake(DEVICE_MISSED_MS);
  const ends = [fault.site?.(site), target ? undefined : site.broker && fault.broker?.(site.broker)];
  const hit = (one: SimulatedNode | Device): void => {
    if (one instanceof SimulatedNode) ends.push(fault.node?.(one, site, byMs));
    else if (one === target || name !== "power cut" || !one.hasBattery) ends.push(fault.device?.(one, site));
  };
  for (const one of target ? [target] : targetsOf(site, fault)) hit(one);
  if (target === undefined) site.siteFaults.add(hit);
  const end = (): void => {
    if (ends.length === 0) return;
    site.world.note(`Fault ends: ${what}.`);
    wake();
    site.siteFaults.delete(hit);
    all(ends.splice(0))();
  };
  if (forMs !== undefined) site.world.after(forMs, end);
  return end;
}

export function injectRandomly(site: FaultySite, options: RandomFaultOptions): Dispose {
  checkOptions("simulation", options, { every: "any", upTo: "any", only: "any" });
  const { only = (Object.keys(FAULTS) as FaultName[]).filter((name) => !whyImpossible(site, name)) } =
    options;
  if (!Array.isArray(only) || only.length === 0) throw refusal('only must be a list such as ["power cut"].');
  for (const name of only) faultNamed(site, name);
  const everyMs = msOf(options.every ?? "6h");
  const upToMs = msOf(options.upTo ?? "30m");
  if (everyMs < 1000) throw refusal('every must be at least a second. Give it a unit, as in "6h".');
  const random = site.random.fork(`faults ${site.random.u32()}`);
  const pick = <T>(choices: readonly T[]): T => choices[random.below(choices.length)] as T;
  const lasting = new Set<Dispose>();
  const draw = (): void => {
    const name = pick<FaultName>(only);
    const at = pick([undefined, ...targetsOf(site, FAULTS[name])]);
    const end = inject(site, name, {
      ...(at && { at }),
      ...(name === "wrong clock" && { by: pick(RANDOM_CLOCKS) }),
    });
    lasting.add(end);
    // Short faults hit other code than long ones, so they are drawn more often.
    site.world.after(upToMs * random.unit() ** 2, () => lasting.delete(end) && end());
    cancel = site.world.after(2 * everyMs * random.unit(), draw);
  };
  let cancel = site.world.after(2 * everyMs * random.unit(), draw);
  return () => all([cancel, ...lasting])();
}

function faultNamed(site: FaultySite, name: FaultName): Fault {
  if (!Object.hasOwn(FAULTS, name))
    throw refusal(`There is no fault "${name}". The faults are: ${Object.keys(FAULTS).join(", ")}.`);
  const reason = whyImpossible(site, name);
  if (reason !== undefined) throw refusal(`The fault "${name}" needs ${reason}.`);
  return FAULTS[name];
}

function whyImpossible({ nodes, hasUplink, broker }: FaultySite, name: FaultName): string | undefined {
  if (name === "partition" && nodes.length < 2) return "a site with several nodes";
  if (name.startsWith("broker") && broker === undefined) return "mqtt.mode external in tardigrade.yaml";
  return name === "uplink outage" && !hasUplink ? "the section forward in tardigrade.yaml" : undefined;
}

function targetsOf({ nodes, devices }: FaultySite, fault: Fault): (SimulatedNode | Device)[] {
  return [...(fault.node ? nodes : []), ...(fault.device ? devices : [])];
}

function targetOf(site: FaultySite, name: FaultName, at: FaultOptions["at"] & {}): SimulatedNode | Device {
  const possible = targetsOf(site, FAULTS[name]);
  const target = possible.find((one) => one === at || nameOf(one) === at);
  if (target !== undefined) return target;
  const choices = ["the whole site", ...possible.map(nameOf)].join(", ");
  throw refusal(`The fault "${name}" cannot hit "${nameOf(at)}". It can hit: ${choices}.`);
}

function nameOf(target: FaultOptions["at"] & {}): string {
  if (typeof target !== "object") return target;
  return "id" in target ? target.id : target.name;
}

function keepDown(node: SimulatedNode, stop: () => unknown): Dispose {
  const end = node.down.begin();
  stop();
  return end;
}

function all(ends: readonly (Dispose | undefined)[]): Dispose {
  return () => {
    for (const end of ends) end?.();
  };
}

function signedMsOf(time: Duration): number {
  if (typeof time === "number") return Math.sign(time) * msOf(Math.abs(time));
  return (time.startsWith("-") ? -1 : 1) * msOf(time.replace(/^[+-]/, "") as Duration);
}

function refusal(message: string): TardigradeError {
  return new TardigradeError("ARGUMENT", message);
}
