/**
 * A board whose app has another group, or none, leaves its present group when it is updated. The boards that remain
 * then hold the update back for ever, because their group cannot spare a second one.
 */
import type { BuildNeeds } from "../../../../../protocols/release-needs.ts";
import { membershipIn } from "../../../../model/board-groups.ts";
import { change, leftOut, type Note, type Unit } from "./unit.ts";

export function boardGroupNotes(
  { reported }: Unit,
  { group }: BuildNeeds,
  isForced: boolean,
): readonly Note[] {
  const present = membershipIn(reported);
  if (present === undefined || (present.name === group?.name && present.roles.length === group.size))
    return [];
  const next = group === undefined ? "none" : `\`${group.name}\` of ${group.size}`;
  const text = `The device is in the group \`${present.name}\` of ${present.roles.length} boards, but the release has ${next}.`;
  return [
    isForced
      ? change(`${text} The group stops during the update, and its shared values are left behind.`)
      : leftOut(`${text} To dissolve the group, which stops its duty, add --force and --ignore-holds.`),
  ];
}
