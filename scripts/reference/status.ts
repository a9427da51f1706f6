/** docs/status.md: what works, its limits and its tests, from features.ts and platforms.ts. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { readTestFile, type TestFile } from "../testing/test-files.ts";
import type { Program } from "../testing/test-programs.ts";
import type { Feature } from "./feature.ts";
import { FEATURES } from "./features.ts";
import { page, prose, table } from "./markdown.ts";
import { PLATFORM_SECTIONS } from "./platforms.ts";
import { boardsOf } from "./test-boards.ts";

const ROOT = join(import.meta.dirname, "../..");

const INTRO = `This page says what Tardigrade can do, the known limits of each feature, and what it was tested against. Numeric limits are in the [reference](reference/limits.md).

**Nothing has run on a real board or with a real third-party device.** If you have a Pico, please [check it](guides/board-check.md). A *virtual board* runs an app's WebAssembly in Node.js, and an *emulator* runs its real machine code. The column *tested against* is derived from the row's tests. It names the boards and the system programs that they start. It leaves out our own models, packages from npm, and the boards inside a command or a simulated site. Further sections say how far each [board](#boards), [operating system](#operating-systems) and [deployment file](#deployment-files) was tried.

A test that is marked *hunt* runs only in [the hunt](../test/README.md#the-hunt) or [before a release](../test/README.md#the-tests-of-a-release), and not at each change. CI runs the other files, but leaves their long variants to the hunt.`;

/** These programs only build or carry what a test checks. */
const TOOLS: readonly Program[] = [
  "arm-gcc",
  "cmake",
  "gcc",
  "git",
  "namespaces",
  "openssl",
  "python",
  "riscv-gcc",
  "script",
  "socat",
];

export function statusPage(): string {
  const sections = Object.entries(FEATURES).map(([title, features]) => {
    const rows = table(features, [
      { title: "feature", of: ({ name }) => prose(name) },
      { title: "limits", of: ({ limits = "" }) => prose(limits) },
      { title: "tested against", of: counterpartsOf },
      { title: "tests", of: ({ tests }) => tests.map(testFileOf).map(linkOf).join(", ") },
    ]);
    return `## ${title}\n\n${rows}`;
  });
  return page("scripts/reference/status.ts", "Features, limits and tests", [
    INTRO,
    ...sections,
    ...PLATFORM_SECTIONS,
  ]);
}

/** Names the boards that a feature's tests start, and the programs that they declare. */
function counterpartsOf({ tests }: Feature): string {
  const programs = new Set(tests.flatMap((path) => testFileOf(path).needs));
  const peers = [...programs].filter((program) => !TOOLS.includes(program)).sort();
  const boards = new Set(tests.flatMap((path) => boardsOf(`test/${path}`)));
  return [...[...boards].sort(), ...peers].join(", ");
}

/** Throws for a file that does not exist, because the page would claim what nobody can look up. */
function testFileOf(path: string): TestFile {
  if (!existsSync(join(ROOT, "test", path)))
    throw new RangeError(`There is no test/${path}, which docs/status.md names.`);
  return readTestFile(`test/${path}`);
}

function linkOf({ path, tags }: TestFile): string {
  const name = path
    .replace(/\.test\.ts$|\.ts$/, "")
    .split("/")
    .at(-1);
  return `[${name}](../${path})${tags.includes("hunt") ? " (*hunt*)" : ""}`;
}
