/** What `tardi doctor` and `tardi test` say about a file that differs from its gateway. */
import { openConfig } from "../../config/config-file.ts";
import { ANY_ENVIRONMENT } from "../../config/load.ts";
import { someOf } from "../../gateway/services/declared/items.ts";
import { type Finding, finding } from "../finding.ts";
import { differencesIn } from "./file-edits.ts";
import { type FolderDifference, recordDifferences, withGateway } from "./folder.ts";
import { isOnlySecret } from "./pull.ts";

const WORDS = {
  file: ["These edits of the file are not in force yet", "Run `tardi config apply`."],
  gateway: ["These were changed on the gateway, and the file lacks the change", "Run `tardi config pull`."],
  both: [
    "Changes on the gateway hide these parts of the file",
    "Run `tardi config diff`, and choose a side.",
  ],
} as const;
const TESTED =
  /^(alerts|computed|variables|automations|outputs|interlocks|meanings|devices|timeZone|location)\b/;

export async function findDifferences(source: string, data: string): Promise<readonly Finding[]> {
  if (source === "defaults") return [];
  try {
    const file = openConfig({ config: source, data }, ANY_ENVIRONMENT);
    const records = await withGateway(file, {}, (bridge) => recordDifferences(file, bridge)).catch(() => []);
    return findingsOf([...differencesIn(file), ...records]);
  } catch (error) {
    return [finding("configuration", "warning", notCompared(error), "Run this as the gateway's user.")];
  }
}

/** Returns warnings if the gateway in the file's folder has other rules than the file. */
export function rulesNotInForce(source: string): readonly string[] {
  try {
    const file = openConfig({ config: source }, ANY_ENVIRONMENT);
    const found = findingsOf(differencesIn(file).filter(({ key }) => TESTED.test(key)));
    return found.map(({ detail, advice }) => `${source}: ${detail} ${advice}`);
  } catch (error) {
    return [`${source}: ${notCompared(error)}`];
  }
}

function notCompared(error: unknown): string {
  return `The file cannot be compared with the gateway's settings. ${(error as Error).message}`;
}

function findingsOf(differences: readonly FolderDifference[]): readonly Finding[] {
  const open = differences.filter((one) => !isOnlySecret(one));
  return [...Map.groupBy(open, ({ changed }) => changed)].map(([side, all]) => {
    const [words, advice] = WORDS[side];
    return finding("configuration", "warning", `${words}: ${someOf(all.map(({ key }) => key))}.`, advice);
  });
}
