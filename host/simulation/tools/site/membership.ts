/** Runs the code of `tardi cluster invite`, `join`, `witness` and `remove` on simulated machines. */
import { mkdir } from "node:fs/promises";
import { votersOf } from "../../../cluster/members/voters.ts";
import { type Membership, readMembership } from "../../../config/membership-file.ts";
import { openCore } from "../../../core/core.ts";
import { readCoreBytes } from "../../../core/core-bytes.ts";
import { createLogger } from "../../../observe/logger.ts";
import type { Machine } from "../../../server/machine/machine.ts";
import { beginSite, inviteTo } from "../../../server/site/inviting.ts";
import { takeUp } from "../../../server/site/joining.ts";
import { openMemberClient } from "../../../server/site/member-client.ts";
import { removeNode } from "../../../server/site/remove-node.ts";
import { openSiteNode } from "../../../server/site/site-node.ts";
import type { SimulatedNode } from "./node.ts";
import type { Surroundings } from "./surroundings.ts";

/** Makes a node the first of a site, unless it is a member already. */
export function found(site: Surroundings, { data, name, address }: SimulatedNode): Promise<Membership> {
  site.wake();
  return site.world.clock.outside(async () => {
    await mkdir(data, { recursive: true });
    return readMembership(data) ?? beginSite(data, site.name, { name, host: address });
  });
}

/** The node must be stopped, and is not started here. */
export async function joinThrough(
  site: Surroundings,
  node: SimulatedNode,
  member: SimulatedNode,
  { isWitness = false } = {},
): Promise<void> {
  const { data, name, address: host } = node;
  const membership = await found(site, member);
  const invitation = await runOn(site, member, (machine) => inviteTo(member.data, membership, machine));
  await runOn(site, node, (machine) => takeUp(invitation, { data, name, host }, isWitness, machine));
}

/** By default a running node hands its readings over first. Any other is removed at once, as with --now. */
export async function removeThrough(
  site: Surroundings,
  node: SimulatedNode,
  member: SimulatedNode,
  { isImmediate = !node.isRunning } = {},
): Promise<void> {
  const { data } = member;
  const membership = await found(site, member);
  await runOn(site, member, async (machine) => {
    const kv = await openMemberClient(data, membership, undefined, machine);
    await removeNode(kv, node.name, { data, membership, isImmediate }, machine);
  });
}

/** Lets a machine that is not among the site's nodes join as a witness, which runs until it is killed. */
export async function startWitness(
  site: Surroundings,
  node: SimulatedNode,
  member: SimulatedNode,
): Promise<void> {
  await joinThrough(site, node, member, { isWitness: true });
  node.process = node.newProcess();
  const { machine } = node.process;
  const { clock, logSink: sink } = machine;
  const opening = openSiteNode(node.data, readMembership(node.data) as Membership, {
    core: openCore(readCoreBytes()),
    machine,
    discovery: { mdns: false, seeds: [] },
    logger: createLogger({ level: "warn", clock, ...(sink && { sink }) }),
    onFatal: (error) => site.world.clock.fail(error),
  });
  await site.world.clock.finish(opening, `the start of ${node.name}`);
}

/** Returns whether as many nodes vote as should. A new node does not vote until it has caught up. */
export async function hasAllVoters(site: Surroundings, member: SimulatedNode): Promise<boolean> {
  const membership = await found(site, member);
  return runOn(site, member, async (machine) => {
    const { members } = await (await openMemberClient(member.data, membership, undefined, machine)).status();
    const voters = members.filter(({ role }) => role === "voter");
    return voters.length === votersOf(Math.max(members.length, site.nodes.length, 3));
  });
}

async function runOn<T>(
  site: Surroundings,
  node: SimulatedNode,
  command: (machine: Machine) => Promise<T>,
): Promise<T> {
  const process = node.newProcess();
  const stopWaking = site.world.every(1000, () => site.wake());
  try {
    return await site.world.clock.finish(command(process.machine), `the end of a command on ${node.name}`);
  } finally {
    stopWaking();
    process.end({ hasPower: true });
  }
}
