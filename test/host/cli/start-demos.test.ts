// @module-tag hunt
// @module-tag release
/** The long demos of `tardi start`. The hunt runs them at full size, and a coverage run with few boards. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { buildFirmware } from "../../../host/simulation/tools/firmware/firmware.ts";
import { withBug } from "../../../host/simulation/workloads/demo/rollout-runs.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { MAIN, ROOT, run } from "../../support/processes.ts";
import { WITH_SLOW } from "../../support/slow.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { timeoutFor } from "../../support/timeout.ts";

async function start(flags: string) {
  const line = `start --port ${await freePort()} --http-port ${await freePort(3)} ${flags}`;
  // A demo that outlives its test would starve the tests after it.
  const end = new AbortController();
  onTestFinished(() => end.abort());
  const ran = await run(process.execPath, [MAIN, ...line.split(" ")], { signal: end.signal });
  expect(ran.code, ran.stdout + ran.stderr).toBe(0);
  return ran;
}

const write = appWriter();

test("the faulty version of --rollout crashes only on the boards that are set to 0", async () => {
  const source = withBug(readFileSync(join(ROOT, "firmware/apps/greenhouse/app.ts"), "utf8"));
  const firmware = await buildFirmware(write([source], { language: "typescript" }));
  const { gateway, clock } = await firmware.start();
  await clock.advance("5s");
  const runDry = async () => {
    await gateway.setDesired({ pumpOnPercent: 0 });
    await clock.advance("5s");
  };
  await expect(runDry()).rejects.toMatchObject({ code: "APP_TRAP" });
});

describe.runIf(WITH_SLOW)("tardi start", { timeout: 900_000 }, () => {
  test("--rollout updates all boards, although the leader is killed in each wave", async () => {
    const { stdout } = await start(IS_HUNT ? "--rollout --json" : "--rollout --json --virtual 10 --pico 0");
    expect(JSON.parse(stdout)).toMatchObject({
      telemetry: { lost: 0, duplicated: 0 },
      rollout: { isRight: true, rollouts: [{ state: "done" }, { state: "reverted", wave: IS_HUNT ? 0 : 1 }] },
      gateway: { restarts: IS_HUNT ? 5 : expect.toSatisfy((count) => count >= 2) },
    });
  });

  // Each of the hunt's changes may wait for a killed node's devices to be taken over.
  test("--apply never changes only some of the boards", { timeout: timeoutFor(100, 90_000) }, async () => {
    const [runs, flags] = IS_HUNT
      ? [100, "--gateways 3 --virtual 200 --kill-gateway 20"]
      : [3, "--gateways 3 --own-brokers --virtual 3 --pico 0 --no-uno --no-weather"];
    const { apply } = JSON.parse((await start(`--apply ${runs} --json ${flags}`)).stdout);
    expect([apply.half, apply.committed + apply.aborted]).toEqual([0, runs]);
  });

  test("--sites needs nothing else installed", async () => {
    const { stdout, stderr } = await start("--sites 3 --for 20");
    expect(stdout).toMatch(/produced [1-9]\d* readings.*: 0 lost, 0 duplicated/);
    expect(stderr).not.toContain("outside");
  });
});
