import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

const MODULE = new URL("../../../host/io/machine/tier-up.ts", import.meta.url);

test("this V8 knows the flags: it would complain of others at every start of a node", () => {
  const program = `
    import { cachedDataVersionTag as flags } from "node:v8";
    import { tierUpEarly } from ${JSON.stringify(MODULE)};
    const before = flags();
    tierUpEarly();
    console.log(flags() === before ? "as before" : "set");`;
  const { stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", program], {
    encoding: "utf8",
  });
  expect({ stdout, stderr }).toEqual({ stdout: "set\n", stderr: "" });
});
