/**
 * An app under test: one board, its parts and a gateway, in this process and in virtual time. Nothing real is
 * opened, so nothing has to be closed.
 *
 *   parts ── wires ── board ── simulated broker or serial line ── gateway ── simulated disk
 */

import { isPico } from "../../../../boards/definitions/definition.ts";
import { Circuit, type Part } from "../../../../boards/parts/circuit.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { revisionPath } from "../../../../boards/toolchain/revisions.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { checkOptions } from "../../../core/policy/options.ts";
import { type BenchOptions, openBench, openBoard } from "./bench.ts";
import { pathOf } from "./path-of.ts";
import type { OpenTarget } from "./target.ts";
import type { TestBoard } from "./test-board.ts";
import { buildUnderTest } from "./test-builds.ts";
import type { TestClock } from "./test-clock.ts";
import type { AppValues, TestGateway } from "./test-gateway.ts";
import { type GroupTest, startGroup } from "./test-group.ts";
import type { Installable, TestRelease } from "./test-updates.ts";
import { virtualTarget } from "./virtual-target.ts";
import { type Assembled, assemble, type Parts } from "./wiring.ts";
import { powerBeside, wiringBeside } from "./wiring-file.ts";

export interface FirmwareOptions {
  /**
   * The board to test on. The default is TARDIGRADE_TEST_BOARD, or "virtual". On the emulated Pico, a trap is
   * noticed when its record reaches the gateway.
   */
  readonly board?: "virtual" | "pico" | "pico2";
  /**
   * If true, the virtual board runs the optimized code of a release, and counts a Pico's stack. Otherwise it
   * runs a draft, which builds faster and computes the same. An emulated Pico always runs optimized code.
   */
  readonly isOptimized?: boolean;
  /** The hardware revision, if app.json has any. Its parts are those of wiring-NAME.yaml, if that file exists. */
  readonly revision?: string | undefined;
}

export interface StartOptions<Named> extends BenchOptions {
  /** Parts to use in place of those in wiring.yaml, by name. */
  readonly parts?: Named;
}

export interface GroupStartOptions<Named> extends BenchOptions {
  /** The count of boards. The default is 3. */
  readonly size?: 3 | 5;
  /** Makes new parts for the board with this number, in place of those in wiring.yaml. */
  readonly parts?: (number: number) => Named;
}

export interface FirmwareTest<Named, Values extends AppValues = AppValues> {
  readonly board: TestBoard<keyof Named & string>;
  readonly clock: TestClock;
  readonly parts: Named;
  readonly gateway: TestGateway<Values>;
}

export interface Firmware<Wired, Values extends AppValues = AppValues> {
  /** Starts a new board with new parts and a new gateway. Resolves when the board has connected. */
  start<Named extends Record<keyof Named, Part> | Wired = Wired>(
    options?: StartOptions<Named>,
  ): Promise<FirmwareTest<NoInfer<Named>, Values>>;
  /**
   * Starts the blank boards of a group, joins their `rs485` parts to one line, and sets their `jumpers` to their numbers.
   * They elect their first leader about nine seconds later.
   */
  startGroup<Named extends Record<keyof Named, Part> | Wired = Wired>(
    options?: GroupStartOptions<Named>,
  ): Promise<GroupTest<NoInfer<Named>>>;
}

const BENCH_OPTIONS = {
  at: "any",
  timeZone: "string",
  seed: "number",
  allowTraps: "boolean",
  hostFunctions: "object",
} as const;

/**
 * Compiles an app.ts. Call it at the top of a test file, because a first build can exceed a test's time
 * limit. `Wired` gives the types of the parts in wiring.yaml, and `Values` those of the app's metrics and settings.
 */
