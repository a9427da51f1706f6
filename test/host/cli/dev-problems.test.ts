// @module-tag slow
/** The page of `tardi dev --web` gets the problems that the terminal shows, and drives inputs that have no part. */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import type { Action, DevState } from "../../../host/develop/web/types.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { ask } from "../../support/gateway/api-rig.ts";
import { watchedCommand } from "../../support/watched-command.ts";

const write = appWriter();

test("a typo in the wiring, a stopped app and a refused command reach the page", {
  timeout: 120_000,
}, async () => {
  const app = write(
    [
      'import { Analog, every, Input } from "tardigrade/firmware";',
      "const key = new Input(0);",
      "const level = new Analog(1);",
      "function check(): void { if (key.read() && level.read() > 60000) unreachable(); }",
      "export function setup(): void { every(20, check); }",
    ],
    { board: "esp32-c3" },
  );
  const wiring = join(dirname(app), "wiring.yaml");
  writeFileSync(wiring, "parts: { key: { type: buton, pin: 0 } }");
  const dev = watchedCommand(["dev", app, "--web"]);
  await dev.says("Running on");
  const port = Number(/127\.0\.0\.1:(\d+)/.exec(dev.said())?.[1]);
  const state = async (): Promise<DevState> => (await ask(port, "/state")).json;
  const act = async (body: Action) => (await ask(port, "/state", { method: "POST", body })).json;
  const soon = <T>(read: (now: DevState) => T) =>
    expect.poll(async () => read(await state()), { timeout: 60_000 });
  expect(await state()).toMatchObject({
    warnings: [expect.stringContaining("buton")],
    board: { inputs: [{ name: "GPIO0" }, { name: "ADC1", value: 50 }] },
  });

  await act({ kind: "drive", input: "GPIO0", value: 1 });
  await act({ kind: "drive", input: "ADC1", value: 99 });
  await soon(({ app }) => app).toMatchObject({
    stopped: expect.any(String),
    trap: expect.stringContaining("app.ts:4"),
  });
  expect((await act({ kind: "command", line: "stir" })).error.message).toContain("stir: APP_ISOLATED");
  await act({ kind: "drive", input: "ADC1", value: 10 });
  expect((await act({ kind: "command", line: "restart-app" })).result).toBe("restart-app: done");
  await soon(({ app }) => app?.stopped).toBeUndefined();

  writeFileSync(wiring, "parts: { key: { type: button, pin: 0 } }");
  await soon(({ warnings, board }) => [warnings, board?.inputs.length]).toEqual([[], 1]);
  expect(await dev.interrupt()).toBe(0);
});
