// @module-tag slow
// @needs gcc
/** The shared layer makes pins safe after a reset, and clears a stuck bus, on any port. */
import { beforeAll, expect, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { hostProgram } from "../../support/component/programs.ts";

const STUCK = -ERRORS.BUS_STUCK.number;
let program: string;
beforeAll(async () => {
  const { files } = await buildAppComponent("test/fixtures/apps/recovery/app.ts", "cmake");
  program = await hostProgram(files, ["recovery.c"], ["gcc", "-O0"]);
}, 240_000);

// The pins are a heater, a fan, a relay that is off when high, one of the program's own, SDA and SCL. An "i" is an input.
test.each([
  ["the app hangs until it is stopped", "--11ii"],
  ["the app hangs, and then the port cannot start", "---1--"],
])("only the program's own pin and a declared level stay driven when %s", async (story, pins) => {
  expect((await run(program, [story], ".")).stdout).toBe(pins);
});

test.each([
  ["a port that takes its pins back", "0 0 0 1101cc"],
  ["an older port", "0 0 0 1101ii"],
  ["a short circuit", `0 ${STUCK} ${STUCK} 1101ii`],
])("a part that holds SDA low is clocked free or reported, with %s", async (story, printed) => {
  expect((await run(program, [story], ".")).stdout).toBe(printed);
});
