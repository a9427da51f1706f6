// @module-tag hunt
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { systemSerial } from "../../../host/io/devices/serial.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import type { TargetBoard } from "../../support/boards/target.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";
import { FIXTURES, STRICT } from "../../support/component/programs.ts";
import { condaForge } from "../../support/programs.ts";
import { until } from "../../support/until.ts";

const APP = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";
/** The flash beyond the program stands in for the memory that board.c shares with a test. */
const SHARED_AT = 0x8_0000;
const SERIES = [
  [0x3803, 0x3903, 0x3a03, 0x3b03],
  [0x8008, 0x7007, 0x6006],
];
const READINGS = 40;

async function buildFirmware(folder: string): Promise<void> {
  const { files } = await buildAppComponent(APP, "cmake");
  await writeComponent(folder, files);
  const script = readFileSync(join(FIXTURES, "machine.ld"), "utf8")
    .replace("MEMORY_START + 1M, LENGTH = 1M", "0x20000000, LENGTH = 256K")
    .replace("MEMORY_START + 2M", `${SHARED_AT}`)
    .replaceAll("MEMORY_START", "0");
  writeFileSync(join(folder, "chip.ld"), script);
  const sources = [
    ...[...files.keys()].filter((path) => path.startsWith("src/") && path.endsWith(".c")),
    ...["board.c", "nrf52840.c"].map((name) => join(FIXTURES, name)),
  ];
  const cpu = ["-mcpu=cortex-m4", "-mfloat-abi=hard", "--specs=nano.specs", "-O2"];
  const link = ["-nostartfiles", "-Tchip.ld", "-Wl,-e,0", "-lm"];
  await run(
    "arm-none-eabi-gcc",
    [...cpu, ...STRICT, "-Iinclude", "-DOWN_CLOCK", '-DBOARD_NAME="nrf52840"', ...sources, ...link],
    folder,
  );
}

async function renodeBoard(folder: string): Promise<TargetBoard> {
  const installed = condaForge("renode", ["renode-cli=1.16"]);
  // The chip's description would download a file that only names its registers.
  const chip = readFileSync(join(installed, "share/renode-cli/platforms/cpus/nrf52840.repl"), "utf8")
    .replace(/^ +ApplySVD .*\n/m, "")
    .replace("easyDMA: true", "easyDMA: false");
  if (chip.includes("https:")) throw new Error("Renode's description of the chip has changed.");
  writeFileSync(join(folder, "chip.repl"), chip);
  const series = SERIES.flatMap((words, channel) =>
    [words.length, ...words].map(
      (word, at) => `sysbus WriteWord ${SHARED_AT + 0x5000 + 256 * channel + 2 * at} ${word}`,
    ),
  );
  const commands = [
    "mach create",
    `machine LoadPlatformDescription @${folder}/chip.repl`,
    `emulation CreateUartPtyTerminal "link" "${folder}/link" true`,
    "connector Connect sysbus.uart0 link",
    `sysbus LoadELF @${folder}/a.out`,
    "cpu VectorTableOffset 0",
    ...series,
    "start",
  ];
  writeFileSync(join(folder, "run.resc"), `${commands.join("\n")}\n`);
  const env = {
    ...process.env,
    CONDA_PREFIX: installed,
    DOTNET_ROOT: join(installed, "lib/dotnet"),
    XDG_CONFIG_HOME: folder,
  };
  const renode = spawn(
    join(installed, "bin/renode"),
    ["--console", "--disable-gui", "--plain", join(folder, "run.resc")],
    {
      env,
      stdio: ["pipe", "ignore", "inherit"],
    },
  );
  onTestFinished(() => void renode.kill("SIGKILL"));
  await until("Renode has made its serial port", () => existsSync(join(folder, "link")), {
    limitMs: 180_000,
  });
  const stream = await systemSerial().open(join(folder, "link"), { baudRate: 115_200 });
  onTestFinished(() => stream.close());
  const board: Partial<TargetBoard> = {
    write: (bytes) => void stream.write(bytes),
    nowMs: () => performance.now(),
    run: (_ms, holds = () => true) => until("the board has sent its readings", holds, { limitMs: 300_000 }),
  };
  stream.onData((bytes) => board.onBytes?.(bytes));
  return board as TargetBoard;
}

async function firstReadings(rig: StreamRig) {
  const readings = () =>
    rig.accepted.flatMap((one) =>
      one.kind === "telemetry" ? one.readings.map(({ metric, value }) => [metric, value]) : [],
    );
  await rig.until(600_000, () => readings().length >= READINGS);
  return readings().slice(0, READINGS);
}

test("on Renode's nRF52840 the greenhouse sends the readings that a virtual board sends", {
  timeout: 900_000,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-renode-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await buildFirmware(folder);
  const virtual = new StreamRig(await virtualTarget({ app: APP, series: SERIES }));
  await virtual.board.powerOn();
  const expected = await firstReadings(virtual);
  expect(expected).toHaveLength(READINGS);
  const rig = new StreamRig(await renodeBoard(folder));
  expect(await firstReadings(rig)).toEqual(expected);
  expect(rig.hello).toMatchObject({ board: "nrf52840", app: "greenhouse" });
});
