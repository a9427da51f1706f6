/**
 * Finds the test files of each tier. A file declares its tags and the programs that it needs in its
 * first lines, so no list names single files.
 */
import { globSync, readFileSync } from "node:fs";
import { join, matchesGlob, resolve } from "node:path";
import { PROGRAMS, type Program } from "./test-programs.ts";

const ROOT = join(import.meta.dirname, "../..");

export const TAGS = {
  slow: "The file or case is dear, and no promise in test/promises.md depends on it, so `npm test` leaves it to `--all`.",
  long: "It is like `slow`, but takes more than about twenty seconds, so `--all` starts it first.",
  hunt: "It tries long variants or other systems, so `--all` leaves it out.",
  release: "A release runs its long form once, with fixed seeds and all variants. It may skip nothing there.",
  "main-job": "It runs the main job with real processes. `npm test` starts it first.",
  "own-process": "It mocks modules, changes global state or measures its own process.",
  checked: "The hunt also runs it in the compiler's checking build.",
} as const;

export type Tag = keyof typeof TAGS;

export interface TestFile {
  /** The path from the repository's root, with forward slashes. */
  readonly path: string;
  readonly tags: readonly Tag[];
  readonly needs: readonly Program[];
  /** A file that cannot run counts as this many skipped tests. A table of cases counts once. */
  readonly declaredTests: number;
}

/** `all` contains `standard`, and `hunt` has every file. A release runs `all`, and then `release`. */
const TIERS = {
  standard: ({ tags, needs }) =>
    needs.length === 0 && !tags.some((tag) => tag === "slow" || tag === "long" || tag === "hunt"),
  all: ({ tags }) => !tags.includes("hunt"),
  release: ({ tags }) => tags.includes("release"),
  hunt: () => true,
} as const satisfies Record<string, (file: TestFile) => boolean>;

export type Tier = keyof typeof TIERS;

/** Each part can run alone. A file belongs to the first part with a pattern that matches it. */
export const PARTS: Readonly<Record<string, readonly string[]>> = {
  repository: ["test/*", "test/{mutants,scripts}/**"],
  core: ["test/{assembly,protocols}/**", "test/host/{core,exports,insight,model}/**"],
  concurrency: ["test/interleavings/**", "test/host/{concurrency,library,transactions}/**"],
  store: ["test/host/{store,broker}/**"],
  cluster: ["test/host/cluster/**"],
  simulation: ["test/host/simulation/{machine,workloads}/**"],
  fleet: ["test/host/fleet/**", "test/*/{fleet,uplink,forwarder}*"],
  commands: ["test/host/cli/**"],
  soak: ["test/host/simulation/tools/soak.*"],
  fuzz: ["test/fuzz/**"],
  lives: ["test/peers/lives.*"],
  years: ["test/installations/**"],
  gateway: ["test/host/**"],
  dashboard: ["test/page/**"],
  typescript: ["test/boards/front-end/**", "test/firmware/app-api/**", "firmware/apps/**"],
  compiler: ["test/boards/{back-end,inspect}/**"],
  components: ["test/firmware/component/**"],
  updates: ["test/firmware/updates/**"],
  firmware: ["test/firmware/**"],
  boards: ["test/boards/**"],
  conformance: ["test/conform/**"],
  packages: ["test/packages/**", "test/peers/{pack,tutorials}.*"],
  benchmarks: ["test/bench/**", "test/peers/bench-*"],
  peers: ["test/peers/**"],
  chaos: ["test/chaos/**"],
  upgrades: ["test/released/**"],
  functions: ["test/environments/functions.*"],
  arm: ["test/environments/arm.*"],
  windows: ["test/environments/windows.*"],
  linux: ["test/environments/linux.*"],
};

export function testFiles(tier: Tier): readonly TestFile[] {
  return globSync(["test/**/*.test.ts", "firmware/apps/*/*.test.ts"], { cwd: ROOT })
    .map((path) => path.replaceAll("\\", "/"))
    .sort()
    .map(readTestFile)
    .filter(TIERS[tier]);
}

export function readTestFile(path: string): TestFile {
  const text = readFileSync(resolve(ROOT, path), "utf8");
  const declared = <Name extends string>(line: RegExp, kind: string, known: Record<Name, unknown>): Name[] =>
    [...text.matchAll(line)]
      .flatMap(([, names = ""]) => names.match(/[^\s,]+/g) ?? [])
      .map((name) => {
        if (Object.hasOwn(known, name)) return name as Name;
        const all = Object.keys(known).join(", ");
        throw new Error(`${path} has the unknown ${kind} "${name}". The ${kind}s are: ${all}.`);
      });
  return {
    path,
    // Each example app needs a build. Users get copies of these files, and their Vitest does not know our tags.
    tags: path.startsWith("firmware/apps/") ? ["slow"] : declared(/^\/\/ @module-tag (\S+)/gm, "tag", TAGS),
    needs: declared(/^\/\/ @needs (.+)/gm, "program", PROGRAMS),
    declaredTests: text.match(/^\s*test[.(]/gm)?.length ?? 1,
  };
}

export function partOf(path: string): string | undefined {
  return Object.entries(PARTS).find(([, globs]) => globs.some((glob) => matchesGlob(path, glob)))?.[0];
}
