// @module-tag hunt
// @module-tag release
// @needs arm-gcc lwip mbedtls qemu-arm qemu-riscv riscv-gcc socat
/** One `tardi update` for a virtual board, an emulated Pico, and two hosts under QEMU that speak MQTT. */

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { emulatedBoard, QEMU_BROKER } from "../../support/component/networked.ts";
import { ended, MAIN, ROOT, run } from "../../support/processes.ts";
import { until } from "../../support/until.ts";
import { BROKEN_APP, KEY, releaseOf } from "../../support/updates/releases.ts";

const GREENHOUSE = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";
const BOARDS = ["cortex-m3", "pico", "rv32imc", "virtual"];

test("one release updates four kinds of board, and a bad one is rolled back on all", {
  timeout: 600_000,
}, async () => {
  await using stack = new AsyncDisposableStack();
  const cwd = stack.adopt(mkdtempSync(join(tmpdir(), "tardigrade-mixed-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const [mqtt, http, uart] = [await freePort(), await freePort(), await freePort()];
  const url = ["--url", `mqtt://127.0.0.1:${mqtt}`];
  const tardi = (...args: string[]) => run(process.execPath, [MAIN, ...args], { cwd });
  const start = (...args: string[]) =>
    stack.adopt(
      spawn(process.execPath, [MAIN, ...args], { cwd, stdio: ["pipe", "ignore", "ignore"] }),
      (child) => {
        child.kill();
        return ended(child);
      },
    );
  writeFileSync(
    join(cwd, "tardigrade.yaml"),
    `mqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\nserial: [{ port: "tcp://127.0.0.1:${uart}", device: pico }]\n`,
  );
  for (const board of ["virtual", "pico"])
    expect(
      await tardi(
        "build",
        join(ROOT, GREENHOUSE),
        "--board",
        board,
        "--trust",
        KEY.publicKey,
        "--out",
        board,
      ),
    ).toMatchObject({ code: 0 });
  start("gateway", "run");
  await until("the gateway is up", () =>
    fetch(`http://127.0.0.1:${http}/api/devices`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  start(
    "boards",
    "run",
    "--image",
    "virtual",
    "--pico-image",
    "pico/flash.bin",
    "--pico-port",
    `${uart}`,
    ...url,
  );
  for (const device of ["cortex-m3", "rv32imc"] as const)
    stack.adopt(
      await emulatedBoard(device, { brokers: `mqtt://${QEMU_BROKER}:${mqtt}`, site: "home", device }, mqtt),
      (board) => board.close(),
    );

  type Device = {
    id: string;
    board: string;
    state: string;
    version: string;
    firmware?: { reverted?: { code: string } };
  };
  const devices = async () =>
    ((await (await fetch(`http://127.0.0.1:${http}/api/devices`)).json()) as { devices: Device[] }).devices;
  const expectAll = (wanted: string) =>
    expect
      .poll(
        async () =>
          (await devices())
            .map(
              ({ board, state, version, firmware }) =>
                `${board} ${state} ${version} ${firmware && (firmware.reverted?.code ?? "ok")}`,
            )
            .sort(),
        { timeout: 120_000, interval: 250 },
      )
      .toEqual(BOARDS.map((board) => `${board} online ${wanted}`));
  const update = async (sequence: number, app: string, ...more: string[]) => {
    // The emulated Pico can hold up the virtual board for a second, whose trial would then end before its trap.
    const settleMs = app === BROKEN_APP ? 60_000 : 1000;
    writeFileSync(join(cwd, "release.wasm"), await releaseOf(sequence, { settleMs, trialMs: 200_000 }, app));
    return tardi("update", "tag:all", "release.wasm", "--watch", "1s", ...more, ...url);
  };
  await expectAll("1.0.0 ok");
  await tardi("device", "tag", "all", ...(await devices()).map(({ id }) => id), ...url);

  expect(await update(1, GREENHOUSE)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("done."),
  });
  await expectAll("1.1.0 ok");
  // Three may fail, so that the rollout does not stop before each board has tried the release.
  expect(await update(2, BROKEN_APP, "--force", "--failures", "3", "--waves", "100")).toMatchObject({
    code: 1,
    stdout: expect.stringContaining("4 reverted"),
  });
  await expectAll("1.1.0 APP_TRAP");
});
