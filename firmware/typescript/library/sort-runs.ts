/**
 * The order in which Node sorts an array, which is TimSort. It cuts the array into *runs* that are sorted already, lengthens short ones
 * by binary insertion, and merges neighbours. Where one run keeps winning a merge, it searches instead of stepping.
 * Each constant and each choice here decides which pairs are compared, so none is free.
 */
import { presentElement } from "./primitives";

type IsLess = (one: number, other: number) => boolean;

/** A shorter array is sorted by insertion alone. */
const RUNS_LENGTH_MIN = 8;
/** A shorter array becomes one run. */
const MERGE_LENGTH_MIN = 64;
/** After so many wins in a row, a merge begins to search. */
const WINS = 7;
/** The lengths of the waiting runs grow like Fibonacci's numbers from 32, so no array can have this many. */
const BOUNDS_MAX = 16;

/** Returns the positions from 0 to `length - 1`, in the order of their elements. */
export function sortedPositions(length: i16, isLess: IsLess): Uint16Array {
  const list = new Uint16Array(length);
  for (let at: i16 = 0; at < length; at++) setPosition(list, at, at);
  const sorter = new Sorter(list, new Uint16Array(length), isLess);
  let runLength: i16 = length;
  let roundUp: i16 = 0;
  for (; runLength >= MERGE_LENGTH_MIN; runLength >>= 1) roundUp |= runLength & 1;
  runLength += roundUp;
  // The runs that wait for a merge lie between these bounds.
  const bounds = new Uint16Array(BOUNDS_MAX);
  const sizeOf = (run: i16): i16 => positionAt(bounds, run + 1) - positionAt(bounds, run);
  let count: i16 = 0;
  for (let end: i16 = 0; end < length || count > 1;) {
    // A run must be longer than the next, and than the next two together. This finds one that is not.
    let run: i16 = count - 2;
    const isUneven =
      (run > 0 && sizeOf(run - 1) <= sizeOf(run) + sizeOf(run + 1)) ||
      (run > 1 && sizeOf(run - 2) <= sizeOf(run - 1) + sizeOf(run));
    if (run >= 0 && (isUneven || end === length || sizeOf(run) <= sizeOf(run + 1))) {
      if (run > 0 && sizeOf(run - 1) < sizeOf(run + 1)) run--;
      sorter.merge(positionAt(bounds, run), positionAt(bounds, run + 1), positionAt(bounds, run + 2));
      for (run++; run < count; run++) setPosition(bounds, run, positionAt(bounds, run + 1));
      count--;
    } else {
      end = sorter.makeRun(end, Math.min(end + runLength, length));
      setPosition(bounds, ++count, end);
    }
  }
  return list;
}

class Sorter {
  private winsNeeded: i16 = WINS;

  constructor(
    private readonly list: Uint16Array,
    /** A merge reads from this copy of its two runs. */
    private readonly spare: Uint16Array,
    private readonly isLess: IsLess,
  ) {}

  /** Sorts from `from` to at least `wanted`, and returns where that run ends. */
  makeRun(from: i16, wanted: i16): i16 {
    const { list, isLess } = this;
    let to: i16 = from + 1;
    if (list.length >= RUNS_LENGTH_MIN) {
      let isFalling = false;
      for (; to < list.length; to++) {
        const falls = isLess(positionAt(list, to), positionAt(list, to - 1));
        if (to === from + 1) isFalling = falls;
        else if (falls !== isFalling) break;
      }
      for (let low: i16 = from, high: i16 = to - 1; isFalling && low < high; low++, high--) {
        const first = positionAt(list, low);
        setPosition(list, low, positionAt(list, high));
        setPosition(list, high, first);
      }
    }
    for (; to < wanted; to++) {
      const key = positionAt(list, to);
      const place = this.bisect(list, key, true, from, to);
      for (let at: i16 = to; at > place; at--) setPosition(list, at, positionAt(list, at - 1));
      setPosition(list, place, key);
    }
    return to;
  }

