import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../support/folder-with.ts";

const MODULE = new URL("../../../host/server/machine/end-within.ts", import.meta.url);

test.skipIf(process.platform === "win32")("a server ends with its code although a read never returns", () => {
  const silent = join(folderWith({}), "pipe");
  execFileSync("mkfifo", [silent]);
  const program = `
    import { readFile } from "node:fs";
    import { endWithin } from "${MODULE}";
    readFile(process.argv[1], () => {});
    process.on("exit", () => console.log("last words"));
    endWithin(50, 3);`;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ["--input-type=module", "-e", program, silent],
    {
      encoding: "utf8",
      timeout: 20_000,
      killSignal: "SIGKILL",
    },
  );
  expect({ status, stdout, stderr }).toEqual({ status: 3, stdout: "last words\n", stderr: "" });
});
