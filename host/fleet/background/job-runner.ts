/**
 * Carries jobs to the sites. A wave is a number of places, which go to the sites that answer first. So a site
 * that is offline holds nobody up, and takes a place when it returns. Every step can be repeated, so if an
 * instance dies, another continues when the step's lease has ended.
 */

import { isTardigradeError } from "../../../protocols/error.ts";
import type { BridgeClient } from "../../client/bridge-client.ts";
import { convergeDevices, convergeRules } from "../desired/converge.ts";
import {
  applySettings,
  isTemporary,
  PATIENT,
  type Progress,
  progressOf,
  startRollout,
} from "../desired/site-steps.ts";
import type { Desired } from "../desired/wanted.ts";
import { IS_HELD, JobStopped, permitChange } from "../generations/hold.ts";
import type { SiteLink } from "../identity/site-link.ts";
import type { Ingest } from "../ingest/ingest.ts";
import { NOW_MS } from "../queries/queries.ts";
import { type Database, storableJson } from "../storage/database.ts";
import { sortMessages } from "../storage/messages.ts";
import type { JobStep } from "../types.ts";
import type { JobRequest } from "../waves/jobs.ts";
import { HAS_PLACE } from "../waves/turns.ts";
import { failStep, watchTurns } from "./wave-watch.ts";

const RUNNING_MAX = 32;
/** It covers an upload and its compilation. */
const LEASE = "4 minutes";
const PAGES_MAX = 20;
/**
 * Whether the step `s` must wait for an earlier job at its site. Rules neither wait nor make others wait, and
 * the settings of a desired state do so only until their deadline.
 */
const IS_QUEUED = `exists (select from fleet.job_sites e join fleet.jobs k on k.id = e.job
  where e.site = s.site and e.job > 0 and e.job < s.job and not e.is_idle and e.state in ('waiting', 'running') and
    case when k.request ? 'wanted' then e.state = 'running' and (k.request ? 'release' or e.review->>'phase' = 'changing')
      else e.state = 'running' or not k.is_stopped end)`;

interface Claimed extends Pick<JobStep, "site" | "state"> {
  readonly job: number;
  readonly jobKey: string;
  /** The beginning of jobKey. */
  readonly key: string;
  readonly by: string;
  readonly request: JobRequest & Partial<Desired>;
  readonly cursor: string | null;
  /** Where this site begins in a resend job that the server has started by itself. */
  readonly fromMs: number | null;
}

export interface JobRunnerParts {
  readonly database: Database;
  readonly link: Pick<SiteLink, "ask" | "confirm">;
  readonly ingest: Pick<Ingest, "write" | "keptMs">;
  readonly onError: (error: unknown) => void;
}

export class JobRunner {
  readonly #parts: JobRunnerParts;
  #running = 0;

  constructor(parts: JobRunnerParts) {
    this.#parts = parts;
  }

