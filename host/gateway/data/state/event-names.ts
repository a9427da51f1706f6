/** Answers which events a device can send. A board's build lists them, and a third-party device's are in its model. */
import { shortFormOf } from "../../../model/metric-names.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import type { DeviceRow } from "./device-row.ts";

/** Returns undefined if the device may send any. A `*` in a board's name stands for any text. */
export function eventNamesOf({
  model,
  reported,
  helloBoot,
  sendsNoEvents,
}: DeviceRow): readonly string[] | undefined {
  if (model !== undefined) return model.events?.map(({ name }) => name) ?? [];
  return sendsNoEvents && !isAdapterBoot(helloBoot) ? [] : reported.events;
}

/** Case does not count, and neither does the difference between `_` and `-`. */
export function maySendEvent(row: DeviceRow, wanted: string): boolean {
  const plain = (name: string): string => shortFormOf(name.toLowerCase().replaceAll("_", "-"));
  return eventNamesOf(row)?.some((name) => fits(plain(name), plain(wanted))) ?? true;
}

/** Only the pattern's start and end count, which is enough to notice a typing error. */
function fits(pattern: string, name: string): boolean {
  const [start = "", ...rest] = pattern.split("*");
  return rest.length === 0 ? start === name : name.startsWith(start) && name.endsWith(rest.at(-1) ?? "");
}
