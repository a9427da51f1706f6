/** Judges from the views of its boards whether a group works, and says why not. */
import { isOutdated, type MemberRole, type Membership, type Viewer } from "./board-groups.ts";

export const MEMBER_ROLES: Readonly<Record<MemberRole, string>> = {
  duty: "has the duty",
  ready: "can take the duty",
  voter: "votes, but cannot take the duty",
  member: "votes",
  new: "has no vote yet",
  faulty: "cannot write to its flash",
  away: "is not heard on the line",
};

export interface GroupRisk {
  readonly isStopped: boolean;
  /** It is a whole sentence. */
  readonly reason: string;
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
