/** `npm run installation`: runs one of the example installations in simulated time, and judges it. */
import { Argument, InvalidArgumentError, program } from "commander";
import { INSTALLATIONS, runInstallation } from "../test/support/installations/run.ts";

const whole = (least: number, most: number) => (text: string) => {
  if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
  throw new InvalidArgumentError(`Give a whole number from ${least} to ${most}.`);
};

program
  .name("npm run installation --")
  .addArgument(new Argument("<name>", "the example").choices(Object.keys(INSTALLATIONS)))
  .option("--days <number>", "simulated days", whole(1, 1500), 7)
  .option("--seed <number>", "the same seed and days repeat a run", whole(0, 2 ** 32 - 1), 1)
  .option("--calm", "let nothing go wrong, and fail if anybody is notified")
  .option("--story", "print each event and each notification")
  .option("--exact", "send every heartbeat, which is much slower")
  .parse();

const [[name], { days, seed, calm, story, exact }] = [program.processedArgs, program.opts()];
const { failures, events, incidents, notifications, figures, summary } = await runInstallation({
  name,
  days,
  seed,
  isCalm: calm,
  isExact: exact,
  log: story && console.log,
});
const { user, system } = process.cpuUsage();
console.log(
  `Events: ${Object.entries(events)
    .map(([event, count]) => `${event} (${count})`)
    .join(", ")}.`,
);
console.log(summary);
for (const failure of failures) console.log(`Failure: ${failure}`);
console.log(
  `${name}, seed ${seed}, ${days} days: ${failures.length} failures. ${incidents} deadlines were met, and ${notifications} notifications and ` +
    `${figures} figures were checked, in ${Math.round((user + system) / 1e6)} CPU seconds.`,
);
process.exitCode = failures.length > 0 ? 1 : 0;
