/** Wherever a field takes a device, it takes the name that the page shows as well as the id. */
import { store } from "./store.ts";

/** Returns the text itself if it names no device, or several. */
export function deviceIdOf(text: string): string {
  const { devices } = store.model;
  const wanted = text.trim().toLowerCase();
  if (devices.has(wanted)) return wanted;
  const named = [...devices.values()].filter(({ label }) => label?.toLowerCase() === wanted);
  return (named.length === 1 ? named[0]?.id : undefined) ?? text;
}
