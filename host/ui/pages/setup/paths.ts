/** The gateway's refusals name places in tardigrade.yaml, which somebody who uses the forms has never seen. */
import type { AlertLists } from "../../../api/admin/schemas.ts";
import { nounOf } from "../../../io/audit/list-edits.ts";
import { labelOf } from "../../forms/values.ts";

const PATH = /\b(?:alerts\.)?((\w+)\[(\d+)\])((?:\.\w+(?:\[\d+\])?)*)/g;

/**
 * Turns `automations[0].steps[3].receiver` into `the field Receiver of step 4 of the automation "leak"`. The paths into
 * `edited` stay, because its form puts those messages at their fields.
 */
export function inPageWords(message: string, lists: AlertLists, edited?: string): string {
  return message.replace(PATH, (path: string, entry: string, list: string, at: string, inside: string) => {
    const name = Object.hasOwn(lists, list)
      ? lists[list as keyof AlertLists].entries[Number(at)]?.name
      : undefined;
    if (name === undefined || entry === edited) return path;
    const parts = [...inside.matchAll(/\.(\w+)(?:\[(\d+)\])?/g)].map(([, key = "", index]) =>
      index === undefined ? `the field ${labelOf(key, {})}` : `${key.replace(/s$/, "")} ${Number(index) + 1}`,
    );
    return [...parts.reverse(), `the ${nounOf(list)} "${name}"`].join(" of ");
  });
}
