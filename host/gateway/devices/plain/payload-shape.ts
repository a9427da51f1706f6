/**
 * The shape of a payload is its bytes, with one mark in the place of each number. `{"temperature":21.5}` and
 * `{"temperature":-3}` have the same shape. The digits in a word, such as `state_l2`, are no number.
 */
import { interned } from "../../data/interned.ts";

export type Shape = readonly number[];

const NUMBER = -1;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
const WORD_END = /\w/;
/** A double holds this many digits exactly, and so one division gives the number that JSON.parse() gives. */
const DIGITS_MAX = 15;
const POWERS_OF_TEN = Array.from({ length: DIGITS_MAX + 1 }, (_, exponent) => Number(`1e${exponent}`));

/** Devices of one model share the result. */
export function shapeOf(payload: Uint8Array): Shape {
  const shape: number[] = [];
  for (let at = 0; at < payload.length;) {
    const last = shape.at(-1) ?? 0;
    const end = last > 0 && WORD_END.test(String.fromCharCode(last)) ? at : endOfNumber(payload, at);
    shape.push(end > at ? NUMBER : (payload[at] as number));
    at = Math.max(end, at + 1);
  }
  return interned(shape);
}

export function hasShape(payload: Uint8Array, shape: Shape): boolean {
  let at = 0;
  for (const wanted of shape) {
    if (wanted === NUMBER) {
      const end = endOfNumber(payload, at);
      if (end === at) return false;
      at = end;
    } else if (payload[at++] !== wanted) return false;
  }
  return at === payload.length;
}

/** Returns the numbers of a payload that has the shape, or undefined if one is not a short number of JSON. */
export function numbersIn(payload: Uint8Array, shape: Shape): number[] | undefined {
  const numbers: number[] = [];
  let at = 0;
  for (const wanted of shape) {
    const end = wanted === NUMBER ? endOfNumber(payload, at) : at + 1;
    if (wanted === NUMBER) {
      const number = numberBetween(payload, at, end);
      if (Number.isNaN(number)) return undefined;
      numbers.push(number);
    }
    at = end;
  }
  return numbers;
}

/** Returns `from` if no number begins there. */
function endOfNumber(payload: Uint8Array, from: number): number {
  const first = payload[from] === MINUS ? from + 1 : from;
  if (!isDigit(payload[first])) return from;
  let end = first + 1;
  while (isDigit(payload[end]) || payload[end] === POINT) end += 1;
  return end;
}

function numberBetween(payload: Uint8Array, from: number, end: number): number {
  const first = payload[from] === MINUS ? from + 1 : from;
  let digits = 0;
  let point = -1;
  for (let at = first; at < end; at += 1) {
    const byte = payload[at] as number;
    if (byte !== POINT) digits = digits * 10 + (byte - ZERO);
    else if (point >= 0) return Number.NaN;
    else point = at;
  }
  const hasLeadingZero = payload[first] === ZERO && isDigit(payload[first + 1]);
  if (hasLeadingZero || point === end - 1 || end - first > DIGITS_MAX) return Number.NaN;
  const size = point < 0 ? digits : digits / (POWERS_OF_TEN[end - 1 - point] as number);
  return first > from ? -size : size;
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= ZERO && byte <= NINE;
}
