// @needs namespaces
/** The data folders of each release open whole. data-folders.ts made them, and says what they hold. */
import { join } from "node:path";
import { extract } from "tar";
import { describe, expect, test } from "vitest";
import { scratchFolder } from "../support/command-line.ts";
import { runIsolated } from "../support/namespaces.ts";
import { MAIN, ROOT, run } from "../support/processes.ts";
import { releasedSince } from "./versions.ts";

describe.each(releasedSince("0.2.0"))("version %s", (version) => {
  const archiveOf = (name: string): string => join(ROOT, `test/fixtures/released/${name}-${version}.tar.gz`);
  const cwd = scratchFolder();

  test.each([
    ["gateway", "1"],
    ["site", "3"],
  ])("a %s keeps its readings, shadow and credentials, and forwards the rest once", async (name, nodes) => {
    const program = join(import.meta.dirname, "data-folders.ts");
    const ran = await runIsolated([process.execPath, program, "check", MAIN, nodes, archiveOf(name)]);
    expect(ran.stdout, ran.stderr).toBe("480 stored, 320 forwarded\n");
  });

  // A gateway could rebuild an unreadable state from this log, but an older site's log has expired.
  test("the history is readable without the log", async () => {
    await extract({ file: archiveOf("gateway"), cwd }, ["node-1/data/state"]);
    const args = "export all.csv --data node-1/data --resolution raw --json".split(" ");
    const { code, stdout, stderr } = await run(process.execPath, [MAIN, ...args], { cwd });
    expect(code, stderr).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ series: 8, rows: 320 });
  });
});
