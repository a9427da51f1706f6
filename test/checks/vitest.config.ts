/** `npm run check` runs these checks of the repository's text. They need no build, and start no program. */
import { defineConfig } from "vitest/config";
import { TIMEOUT_MS } from "../support/timeout.ts";

export default defineConfig({
  test: {
    root: import.meta.dirname,
    include: ["*.check.ts"],
    isolate: false,
    maxWorkers: 1,
    experimental: { viteModuleRunner: false, nodeLoader: false },
    testTimeout: TIMEOUT_MS,
    cache: false,
  },
});
