/** The package as npm builds it from a Git URL. The deep test uses the last commit, not the working tree. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { scratchFolder } from "../support/command-line.ts";
import { outputOf } from "../support/environments/cache.ts";
import { ROOT, run } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";

const folder = scratchFolder();

test("a global install of sources that npm cannot build names the remedy", async () => {
  const script = join(folder, "clone/scripts/prepare.mjs");
  cpSync(join(ROOT, "scripts/prepare.mjs"), script);
  expect(await run("env", ["npm_config_global=true", process.execPath, script])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("npm pack GIT-URL"),
  });
});

test.runIf(IS_HUNT)(
  "packed from Git and installed globally, it runs the demo",
  { timeout: 1_200_000 },
  async () => {
    const npm = (...args: string[]) => outputOf("npm", [...args, "--prefer-offline", "--no-audit"], folder);
    const tarball = (await npm("pack", `git+${pathToFileURL(ROOT)}`)).trim().split("\n").at(-1);
    await npm("install", "--global", "--prefix", folder, `./${tarball}`);
    const start = async (options: string) => {
      const [mqtt, http] = await freePorts(2);
      const args = `start ${options} --json --port ${mqtt} --http-port ${http}`;
      return JSON.parse(await outputOf(join(folder, "bin/tardi"), args.split(" "), folder));
    };
    const { boards, telemetry } = await start("--for 20");
    expect(boards).toEqual({ virtual: 10, weather: 1, pico: 1 });
    for (const counts of [telemetry, await start("--sites 3 --for 10")]) {
      expect(counts).toMatchObject({ stored: counts.produced, lost: 0, duplicated: 0 });
      expect(counts.produced).toBeGreaterThan(100);
    }
  },
);
