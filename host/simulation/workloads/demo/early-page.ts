/**
 * Serves the dashboard while the demo's firmware is compiled. The demo's own gateway cannot, because it would
 * raise an alert for each emulated board whose port is not open yet. An open page reconnects to it by itself.
 */
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { systemClock } from "../../../io/clock.ts";
import { progress } from "../../../terminal/output.ts";
import { GatewayProcess } from "./gateway-process.ts";
import type { StartOptions } from "./options.ts";

export class EarlyPage {
  readonly #options: StartOptions;
  readonly #folder: string;
  #gateway: GatewayProcess | undefined;

  constructor(options: StartOptions, data: string) {
    this.#options = options;
    this.#folder = join(data, "early-page");
  }

  /** Only the first call does anything. */
  readonly open = async (): Promise<void> => {
    if (this.#gateway !== undefined) return;
    const { site, port, httpPort } = this.#options;
    const starting = progress("Opening the dashboard");
    const config = [`mqtt: { port: ${port} }`];
    // The boards are never on this gateway, so the demo can do without it.
    const onFailure = (): void => undefined;
    this.#gateway = new GatewayProcess({
      clock: systemClock(),
      site,
      port,
      httpPort,
      folder: this.#folder,
      config,
      onFailure,
    });
    await mkdir(this.#folder, { recursive: true });
    await this.#gateway.open();
    starting.done(`http://127.0.0.1:${httpPort}, where the boards appear when they are built`);
  };

  async close(): Promise<void> {
    await this.#gateway?.close();
    await rm(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
