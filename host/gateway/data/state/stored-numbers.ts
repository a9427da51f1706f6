/**
 * Which of a device's messages are stored, by their numbers: for each boot the highest one, and the ranges
 * below it that are missing. What is missing may still come, from the gateway of the site that took it.
 *
 *   boot 7   1 ───────────── 40 · · · · 51 ─────── 90        { boot: 7, to: 90, missing: [[41, 50]] }
 */

export interface BootNumbers {
  readonly boot: number;
  /** All up to this one are stored, but for what is missing. */
  to: number;
  /** Rising, from the first to the last of each range. Absent where there is none. */
  missing?: [from: number, to: number][];
}

/** Oldest boot first. */
export type StoredNumbers = BootNumbers[];

/** What a device says of an older boot is taken as new. */
export const BOOTS_NUMBERED_MAX = 32;
/** The oldest ranges of a boot are given up: what comes of them is taken as stored. */
export const MISSING_MAX = 64;

export interface Place {
  readonly boot: number;
  readonly seq: number;
}

/** Notes the messages as stored. False when all of them were. */
export function storeNumbers(
  numbers: StoredNumbers,
  boot: number,
  [from, to]: readonly [number, number],
): boolean {
  const known = numbersOf(numbers, boot);
  if (from > known.to) {
    if (from > known.to + 1) miss(known, [known.to + 1, from - 1]);
    known.to = to;
    return true;
  }
  let isNew = to > known.to;
  known.to = Math.max(known.to, to);
  const left = known.missing?.flatMap((range): [number, number][] => {
    if (to < range[0] || from > range[1]) return [range];
    isNew = true;
    const [before, after]: [number, number][] = [
      [range[0], from - 1],
      [to + 1, range[1]],
    ];
    return [before, after].filter((one): one is [number, number] => one !== undefined && one[0] <= one[1]);
  });
  setMissing(known, left ?? []);
  return isNew;
}

/** Notes all as stored that `others` has. */
export function addNumbers(numbers: StoredNumbers, others: StoredNumbers): void {
  for (const { boot, to, missing = [] } of others) {
    let from = 1;
    for (const [first, last] of [...missing, [to + 1, to] as const]) {
      if (from < first) storeNumbers(numbers, boot, [from, first - 1]);
      from = last + 1;
    }
  }
}

/** There are messages up to this one; those that are not stored are missing. */
export function expectNumbers(numbers: StoredNumbers, { boot, seq }: Place): void {
  if (seq === 0 && !numbers.some((known) => known.boot === boot)) return;
  const known = numbersOf(numbers, boot);
  if (seq <= known.to) return;
  miss(known, [known.to + 1, seq]);
  known.to = seq;
}

/** The same boot where none of its messages are stored. */
export function missingOf({ boot, to }: BootNumbers): BootNumbers {
  return { boot, to, missing: [[1, to]] };
}

export function isStored(numbers: StoredNumbers, { boot, seq }: Place): boolean {
  const known = numbers.find((one) => one.boot === boot);
  if (known === undefined || seq > known.to) return false;
  return known.missing?.some(([from, to]) => seq >= from && seq <= to) !== true;
}

/**
 * The last message up to which nothing is missing after `before`. A boot is passed when a later one is known:
 * a device says what it has of one boot before it begins with the next.
 */
export function storedThrough(numbers: StoredNumbers, before: Place): Place {
  let reached = before;
  for (const { boot, to, missing = [] } of numbers) {
    if (boot < before.boot) continue;
    // Nothing is known of the boot that the device goes on with.
    if (boot > before.boot && reached === before && !numbers.some((one) => one.boot === before.boot)) break;
    const from = boot === before.boot ? before.seq : 0;
    const hole = missing.find((range) => range[1] > from);
    if (hole !== undefined) return { boot, seq: Math.max(from, hole[0] - 1) };
    reached = { boot, seq: Math.max(from, to) };
  }
  return reached;
}

function numbersOf(numbers: StoredNumbers, boot: number): BootNumbers {
  const last = numbers.at(-1);
  if (last?.boot === boot) return last;
  const known = numbers.find((one) => one.boot === boot);
  if (known !== undefined) return known;
  const begun = { boot, to: 0 };
  numbers.push(begun);
  if (last !== undefined && last.boot > boot) numbers.sort((a, b) => a.boot - b.boot);
  if (numbers.length > BOOTS_NUMBERED_MAX) numbers.shift();
  return begun;
}

/** Joins ranges that touch, because each hello of a board with a backlog announces more of the same one. */
function miss(known: BootNumbers, [from, to]: [number, number]): void {
  const { missing = [] } = known;
  const last = missing.at(-1);
  setMissing(known, last?.[1] === from - 1 ? missing.with(-1, [last[0], to]) : [...missing, [from, to]]);
}

function setMissing(known: BootNumbers, missing: [number, number][]): void {
  if (missing.length === 0) delete known.missing;
  else known.missing = missing.slice(-MISSING_MAX);
}
