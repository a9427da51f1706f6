/** Tags: words that people give to devices, by which many are commanded at once. */

import { requestError } from "../../protocols/error.ts";
import { normalTag, TAG_PATTERN } from "../../protocols/tag.ts";
import type { DeviceNotes } from "./service/devices.ts";

/** Of one device. */
export const TAGS_MAX = 16;
const PREFIX = /^tag:/;

/** What stands for a tag where a device could stand, too: `tag:greenhouse-2`. */
export function isGroup(text: string): boolean {
  return PREFIX.test(text.trim().toLowerCase());
}

/** As people type it: ` Greenhouse 2` is `greenhouse-2`. Throws REQUEST_INVALID. */
export function tagOf(text: string): string {
  const tag = normalTag(text);
  if (TAG_PATTERN.test(tag)) return tag;
  throw requestError(
    `"${text.slice(0, 40)}" is not a valid tag: use 1 to 31 characters of a-z, 0-9 and -, and do not begin with -.`,
  );
}

/** Undefined where the notes say nothing of tags. Throws REQUEST_INVALID. */
export function changedTags(
  before: readonly string[] = [],
  { tags, addTags, removeTags }: Pick<DeviceNotes, "tags" | "addTags" | "removeTags">,
): readonly string[] | undefined {
  if (tags === undefined && addTags === undefined && removeTags === undefined) return undefined;
  const removed = new Set((removeTags ?? []).map(tagOf));
  return tagsOf([...(tags ?? before), ...(addTags ?? [])].filter((tag) => !removed.has(tagOf(tag))));
}

/** Each once, in the order of the alphabet. */
function tagsOf(texts: readonly string[]): readonly string[] {
  const tags = [...new Set(texts.map(tagOf))].sort();
  if (tags.length <= TAGS_MAX) return tags;
  throw requestError(`A device can have at most ${TAGS_MAX} tags, not ${tags.length}.`);
}
