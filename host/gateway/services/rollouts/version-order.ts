/** The order of app versions, by https://semver.org/spec/v2.0.0.html#spec-item-11. */

const VERSION = /^(\d+\.\d+\.\d+)(?:-(.+))?$/;
const NUMBER = /^\d+$/;

/** Returns whether `version` comes before `other`. It is false for a version of another form. */
export function isLower(version: string, other: string): boolean {
  const [, numbers, prerelease] = VERSION.exec(version) ?? [];
  const [, otherNumbers, otherPrerelease] = VERSION.exec(other) ?? [];
  if (numbers === undefined || otherNumbers === undefined) return false;
  const order = compareParts(numbers, otherNumbers);
  if (order !== 0 || prerelease === undefined) return order < 0;
  return otherPrerelease === undefined || compareParts(prerelease, otherPrerelease) < 0;
}

/** Compares dot-separated parts. Numbers come before words, and a list comes before its continuations. */
function compareParts(one: string, other: string): number {
  const [parts, otherParts] = [one.split("."), other.split(".")];
  for (const [at, part] of parts.entries()) {
    const otherPart = otherParts[at];
    if (otherPart === undefined) break;
    const [isNumber, isOtherNumber] = [NUMBER.test(part), NUMBER.test(otherPart)];
    if (isNumber !== isOtherNumber) return isNumber ? -1 : 1;
    const [left, right] = isNumber ? [BigInt(part), BigInt(otherPart)] : [part, otherPart];
    if (left !== right) return left < right ? -1 : 1;
  }
  return parts.length - otherParts.length;
}
