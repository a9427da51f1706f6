/** Reaches the app check-wifi through the board's gateway. */
import { isTardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import type { BridgeClient } from "../../client/bridge-client.ts";
import type { Clock } from "../../io/seams.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import type { CheckSession } from "./check.ts";
import type { Wiring } from "./wiring.ts";

export interface WifiTarget {
  readonly gateway: Pick<BridgeClient, "request">;
  readonly device: string;
  readonly board: string;
  readonly wiring: Wiring;
  readonly clock: Clock;
}

const POLL_MS = 250;
/** It is longer than the gateway waits for a command's answer. */
const REQUEST_MS = 15_000;

export class GatewaySession implements CheckSession {
  readonly clock: Clock;
  /** What the gateway knew of the board at the last refresh(). */
  hello: DeviceSummary | undefined;
  readonly boots = new Set<number>();
  readonly #target: WifiTarget;

  constructor(target: WifiTarget) {
    this.#target = target;
    this.clock = target.clock;
  }

  get isOnline(): boolean {
    return this.hello?.state === "online";
  }

  async refresh(): Promise<void> {
    const { gateway, device } = this.#target;
    try {
      this.hello = await gateway.request("device", { device });
      if (this.isOnline) this.boots.add(this.hello.boot);
    } catch (error) {
      if (!isTardigradeError(error) || error.code !== "DEVICE_UNKNOWN") throw error;
    }
  }

  async until(ms: number, holds: () => boolean): Promise<boolean> {
    const endMs = this.clock.monotonicMs() + ms;
    for (;;) {
      await this.refresh();
      if (holds()) return true;
      if (this.clock.monotonicMs() >= endMs) return false;
      await new Promise<void>((resolve) => this.clock.alarm(POLL_MS, resolve));
    }
  }

  /** Rejects with the gateway's error. Each command names the pins, which the app forgets at a restart. */
  async ask(name: string, given: Readonly<Record<string, number | string>> = {}): Promise<number> {
    const { gateway, device, wiring } = this.#target;
    const pins = wiring.pins.reduceRight((packed, pin) => packed * 64 + pin, 0);
    const args = { ...given, pins, channel: wiring.channel };
    return Number(
      (await gateway.request("command", { device, name, args }, { timeoutMs: REQUEST_MS })).result,
    );
  }

  async command(name: string): Promise<{ readonly code: number }> {
    try {
      await this.ask(name);
      return { code: 0 };
    } catch (error) {
      const code = refusalOf(error);
      if (code === undefined) throw error;
      return { code: ERRORS[code].number };
    }
  }
}

/** Returns the board's own error code, if the board has refused a command. */
export function refusalOf(error: unknown): ErrorCode | undefined {
  const code = isTardigradeError(error) ? String(error.context.deviceCode) : "";
  return Object.hasOwn(ERRORS, code) ? (code as ErrorCode) : undefined;
}
