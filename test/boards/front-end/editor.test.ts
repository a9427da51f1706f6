// @module-tag slow
/** The editor of a new project accepts what firmware supports, and marks the rest of the library. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { appFiles } from "../../../host/develop/project-template.ts";
import { EDITOR_LIBRARY, editorLibrary } from "../../../scripts/packaging/editor-library.ts";
import { ROOT } from "../../../scripts/run-steps.ts";
import { FIXTURES } from "../../support/typescript/compare.ts";
import { BUILT_IN_TOPICS, builtInsModule } from "../../support/typescript/random-built-ins.ts";

const UNSUPPORTED = [
  "new Proxy({}, {});",
  "Reflect.ownKeys({});",
  "new Intl.NumberFormat();",
  "new WeakRef({});",
  "new BigInt64Array(1);",
  'eval("1");',
  '"a".localeCompare("b");',
  '"a".normalize();',
  "(1).toLocaleString();",
  "new Date().toLocaleDateString();",
  "Object.seal({});",
  "Symbol.keyFor(Symbol());",
];

test("only the lines that use something unsupported have errors", { timeout: 120_000 }, () => {
  const home = mkdtempSync(join(tmpdir(), "tardigrade-editor-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  for (const path of ["package.json", "firmware/typescript"])
    cpSync(join(ROOT, path), join(home, "node_modules/tardigrade", path), { recursive: true });
  // These sources use every member of the library, which language.test.ts checks.
  cpSync(FIXTURES, home, { recursive: true });
  const files = {
    ...appFiles("trial", "pico"),
    ...Object.fromEntries(BUILT_IN_TOPICS.map((topic, at) => [`topic-${at}.ts`, builtInsModule(topic, 1)])),
    [`node_modules/tardigrade/${EDITOR_LIBRARY}`]: editorLibrary(),
    "unsupported.ts": UNSUPPORTED.join("\n"),
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    writeFileSync(join(home, name), text);
  }
  const tsc = join(ROOT, "node_modules/typescript-native/bin/tsc");
  const { stdout } = spawnSync(process.execPath, [tsc, "--checkers", "1"], { cwd: home, encoding: "utf8" });
  const places = stdout.match(/^\S.*?(?=,\d+\)|$)/gm);
  expect(places, stdout).toEqual(UNSUPPORTED.map((_, at) => `unsupported.ts(${at + 1}`));
});
