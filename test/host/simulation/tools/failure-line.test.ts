// @module-tag slow
/** An app in TypeScript that stops on the emulated Pico is reported with its own line. */
import { expect, test } from "vitest";
import { ReportedFailure } from "../../../../boards/toolchain/debug/reported-failure.ts";
import { buildFirmware } from "../../../../host/exports/testing.ts";
import { appWriter } from "../../../support/boards/written-app.ts";
import { watchedCommand } from "../../../support/watched-command.ts";

const SLOW = { timeout: 120_000 };
/** The app can fail in several places, so the optimizer cannot move the trap to one of its lines. */
const APP = appWriter()(
  [
    'import { every } from "tardigrade/firmware";',
    "const levels = [1];",
    "export function setup() {",
    "  every(500, () => {",
    '    if (levels.push(levels.length) > 3) throw new RangeError("too many: " + levels.length);',
    "  });",
    "}",
  ],
  { language: "typescript" },
);

test("a test fails with the line and the message of an exception", SLOW, async () => {
  const { clock } = await (await buildFirmware(APP, { board: "pico" })).start();
  await expect(clock.advance("3s")).rejects.toThrow(/trapped at [\d.]+ s: app\.ts:5, too many: 4/);
});

test("`tardi run` shows the trap with that line and message", SLOW, async () => {
  await watchedCommand(["run", APP, "--board", "pico", "--emulated"]).says("APP_TRAP app.ts:5, too many: 4");
});

test("an app without a log still has its line, which a later trap does not get", () => {
  const reported = new ReportedFailure();
  reported.note("APP_OUT_OF_MEMORY", "app.ts:16 in timer: The heap is full.");
  expect([reported.take(), reported.take()]).toEqual([
    { place: "app.ts:16", message: "out of memory" },
    undefined,
  ]);
});
