// @module-tag slow
/** The process that prepares a plugin. The gateway kills it after its answer, unless the gateway has died. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { expect, test } from "vitest";
import { rawComponent, WORLD } from "../../support/gateway/plugins.ts";
import { ROOT } from "../../support/processes.ts";

test.each([
  ["a plugin", () => rawComponent({}), { ok: true }],
  ["a text", async () => Buffer.from("<html>"), { ok: false, code: "PLUGIN_INVALID" }],
])("given %s, it answers and ends by itself", async (_what, make, expected) => {
  const component = await make();
  const program = join(ROOT, "host/io/plugins/plugin-transpile-process.ts");
  const child = fork(program, { serialization: "advanced" });
  child.send({ component, world: WORLD });
  expect(await Promise.all([once(child, "message"), once(child, "exit")])).toMatchObject([
    { 0: expected },
    [0, null],
  ]);
});
