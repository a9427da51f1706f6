/**
 * What the machine has for the gateway: the version that runs, the room on its disk, the time that its
 * certificates have.
 */
import { statfs } from "node:fs/promises";
import type { Dispose } from "../../io/seams.ts";
import type { Metrics } from "../../observe/metrics.ts";

export interface MachineOptions {
  readonly version: string;
  readonly data: string;
  /** End of each server's certificate, ms since 1970. */
  readonly certificatesEnd: () => Readonly<Record<string, number>>;
}

export function observeMachine(metrics: Metrics, options: MachineOptions): Dispose {
  const { meter } = metrics;
  meter.gauge("build_info", 1, { version: options.version, node: process.version });
  const look = async (): Promise<void> => {
    try {
      const { bavail, blocks, bsize } = await statfs(options.data);
      meter.gauge("data_free_bytes", bavail * bsize);
      meter.gauge("data_size_bytes", blocks * bsize);
    } catch {
      // The log says what is wrong with the disk.
    }
  };
  void look();
  return metrics.onScrape(() => {
    // For the next scrape: a disk may take its time.
    void look();
    for (const [server, endMs] of Object.entries(options.certificatesEnd()))
      meter.gauge("certificate_expiry_time_seconds", endMs / 1000, { server });
  });
}
