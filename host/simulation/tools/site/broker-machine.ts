/**
 * The external broker of a site with `mqtt.mode: external`, on a machine of its own. Our broker does the routing,
 * and this file gives it the habits of mosquitto with `persistence true`:
 *
 * - When it stops in order, it publishes the devices' last wills, and keeps its retained messages and sessions.
 *   So the gateway hears that every device is offline, although none has failed.
 * - It sends a client at most 20 messages that the client has not acknowledged.
 * - When it is killed or loses its power, it publishes nothing, and forgets everything.
 */
import type { EmbeddedBroker } from "../../../broker/embedded-broker.ts";
import { openPlainBroker } from "../../../broker/plain-broker.ts";
import type { TlsConnection } from "../../../io/tls/mutual-tls.ts";
import type { BrokerLink } from "./broker-link.ts";
import { ProcessClock } from "./heartbeats.ts";
import { Sockets } from "./network.ts";
import { BROKER_ADDRESS, MQTT_PORT } from "./settings.ts";
import { type LanBroker, Outage, type Surroundings } from "./surroundings.ts";

/** The nodes stay connected for this long after the devices, which lets the last wills through. */
const WILLS_MS = 2;
/** The default of mosquitto's max_inflight_messages. */
const IN_FLIGHT_MAX = 20;

interface Process {
  readonly clock: ProcessClock;
  readonly sockets: Sockets;
  readonly broker: Promise<EmbeddedBroker<object>>;
  readonly clients: Set<TlsConnection>;
  isListening: boolean;
}

export class BrokerMachine implements LanBroker {
  readonly address = BROKER_ADDRESS;
  readonly stopped = new Outage(() => this.#follow());
  readonly killed = new Outage(() => this.#follow());
  readonly unpowered = new Outage(() => this.#follow());
  readonly links = new Map<string, BrokerLink>();
  readonly #site: Surroundings;
  #process: Process | undefined;

  constructor(site: Surroundings) {
    this.#site = site;
    this.#follow();
  }

  get isRunning(): boolean {
    return this.#process?.isListening === true;
  }

  serves(address: string): boolean {
    return this.links.get(address)?.isAlive === true && !this.#site.lan.isCut(address, this.address);
  }

  #follow(): void {
    if (this.killed.isActive || this.unpowered.isActive) this.#kill();
    else if (this.stopped.isActive) this.#stop();
    else this.#start();
  }

  #start(): void {
    this.#process ??= this.#open();
    const { sockets, broker, clients, isListening } = this.#process;
    if (isListening) return;
    this.#process.isListening = true;
    void sockets.listen(MQTT_PORT, (client) => {
      clients.add(client);
      client.stream.onClose(() => clients.delete(client));
      void broker.then((opened) => opened.accept(client.stream));
    });
  }

  #open(): Process {
    const { world, heartbeats, lan, random } = this.#site;
    const clock = new ProcessClock(world.clock, heartbeats);
    const broker = openPlainBroker(undefined, undefined, {
      clock,
      random: random.fork("broker"),
      limits: { inFlightMax: IN_FLIGHT_MAX },
    });
    return {
      clock,
      sockets: new Sockets(lan, this.address, clock),
      broker,
      clients: new Set(),
      isListening: false,
    };
  }

  #stop(): void {
    const process = this.#process;
    if (!process?.isListening) return;
    process.sockets.stopListening();
    process.isListening = false;
    for (const { remoteHost, stream } of process.clients)
      process.clock.alarm(this.links.has(remoteHost) ? WILLS_MS : 0, () => stream.close());
  }

  #kill(): void {
    this.#process?.clock.end();
    this.#process?.sockets.end({ hasPower: !this.unpowered.isActive });
    this.#process = undefined;
  }
}
