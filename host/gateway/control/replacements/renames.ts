/**
 * A new board's app may have an old board's value under another name. Only its release says so, with `wasNamed`, so the
 * gateway can follow a rename if it keeps that release.
 */
import type { SavedDeclaration } from "../../../../protocols/release-needs.ts";
import type { Inherited } from "../../../model/app-data/stored.ts";
import { reportError } from "../../../model/ports.ts";
import type { KeptRelease, ReleaseSources } from "../../../model/service/rollouts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** The releases are read again after this time, because somebody may add the missing one. */
const READ_MS = 60_000;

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
  of({ app, version, firmware, revision }: DeviceRow): readonly SavedDeclaration[] {
    if (this.#host.clock.monotonicMs() - this.#readMs >= READ_MS) this.read();
    const release = this.#releases.find(
      (one) =>
        one.name === app &&
        (firmware?.sequence ? one.sequence === firmware.sequence : one.version === version),
    );
    return release?.needs?.find((one) => (one.revision ?? revision) === revision)?.saved ?? [];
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

function isOfSameKind(one: Inherited, { kind }: SavedDeclaration): boolean {
  return (one.kind === "total") === (kind === "total");
}
