/** How a change of a device's firmware or settings is worded, and whether the device still is as those words say. */
import type { Change } from "../service/insight.ts";

const SETTINGS = "got the setting ";
const KEYS_NAMED = 3;

type Desired = Readonly<Record<string, unknown>>;

export function firmwareChange(before: string, now: string): string {
  return `went from ${before} to ${now}`;
}

export function settingsChange(keys: readonly string[], desired: Desired): string {
  return (
    SETTINGS +
    keys
      .slice(0, KEYS_NAMED)
      .map((key) => settingText(key, desired))
      .join(", ")
  );
}

/** A change of several settings is in place while one of them is. Nothing undoes a command or a restart. */
export function isInPlace(
  { kind, what }: Pick<Change, "kind" | "what">,
  { firmware, desired }: { readonly firmware: string; readonly desired: Desired },
): boolean {
  if (kind === "firmware") return what.endsWith(` to ${firmware}`);
  if (kind !== "setting") return true;
  const list = `, ${what.slice(SETTINGS.length)}, `;
  const removed = Array.from(list.matchAll(/, ([^,]+) removed(?=, )/g), ([, key = ""]) => key);
  return [...Object.keys(desired), ...removed].some((key) =>
    list.includes(`, ${settingText(key, desired)}, `),
  );
}

function settingText(key: string, desired: Desired): string {
  return `${key} ${JSON.stringify(desired[key])?.slice(0, 40) ?? "removed"}`;
}
