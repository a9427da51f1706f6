/** The findings of the rule checks as sentences with their lines, for whoever saves or tests rules. */
import { type ConfigFile, currentConfig } from "../../config/config-file.ts";
import type { Config } from "../../config/load.ts";
import { droppedNegationsOf, placeOfSetting } from "../../config/setting-lines.ts";
import type { DeviceRow } from "../../gateway/data/state/device-row.ts";
import { checkRules, type RuleDoubt } from "../../gateway/services/rule-checks/check-rules.ts";
import { dotted } from "../../io/yaml/path.ts";

export type DeviceRows = ReadonlyMap<string, DeviceRow>;

/** Checks all rules. Each message is a sentence that begins with its place in the settings. */
export function doubtsOf(
  config: Config,
  devices: DeviceRows = new Map(),
  { isPartial = false } = {},
): readonly RuleDoubt[] {
  return checkRules(config, devices, { isPartial, dropped: droppedNegationsOf(config) }).map((doubt) => ({
    ...doubt,
    message: `${placeOfSetting(config, doubt.path)}: ${doubt.message.replace(/[^.?]$/, "$&.")}`,
  }));
}

/** Returns the warnings about the rules at or below these keys, which have just been saved. */
export async function ruleWarnings(
  file: ConfigFile,
  keys: readonly string[],
  devices: () => DeviceRows | Promise<DeviceRows | undefined>,
): Promise<readonly string[]> {
  const changed = keys.flatMap(
    (key) => /^(alerts$|alerts\.rules|computed|automations|outputs|interlocks)(\[\d+])?/.exec(key)?.[0] ?? [],
  );
  if (changed.length === 0) return [];
  return doubtsOf(currentConfig(file), await devices())
    .filter(({ path }) => changed.some((key) => dotted(path).startsWith(key)))
    .map(({ message }) => message);
}
