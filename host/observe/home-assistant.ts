/**
 * Home Assistant finds the fleet by MQTT discovery: one retained config a device (its device-based form,
 * which is since 2024.11), on `<prefix>/device/<id>/config`. Availability is the device's and the gateway's
 * own topic, both of them.
 *
 *   Home Assistant is born, the broker was away    all is said again, spread out
 *   a metric or state is no more                   it is named once more with nothing but its platform, which
 *                                                  removes the entity
 *   a device is removed, or excluded               its config is empty
 *   a device announces itself to Home Assistant    nothing is said, and what was said before is emptied
 *
 * What was said last is read back from the broker at the start, so that a restart forgets nothing that went
 * meanwhile.
 */

import { StateTopics } from "../gateway/services/devices/state-topics.ts";
import type { Broker, Clock, Dispose } from "../io/seams.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import type { GatewayEvent, GatewayService } from "../model/service/service.ts";
import { type Components, type Config, configsOf, eventTopic, ORIGIN } from "./home-assistant-config.ts";

export interface HomeAssistantOptions {
  readonly site: string;
  readonly broker: Broker;
  readonly service: Pick<GatewayService, "devices" | "device" | "shadow" | "events" | "info">;
  readonly clock: Clock;
  /** Prefix of the discovery topics; `homeassistant` unless Home Assistant is configured otherwise. */
  readonly prefix: string;
  /** Ids, with `*` for any characters; they are removed. */
  readonly exclude: readonly string[];
}

/** A new metric or state may come with every message for a while. */
const GATHER_MS = 1000;
/** Boards do not declare their events, so each new name becomes an entity, up to this many for a board. */
const BOARD_EVENTS_MAX = 32;
/** Home Assistant takes an event as happening now, so one that a device has kept for longer is not sent. */
const EVENT_AGE_MS_MAX = 60_000;
const EMPTY: Config = { components: {}, json: "" };

export async function openHomeAssistant(options: HomeAssistantOptions): Promise<Dispose> {
  const { site, broker, service, clock, prefix, exclude } = options;
  const { version, shared } = service.info();
  const said = new Map<string, Config>();
  const excluded = exclude.map(
    (glob) => new RegExp(`^${glob.replace(/[^a-z0-9*-]/g, "").replaceAll("*", ".*")}$`),
  );
  const isExcluded = (id: string): boolean => excluded.some((one) => one.test(id));
  const isAnnounced = (device: DeviceSummary | undefined): device is DeviceSummary =>
    device !== undefined && !device.isDiscovered && !isExcluded(device.id);
  /** False for a device that another gateway of the site serves, or that was never heard here. */
  const isOurs = ({ servedBy, state }: DeviceSummary): boolean =>
    shared === undefined || (servedBy === undefined && state !== "unknown");
  const topicOf = (id: string): string => `${prefix}/device/${id}/config`;
  const say = (id: string, config: Config): void => {
    if (said.get(id)?.json === config.json) return;
    said.set(id, config);
    broker.publish(topicOf(id), config.json, { retain: true, qos: 1 });
  };
  /** Only a config of ours is emptied. The topic may be that of a device that announces itself. */
  const withdraw = (id: string): void => {
    if (said.has(id)) say(id, EMPTY);
    said.delete(id);
  };
  const eventsOf = (id: string): readonly string[] =>
    Object.values(said.get(id)?.components ?? {}).flatMap(
      ({ event_types }) => (event_types as string[]) ?? [],
    );
  const publish = (id: string, newEvents: readonly string[] = []): void => {
    const device = service.device(id);
    if (device === undefined) return;
    // Another gateway announces it; when it comes back, it is announced again.
    if (!isOurs(device)) return void said.delete(id);
    if (!isAnnounced(device)) return withdraw(id);
    const { reported, readOnly = [] } = service.shadow(id);
    const events = device.events === undefined ? [...eventsOf(id), ...newEvents] : [];
    const via = device.via !== undefined && isAnnounced(service.device(device.via)) ? device.via : undefined;
    const announced = { site, version, device, reported, readOnly, events, via };
    for (const config of configsOf(announced, said.get(id)?.components ?? {})) say(id, config);
  };
  /** Events that wait for Home Assistant to create their entity. */
  const waiting = new Set<Dispose>();
  const relay = ({ device: id, name, value, timeMs }: Extract<GatewayEvent, { severity: string }>): void => {
    const device = service.device(id);
    if (!isAnnounced(device) || !isOurs(device) || clock.wallMs() - timeMs > EVENT_AGE_MS_MAX) return;
    const send = (): void =>
      broker.publish(eventTopic(site, id), JSON.stringify({ event_type: name, value }), { qos: 1 });
    const known = eventsOf(id);
    if (known.includes(name)) return send();
    publish(id, known.length < BOARD_EVENTS_MAX ? [name] : []);
    if (!eventsOf(id).includes(name)) return;
    const stop = clock.alarm(GATHER_MS, () => {
      waiting.delete(stop);
      send();
    });
    waiting.add(stop);
  };
  const changed = new StateTopics({ clock, intervalMs: GATHER_MS, publish });
  const again = (): void => {
    for (const [id, { components }] of said) said.set(id, { components, json: "said again" });
    for (const { id } of service.devices()) changed.changed(id);
  };
  let wasDown = false;
  const disposers = [
    service.events((event) => {
      const id = deviceOf(event);
      if (event.type === "removed") withdraw(event.device);
      else if (event.type === "event") relay(event);
      else if (id !== undefined) changed.changed(id);
    }),
    broker.onState((up) => {
      if (up && wasDown) again();
      wasDown = !up;
    }),
    await broker.subscribe(topicOf("+"), ({ topic, payload, retain }) => {
      const id = topic.slice(prefix.length + "/device/".length, -"/config".length);
      if (retain && !said.has(id)) remember(said, id, payload);
    }),
    await broker.subscribe(`${prefix}/status`, ({ payload }) => {
      if (new TextDecoder().decode(payload.subarray(0, 16)) === "online") again();
    }),
  ];
  for (const { id } of service.devices()) changed.changed(id);
  return () => {
    for (const dispose of [...disposers, ...waiting]) dispose();
    changed.close();
  };
}

/** What an earlier run said of the device, if it was one of ours. */
function remember(said: Map<string, Config>, id: string, payload: Uint8Array): void {
  try {
    const json = new TextDecoder().decode(payload);
    const { origin, components } = JSON.parse(json) as {
      readonly origin?: { readonly name?: string };
      readonly components?: Components;
    };
    if (origin?.name === ORIGIN) said.set(id, { components: components ?? {}, json });
  } catch {
    // Somebody else's, or emptied.
  }
}

function deviceOf(event: GatewayEvent): string | undefined {
  if (event.type === "device") return event.device.id;
  return event.type === "shadow" ? event.shadow.device : undefined;
}
