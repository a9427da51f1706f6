/** Takes one site a step towards a desired state. Any step can be repeated. */

import { isTardigradeError } from "../../../protocols/error.ts";
import type { BridgeClient } from "../../client/bridge-client.ts";
import { refusalReasonOf } from "../../gateway/services/rollouts/refusals.ts";
import { isOpen } from "../../model/service/rollouts.ts";
import { NOW_MS } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";
import type { Plan } from "./plan.ts";
import { isDone, noteRefusal, plansOf } from "./review.ts";
import { isStopped, isTemporary, PATIENT, type Progress, progressOf, startRollout } from "./site-steps.ts";
import type { Desired } from "./wanted.ts";

/** A wave need not wait long for a device that is offline, because it gets its own rollout later. */
const PATIENCE_MS = 300_000;
/** So many requests fit into a step's lease. */
const DEVICES_MAX = 50;

interface Step extends Pick<Desired, "wanted"> {
  readonly job: number;
  readonly site: string;
  /** It is in the author of the job's rollouts. */
  readonly mark: string;
}

export async function convergeRules(query: Query, client: BridgeClient, step: Step): Promise<Progress> {
  const { job, site, wanted } = step;
  const plan = (await plansOf(query, site)).get(job);
  if (!plan?.canAct) return { state: plan && isDone(plan) ? "done" : "waiting" };
  await noteSending(query, step);
  await client.request("uplink/rules", { group: wanted.tag, rules: wanted.rules ?? [] }, PATIENT);
  return {};
}

export async function convergeDevices(query: Query, client: BridgeClient, step: Step): Promise<Progress> {
  const { job, site, mark, wanted } = step;
  const firmware = wanted.rollout && (await client.request("firmware", {}, PATIENT));
  const own = firmware?.rollouts.find(({ by }) => by.includes(mark));
  const plan = (await isStopped(query, job)) ? undefined : (await plansOf(query, site)).get(job);
  // No device runs a stalled rollout's release. Ending it frees the tag's devices, and the site's place.
  if (own?.isStalled) await client.request("rollout/steer", { id: own.id, action: "revert" }, PATIENT);
  const isWithdrawn = own?.isStalled || own?.reason?.includes(mark);
  if (own && isWithdrawn && isOpen(own))
    return { detail: "No device took the release, so the site will try again." };
  if (own && !isWithdrawn && own.state !== "done") return progressOf(own);
  if (plan === undefined) return { state: "waiting" };
  if (isDone(plan)) return { state: "done" };
  if (!plan.canAct) return { state: "waiting" };
  await sendSettings(query, client, step, plan);
  const [first] = plan.outdated;
  if (first === undefined || firmware === undefined || wanted.rollout === undefined) return {};
  const other = firmware.rollouts.find(isOpen);
  if (other !== undefined)
    return { detail: `It waits for the site's rollout ${other.id}, which is ${other.state}.` };
  const target = plan.hasUnfit || plan.outdated.length === 1 ? first : `tag:${wanted.tag}`;
  try {
    const request = { patienceMs: PATIENCE_MS, ...wanted.rollout, target };
    const { state, ...progress } = await startRollout(query, client, { job, firmware }, request);
    return progress;
  } catch (error) {
    // The site's plan also knows its rules and the tables, so it may leave out a device that looks fit from here.
    if (!isTardigradeError(error) || refusalReasonOf(error) !== "NO_DEVICE_FITS") throw error;
    await noteRefusal(query, step, first, error.message);
    return {};
  }
}

async function sendSettings(query: Query, client: BridgeClient, step: Step, plan: Plan): Promise<void> {
  if (plan.hasEffect) await noteSending(query, step);
  for (const [device, desired] of [...plan.settings].slice(0, DEVICES_MAX))
    await client.request("shadow/set", { device, desired }).catch((error: unknown) => {
      if (!isTardigradeError(error) || isTemporary(error)) throw error;
      return noteRefusal(query, step, device, error.message);
    });
}

/** The deadline begins before the request, whose response may be lost. */
async function noteSending(query: Query, { job, site }: Step): Promise<void> {
  await query(
    `update fleet.job_sites set review = jsonb_build_object('sentMs', ${NOW_MS}) || review where job = $1 and site = $2`,
    [job, site],
  );
}
