/** Runs `npm run mutants`, which shows whether the tests notice small bugs. */
import { enableCompileCache } from "node:module";
import { requestOf, USAGE } from "./mutants/request.ts";
import { ECONOMY } from "./testing/run-vitest.ts";

const args = process.argv.slice(2);
try {
  if (args.includes("--help")) console.log(USAGE);
  else {
    const request = requestOf(args);
    if (process.platform === "win32") throw new Error("This command needs process groups. Run it in WSL.");
    // TypeScript's parser takes a second to load, so it waits for the cache and for valid arguments.
    enableCompileCache(ECONOMY.NODE_COMPILE_CACHE);
    const { runCampaign } = await import("./mutants/campaign.ts");
    if ((await runCampaign(request)) > 0) process.exitCode = 2;
  }
} catch (error) {
  console.error(`${Object(error).message}\nSee: npm run mutants -- --help`);
  // Other jobs may still be running. Their tests end with this process.
  process.exit(1);
}
