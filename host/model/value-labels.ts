/** The labels that users give to a device's metrics, states and events. */
import { requestError } from "../../protocols/error.ts";
import { nearest } from "../../protocols/nearest.ts";
import { MODEL_VALUES_MAX, VALUE_LABEL_CHARS_MAX } from "./device-model.ts";
import type { DeviceSummary } from "./service/devices.ts";

type Labels = Readonly<Record<string, string>>;

/** Returns all labels after a change, in which an empty label removes one. Throws REQUEST_INVALID. */
export function changedLabels(before: Labels | undefined, change: Labels, device: DeviceSummary): Labels {
  const { id, metrics, states = [], events = [], reported = {} } = device;
  const names = [...[...metrics, ...states, ...events].map(({ name }) => name), ...Object.keys(reported)];
  const labels = new Map(Object.entries(before ?? {}));
  for (const [name, given] of Object.entries(change)) {
    if (!names.includes(name) && !labels.has(name)) {
      const near = nearest(name, names);
      const hint = near
        ? `Did you mean "${near}"?`
        : `It has: ${[...new Set(names)].slice(0, 20).join(", ") || "none"}.`;
      throw requestError(`${id} has no value "${name.slice(0, 40)}". ${hint}`);
    }
    const label = given.trim();
    if ([...label].length > VALUE_LABEL_CHARS_MAX || /[\p{Cc}\p{Cs}]/u.test(label))
      throw requestError(
        `The label of "${name}" must be one line of at most ${VALUE_LABEL_CHARS_MAX} characters.`,
      );
    if (label === "") labels.delete(name);
    else labels.set(name, label);
  }
  if (labels.size > MODEL_VALUES_MAX)
    throw requestError(`A device can have ${MODEL_VALUES_MAX} labels. Remove some by setting them to "".`);
  return Object.fromEntries(labels);
}
