/**
 * `tardi start`: the main job on one machine. Firmware is compiled, virtual boards replay real series, a
 * gateway stores and forwards what they say, and everything is counted at the end. Gateway and boards are
 * processes of their own, so that killing one is what it would be in the field. A group of boards joins later, and
 * with `--kill-gateway` the drill also cuts its duty board and crashes an app.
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
  buildLateApp,
  PICO_PREFIX,
  PREFIX,
  prepareBoards,
  type StartBoards,
  tuningConfig,
  UNO,
} from "./boards.ts";
import { BoardsProcess } from "./boards-process.ts";
import { type CommandCount, Commands } from "./commands.ts";
import { countLog, type LogCount } from "./count-log.ts";
import { countSite, type SiteCount } from "./count-site.ts";
import { type Downstream, openDownstream } from "./downstream.ts";
import { DRAIN_MS, drained } from "./drain.ts";
import { EarlyPage } from "./early-page.ts";
import { type CrashCount, FAN_APP, FanCrash } from "./fan-crash.ts";
import { GatewayProcess } from "./gateway-process.ts";
import type { StartOptions } from "./options.ts";
import { GROUP_APP, GROUP_SIZE, type GroupCount, PumpGroup } from "./pump-group.ts";
import { isWhole, type StartReport, summarize } from "./report.ts";
import { type Releases, RolloutRuns } from "./rollout-runs.ts";
import { SiteProcesses } from "./site-processes.ts";
import { unoDrained } from "./uno-drain.ts";

const READY_MS = 60_000;
const COMMAND_EVERY_MS = 3_000;
const LINE_EVERY_MS = 10_000;
const ECHO_MS = 500;
const SAMPLE_MS = 1_000;
const APART: ReadonlySet<string> = new Set([UNO]);

interface Counts {
  readonly site: SiteCount | undefined;
  readonly commands: CommandCount;
  readonly group: GroupCount | undefined;
  readonly crash: CrashCount | undefined;
  /** The readings of the group's boards. */
  readonly lateProduced: number;
}

class StartRun {
  readonly #options: StartOptions;
  readonly #clock = systemClock();
  readonly #downstream: Downstream;
  readonly #prepared: StartBoards;
  readonly #gateway: GatewayProcess | SiteProcesses;
  #boards: BoardsProcess | undefined;
  /** The virtual boards and the Picos that run the demo's app. */
  readonly #devices: readonly string[];
  readonly #commands: Commands;
  #group: PumpGroup | undefined;
  #fan: FanCrash | undefined;
  #isInterrupted = false;
  #applies: ApplyRuns | undefined;
  #rollouts: RolloutRuns | undefined;
  #failure: unknown;