export async function buildFirmware<Wired = Parts, Values extends AppValues = AppValues>(
  app: string | URL,
  options: FirmwareOptions = {},
): Promise<Firmware<Wired, Values>> {
  const board = boardOf(options);
  if (pathOf(app).endsWith(".wasm")) return buildRelease(app, options);
  const path = revisionPath(pathOf(app), options.revision);
  const built = await buildUnderTest({ path, board, isOptimized: options.isOptimized });
  for (const warning of built.warnings) console.warn(warning);
  return firmwareOf(built, path);
}

/**
 * Loads a file of `tardi release`, or makes a release of an app.ts. A board that starts from it takes updates, and
 * `board.update()` sends it to another board. No private key is needed, because the test signs with its own. A file
 * uses the wiring of the nearest folder above it that has an app.json.
 */
export async function buildRelease<Wired = Parts, Values extends AppValues = AppValues>(
  app: string | URL,
  options: FirmwareOptions = {},
): Promise<Firmware<Wired, Values> & TestRelease> {
  const { releasedFirmware } = await import("./released-firmware.ts");
  const { wiredAppOf } = await import("./test-release.ts");
  const path = pathOf(app);
  const installable = await releasedFirmware(path, { ...options, board: boardOf(options) });
  const { built, open } = installable;
  const firmware = firmwareOn<Wired, Values>(built, wiredAppOf(path), open, {
    first: installable,
    revision: options.revision,
  });
  return { ...firmware, installable };
}

function boardOf(options: FirmwareOptions): BuiltApp["board"] {
  checkOptions("testing", options, { board: "string", isOptimized: "boolean", revision: "string" });
  const board = options.board ?? (process.env.TARDIGRADE_TEST_BOARD || "virtual");
  if (board === "virtual" || isPico(board)) return board;
  throw new TardigradeError(
    "BUILD_BOARD",
    `Tests run on the boards virtual, pico and pico2, not on "${board}".`,
  );
}

/** Prepares an app that was built from `path` for tests on the board that it was built for. */
export async function firmwareOf<Wired = Parts, Values extends AppValues = AppValues>(
  built: BuiltApp,
  path: string,
): Promise<Firmware<Wired, Values>> {
  const targetOf = isPico(built.board) ? (await import("./pico-target.ts")).picoTarget : virtualTarget;
  return firmwareOn(built, path, await targetOf(built));
}

export function firmwareOn<Wired, Values extends AppValues = AppValues>(
  built: BuiltApp,
  path: string,
  open: OpenTarget,
  { first, revision }: { readonly first?: Installable; readonly revision?: string | undefined } = {},
): Firmware<Wired, Values> {
  const wire = (parts: Parts | undefined): Assembled =>
    parts ? { parts, circuit: new Circuit(Object.values(parts)) } : assemble(wiringBeside(path, revision));
  const stated = () => ({ power: powerBeside(path, revision), wiring: () => wiringBeside(path, revision) });
  return {
    start: async <Named>(given: StartOptions<Named> = {}) => {
      checkOptions("testing", given, { parts: "object", ...BENCH_OPTIONS });
      const wired = wire(given.parts as Parts | undefined);
      const bench = openBench(given);
      const { board, gateway, start } = await openBoard(
        bench,
        built,
        open,
        {
          ...wired,
          ...stated(),
          random: bench.random,
        },
        first,
      );
      await start();
      // Only the test knows the types of its parts and values.
      const started: object = { clock: bench.time, board, gateway, parts: wired.parts };
      return started as FirmwareTest<Named, Values>;
    },
    startGroup: async <Named>(given: GroupStartOptions<Named> = {}) => {
      checkOptions("testing", given, { size: "number", parts: "function", ...BENCH_OPTIONS });
      const bench = openBench(given);
      const group = await startGroup({
        bench,
        size: given.size ?? 3,
        assemble: (number) => wire(given.parts?.(number) as Parts | undefined),
        open: (seat) => openBoard(bench, built, open, { ...seat, ...stated() }, first),
      });
      return group as GroupTest<Parts & Named>;
    },
  };
}
