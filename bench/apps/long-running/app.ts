/** Sleeps, ticks and keeps data on command, so that the cost of each can be measured. */
import { after, exactNow, heapPeak, onCommand, sleep } from "tardigrade/firmware";

interface Link {
  next: Link | undefined;
}

let records: { at: number; value: number }[] = [];
let texts: string[] = [];
let chain: Link | undefined;
/** This lies below everything else, so that letting go of it makes the collector move all live data. */
let first: Uint8Array | undefined;
let garbage: Link | undefined;
let turns = 0;
let ticksLeft = 0;

async function sleepLoop(count: number) {
  for (turns = 0; turns < count; turns++) await sleep(100);
}

function tick() {
  ticksLeft = (ticksLeft - 1) | 0;
  if (ticksLeft > 0) after(1, tick);
}

function keep(kind: number, count: number) {
  [records, texts, chain] = [[], [], undefined];
  first = new Uint8Array(8);
  for (let n = 0; n < count; n++) {
    if (kind === 0) records.push({ at: exactNow(), value: n / 3 });
    else if (kind === 1) texts.push(`sensor ${n | 0}`);
    else chain = { next: chain };
  }
}

/** Returns the longest time that an allocation takes, in microseconds. */
function longestPause() {
  let longest = 0;
  first = undefined;
  for (let n = 0; n < 1100; n++) {
    const before = exactNow();
    garbage = { next: undefined };
    longest = Math.max(longest, exactNow() - before);
  }
  return garbage && !first ? longest : -1;
}

export function setup() {
  onCommand("sleep", (args) => {
    args.answer(turns);
    sleepLoop(args.number("count", 0));
  });
  onCommand("tick", (args) => {
    args.answer(ticksLeft);
    ticksLeft = args.number("count", 0) | 0;
    tick();
  });
  onCommand("keep", (args) => {
    keep(args.number("kind", 0), args.number("count", 0));
    args.answer(heapPeak());
  });
  onCommand("pause", (args) => args.answer(longestPause()));
}
