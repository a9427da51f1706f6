/** Changes the states of third-party devices by publishing on their own topics. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { ProxyHost } from "../proxy-port.ts";
import type { Control, Decoder, Publish } from "./decoder.ts";
import type { Downlinks } from "./downlinks.ts";

/** The most commands of one device that may wait for their state. */
const WAITING_MAX = 8;
/** A command's time has a limit anyway. */
const WITHIN_MS_MAX = 600_000;

export interface ControlledDevice {
  readonly id: string;
  readonly name: string;
  readonly app: string;
  readonly address: string | undefined;
  readonly decoder: Decoder;
  /** The states that the device has declared to be settable. */
  readonly controls: Map<string, Control>;
  readonly downlinks: Downlinks;
  readonly states: Record<string, Value>;
  /** Returns the field of a state that the device has reported. */
  fieldOf(state: string): string | undefined;
  /** Commands that are done when the device reports their state. */
  readonly waiting: { readonly state: string; readonly value: Value; readonly resolve: () => void }[];
}

type Host = Pick<ProxyHost, "broker" | "clock">;

/** Publishes each desired state that the device has not reported, if it is due. */
export function publishDesired(
  host: Host,
  device: ControlledDevice,
  entries: Readonly<Record<string, Value>>,
  onError: (error: unknown) => void,
): void {
  const nowMs = host.clock.monotonicMs();
  for (const [state, value] of Object.entries(entries)) {
    if (device.states[state] === value) device.downlinks.forget(state);
    else if (device.downlinks.isDue(state, value, nowMs))
      publish(host, device, { state, value, qos: 1 }).catch(onError);
  }
}

/**
 * `set power=true`: published, and done when the device says that it is so; else the command times out. At
 * QoS 0, since a broker keeps QoS 1 for a device that is away, which would then act late.
 */
export async function runCommand(
  host: Host,
  device: ControlledDevice,
  {
    command,
    args,
    withinMs,
  }: {
    readonly command: string;
    readonly args: Readonly<Record<string, Value>>;
    readonly withinMs: number;
  },
): Promise<Value | undefined> {
  if (command !== "set")
    throw new TardigradeError("COMMAND_UNKNOWN", "A third-party device has only the command `set`.");
  const wanted = Object.entries(args);
  if (wanted.length === 0 || device.waiting.length + wanted.length > WAITING_MAX) {
    throw new TardigradeError("ARGUMENT", "Give one or a few values to set, such as power=true.");
  }
  await Promise.all(
    wanted.map(async ([state, value]) => {
      const done = Promise.withResolvers<void>();
      const waiting = { state, value, resolve: done.resolve };
      device.waiting.push(waiting);
      const forget = (): void => {
        const at = device.waiting.indexOf(waiting);
        if (at >= 0) device.waiting.splice(at, 1);
      };
      // What it says later is no answer any more.
      const stop = host.clock.alarm(Math.min(withinMs, WITHIN_MS_MAX), forget, { background: true });
      try {
        const isWaiting = () => device.waiting.includes(waiting);
        const packet = await publish(host, device, { state, value, qos: 0 }, isWaiting);
        if (packet?.isUnconfirmed) {
          forget();
          done.resolve();
        } else if (packet === undefined) {
          throw new TardigradeError(
            "ARGUMENT",
            `${device.id} has no control "${state}" that accepts ${String(value)}.`,
          );
        }
      } catch (error) {
        stop();
        forget();
        throw error;
      }
      await done.promise;
      stop();
    }),
  );
  return wanted.length === 1 ? wanted[0]?.[1] : undefined;
}

async function publish(
  host: Host,
  device: ControlledDevice,
  { state, value, qos }: { readonly state: string; readonly value: Value; readonly qos: 0 | 1 },
  isWanted: () => boolean = () => true,
): Promise<Publish | undefined> {
  const control = device.controls.get(state);
  const { app: family, name, address } = device;
  const target = { family, name, address, state, field: device.fieldOf(state) };
  const packet = control ? control(value) : await device.decoder.encode?.(target, value);
  if (packet === undefined) return undefined;
  // A desired value is repeated until the device reports it, and would press a button for ever.
  if (packet.isUnconfirmed && qos === 1)
    throw new TardigradeError(
      "SHADOW_INVALID",
      `${device.id} never reports "${state}", so it cannot be a desired value. Use the command \`set\` instead.`,
    );
  const waitMs = device.downlinks.take(host.clock.monotonicMs());
  if (waitMs > 0) {
    const message =
      `${device.name} has reached its network's limit of ${device.decoder.publishPerDay} messages per ` +
      `day; try again in ${Math.ceil(waitMs / 60_000)} min.`;
    throw new TardigradeError("RATE_LIMITED", message);
  }
  // A plugin may have taken its time.
  if (isWanted()) host.broker.publish(packet.topic, packet.payload, { qos });
  return packet;
}
