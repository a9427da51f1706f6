/** What jobs and desired states ask of one site. */
import { isTardigradeError, type TardigradeError } from "../../../protocols/error.ts";
import type { BridgeClient } from "../../client/bridge-client.ts";
import { uploadRelease } from "../../client/rollout-client.ts";
import { refusalReasonOf } from "../../gateway/services/rollouts/refusals.ts";
import { type FirmwareView, isOpen, type RolloutView, waveName } from "../../model/service/rollouts.ts";
import { tagOf } from "../../model/tags.ts";
import type { Query } from "../storage/database.ts";
import type { JobStep } from "../types.ts";
import { type JobRequest, releaseFile } from "../waves/jobs.ts";
import { settingProblem } from "./plan.ts";

export const PATIENT = { timeoutMs: 30_000 };

/** Without `state`, the step keeps the one that it has. */
export type Progress = Partial<JobStep> & { readonly cursor?: string | undefined };

const TEMPORARY =
  /UNREACHABLE|TIMED_OUT|TIMEOUT|OUTCOME_UNKNOWN|QUEUE_FULL|LINK_DOWN|PEER_VERSION|^KV_|^DISK_/;

/** Returns whether to try again. A site that restarts during an upload has lost its first parts. */
export function isTemporary(error: TardigradeError): boolean {
  return TEMPORARY.test(error.code) || refusalReasonOf(error) === "UPLOAD_INCOMPLETE";
}

export async function isStopped(query: Query, job: number): Promise<boolean> {
  return (await query("select id from fleet.jobs where id = $1 and is_stopped", [job])).length > 0;
}

export async function startRollout(
  query: Query,
  client: BridgeClient,
  { job, firmware }: { readonly job: number; readonly firmware: FirmwareView },
  request: NonNullable<JobRequest["rollout"]>,
): Promise<Progress> {
  if (!firmware.releases.some(({ id }) => id === request.release))
    await uploadRelease(client, await releaseFile(query, request.release));
  // Another site may have failed while this one was unreachable.
  if (await isStopped(query, job)) return { state: "waiting" };
  try {
    return progressOf(await client.request("rollout/start", request, PATIENT));
  } catch (error) {
    if (isTardigradeError(error) && refusalReasonOf(error) === "ALREADY_INSTALLED")
      return { state: "done", detail: error.message };
    throw error;
  }
}

export function progressOf({ state, reason = "", wave, problems }: RolloutView): Progress {
  if (state === "reverting" || state === "reverted") return { state: "failed", detail: reason };
  if (isOpen({ state })) return { detail: `${waveName(wave)}: ${state}. ${reason}`.trim() };
  return { state: "done", detail: problems.map(({ device, problem }) => `${device}: ${problem}`).join(" ") };
}

/** A site's transaction needs every device online. Without that, each device is left a desired value. */
export async function applySettings(
  client: BridgeClient,
  settings: NonNullable<JobRequest["settings"]>,
  id: string,
): Promise<Progress> {
  const { state, reason = "" } = await client.request("config/apply", { ...settings, id }, PATIENT);
  if (state === "committed") return { state: "done" };
  const devices = (await client.request("devices", {}, PATIENT)).filter(({ tags }) =>
    tags?.includes(tagOf(settings.tag)),
  );
  const offline = devices.filter((one) => one.state !== "online").map((one) => one.id);
  if (offline.length === 0) return { state: "failed", detail: reason };
  for (const device of devices) {
    const [problem] = Object.entries(settings.desired).flatMap(
      ([key, value]) => settingProblem(device, key, value) ?? [],
    );
    if (problem !== undefined) return { state: "failed", detail: `${device.id}: ${problem}` };
  }
  const failed = (await client.request("shadow/set", settings, PATIENT)).outcomes.find(
    ({ outcome }) => outcome !== "ok",
  );
  return failed === undefined
    ? {
        state: "done",
        detail: `These devices are offline, and get the change when they return: ${offline.join(", ")}.`,
      }
    : { state: "failed", detail: `${failed.device}: ${failed.message ?? failed.outcome}` };
}
