/** Reads the settings in a Tasmota device's announcement (TasDiscoverMessage in xdrv_12_discovery.ino). */
import type { Accepted } from "../../../../model/device-model.ts";
import { rangeOf } from "../accepted.ts";
import type { IgnoredKey } from "../decoder.ts";
import { fieldsOf, type Json } from "../payload.ts";

type Config = Readonly<Record<string, Json>>;

export interface Settings {
  /** With SetOption4, an answer's topic ends in the command's name instead of RESULT. */
  readonly answersByCommand?: boolean;
  /** The keys that SwitchText gives the switches. */
  readonly switchNames?: readonly string[];
  readonly colourTemperatures?: Accepted | undefined;
  /** The range of each shutter's tilt. */
  readonly tilts?: readonly (Accepted | undefined)[];
}

const USED = /^(?:t|ft|tp|hn|mac|state|onln|ofln|sw|swn|sht|so\.(?:4|82))$/;
/** These are names, or they say which values the device has and how it gets them, which its messages show too. */
const HARMLESS =
  /^(?:ip|dn|fn|md|ver|ty|if|cam|bat|rl|swc|btn|lk|lt_st|so\.(?:11|13|17|20|30|68|73|80|114|117))$/;
const EFFECTS = new Map([
  ["dslp", "The device counts as offline while it is in deep sleep."],
  ["sho", "Positions are the device's own numbers, so 0 is open on an inverted shutter."],
]);
/** Tasmota has no more switches or shutters than this, and no longer names. The rest is left out. */
const NAMES_MAX = 32;
const NAME_CHARS_MAX = 64;

export function settingsOf({ so, swn, sht }: Config): Settings {
  const options = fieldsOf(so);
  return {
    answersByCommand: options[4] === 1,
    switchNames: listOf(swn).flatMap((name) =>
      typeof name === "string" ? name.slice(0, NAME_CHARS_MAX) : [],
    ),
    colourTemperatures: options[82] === 1 ? rangeOf(200, 380, 1) : undefined,
    tilts: listOf(sht).map((one) => {
      const [min, max] = listOf(one);
      return min === max ? undefined : rangeOf(min, max, 1);
    }),
  };
}

/** A setting that is off changes nothing, so it is not listed. */
export function ignoredKeysOf({ so, ...rest }: Config): IgnoredKey[] {
  const options = Object.entries(fieldsOf(so)).map(([number, value]) => [`so.${number}`, value] as const);
  return [...Object.entries(rest), ...options]
    .filter(([key, value]) => !USED.test(key) && !HARMLESS.test(key) && [value].flat().some(Boolean))
    .slice(0, NAMES_MAX)
    .map(([key]) => ({ key: key.slice(0, NAME_CHARS_MAX), effect: EFFECTS.get(key) }));
}

function listOf(value: Json | undefined): readonly Json[] {
  return Array.isArray(value) ? value.slice(0, NAMES_MAX) : [];
}
