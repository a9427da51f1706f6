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
  write(
    "test/fuzz/mixed.test.ts",
    `${head}test("quick", () => {});\ntest("dear", { tags: "slow" }, () => {});`,
  );
  write("test/chaos/wrong.test.ts", `${head}test("sums", () => expect(1 + 1).toBe(3));`);
  write("bin/git", '#!/bin/sh\nif [ "$1" = rev-parse ]; then echo first; fi');
  const ofRelease = `${["hunt", "release"].map((tag) => `// ${"@module-tag"} ${tag}\n`).join("")}${head}`;
  write(
    "test/released/variants.test.ts",
    `${ofRelease}import * as tier from "../support/tier.ts";
    test.runIf(tier.IS_HUNT).each(tier.drawVariants([1, 2, 3]))("variant %i", () => {});`,
  );
  write(
    "test/released/moody.test.ts",
    `${ofRelease}test("moody", async ({ skip }) => {
      skip(process.env.MOOD === "skips");
      if (process.env.MOOD === "rejects") Promise.reject(new Error("unhandled"));
      await new Promise(setImmediate);
    });`,
  );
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

test("a slow case runs with --all, and when its file is named", () => {
  expect(npmTest(["fuzz"]).last).toBe("1 passed, 0 failed, 1 skipped");
  expect(npmTest(["--all", "fuzz"]).last).toBe("2 passed, 0 failed, 0 skipped");
  expect(npmTest(["test/fuzz/mixed.test.ts"]).last).toBe("2 passed, 0 failed, 0 skipped");
});

test("a quiet run still shows why a test has failed", () => {
  const errors = join(root, "errors.json");
  const { output, ...result } = npmTest(["chaos"], { TARDIGRADE_ERRORS: errors });
  expect(result).toEqual({ status: 1, last: "0 passed, 1 failed, 0 skipped" });
  expect(output).toContain("FAILED test/chaos/wrong.test.ts > sums");
  expect(output).toContain("expected 2 to be 3");
  expect(JSON.parse(readFileSync(errors, "utf8"))).toEqual([expect.stringContaining("expected 2 to be 3")]);
});

test("the release's tier runs all variants, and continues with the files that have not passed", () => {
  const release = (MOOD: string) => npmTest(["--release", "--continue"], { MOOD });
  const skipping = release("skips");
  expect(skipping).toMatchObject({ status: 1, last: "3 passed, 1 failed, 0 skipped" });
  expect(skipping.output).toContain("moody\n  A release may skip no test.");
  expect(release("rejects")).toMatchObject({ status: 1, last: "1 passed, 1 failed, 0 skipped" });
  expect(release("well")).toMatchObject({ status: 0, last: "1 passed, 0 failed, 0 skipped" });
  expect(release("well").output).toContain("2 of 2 files have passed with these sources already.");
  write("test/released/moody.test.ts", `${readFileSync(join(root, "test/released/moody.test.ts"))}\n`);
  expect(release("well").last).toBe("1 passed, 0 failed, 0 skipped");
});
