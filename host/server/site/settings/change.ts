/** Changes the settings that all nodes of a site share, and waits until the nodes have tried them. */
import { setTimeout as wait } from "node:timers/promises";
import { requestError } from "../../../../protocols/error.ts";
import type { KvClient } from "../../../cluster/client/kv-client.ts";
import type { Coordination } from "../../../cluster/coordination/coordination.ts";
import { KvCoordination } from "../../../cluster/coordination/kv-coordination.ts";
import {
  readMembership as readRoster,
  membershipRange as rosterRange,
} from "../../../cluster/ownership/membership.ts";
import type { ConfigFile } from "../../../config/config-file.ts";
import { readMembership } from "../../../config/membership-file.ts";
import { type Difference, isOverridden } from "../../../config/merge.ts";
import { type Author, effective, latest } from "../../../config/versions.ts";
import { readVersions } from "../../../config/versions-file.ts";
import { openCore } from "../../../core/core.ts";
import { readCoreBytes } from "../../../core/core-bytes.ts";
import { systemClock } from "../../../io/clock.ts";
import { systemRandom } from "../../../io/random.ts";
import { openNodes } from "../../../library/pbft/open-nodes.ts";
import type { Progress } from "../../../terminal/output.ts";
import type { Edit } from "../../settings/edit.ts";
import { recordAgreements } from "../../settings/file-edits.ts";
import type { Review } from "../../settings/review/review.ts";
import { prefixOf } from "../device-ownership.ts";
import { openMemberClient } from "../member-client.ts";
import { applyToSite, editSite, rollBackSite } from "./edit.ts";
import { readSiteVersions } from "./follow.ts";
import type { SiteVersion, SiteVersions } from "./versions.ts";

const CLIENT_MS = 10_000;
const LOOK_MS = 250;
/** A node that has not begun by then is away; it takes the settings up when it is back. */
const SILENT_MS = 45_000;

interface Site {
  readonly coordination: Coordination;
  /** Names of its gateways. */
  readonly boxes: readonly string[];
}

async function withSite<T>(file: ConfigFile, work: (site: Site) => Promise<T>): Promise<T> {
  const membership = readMembership(file.data);
  const { config } = file.load(effective(latest(readVersions(file.data))));
  if (membership === undefined && config.cluster === undefined)
    throw requestError(
      "This gateway is not part of a site with several nodes: leave out --site, or create such a site with `tardi cluster invite`.",
    );
  const kv =
    membership === undefined
      ? openNodes(config.cluster?.endpoints ?? [], config.cluster?.key, CLIENT_MS)
      : await openMemberClient(file.data, membership, CLIENT_MS);
  const seams = { core: openCore(readCoreBytes()), clock: systemClock(), random: systemRandom() };
  const coordination = new KvCoordination(seams, { kv, site: config.site });
  try {
    const nodes =
      membership?.members.map(({ gateway }) => gateway) ?? (await livingGateways(kv, prefixOf(config.site)));
    return await work({ coordination, boxes: nodes });
  } finally {
    await coordination.close();
    kv.close();
  }
}

async function livingGateways(kv: KvClient, prefix: string): Promise<readonly string[]> {
  return readRoster(prefix, await kv.range(rosterRange(prefix))).live.map(({ id }) => id);
}

export interface SiteOutcome {
  /** Undefined when it was so already. */
  readonly version: SiteVersion | undefined;
  /** Nodes that have not answered yet. */
  readonly missing: readonly string[];
}

export type SiteChange =
  Edit | { readonly backTo: number | undefined } | { readonly taken: readonly Difference[] };

export function changeSite(
  file: ConfigFile,
  change: SiteChange,
  author: Author,
  progress?: Progress,
  review?: Review,
): Promise<SiteOutcome> {
  return withSite(file, async (site) => {
    const { coordination } = site;
    // The edit builds on the file as it is now, so the file's earlier edits must not undo it.
    if ("set" in change) await recordAgreements(file, (place) => isOverridden(place, change.set ?? {}));
    const version =
      "taken" in change
        ? await applyToSite(file, coordination, change.taken, author)
        : "backTo" in change
          ? await rollBackSite(file, coordination, change.backTo, author, review)
          : await editSite(file, coordination, change, author, review);
    return version === undefined ? { version, missing: [] } : taken(site, version, progress);
  });
}

export function siteHistory(file: ConfigFile): Promise<SiteVersions> {
  return withSite(file, ({ coordination }) => readSiteVersions(coordination));
}

/** Until every node has confirmed it, one has refused it, or the rest is silent. */
async function taken(
  { coordination, boxes: nodes }: Site,
  made: SiteVersion,
  progress?: Progress,
): Promise<SiteOutcome> {
  const line = progress?.(`Version ${made.number} of the site`);
  let [last, lastMs] = ["", performance.now()];
  for (;;) {
    const { versions } = await readSiteVersions(coordination);
    const version = versions.find(({ number }) => number === made.number) ?? made;
    const states = Object.entries(version.boxes).map(([node, { state }]) => `${node} ${state}`);
    const missing = nodes.filter((node) => version.boxes[node]?.state !== "confirmed");
    const now = states.join(", ");
    if (now !== last) {
      [last, lastMs] = [now, performance.now()];
      line?.update(now);
    }
    const isDone = missing.length === 0 && states.length > 0 && !now.includes("trial");
    if (isDone || version.refused !== undefined || performance.now() - lastMs > SILENT_MS) {
      line?.done(now);
      return { version, missing };
    }
    await wait(LOOK_MS);
  }
}
