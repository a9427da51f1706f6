// @module-tag slow
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { ROOT } from "../../support/processes.ts";

test("Ctrl-C does not interrupt the commands that replace a node, so that `tardi start` can still report", async () => {
  // The script gets a process group of its own, as a command in a terminal does.
  const child = spawn(process.execPath, [join(ROOT, "test/support/interrupted-replacement.ts")], {
    detached: true,
  });
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  expect(output, errors).toBe("replaced despite Ctrl-C\n");
  expect(child.exitCode).toBe(0);
});
