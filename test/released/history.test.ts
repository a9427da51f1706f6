/** The state database of each release is readable. data-folders.test.ts runs gateways on those folders. */

import { join } from "node:path";
import { extract } from "tar";
import { describe, expect, test } from "vitest";
import { scratchFolder } from "../support/command-line.ts";
import { MAIN, ROOT, run } from "../support/processes.ts";
import { releasedSince } from "./versions.ts";

describe.each(releasedSince("0.2.0"))("version %s", (version) => {
  const cwd = scratchFolder();

  // A gateway could rebuild an unreadable state from this log, but an older site's log has expired.
  test("the history is readable without the log", async () => {
    await extract({ file: join(ROOT, `test/fixtures/released/gateway-${version}.tar.gz`), cwd }, [
      "node-1/data/state",
    ]);
    const args = "export all.csv --data node-1/data --resolution raw --json".split(" ");
    const { code, stdout, stderr } = await run(process.execPath, [MAIN, ...args], { cwd });
    expect(code, stderr).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ series: 8, rows: 320 });
  });
});
