/** Writes the changes that were made on the gateway into tardigrade.yaml, without their secrets. */
import { TardigradeError } from "../../../protocols/error.ts";
import { type ConfigFile, readConfigText } from "../../config/config-file.ts";
import { type Item, keyOfItem, maskedItem, nameOfEntry, withItem, withItems } from "../../config/items.ts";
import { givenIn } from "../../config/load.ts";
import { type Difference, withAgreements, withFileItems } from "../../config/merge.ts";
import { valueAt } from "../../config/overrides.ts";
import { changeVersions } from "../../config/versions-file.ts";
import { isSame } from "../../core/three-way.ts";
import { dotted } from "../../io/yaml/path.ts";
import { rewriteYaml } from "../../io/yaml/rewrite.ts";
import { sidesOf } from "./file-edits.ts";
import type { FolderDifference } from "./folder.ts";
import { replaceFile } from "./replace-file.ts";

const WITH_VARIABLES = ["url", "password", "token"];

/** Returns the gateway's side as the file may have it. An item with a secret stays as the file has it. */
export function pulledValue(difference: FolderDifference): unknown {
  const { path, file, gateway, record } = difference;
  if (gateway === undefined || record !== undefined) return gateway;
  const shown = maskedItem({ ...difference, value: gateway });
  if (dotted(path) === "alerts.receivers") return receiverWithVariables(difference, shown);
  return isSame(shown, gateway) ? gateway : file;
}

/** Tells a secret that was set on the gateway, and that the file therefore rightly lacks. */
export function isOnlySecret(difference: FolderDifference): boolean {
  const { changed, name, path, file } = difference;
  const isWholeEntry = name !== undefined && dotted(path) !== "alerts.receivers";
  return changed === "gateway" && !isWholeEntry && isSame(pulledValue(difference), file);
}

/** Rules refer to receivers, so the file gets them, with environment variables in place of their secrets. */
function receiverWithVariables({ name, file, gateway }: Difference, shown: unknown): unknown {
  const fields = Object.entries(Object(gateway)).flatMap(([key, value]) => {
    const inFile = valueAt(file, [key]);
    // Nothing can tell a secret inside a template.
    const isOpen = key !== "template" && isSame(value, valueAt(shown, [key]));
    if (isOpen || isSame(value, inFile)) return [[key, value]];
    if (!WITH_VARIABLES.includes(key)) return inFile === undefined ? [] : [[key, inFile]];
    const variable = `RECEIVER_${name}_${key}`.toUpperCase().replace(/\W/g, "_");
    return [[`${key}Env`, valueAt(file, [`${key}Env`]) ?? variable]];
  });
  return Object.fromEntries(fields);
}

/** Throws CONFIG_INVALID and DISK_IO, and has then not changed the file. */
export async function pullInto(file: ConfigFile, pulled: readonly FolderDifference[]): Promise<void> {
  const { source } = file;
  const settings = pulled.filter(({ record }) => record === undefined);
  const items = settings.map((one) => ({ ...one, value: pulledValue(one) }));
  const wanted = pulled
    .filter(({ record }) => record !== undefined)
    .reduce((given, one) => withItem(given, entryWith(given, one)), withItems(file.given(), items));
  // The lock of the versions also keeps two pulls apart.
  await changeVersions(file.data, async (all) => {
    const { text } = readConfigText(source);
    if (!isSame(givenIn(text, source), file.given()))
      throw new TardigradeError("CONFIG_INVALID", `${source} has just been changed. Run the command again.`);
    const rewritten = rewriteYaml(text, wanted, (one) => givenIn(one, source));
    if (rewritten === undefined)
      throw new TardigradeError(
        "CONFIG_INVALID",
        `${source} was not changed, because its layout cannot be kept. Write out its anchors and merge keys, or copy the changes from \`tardi config diff\`.`,
      );
    if (rewritten !== text) await replaceFile(source, rewritten);
    const baseline = withAgreements(sidesOf(file, all), () => false);
    return { ...all, baseline: withFileItems(baseline, wanted, settings.map(keyOfItem)) };
  });
}

function entryWith(given: unknown, { path, name, record, gateway }: FolderDifference): Item {
  if (record?.field === undefined) return { path, name, value: gateway };
  const entry = ((valueAt(given, path) ?? []) as unknown[]).find((one) => nameOfEntry(one) === name);
  return { path, name, value: withItem(entry ?? { id: name }, { path: [record.field], value: gateway }) };
}
