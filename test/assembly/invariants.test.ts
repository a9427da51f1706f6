/** A checked build stops at a planted bug in a calm run, long before a judge could see a wrong result. */
// @module-tag slow
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { buildSystem } from "../../boards/toolchain/build.ts";
import { readCheckedBytes } from "../../host/core/checked-bytes.ts";
import { openCheckedCore } from "../../host/core/checked-core.ts";
import { readCoreBytes } from "../../host/core/core-bytes.ts";
import { CHECK_FLAGS } from "../../protocols/invariants.ts";
import { compileAssembly } from "../../scripts/build-wasm.ts";
import { boardRig, systemModule } from "../support/boards/board-rig.ts";
import { RaftWorld } from "../support/raft/world.ts";

const FLAGS = ["--noAssert", "--runtime", "stub", "--use", "abort=", ...CHECK_FLAGS];

function planted(path: string, right: string, wrong: string): ReadonlyMap<string, string> {
  const source = readFileSync(path, "utf8");
  expect(source).toContain(right);
  return new Map([[path, source.replace(right, wrong)]]);
}

test("a vote that is not saved fails the first election", async () => {
  const bug = planted(
    "assembly/consensus/raft/election.ts",
    "from, VOTE);\n    countUp(at + STATE_SEQUENCE);",
    "from, VOTE);",
  );
  const core = openCheckedCore(await compileAssembly(["assembly/index.ts"], FLAGS, bug));
  const world = new RaftWorld({ core, seed: 7, ids: [1, 2, 3] });
  expect(() => world.until(() => world.leader !== undefined)).toThrow("raftSavesTermAndVote");
});

test("an outbox that skips a number fails at its first message", async () => {
  const bug = planted("firmware/system/outbox.ts", "field(28) + 1", "field(28) + 2");
  const wasm = await compileAssembly(["firmware/system/index.ts"], [...FLAGS, "--exportStart", "start"], bug);
  const rig = await boardRig("test/fixtures/apps/counter/app.ts", { system: new WebAssembly.Module(wasm) });
  await expect(async () => {
    rig.board.powerOn();
    await rig.clock.advance(60_000);
  }).rejects.toThrow("outboxHasNoGap");
});

test("the tests' builds have the checks, and those of boards and gateways have none", async () => {
  const hasChecks = (module: WebAssembly.Module) =>
    WebAssembly.Module.imports(module).some((one) => one.module === "invariants");
  const compiled = (wasm: Uint8Array<ArrayBuffer>) => new WebAssembly.Module(wasm);
  expect([compiled(readCheckedBytes()), await systemModule()].map(hasChecks)).toEqual([true, true]);
  expect([readCoreBytes(), (await buildSystem()).wasm].map(compiled).map(hasChecks)).toEqual([false, false]);
});
