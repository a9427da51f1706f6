/** Holds a release against one device. */
import { keyIdOf, layoutMismatch } from "../../../../../protocols/manifest.ts";
import type { KeptRelease, RolloutRequest, RolloutView } from "../../../../model/service/rollouts.ts";
import { isLower } from "../version-order.ts";
import { boardGroupNotes } from "./board-group.ts";
import { buildFor, pinNotes, wiringOf } from "./hardware.ts";
import { programNotes } from "./program.ts";
import { change, leftOut, type Note, runs, type Unit, unchecked } from "./unit.ts";
import { valueNotes } from "./values.ts";

const AGAIN = "Run `tardi release` again for this version.";

export interface Terms extends Pick<RolloutRequest, "force" | "revision"> {
  readonly release: KeptRelease;
  /** The releases that the gateway has, among which a device's running one may be. */
  readonly kept: readonly KeptRelease[];
  /** The last rollout of this app and version that has gone back by itself, even if it was signed again since. */
  readonly failed?: Pick<RolloutView, "id" | "reason"> | undefined;
}

export interface Verdict {
  /** The rest of a sentence about the device. Unless the request skips such devices, it is refused as a whole. */
  readonly objection?: string;
  /** The revision of the build that the device gets. */
  readonly revision?: string | undefined;
  /** If the device is left out, these are the reasons and nothing else. */
  readonly notes: readonly Note[];
  readonly isLeftOut: boolean;
}

export function verdictOf(unit: Unit, terms: Terms): Verdict {
  const { release, force = false } = terms;
  const present = terms.kept.find((one) => runs(unit, one));
  const objection = whyNot(unit, release) ?? (force ? undefined : whyAsk(unit, present, terms));
  if (objection !== undefined)
    return { objection, notes: [leftOut(`The device ${objection}.`)], isLeftOut: true };
  const running = present?.needs?.find(({ revision }) => revision === unit.revision);
  const wiring = wiringOf(unit, running);
  const { build, note } = buildFor(unit, wiring, release, terms.revision);
  const notes = [
    ...floorNotes(unit, release),
    ...riskNotes(unit, terms),
    ...(note === undefined ? [] : [note]),
    ...(build === undefined
      ? []
      : [
          ...pinNotes(wiring, build, force),
          // A new firmware brings its own functions.
          ...(release.bringsFirmware ? [] : programNotes(unit, running, build, force)),
          ...boardGroupNotes(unit, build, force),
          ...valueNotes(unit, running, build, force),
        ]),
    ...(release.needs === undefined
      ? [
          unchecked(
            "The release was made by version 0.6.0 or earlier, so it does not describe its pins and values.",
          ),
        ]
      : []),
  ];
  const reasons = notes.filter(({ kind }) => kind === "left-out");
  return reasons.length > 0
    ? { notes: reasons, isLeftOut: true }
    : { revision: build?.revision, notes, isLeftOut: false };
}

/** What the board would refuse, said before any device is touched. */
function whyNot({ firmware, board, takesLargeTables }: Unit, release: KeptRelease): string | undefined {
  if (firmware === undefined) return "does not accept updates: flash it once with --trust KEY";
  if (firmware.keyId !== keyIdOf(release.key))
    return `trusts a different key: sign the release with the key that begins with ${firmware.keyId}`;
  if (!release.boards.includes(board))
    return layoutMismatch(release, board) ?? `is a ${board}: build the release for that board too`;
  if (release.needsLargeTablesOn?.includes(board) && !takesLargeTables)
    return "has firmware without room for so many metrics, settings or commands: flash this app once over USB, or release it with --firmware for an ESP32";
  if (firmware.sequence >= release.sequence)
    return "runs a release that was built later: revert its rollout, or run `tardi release` again for this version";
  return undefined;
}

/** What is more often a slip than meant. */
function whyAsk(unit: Unit, present: KeptRelease | undefined, { release }: Terms): string | undefined {
  if (unit.app !== release.name)
    return `runs ${unit.app}, not ${release.name}: add --force to install it anyway`;
  const { capabilities } = present ?? release;
  const gained = release.capabilities.filter((one) => !capabilities.includes(one));
  if (gained.length > 0) return `would gain the capabilities ${gained.join(", ")}: add --force to allow that`;
  return isLower(release.version, unit.version)
    ? `runs ${unit.version}, and ${release.version} is a lower version: add --force to install it anyway`
    : undefined;
}

function riskNotes({ state }: Unit, { failed }: Terms): readonly Note[] {
  return [
    ...(failed ? [change(`This release has failed before, in rollout ${failed.id}. ${failed.reason}`)] : []),
    ...(state === "offline"
      ? [unchecked("The device is offline, so its wave waits for it, and its values may be old.")]
      : []),
  ];
}

/** A board refuses what was signed before the latest release that it has ever confirmed. */
function floorNotes({ firmware }: Unit, { sequence }: KeptRelease): readonly Note[] {
  return (firmware?.floor ?? 0) > sequence
    ? [leftOut(`The device has run a release that was signed later, so it refuses this one. ${AGAIN}`)]
    : [];
}
