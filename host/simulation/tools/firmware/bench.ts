/** The virtual time of a firmware test, and the boards in it. Each board has its parts and a gateway of its own. */

import { wifiBoard } from "../../../../boards/definitions/targets.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { ReportedFailure } from "../../../../boards/toolchain/debug/reported-failure.ts";
import { recordedTrapText, virtualTrapText } from "../../../../boards/toolchain/debug/trap-text.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { loadBuiltIns } from "../../../gateway/assembly/feature-list.ts";
import { openGatewayWith } from "../../../gateway/assembly/gateway.ts";
import type { Applied } from "../../../gateway/data/state/apply-message.ts";
import { SimulatedBroker } from "../../machine/broker.ts";
import { SimulatedClock } from "../../machine/clock.ts";
import { SimulatedDisk } from "../../machine/disk.ts";
import { type SeededRandom, seededRandom } from "../../machine/random.ts";
import { SimulatedState } from "../../machine/state.ts";
import { type HostFunction, hostCallOf } from "./host-functions.ts";
import { RestingClock } from "./resting-clock.ts";
import { type OpenTarget, SETTLE_MS, SITE, type Target, type TargetOptions } from "./target.ts";
import { type TestBoard, testBoard } from "./test-board.ts";
import { VirtualTime, wallMsOf } from "./test-clock.ts";
import { type BoardRecord, type TestGateway, testGateway } from "./test-gateway.ts";
import { type Installable, TestUpdates } from "./test-updates.ts";
import type { Assembled } from "./wiring.ts";

export interface BenchOptions {
  /** The gateway's time at the start. The default is "2026-01-01T00:00Z". */
  readonly at?: string | Date;
  /** The site's time zone, which schedules follow, such as "Europe/Berlin". The default is "UTC". */
  readonly timeZone?: string;
  /** The random seed (default 1). The same seed repeats the same run. */
  readonly seed?: number;
  /** If true, traps and hangs are only recorded as errors, and do not fail the test. */
  readonly allowTraps?: boolean;
  /** The functions that the app reaches with `hostFunction()` or `callHost()`, by name. They slow the emulated Pico down. */
  readonly hostFunctions?: Readonly<Record<string, HostFunction>>;
}

export interface Bench {
  readonly options: BenchOptions;
  readonly clock: SimulatedClock;
  readonly time: VirtualTime;
  readonly random: SeededRandom;
  readonly targets: Set<Target>;
  /** Makes the next wait of the test fail. */
  fail(error: Error): void;
}

/** What differs between the boards of one test. */
export type BoardSeat = Assembled & Pick<TargetOptions, "random" | "boardClock" | "stepMs">;

