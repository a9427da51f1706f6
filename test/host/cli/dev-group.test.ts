// @module-tag hunt
// @module-tag release
/** `tardi dev --web` with the example pump-group, through its terminal and the requests of its page. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Action, DevState } from "../../../host/develop/web/types.ts";
import { ask } from "../../support/gateway/api-rig.ts";
import { ROOT } from "../../support/processes.ts";
import { watchedCommand } from "../../support/watched-command.ts";

test("dev runs all boards of a group, moves the duty after a cut, and follows each save", {
  timeout: 300_000,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), "pumps-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(ROOT, "firmware/apps/pump-group"), folder, { recursive: true });
  const edit = (name: string, from: string | RegExp, to: string): void =>
    writeFileSync(join(folder, name), readFileSync(join(folder, name), "utf8").replace(from, to));
  const dev = watchedCommand(["dev", "--web"], folder);
  await dev.says('Running on the 3 boards of the group "pumps"');
  const port = Number(/127\.0\.0\.1:(\d+)/.exec(dev.said())?.[1]);
  const state = async (): Promise<DevState> => (await ask(port, "/state")).json;
  const act = (body: Action) => ask(port, "/state", { method: "POST", body });
  const members = async () =>
    (await state()).group?.members.map(
      ({ role, board }) => `${role} ${board.parts.find(({ name }) => name === "pump")?.lines}`,
    );
  const shows = (...expected: string[]) =>
    expect.poll(members, { timeout: 60_000, interval: 500 }).toEqual(expected);

  await shows("duty on", "standby off", "voter off");
  expect(dev.said()).toMatch(/^board 2 +role +standby$/m);
  await act({ kind: "wire", board: 1, isOn: false });
  await shows("no-majority off", "duty on", "voter off");
  await act({ kind: "wire", board: 1, isOn: true });
  await shows("standby off", "duty on", "voter off");

  dev.type("4 swap");
  dev.type("3 swap");
  await dev.says("board 3  swap: false");
  expect(dev.said()).toContain("There is no board 4.");
  expect(dev.said()).not.toMatch(/board [12] {2}swap/);
  dev.type("stir");
  for (const number of [1, 2, 3]) await dev.says(`board ${number}  stir: COMMAND_UNKNOWN`);

  const { group } = (await act({ kind: "power", board: 3, isOn: false })).json as DevState;
  expect(group?.members.map(({ board }) => board.isPowered)).toEqual([true, true, false]);
  expect(group?.members[0]?.app?.settings.map(({ name }) => name)).toEqual(["pump", "enabled", "drySeconds"]);
  await expect.poll(dev.said, { timeout: 60_000 }).toMatch(/^board 2 .* group-board-missing 3$/m);
  expect((await act({ kind: "power", board: 4, isOn: false })).json.error.message).toBe(
    "There is no board 4.",
  );

  edit("app.ts", "size: 3, number: jumperNumber(2, 3)", "size: 5, number: jumperNumber(2, 3, 6)");
  await dev.says("2 jumpers give the numbers 1 to 4, not 5.");
  edit("wiring.yaml", "second: 3", "second: 3, third: 6");
  await dev.says("Running on the 5 boards");
  edit("wiring.yaml", /^ +line: .*\n/m, "");
  await dev.says('Only one board of the group "pumps" runs. To run them all, add `line:');
  await dev.says("Running on a virtual board");
  expect(await state()).not.toHaveProperty("group");
  // A group of an earlier save would keep the process alive.
  expect(await dev.interrupt()).toBe(0);
});