  /** Begins the steps that are due. A site takes its jobs in the order of their creation. */
  async look(): Promise<void> {
    const { database, onError } = this.#parts;
    await watchTurns(database).catch(onError);
    const steps = await database.query<Claimed>(
      `with free as materialized (select id from fleet.jobs j where not is_stopped
         and id = any(array(select distinct job from fleet.job_sites where state = 'waiting' and not is_idle)) and ${HAS_PLACE}),
       due as materialized (
         select job, site from fleet.job_sites s join fleet.jobs j on j.id = job
         where due <= now() and (request ? 'resend' or not ${IS_HELD}) and (state = 'running'
           or state = 'waiting' and not is_idle and not is_stopped and (review->>'phase' is not null or job in (table free))
             and (request ? 'resend' or not ${IS_QUEUED}))
         order by due limit $1 for update of s skip locked)
       update fleet.job_sites s set due = now() + interval '${LEASE}' from due d join fleet.jobs j on j.id = d.job
       where s.job = d.job and s.site = d.site
       returning s.job, s.site, state, cursor, from_ms as "fromMs", request, key as "jobKey", left(key::text, 8) as key, created_by as by`,
      [RUNNING_MAX - this.#running],
    );
    this.#running += steps.length;
    for (const step of steps)
      this.#run(step)
        .catch(onError)
        .finally(() => {
          this.#running -= 1;
        });
  }

  async #run(step: Claimed): Promise<void> {
    const { database, link } = this.#parts;
    const { job, site, by, key, request } = step;
    const progress = await link
      .ask(site, `${by}, job ${Math.abs(job)}-${key}`, (client) => this.#advance(step, client))
      .catch((error: unknown): Progress => {
        if (error instanceof JobStopped) return { state: "waiting" };
        if (!isTardigradeError(error)) throw error;
        // A device of a desired state may have been removed since the site last reported.
        if (request.wanted && error.code === "DEVICE_UNKNOWN") return { detail: error.message };
        if (!isTemporary(error)) return { state: "failed", detail: error.message };
        return { detail: error.code === "GATEWAY_UNREACHABLE" ? "The site does not answer." : error.message };
      });
    await database.transaction(async (query) => {
      // The database may have been restored while the step ran.
      if ((await query("select from fleet.jobs where key = $1", [step.jobKey])).length === 0) return;
      if (progress.state === "failed" && !request.resend) await failStep(query, step, progress.detail ?? "");
      await query(
        `update fleet.job_sites s set state = coalesce(p.state, s.state), detail = left(coalesce(p.detail, ''), 1000),
           cursor = coalesce(p.cursor, s.cursor), due = now() + interval '2 seconds'
         from json_to_record($3::text::json) as p(state text, detail text, cursor text)
         where job = $1 and site = $2 and (s.state in ('waiting', 'running') or s.state = p.state or s.state = 'done' and p.state is null)`,
        [job, site, storableJson(progress)],
      );
    });
  }

  async #advance(step: Claimed, client: BridgeClient): Promise<Progress> {
    const { rollout, settings, resend, wanted } = step.request;
    client.permit = (offer) => permitChange(this.#parts.database, step, offer);
    if (step.state === "waiting") {
      await client.request("health");
      if (!(await this.#takePlace(step))) return {};
    }
    const [{ job, key }, { query }] = [step, this.#parts.database];
    const mark = `job ${job}-${key}`;
    if (wanted !== undefined)
      return (job < 0 ? convergeRules : convergeDevices)(query, client, { ...step, mark, wanted });
    if (settings !== undefined) return applySettings(client, settings, `job-${job}-${key}`);
    if (rollout === undefined) return this.#resend(step, step.fromMs ?? resend?.fromMs ?? 0, client);
    const firmware = await client.request("firmware", {}, PATIENT);
    // The site's own record says whether it has begun, so a lost response cannot start a second rollout.
    const own = firmware.rollouts.find(({ by }) => by.includes(mark));
    return own === undefined ? startRollout(query, client, { job, firmware }, rollout) : progressOf(own);
  }

  #takePlace({ job, site }: Claimed): Promise<boolean> {
    return this.#parts.database.transaction(async (query) => {
      await query("select id from fleet.jobs where id = $1 for update", [job]);
      const taken = await query(
        `update fleet.job_sites s set state = 'running', detail = '',
           review = case when review->>'phase' is not null or request ? 'resend' then review
             else coalesce(review, '{}') || jsonb_build_object('phase', 'changing', 'beganMs', ${NOW_MS}) end
         from fleet.jobs j
         where j.id = $1 and s.job = $1 and s.site = $2 and s.state = 'waiting' and not is_stopped
           and (review->>'phase' is not null or ${HAS_PLACE}) returning site`,
        [job, site],
      );
      return taken.length > 0;
    });
  }

  async #resend(step: Claimed, wantedMs: number, client: BridgeClient): Promise<Progress> {
    const { ingest, link } = this.#parts;
    const fromMs = Math.max(wantedMs, ingest.keptMs);
    let cursor = step.cursor ?? undefined;
    for (let pages = 0; pages < PAGES_MAX; pages += 1) {
      const { messages, next } = await client.request("uplink/resend", { fromMs, cursor }, PATIENT);
      await ingest.write([sortMessages(step.site, messages)]);
      cursor = next;
      if (next !== undefined) continue;
      link.confirm(step.site, { digests: [], refresh: true });
      return { state: "done" };
    }
    return { cursor };
  }
}
