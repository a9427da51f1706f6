/** The devices by id, which can also be found by tag and in order without a look at all of them. */

export interface TaggedDevice {
  readonly tags?: readonly string[] | undefined;
  /** See customers.ts. */
  readonly openTo?: readonly string[] | undefined;
}

export interface TaggedDevices<Device extends TaggedDevice = TaggedDevice>
  extends ReadonlyMap<string, Device> {
  /** Returns the sorted ids of the devices that have one of these tags, or of all devices. */
  ids(tags?: readonly string[]): readonly string[];
}

/** A device is never deleted from it, because a removed device keeps its row. */
export class DeviceIndex<Device extends TaggedDevice>
  extends Map<string, Device>
  implements TaggedDevices<Device>
{
  readonly #byTag = new Map<string, Set<string>>();
  /** The tags under which each device stands in `#byTag`. */
  readonly #listedTags = new Map<string, readonly string[]>();
  /** The next search lists these devices again. */
  readonly #changed = new Set<string>();
  #sorted: readonly string[] = [];

  override set(id: string, device: Device): this {
    this.#changed.add(id);
    return super.set(id, device);
  }

  /** Call it when a device's tags may change, with no search between the call and the change. */
  mayChange(id: string): void {
    this.#changed.add(id);
  }

  ids(tags?: readonly string[]): readonly string[] {
    if (tags === undefined) {
      if (this.#sorted.length !== this.size) this.#sorted = [...this.keys()].sort();
      return this.#sorted;
    }
    for (const id of this.#changed) this.#listAgain(id);
    this.#changed.clear();
    return [...new Set(tags.flatMap((tag) => [...(this.#byTag.get(tag) ?? [])]))].sort();
  }

  #listAgain(id: string): void {
    for (const tag of this.#listedTags.get(id) ?? []) {
      const ids = this.#byTag.get(tag);
      if (ids?.delete(id) && ids.size === 0) this.#byTag.delete(tag);
    }
    const tags = this.get(id)?.tags;
    if (tags === undefined) return void this.#listedTags.delete(id);
    this.#listedTags.set(id, tags);
    for (const tag of tags) this.#byTag.set(tag, (this.#byTag.get(tag) ?? new Set<string>()).add(id));
  }
}
