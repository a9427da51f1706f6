/** Every file from which a program, a library entry point or a WebAssembly module is built. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const { exports } = JSON.parse(readFileSync(join(import.meta.dirname, "../package.json"), "utf8")) as {
  readonly exports: Readonly<Record<string, { readonly default?: string }>>;
};

/** Returns the entry points that package.json expects in a folder, each with its source. */
function exportedFrom(folder: string): Readonly<Record<string, string>> {
  const names = Object.keys(exports).map((path) => path.slice("./".length));
  return Object.fromEntries(
    names
      .filter((name) => exports[`./${name}`]?.default === `./${folder}/${name}.js`)
      .map((name) => [name, `host/exports/${name}.ts`]),
  );
}

/** The entry points that need Node.js. */
export const LIBRARY = exportedFrom("dist");
/** The entry points that the package tardigrade-core has too. */
export const CORE_LIBRARY = exportedFrom("dist/tardigrade-core");

export const DASHBOARD = "host/ui/main.tsx";
export const DEV_PAGE = "host/ui/dev/board-page.tsx";
export const FLEET_DASHBOARD = "host/ui/sites/fleet-page.tsx";

/**
 * The modules in build/. A shared one runs on memory that several threads use, and `checked` is the core with
 * the checks of its invariants.
 */
export const WASM_MODULES = {
  core: { source: "assembly/index.ts", isShared: false },
  checked: { source: "assembly/index.ts", isShared: false },
  shared: { source: "assembly/shared.ts", isShared: true },
  models: { source: "assembly/lockfree/models.ts", isShared: true },
  replica: { source: "assembly/replica/index.ts", isShared: false },
  gossip: { source: "assembly/gossip/index.ts", isShared: false },
  paxos: { source: "assembly/consensus/paxos/index.ts", isShared: false },
  pbft: { source: "assembly/consensus/pbft/index.ts", isShared: false },
} as const;

/** What `tardi` is made of; threads and processes start from files of their own. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  cli: "host/cli/entry.ts",
  "uno-worker": "host/simulation/tools/live-boards/uno-worker.ts",
  "world-thread": "host/simulation/workloads/seeds/world-thread.ts",
  "actor-thread": "host/library/actors/actor-thread.ts",
  "task-thread": "host/concurrency/tasks/task-thread.ts",
  "compiler-thread": "host/develop/watch/compiler-thread.ts",
  "scenario-thread": "host/develop/watch/scenario-thread.ts",
  "image-tasks": "host/develop/release/image-tasks.ts",
  "export-tasks": "host/server/export/export-tasks.ts",
  "learning-tasks": "host/server/tasks/learning-tasks.ts",
  "release-tasks": "host/server/tasks/release-tasks.ts",
  "backup-process": "host/server/backup/backup-process.ts",
  "devices-process": "host/server/export/devices-process.ts",
  "scan-process": "host/server/repair/scan-process.ts",
  "state-check": "host/server/data/state-check.ts",
  "plugin-thread": "host/io/plugins/plugin-thread.ts",
  "plugin-transpile-process": "host/io/plugins/plugin-transpile-process.ts",
};
