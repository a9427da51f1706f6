/** `tardi init --example` starts a project from each example installation. */
import { globSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { EXAMPLE_NAMES } from "../../host/develop/example-names.ts";
import { scratchFolder, tardi } from "../support/command-line.ts";
import { ROOT } from "../support/processes.ts";

const root = scratchFolder();
const EXAMPLES = join(ROOT, "docs/examples");

test("every example with a simulation is offered", () => {
  expect(globSync("*/simulation.mts", { cwd: EXAMPLES }).map(dirname).sort()).toEqual(EXAMPLE_NAMES);
});

test.each([
  ["brewery", "node simulation.test.mts"],
  ["cold-chain", "tardi test"],
  ["energy", "tardi test"],
  ["irrigation", "tardi test && node simulation.test.mts"],
])("a project from %s has all its files, and a script for its tests", async (name, script) => {
  const read = (file: string) => readFileSync(join(root, name, file));
  expect(await tardi(`init ${join(root, name)} --example ${name}`)).toContain("npx tardi simulate");
  for (const file of globSync("**/*.*", { cwd: join(EXAMPLES, name), exclude: ["README.md"] }))
    expect(read(file).equals(readFileSync(join(EXAMPLES, name, file))), file).toBe(true);
  expect(String(read("README.md"))).toContain("](node_modules/tardigrade/docs/guides/");
  const { scripts, devDependencies } = JSON.parse(String(read("package.json")));
  expect(scripts.test).toBe(script);
  expect(Object.keys(devDependencies)).toEqual(
    name === "cold-chain" ? ["mqtt", "tardigrade"] : ["tardigrade"],
  );
});

test("a project from pump-group has the app, and tests that need only Node.js", async () => {
  const read = (file: string) => readFileSync(join(root, "pumps", file), "utf8");
  expect(await tardi(`init ${join(root, "pumps")} --example pump-group`)).toContain("npx tardi flash");
  expect(read("app.ts")).toBe(readFileSync(join(ROOT, "firmware/apps/pump-group/app.ts"), "utf8"));
  expect(read("test/app.test.mts")).toMatch(/from "node:test";.*new URL\("\.\.\/app\.ts"/s);
  expect(JSON.parse(read("package.json")).scripts).toEqual({ test: 'node --test "test/*.test.mts"' });
});

test("a folder with a site's settings is refused, and stays as it is", async () => {
  const folder = join(root, "taken");
  mkdirSync(folder);
  writeFileSync(join(folder, "tardigrade.yaml"), "site: mine\n");
  expect(await tardi(`init ${folder} --example energy`)).toContain("already contains tardigrade.yaml");
  expect(readdirSync(folder)).toEqual(["tardigrade.yaml"]);
});
