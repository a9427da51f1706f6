/**
 * Reads what a board says about its group (firmware/typescript/app/group). Each board has a state such as `pumps-members`,
 * whose text has the group's id, the board's own number, and a word for each board in the order of their numbers:
 *
 *     3f2a9c01/2 duty ready voter
 *
 * The id is drawn when the group is founded, so it tells two groups of one name apart. A blank board has the id 0.
 */
import type { Value } from "../../protocols/messages.generated.ts";

export const MEMBER_ROLES = {
  duty: "has the duty",
  ready: "can take the duty",
  voter: "votes, but cannot take the duty",
  member: "votes",
  new: "has no vote yet",
  faulty: "cannot write to its flash",
  away: "is not heard on the line",
} as const;
export type MemberRole = keyof typeof MEMBER_ROLES;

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

export interface GroupRisk {
  readonly isStopped: boolean;
  /** It is a whole sentence. */
  readonly reason: string;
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
      .map((word) => (Object.hasOwn(MEMBER_ROLES, word) ? (word as MemberRole) : "new"));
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

/**
 * Takes the boards that are online, and believes the living. One that is cut off sees less than the others, so the view with the
 * most votes counts. Two boards count as connected only if neither says that the other is away.
 */
export function bestView<One extends Viewer>(online: readonly One[]): One | undefined {
  const viewers = online.filter((one) => !isOutdated(one, online));
  const rank = ({ membership: { roles, number } }: Viewer): number =>
    100 * votesIn(roles) + 10 * Number(roles.includes("duty")) - number;
  const isDenied = (by: number, viewer: number): boolean =>
    viewers.some(({ membership }) => membership.number === by && membership.roles[viewer - 1] === "away");
  const checked = viewers.map((viewer) => {
    const { membership } = viewer;
    const roles = membership.roles.map((role, at) => (isDenied(at + 1, membership.number) ? "away" : role));
    return { ...viewer, membership: { ...membership, roles } };
  });
  return checked.sort((a, b) => rank(b) - rank(a))[0];
}

/** Returns undefined if the group works, and would outlast the failure of any one board. */
export function riskOf({ roles }: Membership): GroupRisk | undefined {
  const [votes, majority] = [votesIn(roles), (roles.length >> 1) + 1];
  const numbersOf = (...wanted: MemberRole[]): number[] =>
    roles.flatMap((role, at) => (wanted.includes(role) ? at + 1 : []));
  const lacking = numbersOf("away", "new", "faulty").map(
    (number) => `board ${number} ${MEMBER_ROLES[roles[number - 1] as MemberRole]}`,
  );
  const ofVotes = `Only ${votes} of its ${roles.length} boards can vote, because ${lacking.join(" and ")}.`;
  const servers = numbersOf("duty", "ready");
  const hasDuty = !roles.includes("member");
  if (votes < majority) return { isStopped: true, reason: ofVotes };
  if (hasDuty && !roles.includes("duty")) return { isStopped: true, reason: "No board has the duty." };
  if (votes === majority) return { isStopped: false, reason: ofVotes };
  if (hasDuty && servers.length === 1)
    return { isStopped: false, reason: `Only board ${servers[0]} can take the duty.` };
  return undefined;
}

export function hasMajority({ roles }: Membership): boolean {
  return 2 * votesIn(roles) > roles.length;
}

function votesIn(roles: readonly MemberRole[]): number {
  return roles.filter((role) => role !== "away" && role !== "new" && role !== "faulty").length;
}
