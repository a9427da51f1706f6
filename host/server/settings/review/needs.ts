/**
 * Finds what a change of the settings takes away although another entry needs it. This is no check of the settings
 * as a whole: a rule may name a value that no device has yet, and stored settings must always load.
 */
import type { Config } from "../../../config/load.ts";
import { outputOf, virtualDeviceOf } from "../../../gateway/control/automations/computed/entry.ts";
import { isTaken } from "../../../gateway/control/automations/variables/declarations.ts";
import { keyOfName } from "../../../gateway/control/expressions/translation.ts";
import { hasSelector, matches } from "../../../model/alerts/match.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import { type AutomationSettings, DEFAULTS } from "../../../model/service/automations.ts";
import type { DeviceRows } from "../rule-warnings.ts";
import type { Before } from "./entries.ts";
import { type Read, readersIn } from "./readers.ts";

/** A variable or a computed value. */
interface Provider {
  readonly kind: "variable" | "computed value";
  readonly name: string;
  readonly key: string;
  readonly match: DeviceMatch;
}

/** Returns a sentence for each need that the change would break. It reads the devices only if a value goes. */
export async function brokenNeeds(
  before: Before,
  after: Config,
  readDevices: () => DeviceRows | Promise<DeviceRows | undefined>,
): Promise<readonly string[]> {
  const kept = providersIn(after);
  const placeOf = ({ key, match: { device, tag, place } }: Provider): string =>
    JSON.stringify([key, device, tag, place]);
  const places = new Set(kept.map(placeOf));
  const gone = providersIn(before).filter((one) => !places.has(placeOf(one)));
  const losesLocation = before.hasLocation && after.location === undefined;
  const rows = (gone.length > 0 && (await readDevices())) || new Map();
  const ofValues = (gone.length > 0 || losesLocation ? readersIn(after) : []).flatMap(
    ({ kind, name, reads }) => [
      ...gone
        .filter((provider) => reads.some((read) => isLost(read, provider, kept, rows)))
        .map((provider) => `The ${kind} ${name} needs the ${provider.kind} ${provider.name}.`),
      ...(losesLocation && reads.some(({ isSun }) => isSun)
        ? [`The ${kind} ${name} needs the setting location.`]
        : []),
    ],
  );
  const { automations = [] } = after;
  const isGone = (name: string): boolean =>
    before.automations.some((one) => one.name === name) && !automations.some((one) => one.name === name);
  const ofStops = automations.flatMap(({ name, steps }) =>
    steps.flatMap(({ stop }) =>
      stop && isGone(stop) ? `The automation ${name} needs the automation ${stop}.` : [],
    ),
  );
  return [...new Set([...ofValues, ...ofStops])];
}

function providersIn({ variables = [], computed = [] }: AutomationSettings): readonly Provider[] {
  return [
    ...variables.map((one): Provider => {
      const match = hasSelector(one) ? one : { device: DEFAULTS.virtualDevice };
      return { kind: "variable", name: one.name, key: keyOfName(one.name), match };
    }),
    ...computed.map((one): Provider => {
      const device = virtualDeviceOf(one);
      return {
        kind: "computed value",
        name: one.name,
        key: keyOfName(outputOf(one)),
        match: device ? { device } : one,
      };
    }),
  ];
}

function isLost(read: Read, gone: Provider, kept: readonly Provider[], rows: DeviceRows): boolean {
  if (read.key !== gone.key) return false;
  const covers = (match: DeviceMatch, device: string): boolean => {
    const { tags = [], place = "" } = rows.get(device) ?? {};
    return matches(match, { device, tags, place });
  };
  const known = [...rows.values()].filter(({ isRemoved }) => !isRemoved).map(({ id }) => id);
  const named = read.match.device ?? gone.match.device;
  const devices = [...new Set([...known, ...(named ? [named] : [])])].filter((id) => covers(read.match, id));
  const loses = (id: string): boolean => {
    const row = rows.get(id);
    // A device's own value wins over a variable of its name, and stays.
    const isOwn = gone.kind === "variable" && row !== undefined && isTaken(row, gone);
    return (
      covers(gone.match, id) && !isOwn && !kept.some((one) => one.key === gone.key && covers(one.match, id))
    );
  };
  const has = (id: string): boolean => {
    const { values, reported } = rows.get(id) ?? {};
    return Object.keys({ ...values, ...reported?.entries }).some((name) => keyOfName(name) === read.key);
  };
  const isOfAny = read.isOfAny || !hasSelector(read.match);
  return devices.some(loses) && !(isOfAny && devices.some((id) => has(id) && !loses(id)));
}
