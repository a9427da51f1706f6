/** The discovery config of one device, and what removes the entities that it has lost. */
import type { Value } from "../../protocols/messages.generated.ts";
import { bridgeTopic, deviceTopic, stateTopic } from "../../protocols/topic.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import { type Component, controlOf, eventOf, selectOf, sensorOf } from "./home-assistant-entities.ts";

export const ORIGIN = "tardigrade";

export type Components = Readonly<Record<string, Component>>;
export interface Config {
  readonly components: Components;
  readonly json: string;
}

export interface Announced {
  readonly site: string;
  /** The gateway's version. */
  readonly version: string;
  readonly device: DeviceSummary;
  readonly reported: Readonly<Record<string, Value>>;
  readonly readOnly: readonly string[];
  /** The names of the events that the device has sent without declaring them. */
  readonly events: readonly string[];
  /** The device's bridge, if Home Assistant is told of that too. */
  readonly via: string | undefined;
}

export function eventTopic(site: string, device: string): string {
  return bridgeTopic(site, `home-assistant/${device}`);
}

/**
 * Returns the configs to publish, in order. Home Assistant knows an entity by its platform and its id, and
 * removes it when a config has that id with nothing but that platform. An id that changes its platform
 * therefore takes two configs.
 */
export function configsOf(announced: Announced, before: Components): readonly Config[] {
  const now = componentsOf(announced);
  const removed = Object.entries(before)
    .filter(([id, old]) => now[id]?.platform !== old.platform && Object.keys(old).length > 1)
    .map(([id, { platform }]) => [id, { platform }] as const);
  const removals = Object.fromEntries(removed);
  const last = configOf(announced, { ...removals, ...now });
  return removed.some(([id]) => id in now) ? [configOf(announced, { ...now, ...removals }), last] : [last];
}

function componentsOf({ site, device, reported, readOnly, events }: Announced): Components {
  const unique = uniqueId(site, device.id);
  const components: Record<string, Component> = {};
  for (const metric of device.metrics)
    components[`metric_${metric.name}`] = sensorOf(metric, `${unique}_${metric.name}`);
  const states = new Map(device.states?.map((state) => [state.name, state]));
  for (const [name, value] of Object.entries(reported)) {
    const state = states.get(name) ?? { name, kind: "state" };
    const options = { set: deviceTopic(site, device.id, "set"), isSettable: !readOnly.includes(name) };
    components[`state_${name}`] = controlOf(state, value, { ...options, unique: `${unique}_state_${name}` });
    const select = selectOf(state, value, { ...options, unique: `${unique}_choice_${name}` });
    if (select !== undefined) components[`choice_${name}`] = select;
  }
  for (const event of [...events.map((name) => ({ name })), ...(device.events ?? [])])
    components[`event_${event.name}`] = eventOf(
      event,
      `${unique}_event_${event.name}`,
      eventTopic(site, device.id),
    );
  return components;
}

function configOf({ site, version, device, via }: Announced, components: Components): Config {
  const { id } = device;
  const config = {
    device: {
      identifiers: [uniqueId(site, id)],
      name: device.label ?? id,
      model: device.board,
      manufacturer: device.app,
      ...(device.version === "" ? {} : { sw_version: device.version }),
      ...(via === undefined ? {} : { via_device: uniqueId(site, via) }),
    },
    origin: { name: ORIGIN, sw_version: version },
    state_topic: stateTopic(site, id),
    availability: [{ topic: deviceTopic(site, id, "availability") }, { topic: bridgeTopic(site, "state") }],
    availability_mode: "all",
    components,
  };
  return { components, json: JSON.stringify(config) };
}

function uniqueId(site: string, device: string): string {
  return `tardigrade_${site}_${device}`;
}
