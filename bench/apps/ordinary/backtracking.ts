/** Counts the ways to share seven loads among three circuits, by recursion. */
import { samples, sizes } from "./input.ts";

function countWays(loads: number[], circuits: number[], index: number, limit: number): number {
  if (index === loads.length) return 1;
  let ways = 0;
  for (let at = 0; at < circuits.length; at++) {
    if (circuits[at] + loads[index] > limit) continue;
    circuits[at] += loads[index];
    ways += countWays(loads, circuits, index + 1, limit);
    circuits[at] -= loads[index];
  }
  return ways;
}

export function run(): number {
  const loads = samples.slice(0, sizes.loads);
  let total = 0;
  for (const load of loads) total += load;
  return countWays(loads, [0, 0, 0], 0, Math.floor(total / 2));
}
