/** The shortest story of saved-values.test.ts, which every run of the tests plays. */
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { systemModule } from "../../support/boards/board-rig.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { KEY } from "../../support/updates/releases.ts";
import { UpdatedBoard } from "../../support/updates/updated-board.ts";

const write = appWriter();
function build(declaration: string) {
  const source = `import { command, setting } from "tardigrade/app";
    export function setup() {
      const start = setting("start", ${declaration});
      command("get", {}, () => console.log(start.value));
      command("set", { to: { type: "string" } }, ({ to }) => start.set(Number(to)));
    }`;
  return buildApp({ path: write([source], { language: "typescript" }), board: "virtual", isDraft: true });
}
const first = await build('120, { min: 0, max: 300, unit: "cm" }');
const next = await build('1200, { min: 0, max: 2800, unit: "mm" }');
const options = { key: KEY, sequence: 5, boards: ["virtual"], settleMs: 600, trialMs: 20_000 };
const update = await prepareUpdate(await makeRelease(next, options), "virtual");
const image = {
  ...first.manifest,
  capabilities: first.capabilities,
  app: new WebAssembly.Module(first.watched),
};

test("a set point is converted, or the update is taken back", async () => {
  const board = new UpdatedBoard(image, await systemModule());
  await board.pass();
  await board.command("set", { to: "250" });
  await board.pass();
  const tooHigh = board.copy();
  await board.update(update);
  expect(await board.command("get")).toBe("2500");
  await board.command("set", { to: "2600" });
  await board.pass();
  await board.revert(5);
  expect(await board.command("get")).toBe("260");

  await tooHigh.pass();
  await tooHigh.command("set", { to: "290" });
  await tooHigh.pass();
  await tooHigh.update(update);
  await tooHigh.pass(options.trialMs);
  expect([tooHigh.status?.running, await tooHigh.command("get"), [...tooHigh.unfit]]).toEqual([
    0,
    "290",
    ["start"],
  ]);
});
