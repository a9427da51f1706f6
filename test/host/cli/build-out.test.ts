/** What `tardi build --out` is pointed at. */
import { expect, test } from "vitest";
import { buildCommand } from "../../../host/cli/boards/build-command.ts";

test("a file in the place of the folder is refused before anything is compiled", async () => {
  const built = buildCommand("app.ts", { board: "virtual", out: import.meta.filename });
  await expect(built).rejects.toThrow(/is a file, but --out needs a folder/);
});
