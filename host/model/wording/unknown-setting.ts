/** The warning about a desired value whose name is probably misspelt. */
import { nearest } from "../../../protocols/nearest.ts";

/** Returns undefined for a known name. Other names are no error, because an update may add the setting. */
export function unknownSettingText(
  device: string,
  name: string,
  known: readonly string[],
): string | undefined {
  if (known.includes(name)) return undefined;
  const near = nearest(name, known);
  const hint = near === undefined ? "" : ` Did you mean "${near}"?`;
  return `${device} has not reported a setting "${name}".${hint} The value stays in its shadow until you set ${name}=null.`;
}
