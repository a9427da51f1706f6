// @module-tag hunt
// @module-tag release
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { scratchFolder } from "../support/command-line.ts";
import { outputOf } from "../support/environments/cache.ts";
import { ROOT } from "../support/processes.ts";

const folder = scratchFolder();

test("packed from Git and installed globally, it runs the demo", { timeout: 1_200_000 }, async () => {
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
});
