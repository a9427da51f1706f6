/** Runs the code of `tardi cluster invite`, `join` and `remove` on simulated machines. */
import { mkdir } from "node:fs/promises";
import type { Machine } from "../server/node/machine.ts";
import { beginSite, inviteTo } from "../server/site/inviting.ts";
import { takeUp } from "../server/site/joining.ts";
import { openMemberClient } from "../server/site/member-client.ts";
import { type Membership, readMembership } from "../server/site/membership-file.ts";
import { removeBox } from "../server/site/remove-node.ts";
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
): Promise<void> {
  const { data, name, address: host } = node;
  const membership = await found(site, member);
  const invitation = await runOn(site, member, (machine) => inviteTo(member.data, membership, machine));
  await runOn(site, node, (machine) => takeUp(invitation, { data, name, host }, false, machine));
}

/** A running node hands its readings over first. Any other is removed at once, as with --now. */
export async function removeThrough(
  site: Surroundings,
  node: SimulatedNode,
  member: SimulatedNode,
): Promise<void> {
  const { data } = member;
  const membership = await found(site, member);
  await runOn(site, member, async (machine) => {
    const kv = await openMemberClient(data, membership, undefined, machine);
    await removeBox(kv, node.name, { data, membership, isImmediate: !node.isRunning }, machine);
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
