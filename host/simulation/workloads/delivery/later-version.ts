/**
 * A gateway of the version after ours, as far as its site can tell: it writes records that we do not know.
 */
import { NEWEST_VERSION } from "../../../gateway/data/copies/versions.ts";
import type { GatewayHost, OpenFeature } from "../../../gateway/feature-api/feature.ts";
import { every } from "../../../io/every.ts";

export const LATER_VERSION = NEWEST_VERSION + 1;
const RECORD_TYPE = 200;
const EVERY_MS = 1_000;

export function laterRecords(host: GatewayHost, isQuiet: () => boolean): OpenFeature {
  const { clock, random, appender, copies, projection } = host;
  const write = (): void => {
    if (copies === undefined || isQuiet()) return;
    const devices = ["", ...projection.rows.keys()];
    const body = { type: "unknown", number: RECORD_TYPE, bytes: random.bytes(random.u32() % 64) } as const;
    try {
      appender.append(body, { device: devices[random.u32() % devices.length] ?? "" });
    } catch {
      // Its disk is full or has failed.
    }
  };
  return { name: "later version", close: every(EVERY_MS, clock, write) };
}
