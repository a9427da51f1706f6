/**
 * Tells every node of a site which devices of the other nodes are online. Only a device's owner knows that,
 * so each node publishes the states of its own devices on `bridge/presence`:
 *
 *     {"node":"barn","online":["pump"],"offline":["gate"],"unknown":[],"isAsking":false}
 *
 * It publishes a change at once, and all states at each tick. A report counts only while its node owns the
 * device, and only for VALID_MS. The retained topic `availability` would not do: it still says "online" when
 * a device has died together with its node.
 */
import { bridgeTopic } from "../../../protocols/topic.ts";
import { heartbeatClock, heartbeatDue } from "../../io/heartbeat-clock.ts";
import type { Clock } from "../../io/seams.ts";
import { parseObject } from "../../model/outside-values.ts";
import type { DeviceState } from "../../model/service/devices.ts";
import type { Feature, GatewayHost } from "../feature-api/feature.ts";

/** Two reports in a row may be lost. */
export const VALID_MS = 35_000;
/** Changes within this time are published together. */
const GATHER_MS = 100;
/** A message then stays below 70 KB. */
const DEVICES_PER_MESSAGE = 2000;
const STATES = ["online", "offline", "unknown"] as const;

interface Report {
  readonly node: string;
  readonly state: DeviceState;
  /** By the monotonic clock. */
  readonly heardMs: number;
}

export class SitePresence {
  readonly #clock: Clock;
  readonly #onChange: (device: string) => void;
  readonly #reports = new Map<string, Report>();

  constructor(clock: Clock, onChange: (device: string) => void) {
    this.#clock = heartbeatClock(clock);
    this.#onChange = onChange;
  }

  /** Returns what the device's owner has reported, or undefined if it has not, or not recently. */
  state(device: string, owner: string): DeviceState | undefined {
    const report = this.#reports.get(device);
    return report?.node === owner && this.#isValid(report) ? report.state : undefined;
  }

  readonly feature: Feature = async (host) => {
    const { site, broker, clock, ownership, projection } = host;
    const changed = new Set<string>();
    let cancel: (() => void) | undefined;
    const publishSoon = (devices: Iterable<string>): void => {
      for (const device of devices) changed.add(device);
      cancel ??= clock.alarm(
        GATHER_MS,
        () => {
          cancel = undefined;
          publish(host, [...changed], false);
          changed.clear();
        },
        { background: true },
      );
    };
    const unsubscribe = await broker.subscribe(bridgeTopic(site, "presence"), ({ payload, isLate }) => {
      if (!isLate && this.#take(payload, host)) publishSoon(projection.rows.keys());
    });
    const isDue = heartbeatDue(clock);
    const announce = (): void => publish(host, [...projection.rows.keys()], true);
    return {
      name: "site presence",
      presence: (device) => publishSoon([device]),
      brokerUp: announce,
      ownershipGained: announce,
      tick: () => {
        if (!isDue()) return;
        publish(host, [...projection.rows.keys()], false);
        for (const [device, report] of this.#reports) {
          if (this.#isValid(report) && ownership.owner(device) === report.node) continue;
          this.#reports.delete(device);
          this.#onChange(device);
        }
      },
      close: () => {
        cancel?.();
        unsubscribe();
      },
    };
  };

  /** Takes another node's message. Returns whether that node asks for the states of this node's devices. */
  #take(payload: Uint8Array, { ownership, projection }: GatewayHost): boolean {
    const message = read(payload);
    const { node } = message;
    if (typeof node !== "string" || node === ownership.state()?.gateway) return false;
    const heardMs = this.#clock.monotonicMs();
    for (const state of STATES) {
      const devices = message[state];
      for (const device of Array.isArray(devices) ? devices : []) {
        if (typeof device !== "string") continue;
        const before = this.#reports.get(device);
        // A device's first report can overtake its replicated record, so unknown devices are kept too.
        if (before === undefined && this.#reports.size >= projection.rows.size + DEVICES_PER_MESSAGE)
          continue;
        this.#reports.set(device, { node, state, heardMs });
        if (before?.node !== node || before.state !== state || !this.#isValid(before)) this.#onChange(device);
      }
    }
    return message.isAsking === true;
  }

  #isValid({ heardMs }: Report): boolean {
    return this.#clock.monotonicMs() - heardMs < VALID_MS;
  }
}

/** Publishes the states of those of the devices that this node owns. */
function publish(host: GatewayHost, devices: readonly string[], isAsking: boolean): void {
  const { site, broker, ownership } = host;
  const node = ownership.state()?.gateway;
  const own = devices.filter((device) => ownership.serves(device));
  for (let at = 0; at < own.length || (at === 0 && isAsking); at += DEVICES_PER_MESSAGE) {
    const states = Object.groupBy(own.slice(at, at + DEVICES_PER_MESSAGE), (device) => host.presence(device));
    const message = JSON.stringify({ node, ...states, isAsking: isAsking && at === 0 });
    broker.publish(bridgeTopic(site, "presence"), message, { qos: 0 });
  }
}

function read(payload: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return parseObject(payload, "A report of presence");
  } catch {
    return {};
  }
}
