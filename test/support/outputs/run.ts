/**
 * `node test/support/outputs/run.ts FIRST [LAST] [--stories] [--minutes N]` judges a range of seeds, and prints a
 * line for each failure and each false alert. For a single seed, or with --stories, it also prints their stories.
 */
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { GROUNDS, type Verdict } from "./judge.ts";

enableCompileCache(join(import.meta.dirname, "../../../build/compile-cache"));
const { describeFailure, FALSE_SHARE_MAX, measureShare, playSeed } = await import("./seed.ts");

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { stories: { type: "boolean" }, minutes: { type: "string", default: "Infinity" } },
});
const first = Number(positionals[0]);
const last = Number(positionals[1] ?? first);
if (!(first <= last)) throw new Error("Give a seed, or the first and the last seed of a range.");
const isTold = values.stories ?? first === last;
const verdicts: Verdict[] = [];
const counts = { notices: 0, falseNotices: 0, commands: 0, needlessCommands: 0 };
const failed = new Set<number>();
for (let seed = first; seed <= last; seed += 1) {
  try {
    const played = await playSeed(seed, { isTold, minutes: Number(values.minutes) });
    verdicts.push(...played.verdicts);
    for (const key of ["notices", "commands", "needlessCommands"] as const) counts[key] += played[key];
    counts.falseNotices += played.falseNotices.length;
    if (played.failures.length > 0) failed.add(seed);
    for (const failure of [...played.failures, ...played.falseNotices]) {
      console.log([...(isTold ? played.tell(failure) : []), describeFailure(seed, failure)].join("\n"));
    }
  } catch (error) {
    failed.add(seed);
    console.log(`seed ${seed} stopped:`, isTold ? error : String(error).split("\n")[0]);
  }
}
const count = last - first + 1;
const { user, system } = process.cpuUsage();
console.log(
  `${failed.size} of ${count} seeds failed. A seed took ${((user + system) / 1e6 / count).toFixed(1)} CPU s.`,
);
console.log(
  GROUNDS.map((ground) => `${ground} ${(100 * measureShare(verdicts, ground)).toFixed(1)} %`).join(", "),
);
console.log(
  `${counts.falseNotices} of ${counts.notices} notifications were false. ` +
    `${counts.needlessCommands} of ${counts.commands} commands to other vendors' relays changed nothing.`,
);
const isCrying = count > 1 && counts.falseNotices >= FALSE_SHARE_MAX * Math.max(counts.notices, 1);
process.exitCode = failed.size > 0 || isCrying ? 1 : 0;
