/**
 * Times features at their usual size and at ten times that. A row's peer is ten times the cost at the usual size, so a
 * ratio under 1 shows a cost that grows faster than the work.
 */
import { join } from "node:path";
import { BOARDS_OF_CUSTOMER, CustomerSite } from "../requests/customer-site.ts";
import { ROOT } from "../support/child.ts";
import { type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { timeAudit } from "./audit.ts";
import { timeInterlocks } from "./interlocks.ts";
import { timeLateStates } from "./late-states.ts";
import { ALERT_CONFIG, timeSharedAlert } from "./shared-alert.ts";
import { timeSleepers } from "./sleepers.ts";
import { timeGroups, timeMeasure } from "./test-api.ts";
import { ABILITIES, TimedSite } from "./timed-site.ts";
import { Timings } from "./timings.ts";

const TIMES = 10;
/** Ten times as many sleepers are still within the 256 devices that a request for a tag asks at once. */
const USUAL = { boards: 500, changes: 500, sleepers: 25, interlocks: 20, entries: 300, days: 3, groups: 1 };

type SizeOf = (what: keyof typeof USUAL, least?: number) => number;

export async function featuresSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const { folder, scale, say } = options;
  const sizeAt =
    (times: number): SizeOf =>
    (what, least) =>
      times * scaled(USUAL[what], scale, least);
  const [usual, large] = [new Timings(), new Timings()];
  await timeGateway(sizeAt(1), usual, options);
  await timeGateway(sizeAt(TIMES), large, options);
  say("Measuring the test API.");
  // The first run builds the apps, and warms Node.js up.
  await timeTests(sizeAt(1), new Timings(), folder);
  await timeTests(sizeAt(1), usual, folder);
  await timeTests(sizeAt(TIMES), large, folder);
  return Array.from(large.byClaim, ([claim, { cpuMs, size }]) => {
    const small = usual.byClaim.get(claim) ?? { cpuMs: Number.NaN, size: "" };
    return benchRow({
      claim: `${claim}: ${size}`,
      unit: "ms of CPU",
      better: "less",
      ours: cpuMs,
      peer: { name: `${TIMES} times ${small.size}`, version: "", value: TIMES * small.cpuMs },
      goal: 1,
      checksum: "",
      note: "",
    });
  });
}

async function timeGateway(sizeOf: SizeOf, timings: Timings, options: SuiteOptions): Promise<void> {
  const { cli = join(ROOT, "dist/cli.js"), folder, say } = options;
  const boards = sizeOf("boards", BOARDS_OF_CUSTOMER);
  say(`Measuring a site of ${boards} boards.`);
  await using site = await CustomerSite.start(cli, join(folder, `site-${boards}`), [ALERT_CONFIG]);
  await site.populate(boards, ABILITIES);
  const timed = new TimedSite(site, cli);
  await timed.logInCommands();
  await timeAudit(timed, sizeOf("entries"), timings);
  await timeSleepers(timed, sizeOf("sleepers"), timings);
  await timeLateStates(timed, sizeOf("changes", 10), timings);
  await timeInterlocks(timed, sizeOf("interlocks"), timings);
  await timeSharedAlert(timed, timings);
}

async function timeTests(sizeOf: SizeOf, timings: Timings, folder: string): Promise<void> {
  await timeMeasure(sizeOf("days"), timings);
  await timeGroups(sizeOf("groups"), folder, timings);
}
