/**
 * Runs a site of real processes through a scenario of scenarios.ts, and compares what it kept with the
 * devices' ledger. It needs `ip`, `nft` and root or user namespaces.
 *
 *   node test/chaos/run.ts SCENARIO [--seed N] [--seconds N] [--cli FILE] [--from FILE] [--patience N]
 *
 *   --seconds   how long a single fault lasts
 *   --cli       the program to test, dist/cli.js by default
 *   --from      the program that the site begins with, for the scenario `upgrade`
 *   --patience  seconds that the nodes get to agree after the last fault
 *
 * Progress goes to standard error, and the verdict to standard output as JSON. The exit code is 0 for a clean
 * verdict. Otherwise the folder with the nodes' logs, exports and data is kept. A seed repeats the faults,
 * but not the timing of the processes.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { isolated } from "../support/namespaces.ts";
import { ROOT } from "../support/processes.ts";
import { isClean, judge, type Verdict } from "./ledger.ts";
import type { Scenario, ScenarioName } from "./scenarios.ts";
import type { Site } from "./site.ts";

/** The devices go on measuring for this long after the last fault. */
const AFTERWARDS_MS = 3000;
const START_MS = 120_000;
const LOOK_MS = 2000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    seconds: { type: "string" },
    cli: { type: "string", default: join(ROOT, "dist/cli.js") },
    from: { type: "string" },
    patience: { type: "string", default: "120" },
    /** Set by this program when it starts itself again inside its namespaces. */
    inside: { type: "string" },
  },
});

function note(text: string): void {
  process.stderr.write(`${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${text}\n`);
}

function startInNamespaces(): number {
  const root = mkdtempSync(join(tmpdir(), "tardi-chaos-"));
  const command = isolated([process.execPath, ...process.argv.slice(1), "--inside", root]);
  const { status, error } = spawnSync("unshare", command, { stdio: "inherit" });
  if (error !== undefined) throw error;
  if (status === 0) rmSync(root, { recursive: true });
  else process.stderr.write(`Logs, exports and data are in ${root}\n`);
  return status ?? 1;
}

async function untilAllAreServed(site: Site): Promise<void> {
  const endMs = performance.now() + START_MS;
  for (;;) {
    await sleep(LOOK_MS);
    const unserved = (await site.order("report")).filter(({ acknowledged }) => acknowledged.length === 0);
    if (unserved.length === 0) return;
    if (performance.now() > endMs)
      throw new Error(
        `Before any fault, nothing is acknowledged to ${unserved.map(({ id }) => id).join(", ")}.`,
      );
  }
}

/** Looks until two verdicts in a row are clean (a duplicate may come late), or until the time is over. */
async function finalVerdict(site: Site): Promise<Verdict> {
  const endMs = performance.now() + Number(values.patience) * 1000;
  let wasClean = false;
  for (;;) {
    await sleep(LOOK_MS);
    const evidence = await site.evidence();
    writeFileSync(join(site.root, "ledger.json"), JSON.stringify(evidence.devices));
    const verdict = judge(evidence);
    if (isClean(verdict) ? wasClean : performance.now() > endMs) return verdict;
    wasClean = isClean(verdict);
  }
}

async function play(root: string): Promise<number> {
  const [{ SCENARIOS }, { Site }, { seededRandom }] = await Promise.all([
    import("./scenarios.ts"),
    import("./site.ts"),
    import("../../host/simulation/machine/random.ts"),
  ]);
  const name = positionals[0] as ScenarioName;
  const scenario: Scenario | undefined = SCENARIOS[name];
  if (scenario === undefined) throw new Error(`Name a scenario: ${Object.keys(SCENARIOS).join(", ")}.`);
  const [seed, cli] = [Number(values.seed), resolve(values.cli)];
  const { boards, meters } = scenario;
  const site = await Site.open({
    root,
    cli: resolve(values.from ?? cli),
    isReleased: values.from !== undefined,
    boards,
    meters,
    seed,
  });
  const keepData = (): void => {
    const folders = site.nodes.map((node) => node.name);
    execFileSync("tar", ["-czf", "data.tar.gz", "--exclude=filler", "--warning=none", ...folders], {
      cwd: root,
    });
  };
  note(`${name}, seed ${seed}: three nodes, ${boards} boards, ${meters} meters`);
  await site.order("measure");
  await untilAllAreServed(site);
  const seconds = values.seconds === undefined ? undefined : Number(values.seconds);
  await scenario.play({ site, random: seededRandom(seed), cli, seconds, note });
  await sleep(AFTERWARDS_MS);
  await site.order("pause");
  note("the faults are over");
  const verdict = await finalVerdict(site);
  const crashes = site.nodes.reduce((sum, node) => sum + node.crashes, 0);
  note(isClean(verdict) ? "the site kept every promise" : "the site broke a promise");
  process.stdout.write(`${JSON.stringify({ scenario: name, seed, crashes, ...verdict }, null, 2)}\n`);
  if (isClean(verdict)) return 0;
  await Promise.all(site.nodes.map((node) => node.stop("SIGKILL")));
  keepData();
  return 1;
}

process.exit(values.inside === undefined ? startInNamespaces() : await play(values.inside));
