/**
 * A board's app may have a value under another name than the app before it. Only the newer release says so, with
 * `wasNamed`, so the gateway can follow a rename if it keeps that release.
 */
import type { SavedDeclaration } from "../../../../protocols/release-needs.ts";
import type { Inherited } from "../../../model/app-data/stored.ts";
import { reportError } from "../../../model/ports.ts";
import type { KeptRelease, ReleaseSources } from "../../../model/service/rollouts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** The releases are read again after this time, because somebody may add the missing one. */
const READ_MS = 60_000;

/** A setting of a board's app, and the name that it has in another version. */
export interface Rename {
  readonly name: string;
  readonly other: string;
  readonly isOtherNewer: boolean;
  /** The unit of the other name, if only the newer release states it. */
  readonly otherUnit?: string | undefined;
  /** A function of the newer app lies between the two, which only a board can run. */
  readonly isMigrated: boolean;
}

export class Declarations {
  readonly #host: GatewayHost;
  #releases: readonly KeptRelease[] = [];
  #readMs = Number.NEGATIVE_INFINITY;

  constructor(host: GatewayHost) {
    this.#host = host;
  }

  read(): void {
    const { clock, monitor } = this.#host;
    this.#readMs = clock.monotonicMs();
    (this.#host.serviceOf("rollouts") as ReleaseSources | undefined)?.releases().then(
      (releases) => {
        this.#releases = releases;
      },
      (error: unknown) => reportError(monitor, "replacements", error),
    );
  }

  /** Returns the saved values of a board's app. Firmware that was flashed by cable is known only by its version. */
  of(row: DeviceRow): readonly SavedDeclaration[] {
    return savedIn(this.#releaseOf(row), row);
  }

  /** Returns the former names that the board's app declares, and the names that later releases give its settings. */
  renamesOf(row: DeviceRow): readonly Rename[] {
    const own = this.#releaseOf(row);
    const isPresent = (name: string): boolean => Object.hasOwn(row.reported.entries, name);
    const renamesIn = (release: KeptRelease | undefined) =>
      savedIn(release, row).flatMap(({ name, kind, wasNamed = name, wasUnit, migrates = false }) =>
        kind === "total" || wasNamed === name ? [] : { name, wasNamed, wasUnit, migrates },
      );
    const renames: Rename[] = renamesIn(own).map(({ name, wasNamed, wasUnit, migrates }) => ({
      name,
      other: wasNamed,
      isOtherNewer: false,
      otherUnit: wasUnit,
      isMigrated: migrates,
    }));
    const later = this.#releases.filter(
      ({ name, sequence }) => name === row.app && sequence > (own?.sequence ?? 0),
    );
    for (const release of later.toSorted((a, b) => a.sequence - b.sequence))
      for (const { name: other, wasNamed, migrates } of renamesIn(release)) {
        // A value may have been renamed more than once.
        const before = renames.find((one) => one.isOtherNewer && one.other === wasNamed);
        const isMigrated = migrates || before?.isMigrated === true;
        if (!renames.some((one) => one.isOtherNewer && one.other === other))
          renames.push({ name: before?.name ?? wasNamed, other, isOtherNewer: true, isMigrated });
      }
    return renames.filter(({ name, other }) => isPresent(name) && !isPresent(other));
  }

  #releaseOf({ app, version, firmware }: DeviceRow): KeptRelease | undefined {
    if (this.#host.clock.monotonicMs() - this.#readMs >= READ_MS) this.read();
    return this.#releases.find(
      (one) =>
        one.name === app &&
        (firmware?.sequence ? one.sequence === firmware.sequence : one.version === version),
    );
  }
}

/** Returns the values that have taken the place of this one. */
export function successorsOf(
  one: Inherited,
  saved: readonly SavedDeclaration[],
): readonly SavedDeclaration[] {
  const isStillThere = saved.some((other) => other.name === one.name && isOfSameKind(one, other));
  return isStillThere ? [] : saved.filter(({ name, wasNamed }) => wasNamed === one.name && name !== one.name);
}

/** Returns the value under its new names. One that the app migrates stays as it is, because only a board can do that. */
export function renamed(one: Inherited, saved: readonly SavedDeclaration[]): readonly Inherited[] {
  const successors = successorsOf(one, saved);
  if (successors.length === 0 || successors.some((next) => next.migrates || !isOfSameKind(one, next)))
    return [one];
  return successors.map(({ name, wasUnit }) => ({ ...(wasUnit && { unit: wasUnit }), ...one, name }));
}

/** Returns the value under the name that an older app has for it. One that this app cannot take only notes that name. */
export function underFormerName(
  one: Inherited,
  renames: readonly Rename[],
  fits: (one: Inherited) => boolean,
): Inherited {
  const rename = renames.find(({ other, isOtherNewer }) => isOtherNewer && other === one.name);
  if (rename === undefined || one.kind === "total") return one;
  const { formerName: _formerName, ...rest } = one;
  const former = { ...rest, name: rename.name };
  return !rename.isMigrated && fits(former) ? former : { ...one, formerName: rename.name };
}

function savedIn(release: KeptRelease | undefined, { revision }: DeviceRow): readonly SavedDeclaration[] {
  return release?.needs?.find((one) => (one.revision ?? revision) === revision)?.saved ?? [];
}

function isOfSameKind(one: Inherited, { kind }: SavedDeclaration): boolean {
  return (one.kind === "total") === (kind === "total");
}
