/**
 * Compresses columns of numbers without loss. Most sensors give decimals with few places, so a column is
 * turned into integers (integers.ts). Where that does not give a number back exactly, as for NaN or for a sum
 * with a rounding error, two further columns have the difference in the halves of its 64 bits.
 *
 *   form u8     bits 0 to 3: the decimal places, or 15 if the numbers are no decimals
 *               bit 4: they are 32-bit floats   bit 5: differences follow   bit 6: a base follows
 *   [base]      a value (values.ts) that is added to each integer, for counters beyond 32 bits
 *   integers    the decimals, or the bits of 32-bit floats; they are all 0 for other numbers
 *   [differences of the lower halves, and of the upper halves]
 */
import { integerBytesMax, readIntegers, writeIntegers } from "./integers.ts";
import { type ValueReader, writeValue } from "./values.ts";

const POWERS = [1, 10, 100, 1e3, 1e4, 1e5, 1e6];
const [NO_DECIMALS, IS_FLOAT, HAS_DIFFERENCES, HAS_BASE] = [15, 16, 32, 64];
/** What a further place costs each number, and what a number costs that has more places than the column. */
const BITS = { place: 3.3, misfit: 150, float: 18, double: 48 };
/** A sum of decimals is off by no more than this share. */
const ROUNDING = 2 ** -46;

const view = new DataView(new ArrayBuffer(16));
const placeCounts = new Int32Array(POWERS.length + 1);
let [integers, lows, highs] = [new Int32Array(0), new Int32Array(0), new Int32Array(0)];
let output = new Uint8Array(0);

/** Returns the bytes of a column that is not empty. They are valid until the next call. */
export function packColumn(numbers: readonly number[]): Uint8Array {
  const count = numbers.length;
  reserve(count);
  let form = formOf(numbers);
  const power = POWERS[form & NO_DECIMALS] ?? 0;
  const first = Math.round((numbers[0] as number) * power);
  const base = Math.abs(first) > 2 ** 30 && Number.isSafeInteger(first) ? first : 0;
  for (let index = 0; index < count; index += 1) {
    const number = numbers[index] as number;
    integers[index] = power > 0 ? Math.round(number * power) - base : form & IS_FLOAT ? floatBits(number) : 0;
    const near = numberOf(form, (integers[index] as number) + base, power);
    const isExact = Object.is(near, number);
    if (!isExact) {
      form |= HAS_DIFFERENCES;
      view.setFloat64(0, number);
      view.setFloat64(8, near);
    }
    highs[index] = isExact ? 0 : view.getInt32(0) - view.getInt32(8);
    lows[index] = isExact ? 0 : view.getInt32(4) - view.getInt32(12);
  }
  output[0] = form | (base === 0 ? 0 : HAS_BASE);
  let end = writeIntegers(output, base === 0 ? 1 : writeValue(output, 1, base), integers, count);
  if (form & HAS_DIFFERENCES)
    end = writeIntegers(output, writeIntegers(output, end, lows, count), highs, count);
  return output.subarray(0, end);
}

export function readColumn(reader: ValueReader, count: number): number[] {
  reserve(count);
  const form = reader.varint();
  const power = POWERS[form & NO_DECIMALS] ?? 0;
  const base = form & HAS_BASE ? reader.value() : 0;
  readIntegers(reader, integers, count);
  const numbers = new Array<number>(count);
  for (let index = 0; index < count; index += 1)
    numbers[index] = numberOf(form, (integers[index] as number) + base, power);
  if ((form & HAS_DIFFERENCES) === 0) return numbers;
  readIntegers(reader, lows, count);
  readIntegers(reader, highs, count);
  for (let index = 0; index < count; index += 1) {
    view.setFloat64(0, numbers[index] as number);
    view.setInt32(0, view.getInt32(0) + (highs[index] as number));
    view.setInt32(4, view.getInt32(4) + (lows[index] as number));
    numbers[index] = view.getFloat64(0);
  }
  return numbers;
}

/** Returns the first numbers of a column of plain 32-bit integers. They are valid until the next call. */
export function readFirstIntegers(reader: ValueReader, count: number): Int32Array {
  reserve(count);
  reader.varint();
  readIntegers(reader, integers, count);
  return integers;
}

function numberOf(form: number, integer: number, power: number): number {
  if (power > 0) return form & IS_FLOAT ? Math.fround(integer / power) : integer / power;
  view.setInt32(0, integer);
  return view.getFloat32(0);
}

function floatBits(number: number): number {
  view.setFloat32(0, number);
  return view.getInt32(0);
}

/** Chooses the form that promises the fewest bits. Any form gives the numbers back exactly. */
function formOf(numbers: readonly number[]): number {
  const isFloat = numbers.every((number) => Math.fround(number) === number || Number.isNaN(number));
  placeCounts.fill(0);
  let best = NO_DECIMALS;
  let leastBits = numbers.length * (isFloat ? BITS.float : BITS.double);
  for (const number of numbers) {
    (placeCounts[placesOf(number, isFloat)] as number) += 1;
    // So many numbers are no decimals that the others cannot change the choice.
    if ((placeCounts[POWERS.length] as number) * BITS.misfit >= leastBits) break;
  }
  for (let places = 0, misfits = numbers.length; misfits > 0 && places < POWERS.length; places += 1) {
    misfits -= placeCounts[places] as number;
    const bits = numbers.length * places * BITS.place + misfits * BITS.misfit;
    if (bits < leastBits) best = places;
    leastBits = Math.min(bits, leastBits);
  }
  return best | (isFloat ? IS_FLOAT : 0);
}

function placesOf(number: number, isFloat: boolean): number {
  for (let places = 0; places < POWERS.length; places += 1) {
    const scaled = number * (POWERS[places] as number);
    const whole = Math.round(scaled);
    if (
      isFloat
        ? Math.fround(whole / (POWERS[places] as number)) === number
        : Math.abs(scaled - whole) <= Math.abs(whole) * ROUNDING
    )
      return places;
  }
  return POWERS.length;
}

function reserve(count: number): void {
  if (count <= integers.length) return;
  [integers, lows, highs] = [new Int32Array(2 * count), new Int32Array(2 * count), new Int32Array(2 * count)];
  output = new Uint8Array(3 * integerBytesMax(2 * count));
}
