/** `tardi cluster remove` for a node of a site. What the removed node does is in removal.ts. */
import { isTardigradeError, requestError } from "../../../protocols/error.ts";
import type { KvClient } from "../../cluster/client/kv-client.ts";
import type { Coordination } from "../../cluster/coordination/coordination.ts";
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import { beginLeaving, endLeaving, findLeaving, HANDOVER_MS } from "../../cluster/members/leaving.ts";
import { type Member, membersOf, removeMember } from "../../cluster/members/member.ts";
import type { AskedNode } from "../../cluster/members/site-nodes.ts";
import { type Membership, readRemoval } from "../../config/membership-file.ts";
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { type Machine, systemMachine } from "../machine/machine.ts";
import { askMembers } from "./ask-nodes.ts";
import { forgetCopies } from "./log-replication.ts";
import { changed } from "./membership-change.ts";

/** How long the command waits for a running node to hand over. The node goes on with it afterwards. */
const WAIT_MS = 60_000;
const LOOK_MS = 250;

export interface RemoveOptions {
  readonly data: string;
  readonly membership: Membership;
  /** The site refuses the node's key at once, and gives up what only that node has. */
  readonly isImmediate: boolean;
}

/** Throws REQUEST_INVALID where those that are left could decide nothing any more, not even who belongs. */
export function mustLeaveMajority(nodes: readonly AskedNode[], gateway: string): void {
  const left = nodes.filter((member) => member.gateway !== gateway);
  const silent = left.filter(({ status }) => status === undefined).map((member) => member.gateway);
  if (left.length === 0 || silent.length < left.length / 2) return;
  throw requestError(
    `Without ${gateway} the site would have no majority, because ${silent.join(" and ")} does not ` +
      "answer: start that node, or remove it first.",
  );
}

/** Returns false if the site has no node of that name, and waits for none. */
export async function removeNode(
  kv: KvClient,
  name: string,
  options: RemoveOptions,
  machine: Machine = systemMachine(),
): Promise<boolean> {
  const { membership, isImmediate } = options;
  const coordination = new KvCoordination(
    { core: openCore(readCoreBytes()), clock: machine.clock, random: machine.random },
    { kv, site: membership.site },
  );
  try {
    const member = membership.members.find(({ gateway }) => gateway === name);
    if (member !== undefined)
      machine.terminal.print(await remove({ kv, coordination }, member, options, machine));
    else if (isImmediate && (await endLeaving(coordination, name))) machine.terminal.print(refusedText(name));
    else return false;
    return true;
  } finally {
    await coordination.close();
  }
}

/** Deletes the node's records, unless a new node has taken its name. */
export async function forgetMember(
  coordination: Coordination,
  { gateway, fingerprint }: Member,
): Promise<void> {
  const known = (await membersOf(coordination)).find((member) => member.gateway === gateway);
  if (known !== undefined && known.fingerprint !== fingerprint) return;
  await forgetCopies(coordination, gateway);
  await removeMember(coordination, gateway);
}

/** Returns what to tell the operator. Every step can be repeated after an interruption. */
async function remove(
  { kv, coordination }: { readonly kv: KvClient; readonly coordination: Coordination },
  member: Member,
  { data, membership, isImmediate }: RemoveOptions,
  machine: Machine,
): Promise<string> {
  const { gateway: name, fingerprint } = member;
  const { boxes: nodes } = await askMembers(data, membership, machine);
  mustLeaveMajority(nodes, name);
  await changed(() => removeFromStore(kv, member.node, membership), machine.clock).catch(
    async (error: unknown) => {
      const isRefused = isTardigradeError(error) && error.code === "ARGUMENT";
      if (!isRefused || (await kv.status()).members.some(({ id }) => id === member.node)) throw error;
    },
  );
  if (isImmediate || member.isWitness === true) {
    await endLeaving(coordination, name);
    await forgetMember(coordination, member);
    return isImmediate ? refusedText(name) : `The witness ${name} is removed from the site.`;
  }
  await beginLeaving(coordination, { ...member, untilMs: machine.clock.wallMs() + HANDOVER_MS });
  const status = nodes.find(({ gateway }) => gateway === name)?.status;
  // This node's own key stops working as soon as it has reported.
  const hasHandedOver = async (): Promise<boolean> =>
    name === membership.gateway
      ? readRemoval(data)?.uncopiedBytes === 0
      : (await findLeaving(coordination, fingerprint)) === undefined;
  if (status !== undefined && (await waitFor(name, hasHandedOver, machine)))
    return `${name} is removed from the site. It has handed over all of its readings, and stops.`;
  await forgetMember(coordination, member);
  return (
    `${name} is removed from the site, but has not handed over: it may have readings that no other node has. ` +
    "If it reaches the site within a day, it hands them over and stops. " +
    `If it was stolen, refuse its key at once with \`${nextStep`tardi cluster remove ${name} --now`}\`.`
  );
}

/** Of two nodes only one votes. The store must keep a voter, so the other node gets a vote first. */
async function removeFromStore(kv: KvClient, node: number, { members }: Membership): Promise<void> {
  const [other, ...more] = (await kv.status()).members.filter(({ id }) => id !== node);
  const canTakeOver = members.some((one) => one.node === other?.id && one.isWitness !== true);
  if (other?.role === "learner" && more.length === 0 && canTakeOver) await kv.addNode(other.id, "voter");
  await kv.removeNode(node);
}

async function waitFor(
  name: string,
  isDone: () => Promise<boolean>,
  { clock, terminal }: Machine,
): Promise<boolean> {
  const pause = (): Promise<void> => new Promise((resolve) => clock.alarm(LOOK_MS, resolve));
  const line = terminal.progress(`Waiting for ${name} to hand over its readings`);
  try {
    for (const endMs = clock.monotonicMs() + WAIT_MS; clock.monotonicMs() < endMs; await pause())
      if (await isDone().catch(() => false)) return true;
    return false;
  } finally {
    line.clear();
  }
}

function refusedText(name: string): string {
  return `${name} is removed from the site, and its key is refused. Readings that only it has stay in its data folder.`;
}
