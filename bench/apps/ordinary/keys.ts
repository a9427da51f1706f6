/** Counts 512 events under 100 names, in an object. */
import { samples, sizes } from "./input.ts";

const names: string[] = [];
for (let at = 0; at < sizes.names; at++) names.push(`sensor-${at}`);

export function run(): number {
  const { events, names: nameCount } = sizes;
  const counts: Record<string, number> = {};
  for (let at = 0; at < events; at++) {
    const name = names[(samples[at % samples.length] + at) % nameCount];
    counts[name] = (counts[name] ?? 0) + 1;
  }
  let squares = 0;
  for (const count of Object.values(counts)) squares += count * count;
  return squares;
}
