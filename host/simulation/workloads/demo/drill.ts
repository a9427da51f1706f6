/** `tardi start --drill` injects faults into a simulated site, and then simulates a week without any. */
import { writeFileSync } from "node:fs";
import { duration } from "../../../model/wording/amounts.ts";
import { green, print, printJson, progress, red, table } from "../../../terminal/output.ts";
import { seededRandom } from "../../machine/random.ts";
import { World } from "../../tools/site/world.ts";
import { drawnFaults, lull } from "../drill/drawn-faults.ts";
import { Drill, type DrillRow } from "../drill/drill.ts";
import { FAULTS } from "../drill/faults.ts";

const DAY_MS = 86_400_000;
/** The time in which the gateways learn the rhythms of devices and sensors, before the first fault. */
const SETTLE_MS = 40 * 60_000;

export interface DrillCommandOptions {
  /** The seconds without faults. The default is a week. */
  readonly for?: number;
  /** Draws the faults. */
  readonly seed?: number;
  readonly report?: string;
  readonly json?: boolean;
}

export async function drillCommand(options: DrillCommandOptions): Promise<number> {
  await using world = new World({ seed: options.seed ?? 1, heartbeats: "sparse" });
  const line = options.json ? undefined : progress("Drill: three nodes and seven devices, in simulated time");
  const drill = new Drill(world);
  await drill.site.open();
  const falseAlerts = [...(await drill.rest(SETTLE_MS))];
  const faults: DrillRow[] = [];
  const random = options.seed === undefined ? undefined : seededRandom(options.seed);
  for (const fault of random === undefined ? FAULTS : drawnFaults(random)) {
    line?.update(fault.name);
    if (random !== undefined) await lull(drill.site, random);
    faults.push(await drill.inject(fault));
  }
  line?.done();
  if (!options.json) printFaults(faults);
  const quietMs = options.for === undefined ? 7 * DAY_MS : options.for * 1000;
  const week = options.json
    ? undefined
    : progress(`Simulating ${duration(quietMs)} without faults, which takes about half a minute per day`);
  for (let doneMs = 0; doneMs < quietMs; doneMs += DAY_MS) {
    week?.update(`day ${doneMs / DAY_MS + 1}`);
    falseAlerts.push(...(await drill.rest(Math.min(DAY_MS, quietMs - doneMs))));
  }
  week?.done();
  const report = { faults, quietMs, falseAlerts, heartbeats: "sparse" };
  const right = faults.filter(({ problems }) => problems.length === 0).length;
  if (options.report !== undefined)
    writeFileSync(options.report, `${JSON.stringify(report, undefined, 2)}\n`);
  if (options.json) printJson(report);
  else {
    for (const { message } of falseAlerts) print(red(`false alert: ${message}`));
    const within = (rank: number): number =>
      faults.filter(({ causeRank }) => causeRank > 0 && causeRank <= rank).length;
    print("Heartbeats were sparse: the nodes sent them at full speed only around each fault and repair.");
    print(`The true cause was ranked first for ${within(1)}, and among the first three for ${within(3)}.`);
    print(
      `${right} of ${faults.length} faults raised exactly the expected alert; ${duration(quietMs)} ` +
        `without faults raised ${falseAlerts.length}.`,
    );
  }
  return right === faults.length && falseAlerts.length === 0 ? 0 : 1;
}

function printFaults(faults: readonly DrillRow[]): void {
  const rows = faults.map(
    ({ name, problems, afterSeconds, withinMinutes, endedSeconds, causeRank, alert }) => [
      name,
      problems.length === 0 ? green("ok") : red("wrong"),
      duration(afterSeconds * 1000),
      `${withinMinutes} min`,
      duration(endedSeconds * 1000),
      causeRank || "–",
      alert?.summary ?? "–",
    ],
  );
  print(table(["fault", "", "sent after", "at most", "ended after", "cause ranks", "alert"], rows));
  for (const { name, problems } of faults) for (const problem of problems) print(red(`${name}: ${problem}`));
}
