/**
 * Gives third-party devices ids that are stable, unique, and as readable as the letters of an id allow.
 *
 *   Bath Room                       zigbee2mqtt-bath-room
 *   Кухня                           zigbee2mqtt-kukhnya
 *   Living Room Ceiling Light Left  zigbee2mqtt-living-room-e1d0a9   too long: the end is a hash of the whole
 *   lamp-1, where `lamp 1` is one   zigbee2mqtt-lamp-1-5b21c4
 *
 * An id comes from the device's first name, and then follows its hardware address. A device without an
 * address keeps its id through its stored label. An id from a version that stored no labels goes to the
 * first device whose name gives that id.
 */

import anyAscii from "any-ascii";
import { LIMITS } from "../../../../protocols/table.ts";
import { withoutEnding } from "../../../../protocols/trim.ts";
import { hashed } from "../../../model/metric-names.ts";
import type { ProxyHost } from "../links/proxy-port.ts";
import { type DeviceAddress, type IdentifyOptions, slugOf } from "./decoder.ts";

const ID_BYTES_MAX = LIMITS.DEVICE_ID_BYTES_MAX;
/** Names that are remembered in one family. Beyond this, an id is worked out again for each message. */
const NAMES_MAX = 100_000;

export interface Naming {
  readonly name: string;
  /** The id that the name's ASCII letters give. It may be empty. */
  readonly plain: string;
  readonly address?: string | undefined;
  /** Another device may have the same name, so only the address tells them apart. */
  readonly isNameShared?: boolean | undefined;
}

type Stored = Pick<ProxyHost, "known" | "knownOf">;

/** The ids of one family's devices. */
export class DeviceNames {
  readonly #family: string;
  readonly #stored: Stored;
  /** The current name of each id, and the id of each name. */
  readonly #owners = new Map<string, string>();
  readonly #ids = new Map<string, string>();
  readonly #idsByAddress = new Map<string, string>();
  readonly #addressesById = new Map<string, string>();
  readonly #addressesByName = new Map<string, string>();
  readonly #unlabelled = new Set<string>();

