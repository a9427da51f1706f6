// @module-tag slow
/** What the commands that build and simulate print for a person. Other tests read their JSON. */

import { expect, test } from "vitest";
import { withAdvice } from "../../../boards/toolchain/front-end/analyse/advice.ts";
import { playWorlds } from "../../../host/cli/simulate/world-play.ts";
import { trapPlacesOf } from "../../../host/develop/trap-places.ts";
import type { DeviceSummary } from "../../../host/model/service/devices.ts";
import { isWhole, type StartReport, summarize } from "../../../host/simulation/workloads/demo/report.ts";
import { dialogue, outputOf, scratchFolder } from "../../support/command-line.ts";
import { MAIN, run } from "../../support/processes.ts";

const APP = "test/fixtures/apps/arguments/app.ts";
const folder = scratchFolder();
const { prints, fails } = dialogue();

test("a build names its sizes, and where it was written", async () => {
  await prints(
    `build ${APP} --board pico --stats --out ${folder}/pico`,
    /capabilities: commands\nflash: base \d+, app \d+ bytes.*largest of app:.*written to/s,
  );
  await prints(`inspect ${APP}`, "pour");
});

test("wrong options are explained before a board is looked for", async () => {
  await fails(`flash ${APP} --enrol 1234`, "the 32 digits");
  await fails("wifi set pump --network a --gateway b --site farm", "apply only with --board esp32");
  await fails("wifi set pump --network a --gateway localhost", "the board itself");
  for (const verb of ["status", "forget"]) await fails(`wifi ${verb} --board esp32`, "with --port");
  await fails("cluster run --id 1 --node 1=nowhere", "must be ID=NODES/CLIENTS");
  await fails(`test ${folder}/none.yaml`, "none.yaml");
});

test("a simulation prints what it has counted", async () => {
  await prints(
    "world run --seed 1 --for 2s",
    /elections +[1-9].*operations +[1-9].*digest .*No guarantee was violated/s,
  );
  await prints(
    "world run --seed 1 --for 2s --gateways 3 --copies --own-brokers --boards 1 --meters 1",
    /messages stored +[1-9].*third-party devices +\d.*No guarantee was violated/s,
  );
});

test("a simulation that finds a violation says how to reproduce it", async () => {
  const users = [() => Promise.reject(new Error("the counter went back"))];
  const job = { kind: "cluster", options: { forMs: 1000, users } } as const;
  const world = { job, rows: () => [], doubts: () => [], again: () => "--nodes 3" };
  const options = { seed: 7, seeds: 3, jobs: 1, for: 1, faultEvery: { crash: 500 } };
  const play = (json: boolean) =>
    outputOf(async () => expect(await playWorlds({ ...options, json }, world)).toBe(1));
  expect(await play(false)).toMatch(
    /Seed 7, .*the counter went back.*tardi world run --seed 7 --for 1s --fault-every crash=500ms --nodes 3 --trace/s,
  );
  expect(JSON.parse(await play(true))).toMatchObject({
    seed: 7,
    violation: { what: "user 0: the counter went back" },
  });
});

test("the demo's summary hides no failure", async () => {
  const report = {
    telemetry: { produced: 9, stored: 8, droppedByDevice: 1, lost: 0, duplicated: 0, forwarded: 8 },
    firmata: { stored: 4, forwarded: 3 },
    commands: { sent: 2, acked: 1, failed: { TIMED_OUT: 1 } },
    gateway: { rssMb: 80, cpuPercent: 3, restarts: 0 },
  } as unknown as StartReport;
  expect(isWhole(report)).toBe(true);
  for (const [more, text] of [
    [
      { site: { gateways: 3, different: 2, example: "For a t" } },
      "2 points of the history differ between the 3 gateways. For a t",
    ],
    [{ apply: { committed: 1, aborted: 0, half: 5 } }, "5 reached only some"],
    [{ rollout: { isRight: false } }, "The rollouts went wrong"],
  ] as const) {
    const failed = { ...report, ...more } as StartReport;
    expect([isWhole(failed), await outputOf(() => summarize(failed))]).toEqual([
      false,
      expect.stringContaining(text),
    ]);
  }
});

test("what cannot work is explained: an old Node.js, its modules on a board, lines of a hosted board", async () => {
  const old = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "18.0.0" })';
  expect(await run(process.execPath, ["--import", old, MAIN, "--version"])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("does not run on Node 18.0.0"),
  });
  expect(withAdvice("Cannot find module 'node:fs' or its types. Install them.")).toMatch(
    /types. A board does not have Node's modules.$/,
  );
  await expect(trapPlacesOf(APP, { id: "pump", board: "posix" } as DeviceSummary)).rejects.toThrow(
    "do not include a code address",
  );
});
