// @module-tag slow
// @module-tag release
/**
 * `tardi boards check` passes a sound emulated Pico, and names the cause of each planted defect first.
 * The hunt tries all defects. This command rewrites the figures that reports show beside a board's:
 *
 *     TARDIGRADE_REWRITE=1 TARDIGRADE_TIER=hunt npm test -- test/firmware/native/board-check.test.ts
 */
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { NorFlash } from "../../../boards/simulators/pico/flash.ts";
import { markdown } from "../../../host/develop/board-check/check-report.ts";
import type { BoardReport } from "../../../host/develop/board-check/check-sequence.ts";
import { runChecks } from "../../../host/develop/board-check/run-checks.ts";
import { systemSerial } from "../../../host/io/devices/serial.ts";
import { type BenchOptions, BenchPico } from "../../support/boards/bench-pico.ts";
import { dialogue } from "../../support/command-line.ts";
import { PtyPair } from "../../support/pty-pair.ts";
import { WITH_SLOW } from "../../support/slow.ts";
import { IS_HUNT } from "../../support/tier.ts";

const ROOT = join(import.meta.dirname, "../../..");
const FIGURES = join(ROOT, "host/develop/board-check/emulated-pico.json");
const VERSIONS = { tardigrade: "0.0.0", node: "24.0.0", system: "linux x64" };

interface Form {
  readonly isQuick?: boolean;
  readonly onAsk?: (bench: BenchPico) => void;
}

async function checked(options: BenchOptions = {}, form: Form = {}): Promise<BoardReport> {
  const bench = await BenchPico.open(options);
  return bench.during(
    runChecks({
      stream: bench.stream,
      clock: bench.clock,
      firstId: 1,
      isQuick: form.isQuick ?? true,
      withPowerCycle: form.onAsk !== undefined,
      ask: () => form.onAsk?.(bench),
      onStart: () => undefined,
      onResult: () => undefined,
    }),
  );
}

type Figures = Readonly<Record<string, Readonly<Record<string, number>>>>;
const figuresOf = ({ results }: BoardReport): Figures =>
  Object.fromEntries(
    results
      .filter(({ figures }) => figures.length > 0)
      .map(({ id, figures }) => [
        id,
        Object.fromEntries(figures.map(({ name, value }) => [name, Number(value.toPrecision(3))])),
      ]),
  );

/** A millisecond of the line is some hundred ppm of a short run, and no news. */
function expectNear(now: Figures, known: Figures): void {
  for (const [id, figures] of Object.entries(now)) {
    if (id === "crystal") continue;
    for (const [name, value] of Object.entries(figures)) {
      const before = known[id]?.[name] ?? Number.NaN;
      expect(Math.abs(value - before), `${id}, ${name}: ${value}, was ${before}`).toBeLessThanOrEqual(
        Math.max(0.5, 0.25 * Math.abs(before)),
      );
    }
  }
}

test("a board that is well passes, with the figures that reports compare to", async () => {
  const report = await checked();
  expect(report.results.filter(({ state }) => state !== "passed")).toEqual([]);
  expect(report.isPassed).toBe(true);
  expect(report.seconds).toBeLessThan(60);
  expectNear(figuresOf(report), JSON.parse(readFileSync(FIGURES, "utf8")));
  const text = markdown(report, VERSIONS);
  expect(text).toContain("### Board check: 12 of 12 passed");
  expect(text).toMatch(
    /\| link from the board, at full rate \| passed \| rate 11\.\d kB\/s, .* \| 11\.\d, 0 \|/,
  );
});

/** One byte in so many is hit. */
function everyByte(count: number, change: (byte: number) => readonly number[]) {
  let seen = 0;
  return (bytes: Uint8Array): Uint8Array =>
    Uint8Array.from(
      [...bytes].flatMap((byte) => {
        seen += 1;
        return seen % count === 0 ? change(byte) : [byte];
      }),
    );
}

interface Defect {
  readonly name: string;
  readonly options: () => BenchOptions;
  /** The check that fails first, and its first cause. */
  readonly check: string;
  readonly cause: RegExp;
  readonly always?: boolean;
}

