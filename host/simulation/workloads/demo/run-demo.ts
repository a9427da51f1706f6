/**
 * `tardi start`: the main job on one machine. Firmware is compiled, virtual boards replay real series, a
 * gateway stores and forwards what they say, and everything is counted at the end. Gateway and boards are
 * processes of their own, so that killing one is what it would be in the field.
 *
 *   boards process --MQTT--> gateway process --MQTT QoS 2--> downstream broker and counter (here)
 *                                  |
 *                             segment log  <-- counted here, record by record, when the gateway has ended
 */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TardigradeError } from "../../../../protocols/error.ts";
import { uploadRelease } from "../../../client/rollout-client.ts";
import { systemClock } from "../../../io/clock.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { LiveTable } from "../../../terminal/fleet-table.ts";
import { note, printJson, progress } from "../../../terminal/output.ts";
import { deviceName } from "../../tools/live-boards/run-boards.ts";
import { ApplyRuns } from "./apply-runs.ts";
import { askEach } from "./ask-each.ts";
import {
  boardsArguments,
  boardsConfig,
  PICO_PREFIX,
  PREFIX,
  prepareBoards,
  type StartBoards,
  tuningConfig,
  UNO,
} from "./boards.ts";
import { BoardsProcess } from "./boards-process.ts";
import { countLog, type LogCount } from "./count-log.ts";
import { countSite, type SiteCount } from "./count-site.ts";
import { type Downstream, openDownstream } from "./downstream.ts";
import { EarlyPage } from "./early-page.ts";
import { GatewayProcess } from "./gateway-process.ts";
import type { StartOptions } from "./options.ts";
import { isWhole, type StartReport, summarize } from "./report.ts";
import { type Releases, RolloutRuns } from "./rollout-runs.ts";
import { SiteProcesses } from "./site-processes.ts";
import { unoDrained } from "./uno-drain.ts";

const READY_MS = 60_000;
const DRAIN_MS = 60_000;
const COMMAND_EVERY_MS = 3_000;
const LINE_EVERY_MS = 10_000;
const ECHO_MS = 500;
const SAMPLE_MS = 1_000;
const APART: ReadonlySet<string> = new Set([UNO]);

class StartRun {
  readonly #options: StartOptions;
  readonly #clock = systemClock();
  readonly #downstream: Downstream;
  readonly #prepared: StartBoards;
  readonly #gateway: GatewayProcess | SiteProcesses;
  #boards: BoardsProcess | undefined;
  readonly #commands = { sent: 0, acked: 0 };
  #applies: ApplyRuns | undefined;
  #rollouts: RolloutRuns | undefined;
  #failure: unknown;

  constructor(options: StartOptions, folder: string, downstream: Downstream, prepared: StartBoards) {
    this.#prepared = prepared;
    this.#options = options;
    this.#downstream = downstream;
    const { site, port, httpPort, gateways, coordination, ownBrokers = false } = options;
    const parts = {
      ...{ clock: this.#clock, site, port, httpPort, folder },
      onFailure: (error: unknown) => this.#failed(error),
    };
    const forward = ["forward:", `  url: ${downstream.url}`, `  clientId: tardigrade-${site}`, "tracing: {}"];
    const ports = boardsConfig(prepared);
    this.#gateway =
      gateways === 1
        ? new GatewayProcess({
            ...parts,
            config: [
              "mqtt:",
              "  mode: embedded",
              `  port: ${port}`,
              ...forward,
              ...ports,
              ...tuningConfig(options),
            ],
          })
        : new SiteProcesses({
            ...parts,
            gateways,
            coordination,
            ownBrokers,
            portsConfig: ports,
            config: forward,
          });
  }

  #failed(error: unknown): void {
    this.#failure ??= error;
  }

