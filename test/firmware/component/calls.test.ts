// @needs arm-gcc gcc
/** An exported component in a program for this machine: calls, drivers and compiler flags. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { type ComponentFiles, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import type { TargetBoard } from "../../support/boards/target.ts";
import { hostProgram } from "../../support/component/programs.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

type Compiler = readonly [string, ...string[]];

const RECKLESS = [
  "-Ofast",
  "-march=native",
  "-fsingle-precision-constant",
  "-funsigned-char",
  "-std=c99",
  "-ffp-contract=fast",
];
const COMPILERS: readonly Compiler[] = [
  ["gcc", ...RECKLESS],
  ...(IS_HUNT
    ? ([
        ["gcc", "-O0"],
        ["gcc", "-Os", "-fshort-enums", "-std=c2x"],
        ["gcc", "-O2", "-flto", "-ftrapv", "-Wpedantic"],
      ] as const)
    : []),
];

/** The numbers are those that JavaScript computes, with the 17 digits that the program prints. */
const digits = (value: number) => value.toPrecision(17).replace(/\.?0+$/, "");
const TRANSCRIPT = `register twice: -${ERRORS.ARGUMENT.number}
init: -${ERRORS.ARGUMENT.number} The port needs flash of at least two sectors and 8192 bytes.
init: -${ERRORS.JOURNAL_FAILED.number} The port's flash does not keep what is written.
init: 0 ok
init: -${ERRORS.PART_BUSY.number} The app is already started.
multiply-add: ${digits(0.1 * 10 - 1)}
add-subtract: ${digits(1e16 + 1 - 1e16)}
tenth: ${digits(3 / 10 + 0.1)}
is-nan: 1
plus-zero: inf
count: 1
count: 2
forever: status -${ERRORS.APP_TRAP.number}
count: 1
coun: status -${ERRORS.COMMAND_UNKNOWN.number}
a-name-of-more-than-24-bytes: status -${ERRORS.ARGUMENT.number}
print: 1 2 3.5
echo: 6.5
nest: -${ERRORS.PART_BUSY.number}
missing: nan
reverse: 321
driver: I2C on 0 and 1 at 100000 Hz writes 7
i2c: 456
i2c: -${ERRORS.PART_MISSING.number}
driver: SPI on 40 41 42 43 in mode 3 at 2000000 Hz
spi: 246
one-wire: -${ERRORS.NOT_SUPPORTED.number}
post 8: status -${ERRORS.POOL_FULL.number}
${[1, 2, 3, 4, 5, 6, 7].map((index) => `print: ${index} 0 0`).join("\n")}
print: 33 1 0
print: 33 0 0
driver: UART sends ping
done
`;

const FEW_POSTS = "-DTARDI_POSTS_MAX=8";

let files: ComponentFiles;
beforeAll(async () => {
  ({ files } = await buildAppComponent("test/fixtures/apps/component/app.ts", "cmake"));
});

async function started(program: string): Promise<{ readonly rig: StreamRig; readonly printed: string }> {
  const child = spawn(program);
  onTestFinished(() => void child.kill());
  let printed = "";
  let hasEnded = false;
  child.stderr.on("data", (text) => {
    printed += text;
  });
  child.on("close", () => {
    hasEnded = true;
  });
  child.stdin.on("error", () => {});
  const link: Partial<TargetBoard> = {
    patienceMs: 60_000,
    write: (bytes) => void child.stdin.write(bytes),
    nowMs: () => performance.now(),
    run: (_ms, holds = () => true) => until("the board reports its errors", holds),
  };
  const rig = new StreamRig(link as TargetBoard);
  await until("the program has made its calls", () => hasEnded || printed.endsWith("done\n"));
  // A gateway that answered during the calls could take the crash before the program skips a minute.
  child.stdout.on("data", (bytes: Buffer) => rig.board.onBytes(bytes));
  return { rig, printed };
}

test.for(COMPILERS.map((compiler) => [compiler.join(" "), compiler] as const))(
  "C and the app call each other, with the same results under %s",
  async ([, compiler]) => {
    const { rig, printed } = await started(await hostProgram(files, ["calls.c"], [...compiler, FEW_POSTS]));
    expect(printed).toBe(TRANSCRIPT);
    const errors = () =>
      rig.accepted.flatMap((one) => (one.kind === "error" ? [[one.code, one.component]] : []));
    await rig.until(0, () => errors().length >= 4);
    expect(errors()).toEqual([
      [ERRORS.APP_TRAP.number, "system"],
      [ERRORS.PROGRAM_MISMATCH.number, "no-such-function"],
      [ERRORS.COMMAND_UNKNOWN.number, "unheard-of"],
      // The program skips a minute before a gateway has taken the crash, so that also comes from the journal.
      [ERRORS.EARLIER_CRASH.number, "system"],
    ]);
    expect(rig.hello).toMatchObject({ board: "host", app: "component", reason: 0 });
  },
);

test("the gateway gets the port's signal", async () => {
  const { rig } = await started(await hostProgram(files, ["calls.c"], ["gcc", ...RECKLESS, FEW_POSTS]));
  const report = () => rig.received.find((one) => one.kind === "resources");
  await rig.until(0, () => report() !== undefined);
  expect(report()?.signalMinusDbm).toBe(67);
});

test("the app does not start in a program whose start-up code flushes small numbers to zero", async () => {
  const { printed } = await started(
    await hostProgram(files, ["calls.c"], ["gcc", ...RECKLESS, FEW_POSTS], ["-ffast-math"]),
  );
  expect(printed).toContain("Floating point flushes to zero. Link without -Ofast or -ffast-math.");
});

test("a Cortex-M7 gets no fused multiply-add, which gcc makes by default", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-fused-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await writeComponent(folder, files);
  const flags = ["-mcpu=cortex-m7", "-mfloat-abi=hard", "-O2", "-S", "-o", "-"];
  const { stdout } = await run("arm-none-eabi-gcc", [...flags, "src/tardi-app.c"], folder);
  expect(stdout).toMatch(/\bvmul\.f64|\bvmla\.f64/);
  expect(stdout).not.toMatch(/\bvfn?m[as]\./);
});
