/**
 * The gaps that a site's gateways have stated for a device's power cuts. Runs are copied in any order, so a
 * hello may outlive the disk that had the gap or the messages before it, and its watermark proves neither.
 * The device tells of its loss until it is welcomed; whoever hears that states what no record here covers.
 */
import type { Gap } from "../ingest/record.ts";
import { type Place, type StoredNumbers, storedThrough } from "./stored-numbers.ts";

/** From this number of a boot to the end of `toBoot`. */
export type StatedLoss = readonly [boot: number, from: number, toBoot: number];

/** The oldest is forgotten, and at worst stated again. */
const LOSSES_MAX = 8;

interface Row {
  readonly numbers: StoredNumbers;
  losses?: readonly StatedLoss[];
}

export function noteLoss(row: Row, { boot, from, toBoot, reason }: Gap): void {
  if (reason !== "power-cut") return;
  const first = lastBootHeard(row.numbers);
  row.losses = [...(row.losses ?? []), [boot, from, toBoot] as const]
    .filter((loss) => loss[2] >= first)
    .sort((a, b) => a[0] - b[0])
    .slice(-LOSSES_MAX);
}

/** The last message up to which each is stored, or stated as lost. */
export function accountedThrough({ numbers, losses = [] }: Row): Place {
  const first = lastBootHeard(numbers);
  let reached = storedThrough(
    numbers.filter(({ boot }) => boot === first),
    { boot: first, seq: 0 },
  );
  for (const [boot, from, toBoot] of losses) {
    const follows = boot < reached.boot || (boot === reached.boot && from <= reached.seq + 1);
    if (follows && toBoot >= reached.boot) reached = { boot: toBoot + 1, seq: 0 };
  }
  return reached;
}

/** A message follows a welcome, which waits until two disks have all that is known of the boots before. */
function lastBootHeard(numbers: StoredNumbers): number {
  const heard = numbers.findLast(
    ({ to, missing = [] }) => missing.reduce((count, [first, last]) => count + last - first + 1, 0) < to,
  );
  return heard?.boot ?? 1;
}
