/** Stands in for dist/cli.js in test programs that know nothing of other environments. */
import { givenEnvironment, startNode } from "./environment.ts";

const other = givenEnvironment();
// SIGKILL cannot be passed on, so the kernel sends it to the program when this process ends.
const node = ["setpriv", "--pdeathsig=KILL", ...other.node] as const;
const program = startNode({ ...other, node }, process.cwd(), [other.cli, ...process.argv.slice(2)]);
process.once("SIGTERM", () => program.stop("SIGINT"));
process.exitCode = (await program.exited) ?? 1;
if (process.exitCode === 0) process.stdout.write(program.stdout());
else process.stderr.write(program.output());