  async run(): Promise<StartReport> {
    const { virtual, weather, json, httpPort, site } = this.#options;
    const picos = this.#prepared.picoPorts.length;
    const wanted = virtual + picos + (weather ? 1 : 0);
    const starting = progress("Starting the gateway");
    // The boards first: the UARTs of Picos are there when the gateway opens them; MQTT clients wait for their
    // broker anyway.
    const boards = new BoardsProcess({
      clock: this.#clock,
      args: boardsArguments(this.#options, this.#prepared, this.#gateway.url),
      onFailure: (error) => this.#failed(error),
    });
    this.#boards = boards;
    await this.#until(() => boards.figures !== undefined, READY_MS);
    await this.#gateway.open();
    starting.done(`MQTT ${this.#gateway.url}, HTTP http://127.0.0.1:${httpPort}`);
    const others = [
      ...(weather ? ["a weather station"] : []),
      ...(picos > 0 ? [`${picos} emulated Pico${picos > 1 ? "s" : ""}`] : []),
      ...(this.#prepared.uno === undefined ? [] : ["an emulated Uno"]),
    ];
    const connecting = progress(`Starting ${[`${virtual} virtual boards`, ...others].join(", ")}`);
    const connected = (): number => boards.figures?.connected ?? 0;
    await this.#until(
      () => connected() >= wanted,
      READY_MS,
      () => connecting.update(`${connected()} of ${wanted} connected`),
    );
    connecting.done(`${connected()} connected`);
    await this.#gateway.ask();
    const { releases, shown } = this.#prepared;
    if (shown !== undefined) await this.#upload(shown);
    const view =
      json || releases || !process.stdout.isTTY
        ? undefined
        : new LiveTable(this.#gateway.client.client, site);
    await view?.open(() => this.#statusLine());
    if (releases !== undefined) await this.#workRollingOut(releases);
    else await (this.#options.apply === undefined ? this.#work() : this.#workApplying(this.#options.apply));
    await view?.close();
    return this.#finish(boards);
  }

  /** The gateway takes it once it has heard of a board that trusts its key. */
  async #upload(release: () => Promise<Uint8Array>): Promise<void> {
    const { client } = this.#gateway;
    try {
      const holds = ({ firmware }: DeviceSummary): boolean => firmware !== undefined;
      await askEach(client, [deviceName(PREFIX, 0)], { verb: "device", holds });
      await uploadRelease(client, await release());
    } catch (error) {
      note(
        `The dashboard will not show which pins and resources the firmware uses: ${(error as Error).message}`,
      );
    }
  }

  async #workRollingOut(releases: Releases): Promise<void> {
    const gateway = this.#gateway;
    this.#rollouts = new RolloutRuns({
      bridge: gateway.client,
      devices: [
        ...Array.from({ length: this.#options.virtual }, (_, index) => deviceName(PREFIX, index)),
        ...this.#prepared.picoPorts.map((_, index) => deviceName(PICO_PREFIX, index)),
      ],
      kill: (name) => (gateway instanceof SiteProcesses ? gateway.kill(name) : gateway.kill()),
    });
    const running = this.#rollouts.run(releases).catch((error: unknown) => this.#failed(error));
    await this.#work();
    this.#rollouts.isOver = true;
    await running;
  }

  async #workApplying(runs: number): Promise<void> {
    const devices = Array.from({ length: this.#options.virtual }, (_, index) => deviceName(PREFIX, index));
    this.#applies = new ApplyRuns(this.#gateway.client, devices);
    await this.#applies.tag();
    const running = this.#applies.run(runs).catch((error: unknown) => this.#failed(error));
    await this.#work();
    this.#applies.isOver = true;
    await running;
  }

  /**
   * Until the time is over or somebody presses Ctrl-C: commands, samples, and the gateway killed on its beat.
   */
  async #work(): Promise<void> {
    const { killGateway = Number.POSITIVE_INFINITY } = this.#options;
    const clock = this.#clock;
    const startMs = clock.monotonicMs();
    const endMs = startMs + (this.#options.for ?? Number.POSITIVE_INFINITY) * 1000;
    let isInterrupted = false;
    const interrupt = () => {
      isInterrupted = true;
    };
    // Not once: npm passes on the Ctrl-C that the terminal has sent here too.
    process.on("SIGINT", interrupt);
    process.once("SIGTERM", interrupt);
    let nextKillMs = startMs + killGateway * 1000;
    let nextCommandMs = startMs;
    let nextLineMs = startMs;
    while (
      !isInterrupted &&
      !(this.#applies ?? this.#rollouts)?.isOver &&
      this.#failure === undefined &&
      clock.monotonicMs() < endMs
    ) {
      const nowMs = clock.monotonicMs();
      if (nowMs >= nextKillMs) {
        await this.#gateway.kill();
        nextKillMs = Math.max(nextKillMs + killGateway * 1000, clock.monotonicMs() + 1_000);
      }
      if (nowMs >= nextCommandMs) {
        nextCommandMs = nowMs + COMMAND_EVERY_MS;
        this.#command();
      }
      await this.#gateway.sample();
      if (!process.stdout.isTTY && !this.#options.json && nowMs >= nextLineMs) {
        nextLineMs = nowMs + LINE_EVERY_MS;
        note(this.#statusLine());
      }
      await this.#sleep(Math.min(SAMPLE_MS, Math.max(0, Math.min(endMs, nextKillMs) - clock.monotonicMs())));
    }
    // After that, another one ends it at once.
    clock.alarm(ECHO_MS, () => process.removeListener("SIGINT", interrupt), { background: true });
    process.removeListener("SIGTERM", interrupt);
    if (this.#failure !== undefined) throw this.#failure;
  }

  #command(): void {
    const { virtual } = this.#options;
    const index = this.#commands.sent % (virtual + this.#prepared.picoPorts.length);
    const device = index < virtual ? deviceName(PREFIX, index) : deviceName(PICO_PREFIX, index - virtual);
    this.#commands.sent += 1;
    this.#gateway.client.request("command", { device, name: "water", args: { seconds: 1 } }).then(
      () => {
        this.#commands.acked += 1;
      },
      () => {
        // Counted as sent and not answered: the gateway may just have been killed.
      },
    );
  }

  #statusLine(): string {
    const { produced = 0, held = 0, dropped = 0 } = this.#boards?.figures ?? {};
    return `produced ${produced}, waiting on boards ${held} messages, dropped ${dropped}, forwarded ${this.#downstream.readings}, gateway restarts ${this.#gateway.restarts}${this.#applies ? `, applied ${this.#applies.count.committed}` : ""}`;
  }

  /** Lets everything arrive, ends the processes, counts. */
  async #finish(boards: BoardsProcess): Promise<StartReport> {
    const downstream = this.#downstream;
    const draining = progress("Draining");
    boards.pause();
    await this.#until(
      () => boards.isPaused && boards.figures?.held === 0 && boards.figures.batched === 0,
      DRAIN_MS,
      () => draining.update(`${boards.figures?.held ?? 0} messages on boards`),
    );
    const mutedMs = this.#clock.monotonicMs();
    const { expected } = boards;
    await this.#until(
      () => downstream.readings - downstream.readingsOf(UNO) >= expected,
      DRAIN_MS,
      () => draining.update(`${downstream.readings} of ${expected} readings forwarded`),
    );
    if (this.#prepared.uno !== undefined) {
      const unoReadings = (): number => downstream.readingsOf(UNO);
      await this.#until(unoDrained(this.#clock, mutedMs, unoReadings), DRAIN_MS);
    }
    await this.#gateway.sample();
    const site = this.#gateway instanceof SiteProcesses ? await this.#countSite(expected) : undefined;
    await this.close();
    draining.done();
    return this.#reportOf(boards, site ?? (await this.#countLog()), site);
  }

  async #countLog(): Promise<LogCount> {
    const counting = progress("Counting the log");
    const log = await countLog((this.#gateway as GatewayProcess).data, { apart: APART });
    counting.done(`${log.records} records`);
    return log;
  }

  /** A gateway that was killed last may still catch up. */
  async #countSite(expected: number): Promise<SiteCount> {
    const { gateways, httpPort } = this.#options;
    const ports = Array.from({ length: gateways }, (_, index) => httpPort + index);
    const endMs = this.#clock.monotonicMs() + DRAIN_MS;
    for (;;) {
      const count = await countSite(ports, { expected, apart: APART });
      const isAll = count.stored >= expected && count.different === 0;
      if (isAll || this.#clock.monotonicMs() > endMs) return count;
      await this.#sleep(1_000);
    }
  }

  #reportOf(
    { figures }: BoardsProcess,
    log: Omit<LogCount, "possibleGaps" | "records">,
    site: SiteCount | undefined,
  ): StartReport {
    const produced = figures?.produced ?? 0;
    // What the Uno says it counts nowhere: its readings are compared from the log on.
    const apart = this.#downstream.readingsOf(UNO);
    const forwarded = this.#downstream.readings - apart;
    const lost =
      Math.max(0, produced - log.dropped - log.stored, log.stored - forwarded) +
      Math.max(0, log.apart - apart);
    const hasUno = this.#prepared.uno !== undefined;
    return {
      boards: {
        virtual: figures?.boards ?? 0,
        ...(figures?.weather ? { weather: figures.weather } : {}),
        ...(figures?.picos ? { pico: figures.picos } : {}),
        ...(hasUno ? { uno: 1 } : {}),
      },
      telemetry: {
        produced,
        stored: log.stored,
        droppedByDevice: log.dropped,
        lost,
        duplicated: log.duplicated + this.#downstream.duplicated,
        forwarded,
      },
      ...(hasUno ? { firmata: { stored: log.apart, forwarded: apart } } : {}),
      ...(site === undefined
        ? {}
        : { site: { gateways: this.#options.gateways, different: site.different } }),
      ...(this.#applies && { apply: this.#applies.count }),
      ...(this.#rollouts && { rollout: this.#rollouts.count }),
      commands: this.#commands,
      gateway: this.#gateway.figures,
      errors: this.#gateway.errors,
    };
  }

  /**
   * Ends what this run started, by its process ids; the gateway first: it would only complain of boards that
   * vanish.
   */
  async close(): Promise<void> {
    await this.#gateway.close();
    await this.#boards?.close();
  }

  async #until(condition: () => boolean, limitMs: number, tick: () => void = () => undefined): Promise<void> {
    const endMs = this.#clock.monotonicMs() + limitMs;
    while (!condition() && this.#failure === undefined && this.#clock.monotonicMs() < endMs) {
      tick();
      await this.#sleep(100);
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#clock.alarm(ms, resolve);
    });
  }
}

/** Resolves with the exit code: 1 when a reading was lost or came twice. */
export async function startCommand(options: StartOptions): Promise<number> {
  if (options.ownBrokers === true && options.gateways < 3)
    throw new TardigradeError(
      "ARGUMENT",
      "--own-brokers needs enough nodes to survive the loss of one: add --gateways 3.",
    );
  const data = options.data ?? (await mkdtemp(join(tmpdir(), "tardigrade-")));
  const page = new EarlyPage(options, data);
  // Nobody looks at the page of a run whose output a program reads.
  const boards = await prepareBoards(options, data, options.json ? undefined : page.open).finally(() =>
    page.close(),
  );
  const downstream = await openDownstream(options.site);
  const run = new StartRun(options, data, downstream, boards);
  try {
    const report = await run.run();
    if (options.report !== undefined) await writeFile(options.report, `${JSON.stringify(report, null, 2)}\n`);
    if (options.json) printJson(report);
    else summarize(report);
    return isWhole(report) ? 0 : 1;
  } finally {
    await run.close();
    await downstream.close();
    if (options.data === undefined) await rm(data, { recursive: true, force: true, maxRetries: 5 });
  }
}
