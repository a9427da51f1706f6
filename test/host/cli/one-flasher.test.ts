/** Two `tardi flash` at one drive. */
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { onlyFlasherOf } from "../../../host/develop/flash/drive-lock.ts";

test("the second is refused until the first has ended, however it spells the drive", async () => {
  using drive = mkdtempDisposableSync(join(tmpdir(), "tardigrade-drive-"));
  for (const _turn of [1, 2]) {
    await using _first = await onlyFlasherOf(drive.path);
    await expect(onlyFlasherOf(`${drive.path}/.`)).rejects.toThrow("Another tardi flash");
  }
});
