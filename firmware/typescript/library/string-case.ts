/**
 * Upper and lower case. Unicode's full tables would take 5 KB of an app's memory, so this knows the letters
 * of Latin-1, Latin Extended-A, modern Greek and basic Cyrillic. Another letter that has a case throws a
 * TypeError.
 */
import { codeUnitAt, newString, setCodeUnit, unsupported } from "./primitives";

const SHARP_S = 0xdf;

export function changeCase(text: string, isUpper: boolean): string {
  let length = text.length;
  for (let index = 0; index < text.length; index++)
    if (isUpper && codeUnitAt(text, index) === SHARP_S) length = (length + 1) | 0;
  const changed = newString(length);
  const firstLetter = isUpper ? 0x61 : 0x41;
  let at: i32 = 0;
  for (let index = 0; index < text.length; index++) {
    const unit = codeUnitAt(text, index);
    if (unit < 0x80) {
      setCodeUnit(changed, at++, unit >= firstLetter && unit < firstLetter + 26 ? unit ^ 32 : unit);
      continue;
    }
    const next = index + 1 < text.length ? codeUnitAt(text, index + 1) : 0;
    if (!isKnown(unit, next, isUpper))
      unsupported("toUpperCase and toLowerCase do not support one of these letters");
    if (isUpper && unit === SHARP_S) setCodeUnit(changed, at++, 0x53);
    setCodeUnit(changed, at++, isUpper ? upper(unit) : lower(unit));
  }
  return changed;
}

function isKnown(unit: number, next: number, isUpper: boolean): boolean {
  // These change their length, or depend on their neighbours.
  if (isUpper ? unit === 0x149 || unit === 0x3b0 : unit === 0x130 || unit === 0x3a3) return false;
  if (unit < 0x180 || (unit >= 0x391 && unit <= 0x3ce) || (unit >= 0x400 && unit <= 0x45f)) return true;
  // The remaining ranges have no letters with a case: other scripts, punctuation, symbols, CJK and emoji.
  if (unit >= 0xd800 && unit <= 0xdbff) return unit >= 0xd83c && unit <= 0xd83e && next >= 0xdc00;
  return (
    (unit >= 0x590 && unit < 0x10a0) ||
    (unit >= 0x2000 && unit < 0x2126) ||
    (unit >= 0x2190 && unit < 0x24b6) ||
    (unit >= 0x2500 && unit < 0x2c00) ||
    (unit >= 0x2e00 && unit < 0xa640) ||
    (unit >= 0xac00 && unit < 0xfb00) ||
    (unit >= 0xfb1d && unit < 0xff21) ||
    unit > 0xff5a
  );
}

function lower(unit: number): number {
  if (isAbove32(unit + 32)) return unit + 32;
  if (unit === 0x178) return 0xff;
  if (unit >= 0x400 && unit <= 0x40f) return unit + 0x50;
  return isPairedLower(unit + 1) ? unit + 1 : unit;
}

function upper(unit: number): number {
  if (isAbove32(unit)) return unit - 32;
  if (unit >= 0x450 && unit <= 0x45f) return unit - 0x50;
  if (isPairedLower(unit)) return unit - 1;
  const special = "\u00b5\u00df\u00ff\u0131\u017f\u03c2\u03ac\u03ad\u03ae\u03af\u03cc\u03cd\u03ce".indexOf(
    String.fromCharCode(unit),
  );
  return special < 0
    ? unit
    : codeUnitAt("\u039cS\u0178IS\u03a3\u0386\u0388\u0389\u038a\u038c\u038e\u038f", special);
}

/** Whether this is a lower-case letter beyond ASCII whose capital has a code that is 32 less. */
function isAbove32(unit: number): boolean {
  return (
    (unit >= 0xe0 && unit <= 0xfe && unit !== 0xf7) ||
    (unit >= 0x3b1 && unit <= 0x3cb && unit !== 0x3c2) ||
    (unit >= 0x430 && unit <= 0x44f)
  );
}

/** Whether this is a lower-case letter that follows its capital directly. */
function isPairedLower(unit: number): boolean {
  const isOdd = (unit & 1) === 1;
  if ((unit >= 0x101 && unit <= 0x137) || (unit >= 0x14b && unit <= 0x177)) return isOdd && unit !== 0x131;
  return !isOdd && ((unit >= 0x13a && unit <= 0x148) || (unit >= 0x17a && unit <= 0x17e));
}
