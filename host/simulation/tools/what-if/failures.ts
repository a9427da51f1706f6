/** Lists every single failure of a site, each with the way to cause it and with what it takes from the rules. */

import type { Part } from "../../../../boards/parts/circuit.ts";
import { findSeries } from "../../../gateway/control/expressions/source.ts";
import { keyOfName } from "../../../gateway/control/expressions/translation.ts";
import type { Dispose } from "../../../io/seams.ts";
import { generalReceivers, matches, rankOf } from "../../../model/alerts/match.ts";
import type { Receiver } from "../../../model/alerts/settings.ts";
import { modbusLines } from "../../../server/machine/modbus.ts";
import { PART_TYPES, type PartTypeName } from "../firmware/part-types.ts";
import { Board } from "../site/devices/board.ts";
import type { Device } from "../site/devices/device.ts";
import { ModbusUnit } from "../site/devices/modbus-unit.ts";
import { reachesPeople } from "./people.ts";
import { pacesOf, preparePast } from "./populate.ts";
import { type Input, type Loss, partsOf, type Reader, treatmentOf } from "./readers.ts";
import type { FailureKind } from "./report.ts";
import { ownMetricsOf, ownStatesOf, StandIn, ZIGBEE } from "./stand-ins.ts";
import type { TrialSite } from "./trial-site.ts";

const MINUTE_MS = 60_000;
/** A broken wire of these parts looks like a part at rest, so no gateway can notice it. */
const CONTACTS: readonly PartTypeName[] = ["button", "pulse-meter"];
const NO_SENSORS: readonly PartTypeName[] = [
  ...CONTACTS,
  "ds3231",
  "hd44780",
  "mcp23017",
  "pcf8574",
  "rc522",
  "relay",
  "rotary-encoder",
  "servo",
  "ssd1306",
  "stepper",
  "uln2003",
  "ws2812",
];
/** A metric has stopped when it is this many usual pauses late. */
const STOPPED_PAUSES = 1.5;
/** A full disk is not watched for longer than this, even if a reading is slower. */
const DISK_WATCH_MS_MAX = 15 * MINUTE_MS;
const PROBE = "what-if probe";

export interface Failure extends Loss {
  readonly kind: FailureKind;
  /** It is empty if a site has only one thing of this kind. */
  readonly name: string;
  readonly what: string;
  /** The devices that it hits. An alert about other devices is not about this failure. */
  readonly devices: readonly string[];
  /** Failures of one kind with the same likeness are tried only once. */
  readonly likeness?: string;
  /** What it does may not show before this time. */
  readonly showsAfterMs?: number;
  prepare?(): Promise<void>;
  /** Returns what repairs it. */
  begin(): Dispose;
}

export function failuresOf(site: TrialSite, readers: readonly Reader[]): readonly Failure[] {
  const heard = site.devices.filter(({ id }) => site.gateway.device(id) !== undefined);
  const bridges = bridgeFailures(site, heard);
  const isBridge = (id: string): boolean =>
    bridges.some(({ name }) => name === id) ||
    heard.some((one) => site.node.host?.row(one.id)?.model?.via === id);
  const devices = heard.filter(({ id }) => !isBridge(id));
  const likenesses = new Map(heard.map((device) => [device, likenessOf(site, readers, device)]));
  const likeness = (device: Device): string => likenesses.get(device) ?? device.id;
  return [
    ...heard.flatMap((device) =>
      (device instanceof Board ? partFailures(site, device) : metricFailures(site, readers, device)).map(
        (failure) => ({ ...failure, likeness: failure.name.slice(device.id.length) + likeness(device) }),
      ),
    ),
    ...devices.map((device) => ({
      ...outage("device", device.id, `The power fails at ${labelOf(site, device.id)}.`, [device.id]),
      likeness: likeness(device),
      begin: () => site.inject("power cut", { at: device }),
    })),
    ...bridges,
    ...busFailures(site),
    ...receiverFailures(site),
    ...machineFailures(site, readers),
  ];
}

