/** Measures CPU time, which a busy machine changes much less than it changes the time on the clock. */
import { existsSync, readFileSync } from "node:fs";

const STAT = "/proc/self/stat";
/** Linux reports these times in hundredths of a second on every processor (USER_HZ). */
const TICKS_PER_SECOND = 100;

/** Only Linux tells a Node.js process how much CPU time its children have used. */
export const COUNTS_CHILDREN: boolean = existsSync(STAT);

/** Returns the CPU seconds of this process, and of all its descendants that have ended. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6 + (COUNTS_CHILDREN ? childrenTicks() / TICKS_PER_SECOND : 0);
}

/** Adds the fields cutime and cstime of proc_pid_stat(5). The name before them may contain spaces. */
function childrenTicks(): number {
  const stat = readFileSync(STAT, "latin1");
  const afterName = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return Number(afterName[13]) + Number(afterName[14]);
}
