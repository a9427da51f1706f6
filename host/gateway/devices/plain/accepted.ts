/** Reads the ranges and choices that devices declare. A declaration that makes no sense counts as none. */
import type { Accepted } from "../../../model/device-model.ts";
import { interned } from "../../data/interned.ts";
import { type Json, numberOf } from "./payload.ts";

/** A longer list is left out whole, because a part of it would hide valid choices. */
const CHOICES_CHARS_MAX = 4096;

export const PERCENT: Accepted = { min: 0, max: 100, step: 1 };

export function rangeOf(low: Json | undefined, high: Json | undefined, by?: Json): Accepted | undefined {
  const [min, max, step = 0] = [numberOf(low), numberOf(high), numberOf(by)];
  if ((min ?? -Infinity) > (max ?? Infinity)) return undefined;
  const range = {
    ...(min !== undefined && { min }),
    ...(max !== undefined && { max }),
    ...(step > 0 && { step }),
  };
  return Object.keys(range).length === 0 ? undefined : interned(range);
}

export function choicesOf(list: Json | undefined): Accepted | undefined {
  if (!Array.isArray(list) || list.length === 0 || list.some((one) => typeof one === "object"))
    return undefined;
  const choices = [...new Set(list.map(String))];
  return JSON.stringify(choices).length > CHOICES_CHARS_MAX ? undefined : interned({ choices });
}

export function isSameAccepted(a: Accepted | undefined, b: Accepted | undefined): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}
