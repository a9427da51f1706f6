/**
 * An app under test: one board, its parts and a gateway, in this process and in virtual time. Nothing real is
 * opened, so nothing has to be closed.
 *
 *   parts ── wires ── board ── simulated broker or serial line ── gateway ── simulated disk
 */

import { isPico } from "../../../../boards/definitions/definition.ts";
import { wifiBoard } from "../../../../boards/definitions/targets.ts";
import { Circuit, type Part } from "../../../../boards/parts/circuit.ts";
import { type BuiltApp, buildApp } from "../../../../boards/toolchain/build.ts";
import { ReportedFailure } from "../../../../boards/toolchain/debug/reported-failure.ts";
import { virtualTrapText } from "../../../../boards/toolchain/debug/trap-text.ts";
import { buildForTest } from "../../../../boards/toolchain/test-build.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { checkOptionsOrWarn } from "../../../core/policy/options.ts";
import { loadBuiltIns } from "../../../gateway/assembly/feature-list.ts";
import { openGatewayWith } from "../../../gateway/assembly/gateway.ts";
import type { Applied } from "../../../gateway/data/state/apply-message.ts";
import { SimulatedBroker } from "../../machine/broker.ts";
import { SimulatedClock } from "../../machine/clock.ts";
import { SimulatedDisk } from "../../machine/disk.ts";
import { seededRandom } from "../../machine/random.ts";
import { SimulatedState } from "../../machine/state.ts";
import { type HostFunction, hostCallOf } from "./host-functions.ts";
import { pathOf } from "./path-of.ts";
import { type OpenTarget, SITE } from "./target.ts";
import { SETTLE_MS, type TestBoard, testBoard } from "./test-board.ts";
import { type TestClock, VirtualTime, wallMsOf } from "./test-clock.ts";
import { type BoardRecord, type TestGateway, testGateway } from "./test-gateway.ts";
import { virtualTarget } from "./virtual-target.ts";
import { assemble, type Parts } from "./wiring.ts";
import { wiringBeside } from "./wiring-file.ts";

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
}

export interface StartOptions<Named> {
  /** Parts to use in place of those in wiring.yaml, by name. */
  readonly parts?: Named;
  /** The gateway's time at the start. The default is "2026-01-01T00:00Z". */
  readonly at?: string | Date;
  /** The site's time zone, which schedules follow, such as "Europe/Berlin". The default is "UTC". */
  readonly timeZone?: string;
  /** The random seed (default 1). The same seed repeats the same run. */
  readonly seed?: number;
  /** If true, traps and hangs are only recorded as errors, and do not fail the test. */
  readonly allowTraps?: boolean;
  /** The functions that the app reaches with `callHost()`, by name. They slow the emulated Pico down. */
  readonly hostFunctions?: Readonly<Record<string, HostFunction>>;
}

export interface FirmwareTest<Named> {
  readonly board: TestBoard<keyof Named & string>;
  readonly clock: TestClock;
  readonly parts: Named;
  readonly gateway: TestGateway;
}

export interface Firmware<Wired> {
  /** Starts a new board with new parts and a new gateway. Resolves when the board has connected. */
  start<Named extends Record<keyof Named, Part> | Wired = Wired>(
    options?: StartOptions<Named>,
  ): Promise<FirmwareTest<NoInfer<Named>>>;
}

const nothing = (): void => undefined;
const SILENT = {
  logger: { debug: nothing, info: nothing, warn: nothing, error: nothing },
  meter: { count: nothing, gauge: nothing, duration: nothing },
};
const SEGMENT_BYTES = 256 * 1024;
const RAW_RETENTION_MS = 366 * 86_400_000;
/** A sleeping board greets when it wakes; a test does not wait for that. */
const GREETING_MS = 10_000;
/** A backlog has ended when nothing of it has come for so long. */
const BACKLOG_PAUSE_MS = 500;

/**
 * Compiles an app.ts. Call it at the top of a test file, because a first build can exceed a test's time
 * limit. `Wired` gives the types of the parts in wiring.yaml.
 */
export async function buildFirmware<Wired = Parts>(
  app: string | URL,
  options: FirmwareOptions = {},
): Promise<Firmware<Wired>> {
  checkOptionsOrWarn("testing", options, { board: "string", isOptimized: "boolean" });
  const path = pathOf(app);
  const board = options.board ?? (process.env.TARDIGRADE_TEST_BOARD || "virtual");
  if (board !== "virtual" && !isPico(board))
    throw new TardigradeError(
      "BUILD_BOARD",
      `Tests run on the boards virtual, pico and pico2, not on "${board}".`,
    );
  const built = await (isPico(board) || options.isOptimized ? buildApp({ path, board }) : buildForTest(path));
  for (const warning of built.warnings) console.warn(warning);
  return firmwareOf(built, path);
}

