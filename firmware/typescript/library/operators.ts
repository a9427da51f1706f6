/**
 * Operators and conversions for values that can be of several kinds. The front end compiles the simple cases.
 */

import { DateObject } from "./date.ts";
import { textToNumber } from "./number.ts";
import {
  callToString,
  callValueOf,
  compareBigints,
  compareBigintToNumber,
  readsMessages,
  refuseConversion,
  unsupportedKind,
} from "./primitives";
import { isObject } from "./properties.ts";

/** @exact */
export function valueToText(value: unknown): string {
  if (typeof value === "symbol") throw new TypeError("Cannot convert a Symbol value to a string");
  if (
    value === null ||
    (typeof value !== "object" && typeof value !== "function" && typeof value !== "bigint")
  )
    return `${value}`;
  const text = ownTextOf(value);
  return typeof text === "string"
    ? text
    : `${checkedPrimitive(isObject(text) ? callValueOf(value) : text, true)}`;
}

/** The conversions to a string and to a number share this code, which tells all kinds of object apart. @exact */
function ownTextOf(object: unknown): unknown {
  return callToString(object);
}

/** @specialize */
function checkedPrimitive(value: unknown, wantsText: boolean): unknown {
  if (readsMessages("TypeError") && typeof value === "symbol")
    throw new TypeError(
      wantsText ? "Cannot convert a Symbol value to a string" : "Cannot convert a Symbol value to a number",
    );
  if (
    typeof value === "symbol" ||
    typeof value === "function" ||
    (typeof value === "object" && value !== null)
  )
    throw new TypeError("Cannot convert object to primitive value");
  return typeof value === "bigint"
    ? unsupportedKind(value, "An object cannot be converted to a bigint")
    : value;
}

export function valueToNumber(value: unknown): number {
  const primitive = primitiveOf(value);
  return typeof primitive === "string" ? textToNumber(primitive) : +(primitive as never);
}

/** The front end calls these two for a function that is not exact (conversion-order.ts). */
export function plainValueToText(value: unknown): string {
  refuseConversion(value);
  return valueToText(value);
}
export function plainValueToNumber(value: unknown): number {
  refuseConversion(value);
  return valueToNumber(value);
}

export function addValues(one: unknown, other: unknown): unknown {
  const left = typeof one === "bigint" && typeof other === "string" ? `${one}` : primitiveOf(dateAsText(one));
  const right =
    typeof other === "bigint" && typeof one === "string" ? `${other}` : primitiveOf(dateAsText(other));
  return typeof left === "string" || typeof right === "string"
    ? `${left}${right}`
    : +(left as never) + +(right as never);
}

/** Returns -1, 0 or 1, or NaN if the values have no order. */
export function compareValues(one: unknown, other: unknown): number {
  if (typeof one === "bigint") return compareBigint(one, other);
  if (typeof other === "bigint") return -compareBigint(other, one);
  const left = primitiveOf(one);
  const right = primitiveOf(other);
  if (typeof left === "string" && typeof right === "string")
    return left < right ? -1 : left === right ? 0 : 1;
  const a = +(left as never);
  const b = +(right as never);
  return a < b ? -1 : a > b ? 1 : a === b ? 0 : Number.NaN;
}

/** @specialize */
function compareBigint(one: bigint, other: unknown): number {
  if (typeof other === "bigint") return compareBigints(one, other);
  if (typeof other === "number" || typeof other === "boolean" || other === undefined || other === null)
    return compareBigintToNumber(one, +(other as never));
  return unsupportedKind(other, "A bigint can be compared only with a bigint or a number");
}

/** Implements `==` for operands of different kinds. */
export function areLooselyEqual(one: unknown, other: unknown): boolean {
  if (one === undefined || one === null || other === undefined || other === null)
    return (one ?? null) === (other ?? null);
  const isObject =
    (typeof one === "object" || typeof one === "function") &&
    (typeof other === "object" || typeof other === "function");
  return isObject || typeof one === typeof other || typeof one === "symbol" || typeof other === "symbol"
    ? one === other
    : compareValues(dateAsText(one), dateAsText(other)) === 0;
}

/** For `+` and `==`, a date is its text and not its number. @specialize */
function dateAsText(value: unknown): unknown {
  return value instanceof DateObject ? value.toString() : value;
}

/** @specialize @exact */
export function primitiveOf(value: unknown): unknown {
  if (typeof value === "bigint") return unsupportedKind(value, "Arithmetic on a bigint is not supported");
  if (typeof value === "symbol") throw new TypeError("Cannot convert a Symbol value to a number");
  if (value === null || (typeof value !== "object" && typeof value !== "function")) return value;
  const own = callValueOf(value);
  return checkedPrimitive(
    own !== null && (typeof own === "object" || typeof own === "function") ? ownTextOf(value) : own,
    false,
  );
}
