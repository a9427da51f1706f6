/** Finds the changes that have not arrived, for the alerts that tell a person of them. */

import { BEHIND } from "../generations/hold.ts";
import { NOW_MS } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";
import type { Difference } from "../types.ts";

/** A difference gets an alert after this time, which is shorter if the server cannot correct it. */
const LASTING_MS = { hindered: 900_000, any: 86_400_000 };
const NAMED_MAX = 3;

export interface ChangeAlert {
  /** It is empty if the alert concerns all sites. */
  readonly site: string;
  readonly id: string;
  readonly code: (typeof CHANGE_CODES)[number];
  readonly severity: string;
  readonly summary: string;
  readonly advice: string;
}

export const CHANGE_CODES = ["SERVER_BEHIND", "DESIRED_STATE_DIFFERS", "JOB_INCOMPLETE"] as const;

const SERVER_BEHIND: ChangeAlert = {
  site: "",
  id: "fleet SERVER_BEHIND",
  code: "SERVER_BEHIND",
  severity: "critical",
  summary: "The fleet's database may be older than what the sites have, so the server changes nothing",
  advice: "Read the difference on the page Desired state, and choose what to keep.",
};
/** A stopped state is one alert, however many sites lack it. */
const STOPPED: ChangeAlert = {
  site: "",
  id: "fleet DESIRED_STATE_DIFFERS",
  code: "DESIRED_STATE_DIFFERS",
  severity: "warning",
  summary: "Sites differ from a desired state that is stopped",
  advice: "On the page Desired state, change the state, try again, or remove it.",
};

const ageOf = (field: string): string => `${NOW_MS} - (review->>'${field}')::float8`;

export async function findChangeAlerts(query: Query): Promise<ChangeAlert[]> {
  if ((await query(BEHIND)).length > 0) return [SERVER_BEHIND];
  return [...(await findDifferences(query)), ...(await findIncompleteJobs(query))];
}

async function findDifferences(query: Query): Promise<ChangeAlert[]> {
  const rows = await query<{ site: string; tag: string; isStopped: boolean; differences: Difference[] }>(
    `select distinct on (site, tag) site, tag, is_stopped as "isStopped", review->'differences' as differences
     from fleet.desired d join fleet.jobs on id = d.job join fleet.job_sites s on s.job in (id, -id)
     where review->>'differsMs' is not null and (review->'isLate' = 'true' and not is_stopped
       or ${ageOf("hinderedMs")} > ${LASTING_MS.hindered} or ${ageOf("differsMs")} > ${LASTING_MS.any}
       or ${ageOf("differsMs")} > ${LASTING_MS.hindered}
         and (is_stopped or state = 'running' and review->>'phase' <> 'changing' and not request ? 'release'))
     order by site, tag, s.job desc`,
  );
  const alerts = rows
    .filter(({ isStopped }) => !isStopped)
    .map(({ site, tag, differences }) => {
      const named = differences
        .slice(0, NAMED_MAX)
        .map(({ device, what }) => (device ? `${device}: ${what}` : what));
      return {
        ...STOPPED,
        site,
        id: `${STOPPED.id} ${tag}`,
        summary: `The site differs from the desired state of ${tag} (${named.join("; ").slice(0, 500)})`,
        advice: `${differences[0]?.why ?? ""} The page Desired state lists each difference.`.trim(),
      };
    });
  return alerts.length < rows.length ? [STOPPED, ...alerts] : alerts;
}

/** A job cannot be repaired, so the alert of a failed step ends with the site's next job, or after a day. */
async function findIncompleteJobs(query: Query): Promise<ChangeAlert[]> {
  const rows = await query<{ site: string; job: number; state: string; detail: string }>(
    `select site, job, state, detail from fleet.job_sites s join fleet.jobs on id = job join fleet.sites using (site)
     where retired is null and not request ?| '{wanted,resend}' and (
       state in ('waiting', 'running') and not is_stopped
         and (review->'isLate' = 'true' or created < now() - interval '${LASTING_MS.any} milliseconds')
       or state = 'failed' and ${ageOf("failedMs")} < ${LASTING_MS.any}
         and not exists (select from fleet.job_sites where site = s.site and job > s.job))`,
  );
  return rows.map(({ site, job, state, detail }) => ({
    site,
    id: `fleet JOB_INCOMPLETE ${job}`,
    code: "JOB_INCOMPLETE",
    severity: "warning",
    summary: `Job ${job} ${state === "failed" ? "has failed" : "is overdue"} at the site`,
    advice: `${detail} The page Jobs shows how far it has got.`.trim(),
  }));
}
