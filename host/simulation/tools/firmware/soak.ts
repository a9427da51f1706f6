/**
 * A soak test runs an app with its wired parts for weeks of virtual time. Its callbacks take the time that a
 * Pico would need. In place of a gateway, which would have to store all those weeks, a stand-in acknowledges
 * the board's messages and forgets them.
 */
import { VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import type { AppExports } from "../../../../boards/simulators/virtual/exports.ts";
import type { MeterExports } from "../../../../boards/simulators/virtual/meter.ts";
import { CYCLE_NS } from "../../../../boards/simulators/virtual/running-app.ts";
import { failureOf } from "../../../../boards/simulators/virtual/traps.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { virtualTrapText } from "../../../../boards/toolchain/debug/trap-text.ts";
import { decodeMessage, encodeMessage } from "../../../../protocols/message.ts";
import type { Message } from "../../../../protocols/messages.generated.ts";
import { LIMITS, PROTOCOL_MINOR } from "../../../../protocols/table.ts";
import { SimulatedClock } from "../../machine/clock.ts";
import { seededRandom } from "../../machine/random.ts";
import { type HeapCensus, heapCensus } from "./heap-census.ts";
import { type Growth, largestHolders, leaksIn, quartersOf } from "./heap-trend.ts";
import { DEVICE } from "./target.ts";
import { virtualModules } from "./virtual-target.ts";
import { assemble, type Wiring } from "./wiring.ts";

export interface SoakReport {
  /** The virtual time that has passed. A run ends early if the app stops. */
  readonly ranMs: number;
  readonly callbacks: number;
  readonly longestCallback: { readonly what: string; readonly ms: number; readonly atMs: number };
  /** The share of the time that callbacks took, from 0 to 1. */
  readonly load: number;
  readonly missedTimerCalls: number;
  /** An app that does not allocate after setup() has no heap. */
  readonly heap?: {
    readonly bytes: number;
    /** The least and the most live data in each quarter of the run. */
    readonly quarters: readonly { readonly low: number; readonly high: number }[];
    readonly longestCollectionMs: number;
  };
  /** The lines whose data grew in the second half of the run, or that held the most of a full heap. */
  readonly leaks: readonly Growth[];
  /** Why the app stopped, if it did. */
  readonly trap?: string;
}

const SAMPLES = 400;
/** The run ends so soon after a trap, and lets the process handle signals this often. */
const STRETCH_MS = 60_000;
const LINK_DELAY_MS = 1;

export async function soak(built: BuiltApp, wiring: Wiring, durationMs: number): Promise<SoakReport> {
  const run = new SoakRun(built, wiring, await virtualModules(built));
  const random = seededRandom(1);
  // Samples at even distances could always meet the same moment of a cycle of the app.
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    await run.advanceTo(((sample + random.unit()) * durationMs) / SAMPLES);
    run.sampleHeap();
  }
  await run.advanceTo(durationMs);
  return run.report();
}

class SoakRun {
  readonly #built: BuiltApp;
  readonly #clock = new SimulatedClock();
  readonly #board: VirtualBoard;
  readonly #samples: HeapCensus[] = [];
  #app: () => (AppExports & Partial<MeterExports>) | undefined = () => undefined;
  #stop: Pick<SoakReport, "trap" | "ranMs" | "leaks"> | undefined;
  #longestCallback = { what: "none", ms: 0, atMs: 0 };
  #longestCollectionMs = 0;
  #callbacks = 0;
  #busyMs = 0;
  #missedTimerCalls = 0;

  constructor(built: BuiltApp, wiring: Wiring, modules: Awaited<ReturnType<typeof virtualModules>>) {
    const random = seededRandom(1).fork("board");
    this.#built = built;
    this.#board = new VirtualBoard({
      ...modules,
      id: DEVICE,
      clock: this.#clock,
      circuit: assemble(wiring).circuit,
      analog: () => 0,
      random: () => random.u32(),
      link: { kind: "message", send: (bytes) => this.#receive(bytes) },
      onTrap: (error) => this.#noteTrap(error as Error),
      onTimed: (what, ns) => this.#noteCallback(what, ns / 1e6),
      intercept: (imports, app) => {
        this.#app = app;
        return imports;
      },
    });
    this.#board.setLink(true);
    this.#board.powerOn();
    this.sampleHeap();
  }

  async advanceTo(timeMs: number): Promise<void> {
    for (let leftMs = timeMs - this.#clock.monotonicMs(); leftMs > 0 && !this.#stop; leftMs -= STRETCH_MS) {
      this.#clock.advanceSync(Math.min(leftMs, STRETCH_MS));
      await this.#clock.settle();
    }
  }

  sampleHeap(): void {
    const app = this.#stop ? undefined : this.#app();
    const cyclesLeft = (): number => Number(app?.meter_cycles?.value ?? 0);
    const before = cyclesLeft();
    const census = heapCensus(this.#built, app);
    if (census !== undefined) this.#samples.push(census);
    this.#longestCollectionMs = Math.max(
      this.#longestCollectionMs,
      ((before - cyclesLeft()) * CYCLE_NS) / 1e6,
    );
  }

  report(): SoakReport {
    const ending = this.#stop ?? { ranMs: this.#clock.monotonicMs(), leaks: leaksIn(this.#samples) };
    const heap = {
      bytes: this.#built.heapBytes ?? 0,
      quarters: quartersOf(this.#samples.map(({ liveBytes }) => liveBytes)),
      longestCollectionMs: this.#longestCollectionMs,
    };
    return {
      ...ending,
      callbacks: this.#callbacks,
      longestCallback: this.#longestCallback,
      load: Math.min(1, this.#busyMs / Math.max(ending.ranMs, 1)),
      missedTimerCalls: this.#missedTimerCalls,
      ...(this.#samples.length > 0 && { heap }),
    };
  }

  #noteCallback(what: string, ms: number): void {
    if (this.#stop || what === "setup()") return;
    this.#callbacks += 1;
    this.#busyMs += ms;
    if (ms > this.#longestCallback.ms) this.#longestCallback = { what, ms, atMs: this.#clock.monotonicMs() };
  }

  #noteTrap(error: Error): void {
    if (this.#stop) return;
    const isFull = failureOf(error)?.message.startsWith("out of memory");
    const census = isFull ? heapCensus(this.#built, this.#app()) : undefined;
    if (census !== undefined) this.#samples.push(census);
    this.#stop = {
      trap: virtualTrapText(this.#built, error),
      ranMs: this.#clock.monotonicMs(),
      leaks: census === undefined ? [] : largestHolders(census),
    };
    this.#clock.alarm(0, () => this.#board.powerCut());
  }

  #receive(bytes: Uint8Array): boolean {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok) return true;
    const { message } = decoded;
    if (message.kind === "resources")
      this.#missedTimerCalls = Math.max(this.#missedTimerCalls, message.missedTimerCalls ?? 0);
    const response = responseTo(message, this.#clock.wallMs());
    if (response) this.#clock.alarm(LINK_DELAY_MS, () => this.#board.receive(encodeMessage(response)));
    return true;
  }
}

function responseTo(message: Message, wallMs: number): Message | undefined {
  if (message.kind === "hello") {
    const { session } = message;
    const window = LIMITS.MESSAGE_WINDOW_MAX;
    return { kind: "welcome", session, code: 0, boot: 0, seq: 0, window, wallMs, minor: PROTOCOL_MINOR };
  }
  return "seq" in message && "uptimeUs" in message
    ? { kind: "durableAck", boot: message.boot, seq: message.seq }
    : undefined;
}
