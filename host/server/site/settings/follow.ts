/**
 * Carries the site's settings between its store and this node's settings.json, which the gateway follows by
 * itself.
 *
 *   settings   in the store: all versions as JSON, replaced by compare-and-set
 */
import { isDeepStrictEqual } from "node:util";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import type { Coordination, Entry } from "../../../cluster/coordination/coordination.ts";
import { follow } from "../../../cluster/coordination/followed.ts";
import { VALUE_BYTES_MAX } from "../../../cluster/kv/limits.ts";
import type { Overrides } from "../../../config/overrides.ts";
import { masked } from "../../../config/secrets.ts";
import { type Change, latest, VERSIONS_MAX, type Versions, withVersion } from "../../../config/versions.ts";
import { changeVersions, readVersions } from "../../../config/versions-file.ts";
import { untilBeatMs } from "../../../io/beat.ts";
import type { Clock, Dispose, Logger } from "../../../io/seams.ts";
import { NO_SITE_VERSIONS, nextStep, type SiteVersion, type SiteVersions, siteInForce } from "./versions.ts";

type Made = Omit<SiteVersion, "number" | "boxes"> | undefined;

const KEY = "settings";
const LOOK_MS = 500;
const TRIES_MAX = 20;
const utf8 = new TextEncoder();

export function shareSettings(
  data: string,
  options: {
    readonly node: string;
    /** This node has founded the site. */
    readonly isFirst?: boolean;
    readonly coordination: Coordination;
    readonly clock: Clock;
    readonly logger: Logger;
  },
): Dispose {
  const { node, isFirst = false, coordination, clock, logger } = options;
  let found: Uint8Array | undefined;
  let [isKnown, isClosed] = [false, false];
  let told = "";
  let stop: Dispose = () => undefined;
  const step = async (): Promise<void> => {
    if (!isKnown) return;
    const next = nextStep(parse(found), readVersions(data), { node, isFirst, nowMs: clock.wallMs() });
    // Another node was faster: the store tells its version, and the next look decides anew.
    if (next.what === "tell") await coordination.compareAndSet(KEY, found, serialize(next.site));
    if (next.what === "take")
      await changeVersions(data, (all) => taken(all, next, { timeMs: clock.wallMs(), who: "the site" }));
    told = "";
  };
  const look = async (): Promise<void> => {
    await step().catch((error: unknown) => {
      if (String(error) !== told) logger.warn("the site's settings could not be applied", { error });
      told = String(error);
    });
    if (!isClosed) stop = clock.alarm(untilBeatMs(clock, LOOK_MS), () => void look(), { background: true });
  };
  const stopFollowing = follow({ coordination, clock }, KEY, (entries) => {
    found = entries.find(({ key }) => key === KEY)?.value;
    isKnown = true;
  });
  void look();
  return () => {
    isClosed = true;
    stop();
    stopFollowing();
  };
}

function taken(
  all: Versions,
  { layer, from }: Extract<ReturnType<typeof nextStep>, { what: "take" }>,
  otherwise: { readonly timeMs: number; readonly who: string },
): Versions {
  const { overrides, site } = latest(all);
  const { who, via } = from ?? { who: otherwise.who, via: "cli" as const };
  return withVersion(all, {
    ...{ who, via, timeMs: otherwise.timeMs, overrides, site: layer },
    changes: changedOverrides(site?.overrides ?? {}, layer.overrides),
  });
}

export function changedOverrides(before: Overrides, after: Overrides): readonly Change[] {
  return [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .filter((key) => !isDeepStrictEqual(before[key], after[key]))
    .map((key) => ({
      key,
      ...(key in before ? { before: masked(key, before[key]) } : {}),
      ...(key in after ? { after: masked(key, after[key]) } : {}),
    }));
}

export async function readSiteVersions(coordination: Coordination): Promise<SiteVersions> {
  return parse((await coordination.get(KEY))?.value);
}

/** Adds what `make` gives to the versions that are there; undefined when that is nothing. */
export async function addSiteVersion(
  coordination: Coordination,
  make: (site: SiteVersions) => Made | Promise<Made>,
): Promise<SiteVersion | undefined> {
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const entry: Entry | undefined = await coordination.get(KEY);
    const site = parse(entry?.value);
    const made = await make(site);
    if (made === undefined) return undefined;
    const version = { ...made, number: (site.versions.at(-1)?.number ?? 0) + 1, boxes: {} };
    const next = serialize({ ...site, versions: [...site.versions, version] });
    if (await coordination.compareAndSet(KEY, entry?.value, next)) return version;
  }
  throw new TardigradeError(
    "TIMED_OUT",
    "Someone else keeps changing the site's settings at the same time; try again.",
  );
}

function parse(value: Uint8Array | undefined): SiteVersions {
  if (value === undefined) return NO_SITE_VERSIONS;
  const found = JSON.parse(new TextDecoder().decode(value)) as SiteVersions;
  if (found.format === 1) return found;
  throw new TardigradeError(
    "CONFIG_INVALID",
    "The site's settings were written by a newer version of Tardigrade: upgrade this node.",
  );
}

/** The oldest go where there are too many, or the store would refuse their length. */
function serialize(site: SiteVersions): Uint8Array {
  let { versions } = site;
  for (;;) {
    const value = utf8.encode(JSON.stringify({ ...site, versions }));
    if (value.length <= VALUE_BYTES_MAX && versions.length <= VERSIONS_MAX) return value;
    if (versions.length <= 1)
      throw requestError(
        `Site-wide settings can have at most ${VALUE_BYTES_MAX} bytes: set long lists on each node instead.`,
      );
    const current = siteInForce(site);
    const oldest = versions.findIndex((one) => one !== current);
    versions = versions.toSpliced(oldest, 1);
  }
}
