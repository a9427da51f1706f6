#!/usr/bin/env node
/** What `tardi` starts: looks at Node before it reads what an old one cannot. Loads nothing itself. */
import { nodeProblem } from "../io/machine/node-version.ts";
import { obeySignalsAsFirstProcess } from "../server/process/first-process.ts";
import { becomeSmall } from "../server/process/restart-in-place.ts";

const problem = nodeProblem(process.versions.node);
if (problem === "") {
  // A process that begins again loads nothing twice.
  const [command, action] = process.argv.slice(2);
  if (command === "export" || (command === "gateway" && action === "run")) becomeSmall();
  obeySignalsAsFirstProcess();
  import("./main.ts").then((main) => main.run());
} else {
  process.stderr.write(`tardigrade does not run on Node ${process.versions.node}. ${problem}\n`);
  process.exitCode = 1;
}
