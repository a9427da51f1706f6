// @module-tag release
// @needs arm-gcc cmake gcc qemu-riscv riscv-gcc
/** The library that `tardi build core` exports, inside C programs for this machine and for QEMU's two. */
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { breakerRows } from "../../../bench/firmware/component.ts";
import { buildCoreComponent } from "../../../boards/toolchain/component/core-component.ts";
import type { ComponentFiles } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { qemuBoard } from "../../support/boards/qemu-board.ts";
import { hostProgram, MACHINES, type Machine, machineImage } from "../../support/component/programs.ts";
import { byTier, IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

const CHECKS = ["core-policies.c", "core-raft.c", "core-shared.c"];
const SANITIZE = ["-fsanitize=address,undefined", "-fno-sanitize-recover=all"];

let files: ComponentFiles;
let onHost: (seeds: number) => Promise<string>;
beforeAll(async () => {
  files = await buildCoreComponent("cmake");
  const program = await hostProgram(
    files,
    [...CHECKS, "core-threads.c"],
    ["gcc", "-O0", ...SANITIZE],
    SANITIZE,
  );
  const runs = new Map<number, ReturnType<typeof run>>();
  onHost = async (seeds) => {
    if (!runs.has(seeds))
      runs.set(seeds, run("env", ["ASAN_OPTIONS=detect_leaks=0", program, `${seeds}`], "."));
    return (await runs.get(seeds))?.stdout ?? "";
  };
});

test("gives the known answers, keeps Raft's history, and passes a million items between threads", async () => {
  expect(await onHost(byTier({ short: 3, hunt: 60 }))).toMatch(
    /^raft \d+\nring 1000000\nqueue 1000000\nshared 20000\n$/,
  );
});

test.runIf(IS_HUNT).for<Machine>(["cortex-m3", "rv32imc"])(
  "decides the same on %s, and its lock-free structures lose and tear nothing under interrupts",
  async (name) => {
    const image = await machineImage(name, files, [...CHECKS, "core-interrupts.c"]);
    const parts = [{ offset: 0, bytes: Uint8Array.from(image) }];
    const board = qemuBoard({ name, command: MACHINES[name].command, parts, pinsAt: 0 });
    onTestFinished(() => board.close());
    let printed = "";
    board.onBytes = (bytes) => {
      printed += new TextDecoder().decode(bytes);
    };
    await board.powerOn();
    await until("the program has finished", () => /(wrong \d+|failed .*)\n/.test(printed), {
      limitMs: 120_000,
    });
    const [raft] = (await onHost(3)).split("\n");
    expect(printed).toBe(`${raft}\nring 50000\nqueue 50000\nshared 4000\nwrong 0\n`);
  },
);

test("a breaker takes at most 2 KB of flash", async () => {
  const breakers = await breakerRows(files);
  expect(breakers).toHaveLength(3);
  for (const { ours } of breakers) {
    expect(ours).toBeGreaterThan(500);
    expect(ours).toBeLessThanOrEqual(2048);
  }
});
