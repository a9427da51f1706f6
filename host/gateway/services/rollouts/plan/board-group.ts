/**
 * Says what a release that creates, changes or removes a group does to the load. A board whose app has another group, or none,
 * leaves its present group when it is updated. The boards that remain then hold the update back for ever, because their group
 * cannot spare a second one.
 */
import type { BuildNeeds } from "../../../../../protocols/release-needs.ts";
import { type DeclaredGroup, isMembersState, membershipIn } from "../../../../model/board-groups.ts";
import { change, leftOut, type Note, type Unit } from "./unit.ts";

const WITHOUT_GROUP =
  "An updated board drives its load without asking the others, so several loads can run together.";

export function boardGroupNotes(
  { reported }: Unit,
  { group }: BuildNeeds,
  isForced: boolean,
): readonly Note[] {
  const present = membershipIn(reported);
  const isJoining = Object.entries(reported ?? {}).some(([name, value]) => isMembersState(name, value));
  if (present === undefined) return group === undefined || isJoining ? [] : [change(creationOf(group))];
  if (present.name === group?.name && present.roles.length === group.size) return [];
  const next = group === undefined ? "none" : `\`${group.name}\` of ${group.size}`;
  const text = `The device is in the group \`${present.name}\` of ${present.roles.length} boards, but the release has ${next}.`;
  const effect = group === undefined ? WITHOUT_GROUP : untilFormed(group);
  return [
    isForced
      ? change(`${text} The group stops during the update, and its shared values are left behind. ${effect}`)
      : leftOut(
          `${text} ${effect} To dissolve the group, which stops its duty, add --force and --ignore-holds.`,
        ),
  ];
}

function creationOf(group: DeclaredGroup): string {
  return `The release makes the device a board of the group \`${group.name}\`. ${untilFormed(group)} A revert can run the former app's load beside the group's for a few seconds.`;
}

function untilFormed({ size }: DeclaredGroup): string {
  return `An updated board keeps the load of its duty off until all ${size} boards have the release, which takes until the last wave.`;
}
