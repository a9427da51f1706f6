/**
 * What a site of three gateways that copy each other's logs costs and gives (docs/guides/sites.md): messages
 * that are acknowledged when two disks have them, beside one gateway and beside NATS JetStream in three
 * servers; how long a device waits when its gateway is killed; how fast one that was away has what it missed.
 */
import type { SuiteOptions } from "../support/measure.ts";
import type { BenchRow } from "../support/rows.ts";
import { catchUpRows } from "./catch-up.ts";
import { copiedRows } from "./copied.ts";
import { takeoverRows } from "./takeover.ts";

export interface SiteSuiteOptions extends SuiteOptions {
  /** The tests leave out the peer that is no npm package. */
  readonly nats?: boolean;
  /** A site of an earlier release takes turns too. */
  readonly hasEarlier?: boolean;
  /** For the gateways' node, such as --cpu-prof. */
  readonly nodeArgs?: readonly string[];
}

export async function siteSuite(options: SiteSuiteOptions): Promise<BenchRow[]> {
  return [
    ...(await copiedRows({ hasEarlier: true, ...options })),
    ...(await takeoverRows(options)),
    ...(await catchUpRows(options)),
  ];
}
