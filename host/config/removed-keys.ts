/**
 * The keys that a release had, and that are gone. The stored settings may still have them, and must open. A person's file
 * is refused with the remedy, because its author has counted on the key.
 */
import { dotted, type Path } from "../io/yaml/path.ts";
import { isSection, type Overrides, pathOfKey } from "./overrides.ts";

/** The remedy for each key. */
const REMOVED_KEYS: ReadonlyMap<string, string> = new Map([
  [
    "plain.enforceRanges",
    "Delete the line. A number outside an announced range is always refused, and min or max in meanings widens a range",
  ],
  ["bindSecrets", "Delete the line. A saved password or token never follows a changed address"],
  ["mqtt.privateResponses", "Delete the line. A response always reaches only the log-in that has asked"],
  [
    "mqtt.role",
    "Delete the line. mqtt.username is only for devices, so give people and programs their own log-in with `tardi user add`",
  ],
]);

/** Returns undefined unless the key has been removed. */
export function removalAdviceOf(path: Path): string | undefined {
  const remedy = REMOVED_KEYS.get(dotted(path));
  return remedy && `${dotted(path)} has been removed. ${remedy}`;
}

/** Takes overrides or whole settings. An override may be such a key, or a whole section that has it. */
export function withoutRemovedKeys(overrides: Overrides, above: Path = []): Overrides {
  return Object.fromEntries(
    Object.entries(overrides).flatMap(([key, value]) => {
      const name = above.length === 0 ? key : `${dotted(above)}.${key}`;
      if (REMOVED_KEYS.has(name)) return [];
      const holdsOne = isSection(value) && [...REMOVED_KEYS.keys()].some((one) => one.startsWith(`${name}.`));
      return [[key, holdsOne ? withoutRemovedKeys(value, pathOfKey(name)) : value]];
    }),
  );
}
