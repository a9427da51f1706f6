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
