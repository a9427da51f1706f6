/** Decides which globals need memory, and which of them get the places that are cheapest to reach. */
import { flatten, type Module } from "../decode.ts";

/** Returns the indexes of the globals that the code reads. Those that it names most often come first. */
export function globalsByUse({ functions }: Module): number[] {
  const counts = new Map<number, number>();
  const read = new Set<number>();
  for (const node of functions.flatMap(({ body }) => flatten(body))) {
    if (node.op !== "global.get" && node.op !== "global.set") continue;
    counts.set(node.index, (counts.get(node.index) ?? 0) + 1);
    if (node.op === "global.get") read.add(node.index);
  }
  return [...read].sort((a, b) => (counts.get(b) as number) - (counts.get(a) as number) || a - b);
}