/** Returns the boards' contacts and pulse meters, each as "DEVICE/PART". */
export function contactsOf(site: TrialSite): readonly string[] {
  return site.devices.flatMap((device) =>
    wiredTo(device).flatMap(([name, part]) => (isOneOf(CONTACTS, part) ? `${device.id}/${name}` : [])),
  );
}

export function wiredTo(device: Device | undefined): readonly (readonly [name: string, part: Part])[] {
  return device instanceof Board ? Object.entries<Part>(device.parts) : [];
}

function isOneOf(types: readonly PartTypeName[], part: Part): boolean {
  return types.some((type) => part instanceof PART_TYPES[type].Class);
}

function labelOf(site: TrialSite, id: string): string {
  return site.gateway.device(id)?.label || id;
}

/** Returns a failure that takes all values of these devices. */
function outage(
  kind: FailureKind,
  name: string,
  what: string,
  devices: readonly string[],
): Omit<Failure, "begin"> {
  const hit = new Set(devices);
  return { kind, name, what, devices, takes: ({ device }) => hit.has(device) };
}

function together(ends: readonly Dispose[]): Dispose {
  return () => {
    for (const end of ends) end();
  };
}

/** Two devices are alike if they are of one make and pace, and the same entries of the settings apply to them. */
function likenessOf(site: TrialSite, readers: readonly Reader[], device: Device): string {
  const { id } = device;
  const { app, board, version, model } = site.node.host?.row(id) ?? {};
  const uses = readers.flatMap(({ path, name, inputs, targets }) =>
    [...inputs, ...targets].flatMap((one) =>
      one.device === id ? `${path} ${name} ${"key" in one ? one.key : one.state}` : [],
    ),
  );
  const pace = Math.round(2 * Math.log2(pacesOf(site, id)[0]?.pauseMs ?? 1));
  const hasWill = site.ownerOf(id)?.host?.heard(id)?.limitMs === Number.POSITIVE_INFINITY;
  const make = [device.constructor.name, app, board, version, model?.via, device.hasBattery, hasWill, pace];
  return JSON.stringify([make, isCabled(site, device), [...new Set(uses)].sort(), treatmentOf(site, id)]);
}

/** Only the app knows which metrics come from a part, so those that stop are watched for. */
function partFailures(site: TrialSite, board: Board<unknown>): readonly Failure[] {
  const { id } = board;
  const paces = pacesOf(site, id);
  const hasStopped = ({ device, key }: Input): boolean => {
    const pace = device === id ? paces.find(({ metric }) => keyOfName(metric) === key) : undefined;
    const lastMs = pace && site.node.host?.row(id)?.values[pace.metric]?.timeMs;
    return pace !== undefined && site.world.nowMs - Number(lastMs) > STOPPED_PAUSES * pace.pauseMs;
  };
  const failure = (name: string, what: string, begin: Failure["begin"]): Failure => ({
    kind: "sensor",
    name: `${id}/${name}`,
    what,
    devices: [id],
    // The app may still send a reading that it has taken before the failure.
    showsAfterMs: (STOPPED_PAUSES + 1) * (paces.at(-1)?.pauseMs ?? 0),
    takes: hasStopped,
    begin,
  });
  const inputs = site.analogInputs.get(id) ?? new Map<number, boolean>();
  const label = labelOf(site, id);
  return [
    ...wiredTo(board)
      .filter(([, part]) => !isOneOf(NO_SENSORS, part))
      .map(([name, part]) =>
        failure(name, `The ${part.title} of ${label} is unplugged.`, () => board.unplug(part)),
      ),
    ...[...inputs.keys()].map((channel) =>
      failure(`analog-${channel}`, `The analog input ${channel} of ${label} reads 0.`, () => {
        inputs.set(channel, true);
        return () => void inputs.set(channel, false);
      }),
    ),
  ];
}

