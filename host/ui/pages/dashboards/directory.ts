/** Finds the devices of a card: those with its tag, and those that are inside or beside one of them. */
import type { Card, Item } from "../../../model/dashboards/schemas.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";

export type Source = Pick<Item, "inside" | "beside" | "device">;

/** It puts FV 2 before FV 10. */
const NATURAL = new Intl.Collator(undefined, { numeric: true });

export const nameOf = ({ label, id }: DeviceSummary): string => label ?? id;

export function sortByName(devices: readonly DeviceSummary[]): DeviceSummary[] {
  return devices.toSorted((a, b) => NATURAL.compare(nameOf(a), nameOf(b)));
}

/** An index of the devices as they are at one moment. */
export class Directory {
  readonly devices: ReadonlyMap<string, DeviceSummary>;
  readonly byTag = new Map<string, DeviceSummary[]>();
  readonly #byPlace = new Map<string, DeviceSummary[]>();

  constructor(devices: ReadonlyMap<string, DeviceSummary>) {
    this.devices = devices;
    for (const device of devices.values()) {
      for (const tag of device.tags ?? []) addTo(this.byTag, tag, device);
      if (device.place && !device.isOutOfService)
        addTo(this.#byPlace, placeKey(device, device.place), device);
    }
  }

  devicesOf({ tag, device = "" }: Card): DeviceSummary[] {
    return tag === undefined
      ? [this.devices.get(device) ?? []].flat()
      : sortByName(this.byTag.get(tag) ?? []);
  }

  /** Returns the devices whose place is this device's id or name. */
  inside(device: DeviceSummary): DeviceSummary[] {
    const [site, name] = [siteOf(device), nameOf(device)];
    // On a fleet's page, each name ends with its site in brackets.
    return this.#at(device, [
      device.id.slice(site.length),
      site ? name.slice(0, name.lastIndexOf(" (")) : name,
    ]);
  }

  beside(device: DeviceSummary): DeviceSummary[] {
    return this.#at(device, [device.place ?? ""]);
  }

  /** Returns the device that an item comes from, or says why there is none. It never picks one of several. */
  resolve(own: DeviceSummary, { inside, beside, device }: Source): DeviceSummary | string {
    if (device !== undefined) return this.devices.get(device) ?? `There is no device ${device}.`;
    const tag = inside ?? beside;
    if (tag === undefined) return own;
    const found = (inside ? this.inside(own) : this.beside(own)).filter(({ tags }) => tags?.includes(tag));
    const [first, second] = found;
    if (first === undefined) return `No ${tag} is here.`;
    return second ? `Both ${nameOf(first)} and ${nameOf(second)} are here. Change the place of one.` : first;
  }

  #at(device: DeviceSummary, places: readonly string[]): DeviceSummary[] {
    const keys = new Set(places.map((place) => placeKey(device, place)));
    return [...keys].flatMap((key) => this.#byPlace.get(key) ?? []).filter(({ id }) => id !== device.id);
  }
}

const siteOf = ({ id }: DeviceSummary): string => id.slice(0, id.indexOf("/") + 1);

/** Two sites of a fleet may have places of the same name. */
const placeKey = (device: DeviceSummary, place: string): string => siteOf(device) + place.toLowerCase();

function addTo(lists: Map<string, DeviceSummary[]>, key: string, device: DeviceSummary): void {
  if (!lists.has(key)) lists.set(key, []);
  lists.get(key)?.push(device);
}
