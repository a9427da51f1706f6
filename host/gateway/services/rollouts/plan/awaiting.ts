/** Decides whether a device awaits the release that its tag should have. A gateway and a fleet server both ask this. */
import { leftOut, type Note, runs, type Unit } from "./unit.ts";
import { type Terms, verdictOf } from "./verdict.ts";

export interface DesiredTerms extends Terms {
  /** Another tag of the device, which should have a different release. */
  readonly rivalTag?: string | undefined;
  /** Why the release did not reach this board when it was last tried. */
  readonly setback?: string | undefined;
  /** Each failure stops the caller until a person begins again, so a release that has failed may be tried again. */
  readonly stopsAtFailure?: boolean;
}

export type Standing =
  | { readonly state: "runs" }
  | { readonly state: "awaits"; readonly revision: string | undefined }
  | { readonly state: "left-out"; readonly notes: readonly Note[] };

export function standingOf(unit: Unit, terms: DesiredTerms): Standing {
  if (runs(unit, terms.release)) return { state: "runs" };
  const hindrance = hindranceOf(unit, terms);
  if (hindrance !== undefined) return { state: "left-out", notes: [leftOut(hindrance)] };
  const { isLeftOut, notes, revision } = verdictOf(unit, terms);
  return isLeftOut ? { state: "left-out", notes } : { state: "awaits", revision };
}

export function rivalryText(tag: string): string {
  return `Its tag ${tag} wants something else, so neither is applied.`;
}

function hindranceOf(
  { firmware }: Unit,
  { release, rivalTag, setback, stopsAtFailure }: DesiredTerms,
): string | undefined {
  if (rivalTag !== undefined) return rivalryText(rivalTag);
  const { sequence = 0, code } = firmware?.reverted ?? {};
  // A board remembers only the last release that it has left, so a later one may hide this one.
  const hasLeft = stopsAtFailure
    ? sequence === release.sequence && code === "UPDATE_STOPPED"
    : sequence >= release.sequence;
  return hasLeft
    ? "The device has gone back from this release or a later one, so it gets none by itself. Update it with `tardi update`."
    : setback;
}
