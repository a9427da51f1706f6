/** Bugs in plugins and their limits. */
import type { Mutant } from "../table.ts";

const PLUGIN = "test/host/gateway/links/plugin.test.ts";
const PLUGIN_WORKER = "test/host/io/plugin-worker.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a plugin's memory has no maximum",
    file: "host/io/plugins/plugin-worker.ts",
    find: "await WebAssembly.compile(limited.bytes)",
    replace: "await WebAssembly.compile(Uint8Array.from(bytes))",
    test: PLUGIN_WORKER,
  },
  {
    name: "a larger maximum of a plugin's memory stays",
    file: "host/io/plugins/wasm-limits.ts",
    find: "Math.min(maximum ?? memoryPagesMax, memoryPagesMax)",
    replace: "maximum ?? memoryPagesMax",
    test: "test/host/io/wasm-limits.test.ts",
  },
  {
    name: "a plugin past its time is not ended",
    file: "host/io/plugins/plugin-worker.ts",
    find: "was stopped.`));\n      this.#end(thread);\n",
    replace: "was stopped.`));\n",
    test: PLUGIN_WORKER,
  },
  {
    name: "a plugin that trapped is not made anew",
    file: "host/io/plugins/plugin-thread.ts",
    find: 'if (failure.type === "failure" && failure.isOver) plugin = made(library);',
    replace: 'if (failure.type === "failure" && failure.isOver) say({ type: "ready" });',
    test: PLUGIN_WORKER,
  },
  {
    name: "a component with imports is taken for a plugin",
    file: "host/io/plugins/plugin-transpile-process.ts",
    find: "    if (imports.length > 0) {\n",
    replace: "    if (imports.length > 9) {\n",
    test: PLUGIN_WORKER,
  },
  {
    name: "a plugin's numbers are not looked at",
    file: "host/gateway/links/plain/plugin-output.ts",
    find: 'typeof value !== "number" || !Number.isFinite(value)',
    replace: 'typeof value !== "number"',
    test: PLUGIN,
  },
  {
    name: "a plugin publishes where only the gateway may",
    file: "host/gateway/links/plain/plugin-output.ts",
    find: "/^(?:tardi$|tardi\\/|\\$)/.test(topic)",
    replace: 'topic === ""',
    test: PLUGIN,
  },
  {
    name: "a plugin that fails again and again is started for each message",
    file: "host/gateway/links/plain/plugin-decoder.ts",
    find: '(FAILURES.has(codeOf(error)) ? "failure" : "success")',
    replace: '(codeOf(error) ? "success" : "success")',
    test: PLUGIN,
  },
  {
    name: "a plugin's queue has no bound",
    file: "host/gateway/links/plain/plugin-decoder.ts",
    find: "      queue: QUEUE_MAX - 1,",
    replace: "      queue: 100_000,",
    test: PLUGIN,
  },
  {
    name: "a plugin is never isolated",
    file: "host/gateway/links/plain/plugin-decoder.ts",
    find: "this.#isolatedUntilMs = this.#options.clock.monotonicMs() + ISOLATED_MS;",
    replace: "",
    test: PLUGIN,
  },
];
