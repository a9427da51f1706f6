/** The work that every instance repeats in the background. The database keeps two from doing the same. */

import { every } from "../../io/every.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import type { Notifications } from "../alerts/notifications.ts";
import { passOnAnswers } from "../alerts/owed-answers.ts";
import { reviewSites } from "../desired/review.ts";
import { noticeBehind } from "../generations/hold.ts";
import type { SiteLink } from "../identity/site-link.ts";
import type { Ingest } from "../ingest/ingest.ts";
import { collectCrashes } from "../queries/crashes.ts";
import { applyCorrections } from "../storage/clocks.ts";
import type { Database } from "../storage/database.ts";
import type { Expiry } from "./expiry.ts";
import { JobRunner, type JobRunnerParts } from "./job-runner.ts";
import type { LineStore } from "./line-protocol.ts";
import type { Retention } from "./retention.ts";
import { judgeSites, noteListening, probeSites } from "./site-watch.ts";

export interface ChoreParts extends JobRunnerParts {
  readonly link: SiteLink;
  readonly ingest: Ingest;
  readonly store: LineStore | undefined;
  readonly notifications: Notifications;
  readonly retention: Retention;
  readonly expiry: Expiry;
  readonly clock: Clock;
}

export async function startChores(parts: ChoreParts): Promise<Dispose> {
  const { database, link, ingest, store, notifications, expiry, clock, onError } = parts;
  const [jobs, control] = [new JobRunner(parts), database.pool("control")];
  const repeat = (everyMs: number, chore: () => unknown): Dispose => {
    let isBusy = false;
    return every(everyMs, clock, async () => {
      if (isBusy) return;
      isBusy = true;
      await Promise.resolve().then(chore).catch(onError);
      isBusy = false;
    });
  };
  const tidy = async (): Promise<void> => {
    await expiry.keepPartitions().catch(onError);
    await expiry.deleteRows();
  };
  const watch = async (): Promise<void> => {
    if (link.isUp) await noteListening(control.query, !ingest.isFailing && !store?.isFailing);
    await judgeSites(control);
  };
  await takeShare(database, link);
  const stops = [
    repeat(2000, () => takeShare(database, link)),
    repeat(1000, () => notifications.step()),
    repeat(2000, () => link.isUp && noticeBehind(database, link)),
    repeat(2000, () => link.isUp && passOnAnswers({ query: database.query, link })),
    repeat(1000, () => reviewSites(database, onError)),
    repeat(1000, () => link.isUp && jobs.look()),
    repeat(2000, () => applyCorrections(database)),
    repeat(5000, () => store?.settle(database)),
    repeat(5000, () => link.isUp && probeSites(database, link)),
    repeat(5000, () => link.isUp && collectCrashes(database.query, link)),
    repeat(5000, watch),
    repeat(600_000, tidy),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}

/** An instance that cannot store leaves the batches to the others. */
async function takeShare(database: Database, link: SiteLink): Promise<void> {
  try {
    // A read-only database refuses the statement that deletes nothing.
    const sql =
      "with probe as (delete from fleet.chores where false) select min(name) as name from fleet.share_group";
    link.share((await database.pool("control").query<{ name: string }>(sql))[0]?.name);
  } catch (error) {
    link.share(undefined);
    throw error;
  }
}
