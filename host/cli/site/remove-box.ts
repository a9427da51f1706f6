/** A box that is gone for good, or shall be: its node votes no more, and the others refuse it. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { KvClient } from "../../cluster/client/kv-client.ts";
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import { type Member, removeMember } from "../../cluster/members/member.ts";
import type { AskedBox } from "../../cluster/members/site-boxes.ts";
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { systemClock } from "../../io/clock.ts";
import { systemRandom } from "../../io/random.ts";
import { forgetCopies } from "../copies-setup.ts";
import { changed } from "./changed.ts";

/** Throws REQUEST_INVALID where those that are left could decide nothing any more, not even who belongs. */
export function mustLeaveMajority(boxes: readonly AskedBox[], gateway: string): void {
  const left = boxes.filter((box) => box.gateway !== gateway);
  const silent = left.filter(({ status }) => status === undefined).map((box) => box.gateway);
  if (left.length === 0 || silent.length < left.length / 2) return;
  throw new TardigradeError(
    "REQUEST_INVALID",
    `Without ${gateway} the site would have no majority, since ${silent.join(" and ")} does not answer: start that, or remove it first.`,
  );
}

export async function removeBox(
  kv: KvClient,
  { site, member }: { readonly site: string; readonly member: Member },
): Promise<void> {
  await changed(() => kv.removeNode(member.node));
  const coordination = new KvCoordination(
    { core: openCore(readCoreBytes()), clock: systemClock(), random: systemRandom() },
    { kv, site },
  );
  try {
    await removeMember(coordination, member.gateway);
    await forgetCopies(coordination, member.gateway);
  } finally {
    await coordination.close();
  }
}
