/** Chooses a release's build for a device, and compares its pins with those that the device uses now. */
import type { BuildNeeds, PinUse } from "../../../../../protocols/release-needs.ts";
import type { KeptRelease } from "../../../../model/service/rollouts.ts";
import { change, leftOut, type Note, type Unit, unchecked } from "./unit.ts";

/** A board's report has these modes, and adds ANALOG_BASE to the number of an analogue channel. */
const REPORTED_USES = [undefined, "input", "output", "pwm", "analog"] as const;
const ANALOG_BASE = 128;
const USE_WORDS: Readonly<Record<PinUse["use"], string>> = {
  input: "an input",
  output: "an output",
  pwm: "a PWM output",
  analog: "an analogue input",
  bus: "part of a bus",
};

export interface Wiring {
  readonly pins: readonly PinUse[];
  /** The pins come from the board's report, which shows those of a bus as inputs. */
  readonly isReported: boolean;
  /** The device may use further pins. */
  readonly isPartial: boolean;
}

/** `running` is what the release needs that the device runs. */
export function wiringOf({ pins, stopped }: Unit, running: BuildNeeds | undefined): Wiring {
  if (running !== undefined) return { pins: running.pins, isReported: false, isPartial: false };
  const used = (pins ?? []).flatMap(({ pin, mode }): PinUse[] => {
    const use = REPORTED_USES[mode];
    return use === undefined ? [] : [{ pin: pin % ANALOG_BASE, use }];
  });
  return { pins: used, isReported: true, isPartial: pins === undefined || stopped !== undefined };
}

/** Returns the build, or why the device is left out. A stored release of 0.6.0 or before describes no build. */
export function buildFor(
  unit: Unit,
  wiring: Wiring,
  { needs = [] }: KeptRelease,
  named: string | undefined,
): { readonly build?: BuildNeeds | undefined; readonly note?: Note } {
  const revisions = needs.flatMap(({ revision }) => revision ?? []);
  if (revisions.length === 0 && unit.revision === undefined) return { build: needs[0] };
  const revision = unit.revision ?? named;
  if (revision !== undefined) {
    const build = needs.find((one) => one.revision === revision);
    const text = `The release has no build for the hardware revision ${revision}. Add that revision to app.json, and release again.`;
    return build === undefined ? { note: leftOut(text) } : { build };
  }
  // Here an input that a build lacks counts too, because it may be all that tells two revisions apart.
  const matching = needs.filter(({ pins }) =>
    wiring.pins.every((one) => isSameUse(one, useIn(pins, one), wiring)),
  );
  const [build] = matching;
  if (build !== undefined && matching.length === 1)
    return {
      build,
      note: change(`The device becomes revision ${build.revision}, because only that build has its pins.`),
    };
  const found = build === undefined ? "no build has its pins" : "several builds have its pins";
  return {
    note: leftOut(
      `The device reports no hardware revision, and ${found}. Name its revision with --revision (${revisions.join(", ")}).`,
    ),
  };
}

/** Added pins are harmless, and so are inputs that are no longer read. */
export function pinNotes(wiring: Wiring, { pins }: BuildNeeds, isForced: boolean): readonly Note[] {
  const changes = wiring.pins
    .toSorted((a, b) => a.pin - b.pin)
    .flatMap((old) => {
      const use = useIn(pins, old);
      if (use === undefined)
        return old.use === "output" || old.use === "pwm" ? `pin ${old.pin} is no longer driven` : [];
      return isSameUse(old, use, wiring)
        ? []
        : `pin ${old.pin} changes from ${USE_WORDS[old.use]} to ${USE_WORDS[use]}`;
    });
  const notes = wiring.isPartial
    ? [unchecked("The device's pins are not known, so they are not compared.")]
    : [];
  if (changes.length === 0) return notes;
  const text = `The release uses other pins: ${changes.join(", ")}.`;
  return [
    ...notes,
    isForced ? change(text) : leftOut(`${text} If the device is wired for that, add --force.`),
  ];
}

/** Analogue channels are numbered apart from the pins. */
function useIn(pins: readonly PinUse[], { pin, use }: PinUse): PinUse["use"] | undefined {
  return pins.find((one) => one.pin === pin && (one.use === "analog") === (use === "analog"))?.use;
}

function isSameUse(old: PinUse, use: PinUse["use"] | undefined, { isReported, isPartial }: Wiring): boolean {
  if (use === old.use) return true;
  // A stopped app's PWM output is held at its safe level, as a plain output.
  return (
    isReported && (old.use === "input" ? use === "bus" : isPartial && old.use === "output" && use === "pwm")
  );
}
