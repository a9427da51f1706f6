/**
 * The devices for the gateway's components, which expect to have them all. A fleet has too many for that, so
 * this map notes which ones the components look up, and keeps those current.
 */

import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { FleetDevice } from "../../fleet/types.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { after } from "../clock.ts";
import { type Params, withQuery } from "../route.ts";
import { SITE } from "../scope.ts";
import { ask, siteName, store } from "../store.ts";

/** The components read only the fields that the fleet's database has. */
export type ShownDevice = FleetDevice & DeviceSummary;

const WANTED_MAX = 100;
const SUGGESTED = 200;
/** The server returns no more devices than this, so a card repeats for no more. */
const TAGGED_MAX = 1000;

/** On the page of all sites, a device's id is SITE/DEVICE. */
export function idOf({ site, id }: FleetDevice): string {
  return SITE === undefined ? `${site}/${id}` : id;
}

/** Sends a request about such a device to its site. */
export function pathOf(path: string): string {
  if (SITE !== undefined) return path;
  return path
    .replace(/^api\/devices\/([^/]+)/, "sites/$1/api/devices")
    .replace(/^(api\/logs.*device=)([a-z0-9-]+)%2F/, "sites/$2/$1");
}

export class KnownDevices extends Map<string, DeviceSummary> {
  /** The last one looked up comes last. */
  readonly #wanted = new Set<string>();
  readonly #asked = new Set<string>();
  #isDue = false;

  override get(id: string): DeviceSummary | undefined {
    this.#wanted.delete(id);
    this.#wanted.add(id);
    if (!this.#asked.has(id) && !this.#isDue) {
      this.#isDue = true;
      after(50, () => void this.refresh().catch(ignoring(OUTAGES, "UNAUTHORIZED")));
    }
    this.#asked.add(id);
    return super.get(id);
  }

  override has(id: string): boolean {
    return this.get(id) !== undefined;
  }

  async refresh(): Promise<void> {
    this.#isDue = false;
    const ids = [...this.#wanted].filter((id) => /^[a-z0-9/-]{1,63}$/.test(id)).slice(-WANTED_MAX);
    if (this.size === 0) await this.#read({ limit: SUGGESTED });
    if (ids.length === 0) return;
    const found = await this.#read({
      ids: ids.map((id) => (SITE ? `${SITE}/${id}` : id)).join(),
      limit: WANTED_MAX,
    });
    for (const id of ids) if (!found.includes(id)) this.delete(id);
    store.changed();
  }

  /** Reads the devices of a tag, and forgets those that have lost it. */
  async readTag(tag: string): Promise<void> {
    const found = new Set(await this.#read({ tag, limit: TAGGED_MAX }));
    if (found.size < TAGGED_MAX)
      for (const [id, { tags }] of this) if (tags?.includes(tag) && !found.has(id)) this.delete(id);
    store.changed();
  }

  async #read(search: Params): Promise<string[]> {
    const { devices } = await ask<{ devices: ShownDevice[] }>(withQuery("api/fleet/devices", search));
    for (const one of devices)
      this.set(
        idOf(one),
        SITE ? one : { ...one, id: idOf(one), label: `${one.label ?? one.id} (${siteName(one.site)})` },
      );
    return devices.map(idOf);
  }
}
