/**
 * The devices that a caller may see. A log-in that is limited to tags sees those that have one of its tags at this
 * moment, so nothing here may be kept for later.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { openTagsOf } from "./customers.ts";
import type { TaggedDevices } from "./device-index.ts";

export interface Visible {
  /** The tags of the log-in. They are undefined if it is not limited, and then every check passes. */
  readonly tags: readonly string[] | undefined;
  /** The caller is a wall screen, and sees the devices of this dashboard. */
  readonly dashboard?: string;
  has(device: string): boolean;
  /** Returns whether one of the caller's devices has this tag, which need not be a tag of the log-in. */
  hasTag(tag: string): boolean;
}

export interface ScreenService {
  visibleOn(dashboard: string): Visible;
}

export const EVERYTHING: Visible = {
  tags: undefined,
  has: () => true,
  hasTag: () => true,
};

export function visibleTo(tags: readonly string[] | undefined, devices: TaggedDevices): Visible {
  if (tags === undefined) return EVERYTHING;
  const has = (id: string): boolean =>
    openTagsOf(devices.get(id))?.some((tag) => tags.includes(tag)) === true;
  return {
    tags,
    has,
    hasTag: (tag) => devices.ids(tags).some((id) => has(id) && devices.get(id)?.tags?.includes(tag)),
  };
}

/** Returns the sorted ids of the caller's devices, or of those among them that have `tag`. Removed ones count. */
export function visibleIds(devices: TaggedDevices, visible: Visible, tag?: string): readonly string[] {
  if (visible.tags === undefined) return devices.ids(tag === undefined ? undefined : [tag]);
  // The index only finds candidates. Who may see a device is decided by its present tags.
  const ids = devices.ids(visible.dashboard === undefined ? visible.tags : undefined).filter(visible.has);
  return tag === undefined ? ids : ids.filter((id) => devices.get(id)?.tags?.includes(tag));
}

/** Throws DEVICE_UNKNOWN, in the same words whether the device is somebody else's or does not exist. */
export function requireVisible(visible: Visible, device: string): void {
  if (!visible.has(device))
    throw new TardigradeError("DEVICE_UNKNOWN", `None of your devices has the id "${device.slice(0, 40)}".`);
}

/** Leaves out the bridge through which a device is reached, unless that is one of the caller's devices. */
export function deviceFor<Device extends { readonly via?: string }>(
  visible: Visible,
  device: Device,
): Device {
  return device.via === undefined || visible.has(device.via) ? device : { ...device, via: undefined };
}
