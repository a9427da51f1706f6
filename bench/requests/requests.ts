/** A request should cost what it asks for, whatever else the site has. Both sides are built gateways. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { DAY_MS } from "../../host/store/history/streams.ts";
import type * as ui from "../../scripts/build-ui.ts";
import { launchBrowser } from "../../test/support/page/browser.ts";
import { ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastRelease, lastReleaseCli } from "../support/last-release.ts";
import { type SuiteOptions, sameChecksum, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import type { Measurements } from "./cost.ts";
import { BOARDS_OF_CUSTOMER } from "./customer-site.ts";
import { measureSite } from "./customers.ts";
import { fillYear, measureYear } from "./year.ts";

/** The most that a claim may cost in either site. */
const GOALS: readonly (readonly [claim: RegExp, most: number])[] = [
  [/^an? (customer|admin)'s/, 2],
  [/^a reading/, 1.1],
  [/^the dashboard/, 0.4],
  [/^an export of 48 rows: CPU/, 1],
  [/^an export of 48 rows: peak/, 140],
  [/^a report of 30/, 1.5],
];

export function requestsSuite(usualBoards: number): (options: SuiteOptions) => Promise<BenchRow[]> {
  return async (options) => {
    const { scale, rounds, say } = options;
    // The last release is built without its dashboard.
    const root = lastRelease(say);
    const { buildUi }: typeof ui = await import(pathToFileURL(join(root, "scripts/build-ui.ts")).href);
    await buildUi(join(root, "dist/ui"));
    await using browser = await launchBrowser();
    const boards = scaled(usualBoards, scale, BOARDS_OF_CUSTOMER);
    const measure: Measure = (cli, folder) => measureSite({ cli, folder, boards, rounds, browser });
    return await compare(`${boards.toLocaleString("en")} boards`, measure, options);
  };
}

export async function yearSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const { folder, scale, say } = options;
  const endMs = Date.now() - (Date.now() % DAY_MS);
  const year = { folder: join(folder, "year"), devices: 10, days: scaled(365, scale, 7), endMs };
  await fillYear(lastRelease(say), year);
  return compare(`${year.days} days`, (cli, copy) => measureYear(cli, copy, year), options);
}

type Measure = (cli: string, folder: string) => Promise<Measurements>;

/** The sides run at the same time, so whatever else the machine does falls on both. */
async function compare(setting: string, measure: Measure, options: SuiteOptions): Promise<BenchRow[]> {
  const { cli = join(ROOT, "dist/cli.js"), folder, say } = options;
  say(`Measuring ${setting}.`);
  const within = join(folder, setting.replace(/\W/g, ""));
  const [ours, released] = await Promise.all([
    measure(cli, join(within, "ours")),
    measure(lastReleaseCli(say), join(within, "released")),
  ]);
  return rowsOf(setting, ours, released);
}

function rowsOf(setting: string, ours: Measurements, released: Measurements): BenchRow[] {
  return Object.entries(ours).map(([claim, { unit, value, checksum }]) => {
    const peer = released[claim] ?? { value: Number.NaN, checksum };
    const most = GOALS.find(([pattern]) => pattern.test(claim))?.[1];
    return benchRow({
      claim: `${claim} (${setting})`,
      unit,
      better: "less",
      ours: value,
      peer: { ...LAST_RELEASE, value: peer.value },
      ...(most !== undefined && { goal: Number((peer.value / most).toPrecision(3)) }),
      checksum: checksum === undefined ? "" : sameChecksum({ ours: checksum, released: peer.checksum ?? 0 }),
      note: most === undefined ? "" : `The goal is ${most} ${unit}.`,
    });
  });
}
