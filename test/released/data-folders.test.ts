// @module-tag debian
/** The data folders of version 0.2.0 open whole. data-folders.ts made them, and says what they hold. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runIsolated } from "../support/namespaces.ts";
import { MAIN, ROOT } from "../support/processes.ts";

test.each([
  { name: "gateway-0.2.0", nodes: 1 },
  { name: "site-0.2.0", nodes: 3 },
])(
  "$name keeps its readings, shadow and credentials, and forwards the rest once",
  async ({ name, nodes }) => {
    const program = join(import.meta.dirname, "data-folders.ts");
    const archive = join(ROOT, `test/fixtures/released/${name}.tar.gz`);
    const ran = await runIsolated([process.execPath, program, "check", MAIN, String(nodes), archive]);
    expect(ran.stdout, ran.stderr).toBe("480 stored, 320 forwarded\n");
  },
);
