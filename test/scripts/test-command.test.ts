// @module-tag slow
/** The test command itself, in a small repository whose only program is missing. */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { scratchFolder } from "../support/command-line.ts";
import { ROOT } from "../support/processes.ts";

const root = scratchFolder();
const aptRan = join(root, "apt-ran");

function write(path: string, text: string) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text, { mode: 0o755 });
}

beforeAll(() => {
  const support = ["cpu-meter", "long-first", "run-summary", "tier", "timeout", "v8-flags"].map(
    (name) => `test/support/${name}.ts`,
  );
  for (const path of ["scripts", "package.json", "vitest.config.ts", ...support])
    cpSync(join(ROOT, path), join(root, path), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(root, "node_modules"));
  for (const name of ["global-setup", "property-seed", "same-process", "named-programs"])
    write(`test/support/${name}.ts`, "export default () => {};");
  for (const name of ["apt-get", "flock", "sudo"]) write(`bin/${name}`, `#!/bin/sh\necho "$@" > "${aptRan}"`);
  for (const path of ["scripts/testing/debian.ts", "scripts/testing/test-programs.ts"])
    write(path, readFileSync(join(root, path), "utf8").replaceAll('"/usr/', `"${root}/`));
  const head = 'import { expect, test } from "vitest";\n';
  write("test/page/loud.test.ts", `${head}test("loud", () => void process.stderr.write("noise"));`);
  write("test/page/proxy.test.ts", `// @needs nginx\n${head}test("a", () => {});\ntest("b", () => {});`);
  write("test/chaos/wrong.test.ts", `${head}test("sums", () => expect(1 + 1).toBe(3));`);
});

function npmTest(args: string[], env = {}) {
  const { status, stdout, stderr } = spawnSync(process.execPath, ["scripts/test.ts", ...args], {
    cwd: root,
    env: { PATH: join(root, "bin"), ...env },
    encoding: "utf8",
  });
  return { status, output: stderr + stdout, last: stdout.trimEnd().split("\n").at(-1) };
}

test("a missing package is skipped and counted, but CI installs it or fails", () => {
  const atHome = npmTest(["--all", "dashboard"]);
  expect(atHome).toMatchObject({ status: 0, last: "1 passed, 0 failed, 2 skipped" });
  expect(atHome.output).toContain("test/page/proxy.test.ts needs the Debian package nginx.");
  expect(atHome.output).not.toContain("noise");
  expect(existsSync(aptRan)).toBe(false);
  expect(npmTest(["--all", "dashboard"], { CI: "true" }).status).toBe(1);
  expect(readFileSync(aptRan, "utf8")).toMatch(/apt\.ts nginx\n$/);
});

test("a quiet run still shows why a test has failed", () => {
  const { output, ...result } = npmTest(["chaos"]);
  expect(result).toEqual({ status: 1, last: "0 passed, 1 failed, 0 skipped" });
  expect(output).toContain("FAILED test/chaos/wrong.test.ts > sums");
  expect(output).toContain("expected 2 to be 3");
});
