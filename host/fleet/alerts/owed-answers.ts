/**
 * Passes the acknowledgements that were given at the fleet server on to their sites, whose own receivers
 * would otherwise go on calling people. Each is stored first, and so waits for a site that is silent.
 */
import { hasSeenAll } from "../../gateway/alerts/answers.ts";
import { codeOf } from "../../model/ports.ts";
import type { SiteLink } from "../identity/site-link.ts";
import { IS_SILENT, msOf } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";
import type { OwnAnswer, SiteAlert } from "./acknowledgements.ts";

/** One call passes on this many, and the others wait for the next. */
const AT_ONCE = 50;
const ANSWER_MS = 8000;
/** No instance tries one again within this time. */
const RETRY_MS = 10_000;
/** A site takes no acknowledgement that is shorter. */
const LEFT_MS_MIN = 1000;
/** These are final, whereas any other failure is tried again. */
const REFUSALS: readonly unknown[] = ["NOT_FOUND", "FORBIDDEN", "REQUEST_INVALID"];
const NOW_MS = msOf("now()");

interface Owed {
  readonly site: string;
  readonly id: string;
  readonly alert: SiteAlert;
  readonly acknowledged: OwnAnswer & { readonly passedMs: number };
}

interface Parts {
  readonly query: Query;
  readonly link: Pick<SiteLink, "ask">;
}

export async function passOnAnswers({ query, link }: Parts): Promise<void> {
  const due = await query<Owed>(
    `update fleet.alerts set acknowledged = acknowledged || jsonb_build_object('passedMs', ${NOW_MS})
     where (site, id, raised) in (select site, id, raised from fleet.alerts
       where cleared is null and acknowledged ? 'isOwed'
         and abs(${NOW_MS} - coalesce((acknowledged->>'passedMs')::float8, 0)) > ${RETRY_MS}
         and site in (select site from fleet.sites
           where retired is null and not (${IS_SILENT} or is_expected) and health->>'requests' is distinct from 'off')
       limit ${AT_ONCE} for update skip locked)
     returning site, id, alert, acknowledged`,
  );
  await Promise.all(
    due.map(async (one) => {
      const isDone = await send(link, one).then(
        () => true,
        (error: unknown) => REFUSALS.includes(codeOf(error)),
      );
      if (isDone)
        await query(
          `update fleet.alerts set acknowledged = acknowledged - 'isOwed'
           where site = $1 and id = $2 and cleared is null and (acknowledged->>'timeMs')::float8 = $3`,
          [one.site, one.id, one.acknowledged.timeMs],
        );
    }),
  );
}

async function send(link: Parts["link"], { site, id, alert, acknowledged }: Owed): Promise<void> {
  const { by, comment = "", forMs, seen, timeMs, passedMs, untilMs } = acknowledged;
  const endMs = forMs === undefined ? untilMs : timeMs + forMs;
  // One that has waited ends when it would have. One that is passed on at once lasts as the site's settings
  // say.
  const leftMs = endMs === undefined || passedMs - timeMs < RETRY_MS ? forMs : endMs - passedMs;
  if (leftMs !== undefined && leftMs < LEFT_MS_MIN) return;
  const ask = (more: object): Promise<unknown> =>
    link.ask(site, by, (client) =>
      client.request(
        "alert/acknowledge",
        { id, comment, ...(leftMs !== undefined && { forMs: leftMs }), ...more },
        { timeoutMs: ANSWER_MS },
      ),
    );
  await ask({ seen }).catch((error: unknown) => {
    // A site of version 0.7.0 does not know that field.
    if (codeOf(error) === "REQUEST_INVALID" && hasSeenAll(acknowledged, alert)) return ask({});
    throw error;
  });
}
