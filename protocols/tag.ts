/** The form of a tag, which devices and log-ins share. */

export const TAG_PATTERN = /^[a-z0-9][a-z0-9-]{0,30}$/;

/** Returns a tag that somebody has typed in its stored form, unchecked: ` Greenhouse 2` is `greenhouse-2`. */
export function normalTag(text: string): string {
  return text
    .trim()
    .toLowerCase()
    .replace(/^tag:/, "")
    .trim()
    .replace(/[\s_]+/g, "-");
}
