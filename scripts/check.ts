/**
 * `npm run check` checks the repository's text: format, lint rules, layers, types, generated files and the
 * manual. A step that fails does not stop the others, so that one run shows every problem.
 */
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { ROOT, runSteps, type Step } from "./run-steps.ts";

/** Each checker works out the shared types anew, and the steps run side by side already. */
const TSC = ["node_modules/typescript-native/bin/tsc", "--checkers", availableParallelism() > 4 ? "4" : "1"];

export const CHECKS: readonly Step[] = [
  {
    name: "format and lint (Biome)",
    args: ["node_modules/@biomejs/biome/bin/biome", "check", "--error-on-warnings"],
    // Otherwise Biome creates an empty folder in the user's home.
    env: { XDG_CACHE_HOME: join(ROOT, "build") },
  },
  { name: "types of TypeScript", args: [...TSC, "-p", "tsconfig.json"] },
  { name: "types of the page", args: [...TSC, "-p", "host/ui/tsconfig.json"] },
  { name: "types of assembly/", args: [...TSC, "-p", "assembly/tsconfig.json"] },
  { name: "types of firmware/", args: [...TSC, "-p", "firmware/tsconfig.json"] },
  {
    name: "types of the example apps and their library",
    args: [...TSC, "-p", "firmware/apps/tsconfig.json"],
  },
  {
    name: "types of example plugins",
    args: [...TSC, "-p", "docs/examples/plugins/tsconfig.json"],
  },
  { name: "generated files", args: ["scripts/generate.ts", "--check"] },
  {
    name: "layers, rules of the repository, and the manual's text",
    args: [
      "node_modules/vitest/vitest.mjs",
      "run",
      "--config=test/checks/vitest.config.ts",
      "--reporter=minimal",
    ],
    // Otherwise Vitest saves a token in the user's home.
    env: { XDG_DATA_HOME: join(ROOT, "build") },
  },
];

export function check(): Promise<boolean> {
  return runSteps(CHECKS);
}

if (import.meta.main && !(await check())) process.exitCode = 1;
