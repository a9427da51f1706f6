// @needs namespaces
/** The data folders of each release open whole. data-folders.ts made them, and says what they hold. */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { runIsolated } from "../support/namespaces.ts";
import { MAIN, ROOT } from "../support/processes.ts";
import { releasedSince } from "./versions.ts";

describe.each(releasedSince("0.2.0"))("version %s", (version) => {
  const archiveOf = (name: string): string => join(ROOT, `test/fixtures/released/${name}-${version}.tar.gz`);

  test.each([
    ["gateway", "1"],
    ["site", "3"],
  ])("a %s keeps its readings, shadow and credentials, and forwards the rest once", async (name, nodes) => {
    const program = join(import.meta.dirname, "data-folders.ts");
    const ran = await runIsolated([process.execPath, program, "check", MAIN, nodes, archiveOf(name)]);
    expect(ran.stdout, ran.stderr).toBe("480 stored, 320 forwarded\n");
  });
});