/** A device that has only one value is silent without it, which is a failure of the device. */
function metricFailures(site: TrialSite, readers: readonly Reader[], { id }: Device): readonly Failure[] {
  const row = site.node.host?.row(id);
  const metrics = row ? ownMetricsOf(row) : [];
  if (row === undefined || metrics.length + Object.keys(ownStatesOf(row)).length < 2) return [];
  return metrics.flatMap(({ name }): Failure[] => {
    const takes = ({ device, key }: Input): boolean => device === id && key === keyOfName(name);
    if (row.values[name] === undefined || !readers.some(({ inputs }) => inputs.some(takes))) return [];
    const begin = (): Dispose => {
      site.mutedMetrics.add(`${id} ${name}`);
      return () => void site.mutedMetrics.delete(`${id} ${name}`);
    };
    const what = `The metric ${name} of ${labelOf(site, id)} stops, while the device goes on.`;
    const prepare = (): Promise<void> => preparePast(site, id, name);
    return [{ kind: "sensor", name: `${id}/${name}`, what, devices: [id], takes, prepare, begin }];
  });
}

function bridgeFailures(site: TrialSite, heard: readonly Device[]): readonly Failure[] {
  const bridgeOf = ({ id }: Device): string => {
    const { app, model } = site.node.host?.row(id) ?? {};
    return app === ZIGBEE ? ZIGBEE : (model?.via ?? "");
  };
  return [...Map.groupBy(heard, bridgeOf)].flatMap(([name, behind]): Failure[] => {
    if (name === "") return [];
    const bridge = site.devices.find(({ id }) => id === name);
    const ids = [name, ...behind.flatMap(({ id }) => [id, site.node.host?.row(id)?.model?.via ?? id])];
    // Models of Zigbee sensors may come without their bridge, and then all go offline.
    const models = bridge ? [bridge] : behind.filter((one) => name !== ZIGBEE || !(one instanceof StandIn));
    const begin = (): Dispose =>
      together([
        ...models.map((at) => site.inject("power cut", { at })),
        ...(name === ZIGBEE ? [site.standIns.zigbeeOutage.begin()] : []),
      ]);
    const what = `${name === ZIGBEE ? "Zigbee2MQTT" : labelOf(site, name)} stops, and cuts off its devices.`;
    return [{ ...outage("bridge", name, what, ids), begin }];
  });
}

function busFailures(site: TrialSite): readonly Failure[] {
  const { modbus } = site.config;
  return (modbus ? modbusLines(modbus) : []).map(({ name, units }) => {
    const ids = units.map(({ device }) => device);
    return {
      ...outage("bus", name, `No Modbus device at ${name} answers.`, ids),
      begin: () => together(ids.map((at) => site.inject("network outage", { at }))),
    };
  });
}

/** Returns the receivers that reach people, and that get every alert. */
export function peopleOf(site: TrialSite): readonly Receiver[] {
  return generalReceivers(partsOf(site).settings()).filter(({ name }) => reachesPeople(site.config, name));
}

/** A receiver's failure shows only when there is something to send, so the least alert that it takes is raised. */
function receiverFailures(site: TrialSite): readonly Failure[] {
  return peopleOf(site).map((receiver) => {
    const { name, severity: least = "warning" } = receiver;
    const severity = rankOf(least) < rankOf("warning") ? "warning" : least;
    const device = site.gateway
      .devices({ withoutMetrics: true })
      .find(({ id, tags = [], place = "" }) => matches(receiver, { device: id, tags, place }))?.id;
    const about = (receiver.device ?? receiver.tag ?? receiver.place) && device ? { device } : {};
    const begin = (): Dispose => {
      const node = site.ownerOf(about.device ?? "bridge");
      site.downReceivers.add(name);
      partsOf(site, node).findings.ofSite(PROBE, {
        code: "EVENT",
        severity,
        summary: `An alert for ${name}`,
        ...about,
      });
      return () => {
        site.downReceivers.delete(name);
        partsOf(site, node).findings.clear(PROBE);
      };
    };
    const what = `The receiver ${name} is down when an alert of the severity ${severity} is raised.`;
    return { ...outage("receiver", name, what, []), begin };
  });
}