export interface BenchBoard {
  readonly target: Target;
  readonly board: TestBoard;
  readonly gateway: TestGateway;
  /** Switches the board on, and waits until it has connected. */
  start(): Promise<void>;
  hang(): void;
  close(): Promise<void>;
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

export function openBench(options: BenchOptions): Bench {
  const { at = "2026-01-01T00:00Z", seed = 1 } = options;
  const clock = new SimulatedClock({ wallMs: wallMsOf(at), isPure: true });
  const targets = new Set<Target>();
  let failure: Error | undefined;
  const time = new VirtualTime(clock, () => {
    for (const target of targets) target.catchUp?.();
    if (failure !== undefined) throw failure;
  });
  const fail = (error: Error): void => {
    failure ??= error;
  };
  return { options, clock, time, random: seededRandom(seed), targets, fail };
}

export async function openBoard(
  bench: Bench,
  built: BuiltApp,
  open: OpenTarget,
  seat: BoardSeat & Pick<TargetOptions, "power" | "wiring">,
  /** A board that was flashed with a release takes updates. */
  first?: Installable,
): Promise<BenchBoard> {
  const { clock, time, fail } = bench;
  const { timeZone = "UTC", allowTraps = false, hostFunctions } = bench.options;
  const { parts, circuit, random, ...pace } = seat;
  const broker = new SimulatedBroker({ clock, random: random.fork("broker"), latencyMs: 1 });
  const analog: number[] = [];
  const failTest = (what: string): void => {
    const when = `${(clock.monotonicMs() / 1000).toFixed(3)} s`;
    if (!allowTraps)
      fail(new TardigradeError("APP_TRAP", `${built.manifest.name} trapped at ${when}: ${what}`));
  };
  let updates: TestUpdates | undefined;
  const trapped = (what: string): void => (updates ? updates.trapped(what) : failTest(what));
  const gatewayClock = new RestingClock(clock);
  const target = await open({
    ...pace,
    clock,
    broker,
    circuit,
    random: random.fork("board"),
    analog: (channel) => analog[channel] ?? 0,
    onRest: (isResting) => gatewayClock.setResting(isResting),
    running: () => updates?.running.built ?? built,
    hostCall:
      hostFunctions && hostCallOf(hostFunctions, () => (updates?.running.built ?? built).needs?.host, fail),
    onTrap: (error) => trapped(virtualTrapText(updates?.running.built ?? built, error as Error)),
  });
  bench.targets.add(target);
  let greetings = 0;
  let isCatchingUp = false;
  const applied = (all: readonly Applied[]): void => {
    isCatchingUp ||= all.some((one) => "isBacklog" in one && one.isBacklog);
  };
  await loadBuiltIns();
  const opening = openGatewayWith(
    {
      ...{ ...SILENT, ...target.gatewayOptions, site: SITE, timeZone, broker, random, onFatal: fail },
      clock: gatewayClock,
      disk: new SimulatedDisk({ clock, random: random.fork("disk") }).mount(),
      state: new SimulatedState({ clock, random: random.fork("state") }).mount(),
      log: { segmentBytes: SEGMENT_BYTES },
      retentionMs: { raw: RAW_RETENTION_MS },
    },
    [() => ({ name: "test", greeted: () => void greetings++, applied })],
  );
  const gateway = await time.settled(opening);
  const records: BoardRecord[] = [];
  let hasHung = false;
  const reported = new ReportedFailure();
  gateway.events((event) => {
    if (event.type !== "event" && event.type !== "log" && event.type !== "error") return;
    records.push(event);
    reported.note(event.name, event.text);
    if (!isCrash(event) || (hasHung && event.name === "RESTARTED")) return;
    const failure = reported.take();
    const text = updates
      ? recordedTrapText(updates.running.places, event, failure)
      : target.trapText?.(event, failure);
    // A virtual board has reported its trap at once, and in more detail.
    if (updates === undefined || built.board !== "virtual" || event.name !== "APP_TRAP")
      trapped(text ?? event.text ?? event.name);
  });
  const rouse = async (): Promise<void> => {
    if (!gatewayClock.isResting) return;
    gatewayClock.setResting(false);
    await time.advance(SETTLE_MS);
  };
  const tested = testGateway(gateway, time, records, rouse, target.isAway);
  updates = first && new TestUpdates({ first, target, gateway: tested, clock, time, onTrap: failTest });
  const greeted = async (): Promise<void> => {
    const [before, endMs] = [greetings, time.nowMs + GREETING_MS];
    await time.until(() => greetings > before || time.nowMs >= endMs);
    await time.advance(SETTLE_MS);
    while (isCatchingUp) {
      isCatchingUp = false;
      await time.advance(BACKLOG_PAUSE_MS);
    }
  };
  return {
    target,
    board: testBoard({
      target,
      clock: time,
      circuit,
      parts,
      analog,
      greeted,
      updates,
      budget: seat.power?.budget,
      pins: wifiBoard(built.manifest.board),
    }),
    gateway: tested,
    start: () => {
      target.board.powerOn();
      return greeted();
    },
    hang: () => {
      hasHung = true;
      target.hang();
    },
    close: () => {
      bench.targets.delete(target);
      return time.settled(gateway.close());
    },
  };
}

/** A restart is critical after the watchdog or a fault, and not after `reset()`. */
function isCrash({ type, name, severity }: BoardRecord): boolean {
  if (type !== "error") return false;
  return name === "APP_TRAP" || name === "BOARD_PANIC" || (name === "RESTARTED" && severity === "critical");
}