/** Prepares an app that was built from `path` for tests on the board that it was built for. */
export async function firmwareOf<Wired = Parts>(built: BuiltApp, path: string): Promise<Firmware<Wired>> {
  const targetOf = isPico(built.board) ? (await import("./pico-target.ts")).picoTarget : virtualTarget;
  return firmwareOn(built, path, await targetOf(built));
}

export function firmwareOn<Wired>(built: BuiltApp, path: string, open: OpenTarget): Firmware<Wired> {
  return {
    start: async <Named>(given: StartOptions<Named> = {}) => {
      checkOptionsOrWarn("testing", given, {
        parts: "object",
        at: "any",
        timeZone: "string",
        seed: "number",
        allowTraps: "boolean",
        hostFunctions: "object",
      });
      const own = given.parts as Parts | undefined;
      const wired = own
        ? { parts: own, circuit: new Circuit(Object.values(own)) }
        : assemble(wiringBeside(path));
      return { ...(await start(built, open, { ...given, ...wired })), parts: wired.parts as Named };
    },
  };
}

async function start(
  built: BuiltApp,
  open: OpenTarget,
  options: StartOptions<Parts> & { readonly parts: Parts; readonly circuit: Circuit },
): Promise<Omit<FirmwareTest<Parts>, "parts">> {
  const {
    parts,
    circuit,
    at = "2026-01-01T00:00Z",
    timeZone = "UTC",
    seed = 1,
    allowTraps = false,
  } = options;
  const clock = new SimulatedClock({ wallMs: wallMsOf(at), isPure: true });
  // The time of a test is right by definition, whatever its clock chip says.
  Object.assign(clock, { quality: async () => "synchronised" });
  const random = seededRandom(seed);
  const broker = new SimulatedBroker({ clock, random: random.fork("broker"), latencyMs: 1 });
  const analog: number[] = [];
  let failure: Error | undefined;
  const fail = (error: Error): void => {
    failure ??= error;
  };
  const trapped = (what: string): void => {
    const when = `${(clock.monotonicMs() / 1000).toFixed(3)} s`;
    if (!allowTraps)
      fail(new TardigradeError("APP_TRAP", `${built.manifest.name} trapped at ${when}: ${what}`));
  };
  const target = await open({
    ...{ clock, broker, circuit, random: random.fork("board") },
    analog: (channel) => analog[channel] ?? 0,
    hostCall: options.hostFunctions && hostCallOf(options.hostFunctions, fail),
    onTrap: (error) => trapped(virtualTrapText(built, error as Error)),
  });
  const time = new VirtualTime(clock, () => {
    target.catchUp?.();
    if (failure !== undefined) throw failure;
  });
  let greetings = 0;
  let isCatchingUp = false;
  const applied = (all: readonly Applied[]): void => {
    isCatchingUp ||= all.some((one) => "isBacklog" in one && one.isBacklog);
  };
  await loadBuiltIns();
  const opening = openGatewayWith(
    {
      ...{ ...SILENT, ...target.gatewayOptions, site: SITE, timeZone, clock, broker, random, onFatal: fail },
      disk: new SimulatedDisk({ clock, random: random.fork("disk") }).mount(),
      state: new SimulatedState({ clock, random: random.fork("state") }).mount(),
      log: { segmentBytes: SEGMENT_BYTES },
      retentionMs: { raw: RAW_RETENTION_MS },
    },
    [() => ({ name: "test", greeted: () => void greetings++, applied })],
  );
  const gateway = await time.settled(opening);
  const records: BoardRecord[] = [];
  const reported = new ReportedFailure();
  gateway.events((event) => {
    if (event.type !== "event" && event.type !== "log" && event.type !== "error") return;
    records.push(event);
    reported.note(event.name, event.text);
    if (isCrash(event)) trapped(target.trapText?.(event, reported.take()) ?? event.text ?? event.name);
  });
  const greeted = async (): Promise<void> => {
    const [before, endMs] = [greetings, time.nowMs + GREETING_MS];
    await time.until(() => greetings > before || time.nowMs >= endMs);
    await time.advance(SETTLE_MS);
    while (isCatchingUp) {
      isCatchingUp = false;
      await time.advance(BACKLOG_PAUSE_MS);
    }
  };
  target.board.powerOn();
  await greeted();
  return {
    clock: time,
    board: testBoard({
      target,
      clock: time,
      circuit,
      parts,
      analog,
      greeted,
      pins: wifiBoard(built.manifest.board),
    }),
    gateway: testGateway(gateway, time, records),
  };
}

/** A restart is critical after the watchdog or a fault, and not after `reset()`. */
function isCrash({ type, name, severity }: BoardRecord): boolean {
  if (type !== "error") return false;
  return name === "APP_TRAP" || name === "BOARD_PANIC" || (name === "RESTARTED" && severity === "critical");
}