function machineFailures(site: TrialSite, readers: readonly Reader[]): readonly Failure[] {
  const { nodes, devices, broker, config } = site;
  const isAlone = nodes.length === 1;
  const idsOf = (some: readonly Device[]): string[] => some.map(({ id }) => id);
  const stopBroker = (): Dispose => {
    const names = config.alerts.receivers.flatMap(({ type, name }) => (type === "mqtt" ? name : []));
    for (const name of names) site.downReceivers.add(name);
    return together([site.inject("broker crash"), () => site.downReceivers.clear()]);
  };
  const overMqtt = devices.filter((device) => !(device instanceof ModbusUnit) && !isCabled(site, device));
  return [
    ...(broker
      ? [{ ...outage("broker", "", "The MQTT broker stops.", idsOf(overMqtt)), begin: stopBroker }]
      : []),
    ...nodes.map(
      (node): Failure => ({
        ...outage(
          "disk",
          isAlone ? "" : node.name,
          `The disk of ${isAlone ? "the gateway" : node.name} is full.`,
          [],
        ),
        likeness: "disk",
        ...(isAlone ? lossOfFullDisk(site, readers) : { showsAfterMs: MINUTE_MS }),
        begin: () => site.inject("full disk", { at: node }),
      }),
    ),
    ...nodes.map((node, at): Failure => {
      const lost = devices.filter(
        (device) => device.nodes.every((one) => one === node) || (at === 0 && isCabled(site, device)),
      );
      const what = `${isAlone ? "The gateway's machine" : node.name} loses its power.`;
      return {
        ...outage("node", isAlone ? "" : node.name, what, idsOf(lost)),
        begin: () => site.inject("power cut", { at: node }),
      };
    }),
    {
      ...outage("mains", "", "The whole site loses its power.", idsOf(devices)),
      begin: () => site.inject("power cut"),
    },
  ];
}

/** What needs the history is blind with a full disk. Whether other readings still arrive is watched for. */
function lossOfFullDisk(
  site: TrialSite,
  readers: readonly Reader[],
): Pick<Failure, "takes" | "showsAfterMs"> {
  const limitsMs = new Map<string, number>();
  for (const { device, key, isMetric } of readers.flatMap(({ inputs }) => inputs)) {
    if (!isMetric || limitsMs.has(`${device} ${key}`)) continue;
    const pace = pacesOf(site, device).find(({ metric }) => keyOfName(metric) === key);
    if (pace !== undefined) limitsMs.set(`${device} ${key}`, (STOPPED_PAUSES + 1) * pace.pauseMs + MINUTE_MS);
  }
  const hasStopped = ({ device, key }: Input): boolean => {
    const series = findSeries(site.node.host?.row(device), key);
    const limitMs = limitsMs.get(`${device} ${key}`);
    return !!series && !!limitMs && partsOf(site).sources.present.read(series, limitMs) === undefined;
  };
  return {
    showsAfterMs: Math.min(Math.max(MINUTE_MS, ...limitsMs.values()), DISK_WATCH_MS_MAX),
    takes: (input, { kind }) =>
      kind === "automation" || kind === "computed value" || input.needsHistory === true || hasStopped(input),
  };
}

function isCabled({ config: { serial, modbus } }: TrialSite, device: Device): boolean {
  if (device instanceof StandIn) return device.isCabled;
  const cabled = [...serial, ...(modbus?.serial.flatMap(({ devices }) => devices) ?? [])];
  return cabled.some((one) => one.device === device.id);
}
