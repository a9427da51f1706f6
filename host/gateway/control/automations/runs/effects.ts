/** Says what a step's value does to a load, as far as the gateway can tell. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import { isOff } from "../../../../model/arbiter/arbiter.ts";
import { isToggle } from "../../../../model/value-answers.ts";
import { truthOfWord } from "../../../../model/value-words.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { isLock, nameInDeviceTerms, ruleValueInDeviceTerms } from "../../outputs/device-terms.ts";

/** To lock counts as "stops", and to unlock as "starts". A set point or a mode "adjusts". */
export type Effect = "stops" | "starts" | "adjusts";

export type EffectOf = (device: string, state: string, value: Value) => Effect;

/** Returns whether a load that is no lock stands still with this value. */
export function isStandstill(value: Value): boolean {
  return isOff(value) || value === 0 || /^(stop|idle|standby)$/i.test(String(value));
}

/** Returns whether a value is the mode in which a device is meant to be left. */
export function isUsualMode(value: Value): boolean {
  return /^(auto|normal)$/i.test(String(value));
}

/** Judges a value without its device. `locked` is the value with which the state locks, if it is a lock. */
export function plainEffectOf(value: Value, locked?: boolean): Effect {
  const word = String(value).toLowerCase();
  if (/^(un)?lock(ed)?$/.test(word)) return word.startsWith("un") ? "starts" : "stops";
  const isOn = value === true || word === "on";
  if (locked !== undefined) return (locked ? isOn : isOff(value)) ? "stops" : "starts";
  if (isStandstill(value)) return "stops";
  return isOn || isToggle(value) ? "starts" : "adjusts";
}

/** Judges values by the words and the class that their devices have for them. */
export function effectsAt(host: GatewayHost): EffectOf {
  return (device, name, given) => {
    if (isToggle(given)) return "starts";
    const row = host.row(device);
    const state = row ? nameInDeviceTerms(row, name) : name;
    const value = row ? ruleValueInDeviceTerms(host, row, state, given) : given;
    if (!isLock(host, device, state)) return plainEffectOf(value);
    const meaning = row && host.meanings.ofState(row, state);
    const locked = truthOfWord("lock", meaning) ?? truthOfWord("locked", meaning) ?? !/unlock/i.test(state);
    return plainEffectOf(value, locked);
  };
}
