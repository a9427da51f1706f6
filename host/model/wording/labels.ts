/** What people call a device's values. The dashboard uses this too. */
import type { DeviceSummary } from "../service/devices.ts";

/** Returns the label of a metric, state or event. Its name is added if another value has the same label. */
export function labelOfValue(device: Partial<DeviceSummary> | undefined, name: string): string {
  const { metrics = [], states = [], events = [] } = device ?? {};
  const all = [...metrics, ...states, ...events];
  const label = all.find((one) => one.name === name)?.label;
  if (label === undefined) return name;
  return all.some((one) => one.label === label && one.name !== name) ? `${label} (${name})` : label;
}

/** Returns a name as words: "doseCapped" becomes "dose capped". Names such as pH and co2 stay. */
export function spacedName(name: string): string {
  return name
    .replace(/[-_]/g, " ")
    .replace(/(?<=[a-z])[A-Z](?=[a-z])/g, (first) => ` ${first.toLowerCase()}`)
    .replace(/(?<=[a-z]{2})[A-Z]$/, " $&");
}

/** Returns what a sentence calls a value: its label, or else its name as words. */
export function nameOfValue(name: string, label: string | undefined): string {
  return label ?? (/^[a-z]{3}/.test(name) ? spacedName(name) : name);
}
