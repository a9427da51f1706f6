/** Adds up the crash reports of several sites. The same crash at two sites becomes one entry. */
import type { CrashGroup, CrashReport } from "../service/crashes.ts";
import { DEVICES_SHOWN, GROUPS_MAX, groupIds, newInOf } from "./grouping.ts";
import { releaseHealthOf } from "./release-health.ts";

export function reportOfSites(
  reports: readonly (readonly [site: string, report: CrashReport])[],
): CrashReport {
  const releases = releaseHealthOf(
    reports.flatMap(([, report]) =>
      report.releases.map(
        ({ crashesPerUnitDay: _a, restartsPerUnitDay: _b, comparison: _c, ...share }) => share,
      ),
    ),
  );
  const all = reports
    .flatMap(([site, { crashes }]) =>
      crashes.map((group) => ({ ...group, devices: group.devices.map((device) => `${site}/${device}`) })),
    )
    .sort((a, b) => b.lastMs - a.lastMs);
  const idOf = groupIds(all.map(withLastVersion));
  const groups = Map.groupBy(all, (one) => idOf(withLastVersion(one)));
  const crashes = Array.from(groups, ([id, members]): CrashGroup => {
    const { newIn: _own, ...latest } = members.find(({ frames }) => frames) ?? (members[0] as CrashGroup);
    const earliestFirst = members.toSorted((a, b) => a.firstMs - b.firstMs);
    const byVersion = Map.groupBy(
      earliestFirst.flatMap((one) => one.releases),
      ({ version }) => version,
    );
    const newIn = newInOf(latest.app, [...byVersion.keys()], releases);
    return {
      ...{ ...latest, id, ...sumsOf(members) },
      devices: members.flatMap(({ devices }) => devices).slice(0, DEVICES_SHOWN),
      firstMs: earliestFirst[0]?.firstMs ?? 0,
      lastMs: members[0]?.lastMs ?? 0,
      releases: Array.from(byVersion, ([version, some]) => ({ version, ...sumsOf(some) })),
      ...(newIn !== undefined && { newIn }),
    };
  });
  return { crashes: crashes.slice(0, GROUPS_MAX), releases };
}

/**
 * The lines of a group are those of its latest crash. Without its release, nothing says that another site has the same build
 * under that version, so its lines count only within its site.
 */
function withLastVersion(group: CrashGroup): CrashGroup & { readonly version: string } {
  const version = group.releases.at(-1)?.version ?? "";
  const [site] = group.devices[0]?.split("/") ?? [];
  return { ...group, version: group.frames === undefined ? `${version} ${site}` : version };
}

function sumsOf(all: readonly Pick<CrashGroup, "count" | "units">[]): Pick<CrashGroup, "count" | "units"> {
  return {
    count: all.reduce((sum, { count }) => sum + count, 0),
    units: all.reduce((sum, { units }) => sum + units, 0),
  };
}
