/**
 * Lets the proxies of a site adopt each other's verdicts on a canary that they have configured alike. Each
 * keeps its own copy, so the store forgets a verdict when the last proxy drops that canary.
 *
 *   canaries/RUN   under a lease: a proxy's verdicts by the hashes of their keys, as JSON
 */
import { hash } from "node:crypto";
import { follow } from "../../cluster/coordination/followed.ts";
import type { Dispose, Logger } from "../../io/seams.ts";
import { jsonOf, keepPublished, type Parts } from "./discovery.ts";
import type { Route, Verdicts } from "./route.ts";

const PREFIX = "canaries/";

export interface Judged {
  readonly table: { readonly routes: readonly Pick<Route, "verdictKeys">[] };
  readonly verdicts: Pick<Verdicts, "get" | "set">;
  readonly logger: Logger;
}

export function shareVerdicts(parts: Parts, run: string, { table, verdicts, logger }: Judged): Dispose {
  let others: Readonly<Record<string, unknown>> = {};
  const stopFollowing = follow(parts, PREFIX, (entries) => {
    others = Object.assign({}, ...entries.filter(({ key }) => key !== PREFIX + run).map(jsonOf));
  });
  const stopPublishing = keepPublished(parts, PREFIX + run, () => {
    const own: Record<string, string | undefined> = {};
    for (const key of table.routes.flatMap(({ verdictKeys }) => verdictKeys)) {
      const id = hash("sha256", key).slice(0, 16);
      const reason = others[id];
      if (typeof reason === "string" && verdicts.get(key) === undefined) {
        verdicts.set(key, reason);
        logger.warn("another node has decided on a canary", { reason });
      }
      own[id] = verdicts.get(key);
    }
    return own;
  });
  return () => {
    stopFollowing();
    stopPublishing();
  };
}
