/**
 * Plants a bug at a time and shows what finds it: `npm run planted` in the lock-free structures, by the
 * exhaustive search of interleavings; `npm run planted -- raft` in Raft and what is around it, by simulated
 * clusters; `npm run planted -- transactions` in locks, event log and transactions. `--only TEXT`: bugs whose
 * name has it, more than once if need be; `--seeds N`: at most so many each.
 * `npm run planted -- models`: in actors, channels, transactional memory and tasks; `-- paxos`: in Paxos.
 * `npm run planted -- gossip`, `-- replication`: in those, by their worlds.
 * `npm run planted -- site`: in the way of a reading through a site, by simulated sites with linked brokers.
 * `npm run planted -- pbft`: in PBFT, by storms and worlds with hostile nodes.
 */
import { parseArgs } from "node:util";
import { PLANTED_DRIVER } from "../test/host/simulation/workloads/planted-driver.ts";
import { huntInWorlds } from "../test/host/simulation/workloads/planted-hunt.ts";
import { PLANTED_RAFT } from "../test/host/simulation/workloads/planted-raft.ts";
import { hunt, PLANTED } from "../test/interleavings/planted.ts";
import { huntPaxos, PLANTED_PAXOS } from "../test/support/paxos/planted.ts";
import { huntInPbft } from "../test/support/pbft/hunt.ts";
import { FAMILIES, type Family, hunt as huntInFamily } from "../test/support/worlds/planted.ts";
import { huntInGossip, PLANTED_GOSSIP } from "../test/support/worlds/planted-gossip.ts";
import { huntInReplication, PLANTED_REPLICATION } from "../test/support/worlds/planted-replication.ts";
import { huntInSites, PLANTED_SITE } from "../test/support/worlds/planted-site.ts";
import { buildWasm } from "./build-wasm.ts";
import { huntInModels } from "./testing/planted-models.ts";

const { values: options } = parseArgs({
  allowPositionals: true,
  options: {
    trace: { type: "boolean", default: false },
    only: { type: "string", multiple: true, default: [""] },
    seeds: { type: "string", default: process.argv.includes("paxos") ? "5000" : "1000" },
  },
});

if (process.argv.includes("models")) {
  await buildWasm();
  process.exit((await huntInModels(options.only)) ? 0 : 1);
}

if (process.argv.includes("pbft")) {
  await buildWasm();
  process.exit((await huntInPbft(options.only, Number(options.seeds))) ? 0 : 1);
}

if (process.argv.includes("raft")) {
  await buildWasm();
  const bugs = [...PLANTED_RAFT, ...PLANTED_DRIVER].filter(({ name }) =>
    options.only.some((text) => name.includes(text)),
  );
  let found = 0;
  for (const bug of bugs) {
    const { report, seeds, seconds } = await huntInWorlds(bug, { seedsMax: Number(options.seeds) });
    const how = report === undefined ? `not in ${seeds} seeds` : `seed ${report.seed}`;
    console.log(
      `${report === undefined ? "MISSED" : "caught"}  ${bug.name}: ${how}, ${seconds.toFixed(1)} s`,
    );
    if (report === undefined) continue;
    found += 1;
    console.log(`        ${report.violation?.what.split("\n")[0]}`);
  }
  console.log(`${found} of ${bugs.length} planted bugs caught`);
  process.exit(found === bugs.length ? 0 : 1);
}

let missed = 0;
if (process.argv.includes("paxos")) {
  for (const [family, bugs] of Object.entries(PLANTED_PAXOS))
    for (const bug of bugs.filter(({ name }) => options.only.some((text) => name.includes(text)))) {
      const how = await huntPaxos(bug, family === "fast-paxos", Number(options.seeds));
      if (how === undefined) missed += 1;
      console.log(`${how === undefined ? "MISSED" : "caught"}  ${family}: ${bug.name}\n        ${how ?? ""}`);
    }
  process.exit(missed === 0 ? 0 : 1);
}

if (process.argv.includes("site")) {
  for (const bug of PLANTED_SITE.filter(({ name }) => options.only.some((text) => name.includes(text)))) {
    const how = await huntInSites(bug, Number(options.seeds));
    if (how === undefined) missed += 1;
    console.log(`${how === undefined ? "MISSED" : "caught"}  ${bug.name}\n        ${how ?? ""}`);
  }
  process.exit(missed === 0 ? 0 : 1);
}

if (process.argv.includes("transactions")) {
  for (const [family, bugs] of Object.entries(FAMILIES))
    for (const bug of bugs.filter(({ name }) => options.only.some((text) => name.includes(text)))) {
      const how = await huntInFamily(family as Family, bug, Number(options.seeds));
      if (how === undefined) missed += 1;
      console.log(
        how === undefined
          ? `MISSED  ${family}: ${bug.name}`
          : `caught  ${family}: ${bug.name}\n        ${how}`,
      );
    }
  process.exit(missed === 0 ? 0 : 1);
}

for (const [family, bugs, huntFor] of [
  ["gossip", PLANTED_GOSSIP, huntInGossip],
  ["replication", PLANTED_REPLICATION, huntInReplication],
] as const) {
  if (!process.argv.includes(family)) continue;
  await buildWasm();
  for (const bug of bugs.filter(({ name }) => options.only.some((text) => name.includes(text)))) {
    const how = await huntFor(bug, Number(options.seeds));
    if (how === undefined) missed += 1;
    console.log(how === undefined ? `MISSED  ${bug.name}` : `caught  ${bug.name}\n        ${how}`);
  }
  process.exit(missed === 0 ? 0 : 1);
}

for (const bug of PLANTED) {
  const { case: name, states, violation } = await hunt(bug);
  if (violation === undefined) missed += 1;
  console.log(`${violation === undefined ? "MISSED" : "caught"}  ${bug.structure}: ${bug.name}`);
  if (violation === undefined) continue;
  console.log(`        ${name}, after ${states} states: ${violation.message.split("\n")[0]}`);
  if (options.trace) for (const line of violation.trace) console.log(`          ${line}`);
}
console.log(`${PLANTED.length - missed} of ${PLANTED.length} planted bugs caught`);
process.exitCode = missed === 0 ? 0 : 1;