  constructor(options: StartOptions, folder: string, downstream: Downstream, prepared: StartBoards) {
    this.#prepared = prepared;
    this.#options = options;
    this.#downstream = downstream;
    this.#devices = [
      ...Array.from({ length: options.virtual }, (_, index) => deviceName(PREFIX, index)),
      ...prepared.picoPorts.map((_, index) => deviceName(PICO_PREFIX, index)),
    ];
    this.#commands = new Commands(this.#devices);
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
    const stopListening = this.#listenForInterrupt();
    await this.#gateway.ask();
    const { releases, shown } = this.#prepared;
    if (shown !== undefined) await this.#upload(shown);
    await this.#addLateBoards();
    const view =
      json || releases || !process.stdout.isTTY
        ? undefined
        : new LiveTable(this.#gateway.client.client, site);
    await view?.open(() => this.#statusLine());
    if (releases !== undefined) await this.#workRollingOut(releases);
    else await (this.#options.apply === undefined ? this.#work() : this.#workApplying(this.#options.apply));
    stopListening();
    await view?.close();
    return this.#finish(boards);
  }

  /** Returns the function that stops listening. After that, another Ctrl-C ends the demo at once. */
  #listenForInterrupt(): () => void {
    const interrupt = (): void => {
      this.#isInterrupted = true;
    };
    // Not once: npm passes on the Ctrl-C that the terminal has sent here too.
    process.on("SIGINT", interrupt);
    process.once("SIGTERM", interrupt);
    return () => {
      this.#clock.alarm(ECHO_MS, () => process.removeListener("SIGINT", interrupt), { background: true });
      process.removeListener("SIGTERM", interrupt);
    };
  }

  /** The demos of several gateways, of `config apply` and of rollouts have other subjects, and go without these. */
  async #addLateBoards(): Promise<void> {
    const { group, crash, killGateway, gateways, apply, site } = this.#options;
    if (gateways > 1 || apply !== undefined || this.#prepared.releases !== undefined) return;
    const address = { url: this.#gateway.url, site };
    const isDrill = killGateway !== undefined;
    // A build blocks this process, so both come before any of its boards starts. A draft has no recorder.
    const groupApp = group ? await buildLateApp(GROUP_APP, { isDraft: true }) : undefined;
    const fanApp = crash && isDrill ? await buildLateApp(FAN_APP, { isDraft: false }) : undefined;
    if (groupApp && !this.#isInterrupted) {
      const starting = progress(`Starting a group of ${GROUP_SIZE} boards with two pumps`);
      const pumps = new PumpGroup();
      this.#group = pumps;
      await pumps.open(groupApp, address);
      await this.#until(() => pumps.figures.connected === GROUP_SIZE, READY_MS);
      starting.done(`${pumps.figures.connected} connected`);
      if (isDrill) pumps.cutDutyBoard();
    }
    if (fanApp && !this.#isInterrupted) {
      const crashing = progress("Crashing the app of a fan");
      this.#fan = new FanCrash(address, this.#gateway.client);
      await this.#fan.open(fanApp);
      await this.#fan.crash();
      crashing.done("the gateway's errors about fan-01 are expected, and the replay comes at the end");
    }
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
      devices: this.#devices,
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
    let nextKillMs = startMs + killGateway * 1000;
    let nextCommandMs = startMs;
    let nextLineMs = startMs;
    while (
      !this.#isInterrupted &&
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
        this.#commands.send(this.#gateway.client);
      }
      await this.#gateway.sample();
      if (!process.stdout.isTTY && !this.#options.json && nowMs >= nextLineMs) {
        nextLineMs = nowMs + LINE_EVERY_MS;
        note(this.#statusLine());
      }
      await this.#sleep(Math.min(SAMPLE_MS, Math.max(0, Math.min(endMs, nextKillMs) - clock.monotonicMs())));
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  #statusLine(): string {
    const { produced = 0, held = 0, dropped = 0 } = this.#boards?.figures ?? {};
    const group = this.#group?.figures ?? { produced: 0, dropped: 0 };
    const { duty = "none", cut } = this.#group?.count ?? {};
    return [
      `produced ${produced + group.produced}, waiting on boards ${held} messages, dropped ${dropped + group.dropped}`,
      `forwarded ${this.#downstream.readings}, gateway restarts ${this.#gateway.restarts}`,
      ...(this.#applies ? [`applied ${this.#applies.count.committed}`] : []),
      ...(this.#group ? [`pump on duty ${duty}`] : []),
      ...(cut === undefined ? [] : [`${cut} has no power`]),
    ].join(", ");
  }

  /** Lets everything arrive, ends the processes, counts. */
  async #finish(boards: BoardsProcess): Promise<StartReport> {
    const downstream = this.#downstream;
    const draining = progress("Draining");
    const group = this.#group?.count;
    this.#group?.pause();
    const commands = await this.#commands.count();
    boards.pause();
    const onBoards = (): number =>
      boards.isPaused && boards.figures
        ? boards.figures.held + boards.figures.batched + (this.#group?.figures.waiting ?? 0)
        : Number.POSITIVE_INFINITY;
    await this.#drain(onBoards, () => draining.update(`${boards.figures?.held ?? 0} messages on boards`));
    const mutedMs = this.#clock.monotonicMs();
    const late = this.#group?.figures ?? { produced: 0, dropped: 0 };
    const expected = boards.expected + late.produced - late.dropped;
    await this.#drain(
      () => expected - downstream.readings + downstream.readingsOf(UNO),
      () => draining.update(`${downstream.readings} of ${expected} readings forwarded`),
    );
    if (this.#prepared.uno !== undefined) {
      const unoReadings = (): number => downstream.readingsOf(UNO);
      await this.#until(unoDrained(this.#clock, mutedMs, unoReadings), DRAIN_MS);
    }
    const crash = await this.#fan?.replay(this.#options.data ?? tmpdir());
    await this.#gateway.sample();
    const site = this.#gateway instanceof SiteProcesses ? await this.#countSite(expected) : undefined;
    await this.close();
    draining.done();
    return this.#reportOf(boards, site ?? (await this.#countLog()), {
      site,
      commands,
      group,
      crash,
      lateProduced: late.produced,
    });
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
    { site, commands, group, crash, lateProduced }: Counts,
  ): StartReport {
    const produced = (figures?.produced ?? 0) + lateProduced;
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
        : { site: { gateways: this.#options.gateways, different: site.different, example: site.example } }),
      ...(this.#applies && { apply: this.#applies.count }),
      ...(this.#rollouts && { rollout: this.#rollouts.count }),
      ...(group && { group }),
      ...(crash && { crash }),
      commands,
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
    await Promise.all([this.#boards?.close(), this.#group?.close(), this.#fan?.close()]);
  }

  #drain(missing: () => number, tick: () => void): Promise<void> {
    return this.#until(drained(this.#clock, missing), Number.POSITIVE_INFINITY, tick);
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

/** Resolves with the exit code: 1 when a reading was lost or came twice, or a part of the drill went wrong. */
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
