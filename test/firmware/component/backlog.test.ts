// @module-tag hunt
// @module-tag release
// @needs gcc
/** A component uses the flash that its port gives for data, although the app asks for nothing. */
import { expect, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { hostProgram } from "../../support/component/programs.ts";

const APP = appWriter()([
  `import { every, metric } from "tardigrade/firmware";
  const level = metric("level", "1");
  export function setup(): void { every(5000, () => { level.record(1); }); }`,
]);

test("an outage goes into the backlog if the port has flash for data", { timeout: 240_000 }, async () => {
  const { files } = await buildAppComponent(APP, "cmake");
  const program = await hostProgram(files, ["backlog.c"], ["gcc", "-O0"]);
  expect((await run(program, [], ".")).stdout).toMatch(/^0 [1-9]\d+$/);
  expect((await run(program, ["without flash"], ".")).stdout).toBe("0 0");
  // A flash that cannot be read must not keep the board from its gateway for ever.
  expect((await run(program, ["unreadable"], ".")).stdout).toBe("6 restarts, 0 0");
  expect((await run(program, ["unreadable guest"], ".")).stdout).toBe("0 0");
});
