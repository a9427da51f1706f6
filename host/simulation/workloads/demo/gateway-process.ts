/**
 * A gateway in a process of its own, which may be killed and started again; what it took and complained of is
 * added up over its lives.
 */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { TardigradeError } from "../../../../protocols/error.ts";
import { BridgeClient } from "../../../client/bridge-client.ts";
import type { Clock } from "../../../io/seams.ts";
import { askToEnd, type Child, endChild, startChild, usageOf } from "./child.ts";

const READY_MS = 60_000;

export interface GatewayProcessOptions {
  readonly clock: Clock;
  readonly site: string;
  /** Port of the broker that it is asked at. */
  readonly port: number;
  readonly httpPort: number;
  /** Its data, its configuration beside it. */
  readonly folder: string;
  /** "gateway" by default. */
  readonly name?: string;
  /** Lines of tardigrade.yaml besides site, data, http and log. */
  readonly config: readonly string[];
  /** It ended, and nobody had asked it to. */
  readonly onFailure: (error: unknown) => void;
}

export class GatewayProcess {
  readonly url: string;
  readonly data: string;
  readonly #options: GatewayProcessOptions;
  #child: Child | undefined;
  #bridge: BridgeClient | undefined;
  #isStopping = false;
  restarts = 0;
  /** Errors by code: of the lives that ended, and of this one. */
  readonly #errorsBefore = new Map<string, number>();
  #errorsNow = new Map<string, number>();
  #rssPeakBytes = 0;
  #cpuBeforeS = 0;
  #cpuNowS = 0;
  #livedMs = 0;

  constructor(options: GatewayProcessOptions) {
    this.#options = options;
    this.url = `mqtt://127.0.0.1:${options.port}`;
    this.data = join(options.folder, this.#name);
  }

  get #name(): string {
    return this.#options.name ?? "gateway";
  }
  get #configPath(): string {
    const { name } = this.#options;
    return join(this.#options.folder, name === undefined ? "tardigrade.yaml" : `${name}.yaml`);
  }

  get client(): BridgeClient {
    if (this.#bridge === undefined) throw new TypeError("the gateway has not been opened");
    return this.#bridge;
  }

  /** `prepare` runs when its configuration is written, before it starts. */
  async open(prepare?: () => Promise<void>): Promise<void> {
    const { site, httpPort, config } = this.#options;
    const text = [
      `site: ${site}`,
      `data: ${JSON.stringify(this.data)}`,
      ...["http:", `  port: ${httpPort}`],
      ...["log:", "  level: warn"],
      ...config,
    ];
    await writeFile(this.#configPath, `${text.join("\n")}\n`);
    await prepare?.();
    await this.#start();
  }

  /** When its devices are there, so that the first answer has them. */
  async ask(): Promise<void> {
    this.#bridge = await BridgeClient.open({ url: this.url, site: this.#options.site }, true);
  }

  async #start(): Promise<void> {
    const { clock, onFailure } = this.#options;
    let becomeReady = (): void => undefined;
    const ready = new Promise<void>((resolve) => {
      becomeReady = resolve;
    });
    const startedMs = clock.monotonicMs();
    const child = startChild(["gateway", "run", "--config", this.#configPath, "--announce"], (line) => {
      if (line.type === "ready") becomeReady();
    });
    this.#child = child;
    const ended = child.exited.then((how) => {
      this.#livedMs += clock.monotonicMs() - startedMs;
      this.#cpuBeforeS += this.#cpuNowS;
      this.#cpuNowS = 0;
      for (const [code, count] of this.#errorsNow)
        this.#errorsBefore.set(code, (this.#errorsBefore.get(code) ?? 0) + count);
      this.#errorsNow = new Map();
      if (this.#isStopping || how === "SIGKILL") return;
      const message = `The gateway exited unexpectedly (${how}); see its output above.`;
      throw new TardigradeError("GATEWAY_UNREACHABLE", message);
    });
    await Promise.race([ready, ended, this.#late()]);
    ended.catch(onFailure);
  }

  #late(): Promise<never> {
    const late = new TardigradeError(
      "GATEWAY_UNREACHABLE",
      `The gateway was not ready within ${READY_MS / 1000} s.`,
    );
    return new Promise((_, reject) => {
      this.#options.clock.alarm(READY_MS, () => reject(late), { background: true });
    });
  }

  /** As when its machine loses power, and comes back; with `isDiskLost` it comes back with an empty disk. */
  async kill({
    isDiskLost = false,
    prepare,
  }: {
    readonly isDiskLost?: boolean;
    readonly prepare?: () => Promise<void>;
  } = {}): Promise<void> {
    this.#measure();
    const child = this.#child;
    child?.process.kill("SIGKILL");
    await child?.exited;
    if (isDiskLost) await rm(this.data, { recursive: true, force: true, maxRetries: 5 });
    await prepare?.();
    this.restarts += 1;
    await this.#start();
  }

  async sample(): Promise<void> {
    this.#measure();
    try {
      const errors = await this.#bridge?.request("errors", {}, { timeoutMs: 1_000 });
      const now = new Map<string, number>();
      for (const { code, count } of errors as readonly { code: string; count: number }[])
        now.set(code, (now.get(code) ?? 0) + count);
      this.#errorsNow = now;
    } catch {
      // The next sample has them.
    }
  }

  #measure(): void {
    const usage = usageOf(this.#child?.process.pid);
    if (usage === undefined) return;
    this.#rssPeakBytes = Math.max(this.#rssPeakBytes, usage.rssBytes);
    this.#cpuNowS = usage.cpuS;
  }

  get errors(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#errorsBefore);
  }

  get figures(): { readonly rssMb: number; readonly cpuPercent: number; readonly restarts: number } {
    const cpu = this.#cpuBeforeS / Math.max(0.001, this.#livedMs / 1000);
    return {
      rssMb: Math.round(this.#rssPeakBytes / 1e5) / 10,
      cpuPercent: Math.round(cpu * 1000) / 10,
      restarts: this.restarts,
    };
  }

  async close(): Promise<void> {
    this.#isStopping = true;
    await this.#bridge?.close();
    askToEnd(this.#child);
    await endChild(this.#child, this.#options.clock);
  }
}
