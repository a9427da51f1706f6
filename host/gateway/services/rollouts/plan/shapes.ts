/**
 * Finds the changes of shape that no board can make, whatever the app's `migrate` does. Lists and records, totals, and
 * the other values each have their own form in the flash.
 */
import type { ValueChange } from "./meaning.ts";
import { leftOut, type Note } from "./unit.ts";

const BEGIN_AGAIN = "Use a new name without `wasNamed`, and set the value after the update.";

export function shapeNote({ present, next, isNoted, isChecked }: ValueChange): Note | undefined {
  if (!isChecked) return undefined;
  const { name, declared, value } = present;
  const isTable = next.fields !== undefined;
  if (present.fields !== undefined || typeof value === "object")
    return isTable
      ? undefined
      : leftOut(`\`${name}\` is a list or a record, which cannot become a single value. ${BEGIN_AGAIN}`);
  const type = value === undefined ? declared?.type : typeof value;
  // The release of an app that does not check its values describes a table as a string.
  if (type === undefined || (value === undefined && type === "string" && !isNoted)) return undefined;
  if (next.kind === "calibration" || (next.kind === "total" && type !== "number"))
    return leftOut(`\`${name}\` is a ${type}, which cannot become a ${next.kind}. ${BEGIN_AGAIN}`);
  // A flag can be read from a total of its own name.
  const staysReadable = next.type === "number" || (next.type === "boolean" && name === next.name);
  if (!isTable && (declared?.kind !== "total" || staysReadable)) return undefined;
  const hasOwnPlace = name !== next.name || declared?.group !== undefined;
  return hasOwnPlace && next.wasNamed === name && next.migrates
    ? undefined
    : leftOut(
        `\`${name}\` is a ${type}, and becomes a ${next.type}. That needs a new name, with \`wasNamed: "${name}"\` and \`migrate\`.`,
      );
}
