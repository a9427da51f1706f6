/**
 * A customer sees all of a device's history, notes and earlier labels. So a device that one customer has had opens to
 * another only if somebody confirms that.
 *
 * Such a device has `openTo`, the only tags through which a limited log-in sees it. Refusing the next customer's tag
 * would not be enough, because that tag may come before the customer's first log-in.
 */
import type { TaggedDevice } from "./device-index.ts";
import { questionError } from "./settings-question.ts";

/** Returns the tags through which a limited log-in sees the device. */
export function openTagsOf({ tags, openTo }: TaggedDevice = {}): readonly string[] | undefined {
  return openTo === undefined ? tags : tags?.filter((tag) => openTo.includes(tag));
}

export interface TagChange {
  readonly device: string;
  /** All tags after the change. */
  readonly tags: readonly string[];
  /** The tags that it adds. The device may have them already. */
  readonly added: readonly string[];
  /** With false, a customer's tag that would stay closed is refused. */
  readonly isConfirmed: boolean | undefined;
}

/** Returns `openTo` after the change. `customers` are the tags to which a log-in is or was limited. */
export function openToAfter(
  before: TaggedDevice,
  { device, tags, added, isConfirmed }: TagChange,
  customers: readonly string[],
): readonly string[] | undefined {
  const open = before.openTo ?? before.tags?.filter((tag) => customers.includes(tag)) ?? [];
  if (open.length === 0) return undefined;
  const kept = open.filter((tag) => tags.includes(tag));
  const closed = tags.filter(
    (tag) => !open.includes(tag) && (added.includes(tag) || !before.tags?.includes(tag)),
  );
  const next = closed.filter((tag) => customers.includes(tag));
  if (isConfirmed === false && next.length > 0)
    throw questionError(
      `${device} has been seen by the log-ins of ${open.join(", ")}. Those of ${next.join(", ")} would see its whole ` +
        "history, with its notes and its earlier labels. To keep that from them, connect the unit under a new id.",
    );
  const staysOpen = before.openTo === undefined && kept.length === open.length;
  if (staysOpen && (isConfirmed || next.length === 0)) return undefined;
  // A former customer may return until another one has had the device.
  return isConfirmed && closed.length > 0 ? [...kept, ...closed] : open;
}
