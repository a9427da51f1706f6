/** A gateway that hears all families of plain MQTT devices, and somebody who publishes what they do. */
import { decodersOf } from "../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../host/gateway/devices/plain/plain-source.ts";
import { openTemplates } from "../../../host/io/templates.ts";
import { FAMILIES } from "../../../host/model/family-names.ts";
import type { SimulatedClient } from "../../../host/simulation/machine/broker.ts";
import { GatewayWorld } from "./gateway-world.ts";

const templates = openTemplates();

export const plainSources = () => [new PlainSource(decodersOf(FAMILIES, { templates }))];

export interface PlainWorld {
  readonly world: GatewayWorld;
  readonly client: SimulatedClient;
  /** Publishes and lets the gateway take it. */
  say(topic: string, payload: unknown, options?: { readonly retain?: boolean }): Promise<void>;
  metrics(device: string): Record<string, [number | undefined, string]>;
}

export async function openedPlain(sources = plainSources): Promise<PlainWorld> {
  const world = new GatewayWorld();
  await world.open({ sources: sources() });
  let { broker } = world;
  let client = broker.connect({ clientId: "anything" });
  /** A crash of the gateway replaces the broker. */
  const connected = (): SimulatedClient => {
    if (broker !== world.broker) client = world.broker.connect({ clientId: "anything" });
    broker = world.broker;
    return client;
  };
  return {
    world,
    client,
    say: async (topic, payload, options = {}) => {
      const bytes = typeof payload === "string" || payload instanceof Uint8Array;
      await connected().publish(topic, bytes ? payload : JSON.stringify(payload), { qos: 1, ...options });
      await world.clock.advance(150);
    },
    metrics: (device) =>
      Object.fromEntries(
        (world.gateway.device(device)?.metrics ?? []).map(({ name, unit, value }) => [name, [value, unit]]),
      ),
  };
}
