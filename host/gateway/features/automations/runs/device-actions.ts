/** Makes one attempt at a step, on the node that owns the step's device. */
import { isTardigradeError, TardigradeError } from "../../../../../protocols/error.ts";
import { growingDelayMs } from "../../../../core/policy/growing-delay.ts";
import { codeOf } from "../../../ports.ts";
import type { DeviceRow } from "../../../state/device-row.ts";
import { isSameValue } from "../../../value-words.ts";
import type { CommandTicket } from "../../commands/types.ts";
import { keyOfName } from "../../expressions/translation.ts";
import type { GatewayHost } from "../../feature.ts";
import { refusalOf } from "../../shadows/refusals.ts";
import { ATTEMPT_MS } from "../operations.ts";
import type { Action, Values } from "../types.ts";

/** The ids of tickets stay below those of other commands, which follow the seconds since 1970. */
const TICKET_IDS = 2 ** 30;
const HANDOVER_MS = 2000;
const LOOK_MS = { first: 10, most: 250 };

/** Throws LINK_DOWN while the device is offline. */
export function ticketFor(host: GatewayHost, device: string): CommandTicket {
  host.ownership.mustServe(device);
  const session = host.session(device);
  if (session === undefined || host.isGone(device))
    throw new TardigradeError(
      "LINK_DOWN",
      host.row(device) ? `${device} is offline.` : `There is no device ${device}.`,
    );
  return {
    id: 1 + (host.random.u32() % TICKET_IDS),
    boot: session.helloBoot,
    sinceUs: session.uptime.atLeastUs(host.clock.monotonicMs()),
  };
}

/** Resolves when the device has confirmed the action. */
export async function act(host: GatewayHost, action: Action): Promise<void> {
  const { device, kind, command = "", ticket } = action;
  host.ownership.mustServe(device);
  const row = host.row(device);
  if (row === undefined) throw new TardigradeError("DEVICE_UNKNOWN", `There is no device ${device}.`);
  if (kind === "command") return send(host, device, command, action.values, ticket);
  const values = inDeviceTerms(host, row, action.values);
  if (kind === "withdraw") return undesire(host, row, (name) => row.desired.entries[name] === values[name]);
  if (!host.isProxied(device) && row.model === undefined) return desire(host, row, { ...action, values });
  // A desired value would switch the device back at the gateway's next start.
  await undesire(host, row, (name) => name in values && row.desired.entries[name] !== values[name]);
  await send(host, device, "set", values).catch((error: unknown) => {
    const lacksControl = isTardigradeError(error) && error.context.deviceCode === "ARGUMENT";
    if (lacksControl || (codeOf(error) === "LINK_DOWN" && !host.isGone(device)))
      return switchDirectly(host, row, values, error);
    // Some devices do not answer when nothing changes.
    const isSo = action.isRepeated && hasReported(row, values) && host.presence(device) === "online";
    return isSo && codeOf(error) === "COMMAND_TIMEOUT" ? undefined : Promise.reject(error);
  });
}

/** Switches a third-party device that has not reported its states to this node yet, or throws `error`. */
async function switchDirectly(
  host: GatewayHost,
  row: DeviceRow,
  values: Values,
  error: unknown,
): Promise<void> {
  const messages = Object.entries(values).map(([name, value]) => {
    const found = row.model?.switches?.find(({ state }) => state === name);
    if (!found || typeof value !== "boolean" || row.isRemoved || refusalOf(host.meanings, row, name, value))
      throw error;
    return [found.topic, value ? found.on : found.off] as const;
  });
  const before = row.reported;
  for (const message of messages) host.broker.publish(...message);
  if (!(await confirmed(host, () => row.reported !== before && hasReported(row, values))))
    throw unconfirmed(row);
}

async function confirmed({ clock }: GatewayHost, isDone: () => boolean): Promise<boolean> {
  const endMs = clock.monotonicMs() + ATTEMPT_MS;
  for (let looks = 0; !isDone() && clock.monotonicMs() < endMs; looks += 1)
    await new Promise<void>((wake) =>
      clock.alarm(growingDelayMs(LOOK_MS, looks), wake, { background: true }),
    );
  return isDone();
}

function unconfirmed({ id }: DeviceRow): TardigradeError {
  return new TardigradeError("TIMED_OUT", `${id} has not confirmed the change.`);
}

async function send(
  host: GatewayHost,
  device: string,
  name: string,
  args: Values,
  ticket = ticketFor(host, device),
): Promise<void> {
  await host.queries.command(device, {
    name,
    args,
    ticket,
    idempotencyKey: `ticket ${ticket.id} ${ticket.sinceUs}`,
    timeoutMs: ATTEMPT_MS,
  });
}

async function desire(
  host: GatewayHost,
  row: DeviceRow,
  { values, mayWait, isRepeated }: Action,
): Promise<void> {
  if (!mayWait) ticketFor(host, row.id);
  // A board that has a newer version than this node must first report what a former owner has set.
  await confirmed(host, () => host.clock.monotonicMs() - host.ownership.gainedMs >= HANDOVER_MS);
  const isDesired =
    isRepeated && Object.entries(values).every(([name, value]) => row.desired.entries[name] === value);
  // A node that catches up does not deliver what a former owner has written.
  const isOnItsWay =
    !host.copies?.isCatchingUp && (row.reported.version < row.desired.version || hasReported(row, values));
  const { version } = isDesired && isOnItsWay ? row.desired : await host.queries.setDesired(row.id, values);
  if (await confirmed(host, () => row.reported.version >= version && hasReported(row, values))) return;
  if (row.reported.version < version) throw unconfirmed(row);

  throw new TardigradeError("SHADOW_INVALID", `${row.id} has received the change, but does not report it.`);
}

async function undesire(
  host: GatewayHost,
  row: DeviceRow,
  isMeant: (name: string) => boolean,
): Promise<void> {
  const names = Object.keys(row.desired.entries).filter(isMeant);
  if (names.length > 0)
    await host.queries.setDesired(row.id, Object.fromEntries(names.map((name) => [name, null])));
}

/** A board may keep a number in single precision. */
function hasReported({ reported: { entries } }: DeviceRow, values: Values): boolean {
  return Object.entries(values).every(
    ([name, value]) =>
      entries[name] === value || (typeof value === "number" && entries[name] === Math.fround(value)),
  );
}

/** Spells the names as the device does, and turns words such as "off" into the booleans that are stored. */
export function inDeviceTerms({ meanings }: GatewayHost, row: DeviceRow, values: Values): Values {
  const { entries } = row.reported;
  return Object.fromEntries(
    Object.entries(values).map(([given, value]) => {
      const name = Object.hasOwn(entries, given)
        ? given
        : (Object.keys(entries).find((one) => keyOfName(one) === keyOfName(given)) ?? given);
      const truths = typeof entries[name] === "boolean" ? [true, false] : [];
      return [name, truths.find((truth) => isSameValue(truth, value, meanings.ofState(row, name))) ?? value];
    }),
  );
}