  constructor(family: string, stored: Stored) {
    this.#family = family;
    this.#stored = stored;
    for (const id of stored.knownOf(family)) {
      const { label = "", model, isRemoved } = stored.known(id) ?? {};
      if (label === "") this.#unlabelled.add(id);
      if (model?.address !== undefined) this.#bind(id, model.address);
      // A replacement that took over the name of a removed device counts for more than that device.
      if (label !== "" && !(isRemoved && this.#ids.has(label))) this.#own(id, label);
    }
  }

  /** Returns an empty id if the name has nothing that can be read. */
  idOf({ name, plain, address = this.#addressesByName.get(name), isNameShared }: Naming): string {
    const bound = address === undefined ? undefined : this.#idsByAddress.get(address);
    if (bound !== undefined) return bound;
    const named = this.#ids.get(name) ?? this.#choose(name, plain);
    const isTaken = isNameShared && this.#addressesById.has(named) && !this.#stored.known(named)?.isRemoved;
    const id = isTaken ? hashed(named, { of: address ?? "", charsMax: ID_BYTES_MAX }) : named;
    if (id === "" || this.#owners.size >= NAMES_MAX) return id;
    if (isTaken) this.#owners.set(id, name);
    else this.#own(id, name);
    if (address !== undefined) this.#bind(id, address);
    return id;
  }

  /** Returns the id of a device that has one already. */
  knownId({ name, address = this.#addressesByName.get(name) }: Omit<Naming, "plain">): string | undefined {
    return (address === undefined ? undefined : this.#idsByAddress.get(address)) ?? this.#ids.get(name);
  }

  addressOf(id: string): string | undefined {
    return this.#addressesById.get(id);
  }

  /** Returns whether the device had this name before its current one. */
  isFormer(id: string, name: string): boolean {
    const owner = this.#owners.get(id);
    return owner !== undefined && owner !== name && owner !== labelOf(name);
  }

  /** The device has spoken under this name. */
  rename(id: string, name: string): void {
    if (this.#owners.get(id) !== name) this.#own(id, name);
  }

  /** Returns the ids of the devices that are gone. */
  identify(devices: readonly DeviceAddress[], { isCertain = true, isListed }: IdentifyOptions): string[] {
    const addresses = new Set(devices.map(({ address }) => address));
    const missing =
      isListed === undefined ? [] : [...this.#addressesById].filter(([, one]) => !addresses.has(one));
    const gone = new Set(missing.map(([id]) => id).filter((id) => isListed?.(this.#owners.get(id) ?? "")));
    const abandoned: string[] = [];
    if (isListed !== undefined)
      for (const name of this.#addressesByName.keys()) if (isListed(name)) this.#addressesByName.delete(name);
    for (const { name, address } of devices) {
      if (this.#addressesByName.size < NAMES_MAX) this.#addressesByName.set(name, address);
      const id = this.#idsByAddress.get(address);
      if (id === undefined || !isCertain) continue;
      // Another device may take the former name before it says who it is.
      const former = this.#owners.get(id) ?? name;
      if (former !== name && this.#addressesByName.get(former) === address)
        this.#addressesByName.delete(former);
      // A new device joins under its address. If it is then named like one that is gone, it replaces that
      // one.
      const replaced = this.#ids.get(name);
      if (replaced !== undefined && gone.has(replaced) && this.#owners.get(id) === address) {
        this.#addressesById.delete(id);
        this.#idsByAddress.delete(address);
        abandoned.push(id);
        continue;
      }
      // Messages under the new name came before the list that tells whose name it is.
      if (replaced !== undefined && replaced !== id && !this.#addressesById.has(replaced))
        abandoned.push(replaced);
      this.rename(id, name);
    }
    for (const { name, address } of devices) {
      const id = this.#idsByAddress.has(address) ? undefined : this.#ids.get(name);
      if (id === undefined) continue;
      this.#bind(id, address);
      gone.delete(id);
    }
    return [...gone, ...abandoned];
  }

  #own(id: string, name: string): void {
    const before = this.#owners.get(id);
    if (before !== undefined && this.#ids.get(before) === id) this.#ids.delete(before);
    this.#owners.set(id, name);
    this.#ids.set(name, id);
  }

  #bind(id: string, address: string): void {
    this.#idsByAddress.delete(this.#addressesById.get(id) ?? "");
    this.#idsByAddress.set(address, id);
    this.#addressesById.set(id, address);
  }

  #choose(name: string, plain: string): string {
    const slug = slugOf(anyAscii(name));
    if (slug === "") return "";
    // An id that was stored without a label may lack the prefix, as `tank1` in the family `tank`.
    const unprefixed = withoutEnding(slugOf(name).slice(0, ID_BYTES_MAX), "-");
    if (
      unprefixed.startsWith(this.#family) &&
      this.#unlabelled.has(unprefixed) &&
      this.#isFree(unprefixed, name)
    )
      return unprefixed;
    const isWhole = slug === slugOf(name) && plain.endsWith(slug);
    // The plain id is kept if it says all of the name, or if it is stored already.
    if (plain !== "" && (isWhole || this.#stored.known(plain) !== undefined) && this.#isFree(plain, name))
      return plain;
    const readable = isWhole ? plain : `${this.#family}-${slug}`;
    if (readable.length <= ID_BYTES_MAX && this.#isFree(readable, name)) return readable;
    // A device that was renamed keeps the id of its first name, with or without a hash.
    for (let of = name; ; of += "+") {
      const id = hashed(readable, { of, charsMax: ID_BYTES_MAX });
      if (this.#isFree(id, name)) return id;
    }
  }

  #isFree(id: string, name: string): boolean {
    const owner = this.#owners.get(id) ?? this.#stored.known(id)?.label ?? "";
    return owner === "" || owner === name || owner === labelOf(name);
  }
}

/** Returns as much of the name as a hello holds. */
export function labelOf(name: string): string {
  const text = name.toWellFormed();
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(LIMITS.LABEL_BYTES_MAX));
  return text.slice(0, read);
}
