/**
 * Moves an MQTT client to another broker of its site when its own is gone. It learns them from the broker at
 * which it has logged in, on a topic that only gateways may publish on.
 */
import type { MqttClient } from "mqtt";
import { brokersTopic } from "../../protocols/topic.ts";

const BROKERS_MAX = 16;
/** A node without power closes no connection. Where there is another, waiting long is not worth it. */
const KEEPALIVE_S = 5;
const CONNECT_MS = 5000;
/** Where no other broker answered, a slow one is better than none, so the client waits longer for it. */
const PATIENT_S = 30;

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** `unit` is uniform in [0, 1): it spreads a fleet over the brokers that are left. */
export function followBrokers(client: MqttClient, site: string, unit: () => number): void {
  const { options } = client;
  const topic = brokersTopic(site);
  // It stays among them: it may be a name or a virtual address that outlives theirs.
  const first: Endpoint = { host: options.hostname ?? options.host ?? "", port: Number(options.port) };
  let known: readonly Endpoint[] = [first];
  let untried: Endpoint[] = [];
  let current = first;
  /** The broker that the client was last connected to. */
  let home = first;
  let isPatient = false;
  const subscribe = (): void => {
    untried = [];
    home = current;
    // A broker that refuses it has no others to tell of.
    client.subscribe(topic, { qos: 0 }, () => undefined);
  };
  if (client.connected) subscribe();
  client.on("connect", subscribe);
  client.on("message", (heard, payload) => {
    if (heard !== topic) return;
    known = [
      first,
      ...endpointsOf(payload.toString(), options.protocol).filter((one) => !isSame(one, first)),
    ];
    if (known.length === 1) return;
    const keepalive = isPatient ? PATIENT_S : KEEPALIVE_S;
    Object.assign(options, { keepalive, connectTimeout: CONNECT_MS });
    // A node that has just joined may not know the password yet.
    options.reconnectOnConnackError = true;
    client.keepaliveManager?.setKeepalive(keepalive);
    client.keepaliveManager?.reschedule();
  });
  client.on("close", () => {
    if (known.length === 1 && isSame(current, first)) return;
    // Each other broker is tried once, then the last one that worked.
    if (isSame(current, home)) untried = known.filter((one) => !isSame(one, home));
    const [next = home] = untried.splice(Math.floor(unit() * untried.length), 1);
    isPatient = isSame(next, home);
    const keepalive = isPatient ? PATIENT_S : KEEPALIVE_S;
    Object.assign(options, { keepalive, connectTimeout: isPatient ? 3 * CONNECT_MS : CONNECT_MS });
    current = next;
    Object.assign(options, { ...next, hostname: next.host, servername: undefined });
  });
}

/** Only those of the client's own scheme: a password that went by TLS never goes without. */
export function endpointsOf(json: string, scheme: string | undefined): readonly Endpoint[] {
  try {
    return (JSON.parse(json) as readonly string[])
      .slice(0, BROKERS_MAX)
      .map((url) => new URL(url))
      .filter(({ protocol, port }) => protocol === `${scheme}:` && port !== "")
      .map(({ hostname, port }) => ({ host: hostname.replace(/^\[(.*)\]$/, "$1"), port: Number(port) }));
  } catch {
    return [];
  }
}

function isSame(one: Endpoint, other: Endpoint): boolean {
  return one.host === other.host && one.port === other.port;
}
