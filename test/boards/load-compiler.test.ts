/** Loading a compiler changes flags of V8, which must not harm the WebAssembly that the process has already. */
import { expect, test } from "vitest";
import { run } from "../support/processes.ts";

/** It has two functions, and exports `f`, which calls the other. */
const MODULE = "0061736d010000000104016000000303020000070501016600010a090202000b040010000b";

test("a module that has run before can be instantiated again", async () => {
  const program = `
    const module = new WebAssembly.Module(Buffer.from("${MODULE}", "hex"));
    new WebAssembly.Instance(module).exports.f();
    const { loadCompiler } = await import("${new URL("../../boards/toolchain/assemblyscript/load-compiler.ts", import.meta.url)}");
    await loadCompiler(async () => undefined);
    new WebAssembly.Instance(module).exports.f();
    console.log("ran");`;
  const { stdout, stderr } = await run(process.execPath, ["--input-type=module", "--eval", program]);
  expect([stdout, stderr]).toEqual(["ran\n", ""]);
});
