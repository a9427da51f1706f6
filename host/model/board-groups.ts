/**
 * Reads what a board says about its group (firmware/typescript/app/group). Each board has a state such as `pumps-members`,
 * whose text has the group's id, the board's own number, and a word for each board in the order of their numbers:
 *
 *     3f2a9c01/2 duty ready voter
 *
 * The id is drawn when the group is founded, so it tells two groups of one name apart. A blank board has the id 0.
 */
import type { Value } from "../../protocols/messages.generated.ts";

const ROLES = ["duty", "ready", "voter", "member", "new", "faulty", "away"] as const;
export type MemberRole = (typeof ROLES)[number];

/** A group as one of its boards sees it. */
export interface Membership {
  readonly name: string;
  readonly id: string;
  readonly number: number;
  readonly roles: readonly MemberRole[];
}

/** What an app has passed to `new Group()`. */
export interface DeclaredGroup {
  readonly name: string;
  readonly size: number;
}

const SUFFIX = "-members";
const TEXT = /^([0-9a-f]{8})\/([1-5])((?: [a-z]+){3,5})$/;

/** Finds the group in a board's report, even if the board has not joined it yet. */
export function groupDeclaredIn(
  entries: readonly { readonly key: string; readonly value: Value }[],
): DeclaredGroup | undefined {
  for (const { key, value } of entries) {
    const words = key.endsWith(SUFFIX) ? TEXT.exec(String(value))?.[3] : undefined;
    if (words !== undefined)
      return { name: key.slice(0, -SUFFIX.length), size: words.trim().split(" ").length };
  }
  return undefined;
}

/** Returns whether a state is the list of a group's members, which is written for programs and not for people. */
export function isMembersState(name: string, value: Value | undefined): boolean {
  return name.endsWith(SUFFIX) && TEXT.test(String(value));
}

/** Returns undefined if the device is in no group, or has not joined it yet. */
export function membershipIn(states: Readonly<Record<string, Value>> = {}): Membership | undefined {
  for (const state in states) {
    if (!state.endsWith(SUFFIX)) continue;
    const [, id, number, words] = TEXT.exec(String(states[state])) ?? [];
    if (id === undefined || words === undefined || /^0+$/.test(id)) continue;
    // A later firmware may have further words, and such a board is at least there.
    const roles = words
      .trim()
      .split(" ")
      .map((word) => ROLES.find((role) => role === word) ?? "new");
    return { name: state.slice(0, -SUFFIX.length), id, number: Number(number), roles };
  }
  return undefined;
}

/** A board that is online, with its view. */
export interface Viewer {
  readonly membership: Membership;
  readonly lastSeenMs: number;
}

/**
 * A board that has died stays online for a while, with its last view. That view is outdated if it still has a board which has
 * since reported that this one is away.
 */
export function isOutdated({ membership, lastSeenMs }: Viewer, viewers: readonly Viewer[]): boolean {
  return viewers.some(
    (other) =>
      other.lastSeenMs > lastSeenMs &&
      other.membership.roles[membership.number - 1] === "away" &&
      membership.roles[other.membership.number - 1] !== "away",
  );
}