  merge(start: i16, middle: i16, end: i16): void {
    const { list, spare, isLess } = this;
    for (let at: i16 = start; at < end; at++) setPosition(spare, at, positionAt(list, at));
    // The elements before `from` and after `to` are in their places already.
    const from: i16 = start + this.count(positionAt(spare, middle), true, start, middle - start, 1);
    if (from === middle) return;
    const to: i16 = end - this.count(positionAt(spare, middle - 1), false, end - 1, end - middle, -1);
    if (to === middle) return;
    // The merge begins at the end of the shorter run. That run's last element is the last of all.
    const isUp = middle - from <= to - middle;
    const step: i16 = isUp ? 1 : -1;
    let at: i16 = isUp ? from : to - 1;
    let left: i16 = isUp ? from : middle - 1;
    let right: i16 = isUp ? middle : to - 1;
    let leftCount: i16 = middle - from - (isUp ? 1 : 0);
    let rightCount: i16 = to - middle - (isUp ? 0 : 1);
    let leftWins: i16 = 0;
    let rightWins: i16 = 0;
    let needed: i16 = this.winsNeeded;
    // The first element needs no comparison. Phase 0 compares single elements, and 1 to 5 are one round of searching.
    for (let phase: i16 = -1; ;) {
      const isOver = phase >= 0 && (leftCount <= 0 || rightCount <= 0);
      let isLeft = phase < 0 ? !isUp : phase === 1 || phase === 4;
      let taken: i16 = 1;
      if (isOver) {
        isLeft = isUp ? rightCount === 0 : leftCount > 0;
        if (at === (isUp ? to : from - 1)) return;
      } else if (phase === 0) {
        isLeft = isLess(positionAt(spare, right), positionAt(spare, left)) !== isUp;
        leftWins = isLeft ? leftWins + 1 : 0;
        rightWins = isLeft ? 0 : rightWins + 1;
        if (leftWins >= needed || rightWins >= needed) {
          needed++;
          phase = 1;
        }
      } else if (phase < 0) phase = 0;
      else if (phase === 5) {
        phase = 1;
        taken = 0;
        if (leftWins < WINS && rightWins < WINS) {
          this.winsNeeded = ++needed;
          phase = leftWins = rightWins = 0;
        }
      } else {
        if (phase === 1) {
          this.winsNeeded = needed = Math.max(needed - 1, 1);
          taken = leftWins = this.count(
            positionAt(spare, right),
            true,
            left,
            leftCount + (isUp ? 1 : 0),
            step,
          );
        } else if (phase === 3)
          taken = rightWins = this.count(
            positionAt(spare, left),
            false,
            right,
            rightCount + (isUp ? 0 : 1),
            step,
          );
        phase++;
      }
      for (; taken > 0; taken--, at += step) {
        setPosition(list, at, positionAt(spare, isLeft ? left : right));
        if (isLeft) {
          left += step;
          leftCount--;
        } else {
          right += step;
          rightCount--;
        }
      }
    }
  }

  /** Of `length` elements from `first` on in the direction `step`, returns how many a merge takes before `key`. */
  private count(key: i16, isLater: boolean, first: i16, length: i16, step: i16): i16 {
    const { spare } = this;
    let known: i16 = 0;
    let probe: i16 = 0;
    while (
      probe < length &&
      this.precedes(positionAt(spare, first + step * probe), key, isLater) === step > 0
    ) {
      known = probe + 1;
      probe = 2 * probe + 1;
    }
    probe = Math.min(probe, length);
    return step > 0
      ? this.bisect(spare, key, isLater, first + known, first + probe) - first
      : first + 1 - this.bisect(spare, key, isLater, first + 1 - probe, first + 1 - known);
  }

  /** Returns the place of `key` in a sorted part. */
  private bisect(part: Uint16Array, key: i16, isLater: boolean, from: i16, to: i16): i16 {
    let low: i16 = from;
    for (let high: i16 = to; low < high;) {
      const middle: i16 = (low + high) >> 1;
      if (this.precedes(positionAt(part, middle), key, isLater)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** An equal element precedes a key that came later in the array. */
  private precedes(element: i16, key: i16, isLater: boolean): boolean {
    const { isLess } = this;
    return isLess(isLater ? key : element, isLater ? element : key) !== isLater;
  }
}

/** These two keep the checks of an index out of their many callers. An array has fewer than 2¹³ elements. */
function positionAt(positions: Uint16Array, at: i16): i16 {
  return presentElement(positions as never as number[], at);
}
function setPosition(positions: Uint16Array, at: i16, position: i16): void {
  positions[at] = position;
}
