/**
 * How a transaction ends without its coordinator.
 *
 * 2PC, cooperative termination (Bernstein, Hadzilacos, Goodman 1987, 7.4): whoever knows the decision tells
 * it, and who has not voted aborts. Where all have voted yes and nobody knows, all wait for the coordinator.
 *
 * 3PC: Skeen's time-outs decide both ways when the network splits. So it is E3PC (Keidar, Dolev 1995): a
 * majority promises a ballot, the pre-decision of the highest ballot before it is taken up, abort where there
 * is none, and it counts once a majority has accepted it. The coordinator's pre-commit is ballot 0.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { type Address, type Decision, isDecision, type Reply, type Request } from "./messages.ts";
import type { Runtime } from "./runtime.ts";

export interface Peers extends Omit<Address, "branch"> {
  readonly peers: readonly string[];
  /**
   * No coordinator has told a decision. Then who does not know the transaction never voted, and never will.
   */
  readonly isUntold?: boolean;
}

/** Rejects while it cannot be known. */
export async function terminateTwoPhase(runtime: Runtime, group: Peers): Promise<Decision> {
  return decisionIn(await askAll(runtime, group, { type: "inquire" })) ?? inDoubt(group);
}

/** Rejects without a majority. */
export async function terminateThreePhase(runtime: Runtime, group: Peers): Promise<Decision> {
  const seen = await askAll(runtime, group, { type: "inquire" });
  if (group.isUntold && seen.some(({ state }) => state === "forgotten")) return "aborted";
  const ballot = Math.max(0, ...seen.map(({ promised = 0 }) => promised)) + 1;
  const replies = decisionIn(seen) ? seen : await askAll(runtime, group, { type: "inquire", ballot });
  const known = decisionIn(replies);
  if (known !== undefined) return known;
  if (!isMajority(replies, group)) inDoubt(group);
  const [latest] = replies
    .flatMap(({ granted, accepted }) => (granted && accepted) || [])
    .sort((a, b) => b.ballot - a.ballot);
  return propose(runtime, group, { ballot, decision: latest?.decision ?? "aborted" });
}

export async function propose(
  runtime: Runtime,
  group: Peers,
  proposal: NonNullable<Reply["accepted"]>,
): Promise<Decision> {
  const replies = await askAll(runtime, group, { type: "accept", ...proposal });
  return decisionIn(replies) ?? (isMajority(replies, group) ? proposal.decision : inDoubt(group));
}

type Question<R = Request> = R extends Request ? Omit<R, keyof Address> : never;

async function askAll(
  runtime: Runtime,
  { id, deadlineMs, peers }: Peers,
  question: Question,
): Promise<readonly Reply[]> {
  const asked = peers.map((peer, branch) => runtime.call(peer, { ...question, id, branch, deadlineMs }));
  return (await Promise.allSettled(asked)).flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
}

function decisionIn(replies: readonly Reply[]): Decision | undefined {
  return replies.map(({ state }) => state).find(isDecision);
}

function isMajority(replies: readonly Reply[], { peers }: Peers): boolean {
  return replies.filter(({ granted }) => granted).length > peers.length / 2;
}

function inDoubt({ id }: Peers): never {
  throw new TardigradeError(
    "TIMED_OUT",
    `The transaction ${id} can be neither committed nor aborted until its coordinator, or more of its participants, answer.`,
  );
}
