/**
 * Finds out whether the gateway's own machine has lost its power. A plug that is off afterwards has probably lost its
 * power too. After a crash, an upgrade or a planned reboot, a person is the more likely cause.
 *
 * While the gateway runs, a file has the id of the machine's boot, and a clean stop blanks it. So the id of another
 * boot shows that the machine has gone down under a running gateway. That needs no clock.
 */
import { BOOT_MARK } from "../../../model/ports.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

const MARK_BYTES = 64;
/** The time at which a gateway has last run is noted once a minute. */
const NOTED_MS = 120_000;
/** A device that has lost its power too has reported within this time of the start. A later change is a person's. */
const REPORTED_MS = 180_000;

export class PowerLoss {
  readonly #host: Pick<GatewayHost, "disk" | "bootId" | "clock">;
  readonly #lastAliveMs: number;
  readonly #openedMs: number;
  #hasHappened = false;

  constructor(host: Pick<GatewayHost, "disk" | "bootId" | "clock">, lastAliveMs = 0) {
    this.#host = host;
    this.#lastAliveMs = lastAliveMs;
    this.#openedMs = host.clock.monotonicMs();
  }

  async open(): Promise<void> {
    const { bootId } = this.#host;
    const before = await this.#exchange(bootId ?? "");
    this.#hasHappened = before !== "" && before !== bootId;
  }

  /** Returns whether it may have hit the device. If another node has heard the device since, the site had power. */
  mayHaveHit({ heardBy, lastSeenMs }: DeviceRow): boolean {
    if (this.#host.clock.monotonicMs() - this.#openedMs > REPORTED_MS) return false;
    return this.#hasHappened && (heardBy === undefined || lastSeenMs <= this.#lastAliveMs + NOTED_MS);
  }

  async close(): Promise<void> {
    await this.#exchange("");
  }

  /** Overwrites the mark in place, and returns the one before. A disk that fails has its own alert. */
  async #exchange(mark: string): Promise<string> {
    const { disk, bootId } = this.#host;
    let before = "";
    if (bootId === undefined) return before;
    try {
      const file = await disk.open(BOOT_MARK, { create: true });
      try {
        const isNew = file.sizeBytes() === 0;
        before = new TextDecoder().decode(await file.read(0, MARK_BYTES)).trim();
        file.write(0, new TextEncoder().encode(mark.padEnd(MARK_BYTES)));
        await file.sync();
        if (isNew) await disk.syncFolder(".");
      } finally {
        await file.close();
      }
    } catch {
      // A mark that cannot be replaced may be left over from a clean stop, so it proves nothing.
      return "";
    }
    return before;
  }
}
