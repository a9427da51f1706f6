/** Processor and memory of a process over some time. */
import { readFileSync } from "node:fs";
import { systemClock } from "../../host/io/clock.ts";
import type { Child } from "../support/child.ts";
import { median } from "../support/measure.ts";

const SAMPLE_MS = 500;
const MB = 1e6;

export interface Use {
  readonly cpuPercent: number;
  readonly rssMedianMb: number;
  readonly rssPeakMb: number;
}

/** Watches a process from /proc until closed. */
export class LoadBook {
  readonly #child: Child;
  readonly #startedMs: number;
  readonly #startedCpuS: number;
  readonly #rssBytes: number[] = [];
  #cancel: () => void = () => {};

  constructor(child: Child) {
    this.#child = child;
    this.#startedMs = systemClock().monotonicMs();
    this.#startedCpuS = child.usage().cpuS;
    this.#sample();
  }

  #sample(): void {
    this.#rssBytes.push(this.#child.usage().rssBytes);
    this.#cancel = systemClock().alarm(SAMPLE_MS, () => this.#sample());
  }

  close(): Use {
    this.#cancel();
    const elapsedS = (systemClock().monotonicMs() - this.#startedMs) / 1000;
    return {
      cpuPercent: ((this.#child.usage().cpuS - this.#startedCpuS) / elapsedS) * 100,
      rssMedianMb: median(this.#rssBytes) / MB,
      rssPeakMb: peakBytes(this.#child.pid) / MB,
    };
  }
}

function peakBytes(pid: number): number {
  const kilobytes = /^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  return Number(kilobytes ?? 0) * 1024;
}
