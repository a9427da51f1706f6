/** Finds out whether a change of this node's credentials has reached the other nodes of its site. */
import { setTimeout as sleep } from "node:timers/promises";
import { entriesOf } from "../../access/access-entries.ts";
import { EMPTY_ACCESS } from "../../access/access-file.ts";
import { readAccess } from "../../config/access-files.ts";
import type { Membership } from "../../config/membership-file.ts";
import { askMembers } from "./ask-nodes.ts";
import { digestOf } from "./shared-users.ts";

/** A change takes about two seconds: one for this node to notice it, and one for the others. */
const WAIT_MS = 8_000;
const LOOK_MS = 250;

export interface Unconfirmed {
  readonly node: string;
  readonly reason: string;
}

/** Returns the nodes that are not known to have the same credentials as this one. */
export async function unconfirmedNodes(
  data: string,
  membership: Membership,
): Promise<readonly Unconfirmed[]> {
  const endMs = performance.now() + WAIT_MS;
  for (;;) {
    const digest = digestOf(entriesOf(readAccess(data) ?? EMPTY_ACCESS));
    const { boxes: nodes } = await askMembers(data, membership);
    const isRunning = nodes.some(
      ({ gateway, status }) => gateway === membership.gateway && status !== undefined,
    );
    const lacking = nodes.filter(
      ({ gateway, isWitness, status }) =>
        gateway !== membership.gateway && isWitness !== true && status?.credentials !== digest,
    );
    const mayYetConfirm = isRunning && lacking.some(({ status }) => status !== undefined);
    if (!mayYetConfirm || performance.now() > endMs)
      return lacking.map(({ gateway, status }) => {
        if (status === undefined) return { node: gateway, reason: "it does not answer" };
        if (!isRunning) return { node: gateway, reason: "the gateway of this node is not running" };
        return { node: gateway, reason: "it answers, but the change has not reached it" };
      });
    await sleep(LOOK_MS);
  }
}