const DEFECTS: readonly Defect[] = [
  {
    name: "two wires swapped",
    options: () => ({
      wires: [
        [14, 16],
        [15, 17],
        [6, 27],
      ],
    }),
    check: "wire-first",
    cause: /^Two wires are swapped: the wire from GP14 \(19\) must go to GP17 \(22\)/,
    always: true,
  },
  {
    name: "a pin stuck high",
    options: () => ({ stuck: { pin: 16, level: 1 } }),
    check: "wire-second",
    cause: /^GP15–GP16 touches 3V3/,
    always: true,
  },
  {
    name: "a pin stuck low",
    options: () => ({ stuck: { pin: 14, level: 0 } }),
    check: "wire-first",
    cause: /^GP14–GP17 touches GND/,
  },
  {
    name: "a broken pull-down",
    options: () => ({ noPullDown: 15 }),
    check: "wire-second",
    cause: /^The pull-down of GP15 \(20\) or GP16 \(21\)/,
  },
  {
    name: "an analog input that floats",
    options: () => ({
      wires: [
        [14, 17],
        [15, 16],
      ],
    }),
    check: "wire-analog",
    cause: /^The wire between GP6 \(9\) and GP27 \(32\) is missing/,
  },
  {
    name: "RX and TX swapped",
    options: () => ({ up: () => new Uint8Array(), down: () => new Uint8Array() }),
    check: "hello",
    cause: /^RX and TX are swapped/,
    always: true,
  },
  {
    name: "a line that loses bytes",
    options: () => ({ up: everyByte(900, () => []) }),
    check: "link-up",
    cause: /^A loose wire/,
  },
  {
    name: "a line that doubles bytes",
    options: () => ({ up: everyByte(900, (byte) => [byte, byte]) }),
    check: "link-up",
    cause: /^A loose wire/,
  },
  {
    name: "a line that damages bytes on their way to the board",
    options: () => ({ down: everyByte(900, (byte) => [byte ^ 0x10]) }),
    check: "link-down",
    cause: /^A loose wire/,
  },
  {
    name: "a crystal 2 % off",
    options: () => ({ clockRate: 1.02 }),
    check: "crystal",
    cause: /^The crystal next to the chip/,
  },
  {
    name: "a supply that breaks down again and again",
    options: () => {
      let ms = 0;
      return {
        onStep: ({ board }) => {
          ms += 1;
          if (ms % 300 !== 0) return;
          board.powerCut();
          board.powerOn();
        },
      };
    },
    check: "link-up",
    cause: /^The power supply fails/,
  },
  {
    name: "a board that hangs",
    options: () => {
      let ms = 0;
      return {
        onStep: (bench) => {
          ms += 1;
          if (ms > 400) bench.isHung = true;
        },
      };
    },
    check: "link-up",
    cause: /^The board has hung/,
    always: true,
  },
  {
    name: "another app",
    options: () => ({ app: "test/fixtures/apps/conform/app.ts" }),
    check: "hello",
    cause: /^The board has another app: .*`tardi flash check --board pico`/,
    always: true,
  },
];

describe("finds", () => {
  const expectFound = (report: BoardReport, { check, cause }: Pick<Defect, "check" | "cause">) => {
    expect(report.isPassed).toBe(false);
    const first = report.results.find(({ state }) => state !== "passed");
    expect(first).toMatchObject({ id: check, state: "failed" });
    expect(first?.finding?.causes[0]).toMatch(cause);
  };
  for (const defect of DEFECTS.filter(({ always }) => always === true || IS_HUNT))
    test(defect.name, async () => expectFound(await checked(defect.options()), defect));

  if (IS_HUNT)
    test("slow writes to flash", async () => {
      const begin = NorFlash.prototype.begin;
      const slow = vi.spyOn(NorFlash.prototype, "begin");
      onTestFinished(() => slow.mockRestore());
      slow.mockImplementation(function (this: NorFlash, step, now) {
        return begin.call(this, step, now + 8_000_000);
      });
      expectFound(await checked(), { check: "flash", cause: /^The flash chip is slow/ });
    });
});

if (WITH_SLOW) {
  test("the long form passes, with a power cycle, within ten minutes", async () => {
    const report = await checked(
      {},
      {
        isQuick: false,
        onAsk: ({ board }) => {
          board.powerCut();
          board.powerOn();
        },
      },
    );
    expect(report.results.filter(({ state }) => state !== "passed")).toEqual([]);
    expect(report.seconds).toBeLessThan(600);
    const figures = figuresOf(report);
    if (process.env.TARDIGRADE_REWRITE === "1")
      writeFileSync(FIGURES, `${JSON.stringify(figures, undefined, 2)}\n`);
    expectNear(figures, JSON.parse(readFileSync(FIGURES, "utf8")));
  });

  test("the command explains a board with another app, and fails", async () => {
    const pair = new PtyPair();
    await pair.plug();
    const port = await systemSerial().open(pair.board, { baudRate: 115_200 });
    const detach = (await BenchPico.open({ app: "test/fixtures/apps/conform/app.ts" })).attach(port);
    onTestFinished(() => {
      detach();
      port.close();
      return pair.close();
    });
    const explained =
      /✗ the board identifies itself\n {2}saw the app conform.*1\. The board has another app.*not run.*0 of 12 passed/s;
    await dialogue().fails(`boards check ${pair.host} --quick`, explained);
  });

  // The emulator must keep up with real time, which it cannot do with counters.
  test.runIf(IS_HUNT)("the command passes at a pseudo-terminal, and its report names no path", async () => {
    const pair = new PtyPair();
    await pair.plug();
    const port = await systemSerial().open(pair.board, { baudRate: 115_200 });
    const detach = (await BenchPico.open()).attach(port);
    try {
      const child = spawn(process.execPath, ["host/cli/main.ts", "boards", "check", pair.host, "--quick"], {
        cwd: ROOT,
        stdio: ["ignore", "pipe", "pipe"],
      });
      const said = { out: "", notes: "" };
      child.stdout.on("data", (bytes: Buffer) => {
        said.out += bytes;
      });
      child.stderr.on("data", (bytes: Buffer) => {
        said.notes += bytes;
      });
      const code = await new Promise((resolve) => child.once("close", resolve));
      expect({ code, out: said.out }).toEqual({
        code: 0,
        out: expect.stringContaining("### Board check: 12 of 12 passed"),
      });
      expect(said.out).not.toContain(pair.host);
      expect(said.notes).toContain("GP14 ───");
    } finally {
      detach();
      port.close();
      await pair.close();
    }
  });
}
