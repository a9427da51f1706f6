/** Turns what a board says that it has dropped into a discard, which raises READINGS_DISCARDED. */
import type { Drop } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import { isSetTime } from "../../../model/wall-clock.ts";
import type { Discard } from "../discard.ts";
import type { DeviceRow } from "./device-row.ts";

const FULL_BACKLOG =
  "Its backlog in flash was full. For a longer outage, record fewer readings or round their values.";
const FULL_OUTBOX =
  "Its outbox in RAM was full, because the link was down or too slow. Only a board with flash for a backlog outlasts a long outage.";
const RECORDING =
  "A board keeps one recording until a gateway has it, gives readings its flash first, and records a crash loop once an hour.";
const DAMAGED = "Up to 32 messages in its flash were unreadable. The flash may be faulty.";

interface Arrival {
  readonly wallMs: number;
  readonly isBacklog: boolean;
}

/** The row must not have the messages that follow the drop yet. */
export function discardOfDrop(row: DeviceRow, drop: Drop, { wallMs, isBacklog }: Arrival): Discard {
  const sender = { device: row.id };
  const { readings, from, seq, firstUs, lastUs = 0, crashBoot, crashUs = 0 } = drop;
  if (crashBoot !== undefined) {
    const originMs = row.boots.find(({ boot }) => boot === crashBoot)?.originMs;
    const crashMs = originMs === undefined ? undefined : originMs + crashUs / 1000;
    const period = { fromMs: crashMs, toMs: crashMs ?? wallMs };
    return { sender, count: 1, unit: "recording", reason: RECORDING, period };
  }
  const amount =
    readings > 0
      ? ({ count: readings, unit: "reading" } as const)
      : ({ count: seq - from + 1, unit: "message" } as const);
  // Firmware up to 0.7.0 states no period. Its drop from flash has more readings than one message can have.
  if (firstUs !== undefined || (from === seq && readings > LIMITS.READINGS_MAX)) {
    const isDated = firstUs !== undefined && isSetTime(firstUs / 1000);
    const toMs = isDated && lastUs >= firstUs ? Math.min(lastUs / 1000, wallMs) : wallMs;
    const period = { fromMs: isDated ? Math.min(firstUs / 1000, toMs) : undefined, toMs };
    return { sender, ...amount, reason: FULL_BACKLOG, period };
  }
  // An outbox drops its oldest messages, and sends in order. So the dropped ones follow the newest stored reading.
  const timesMs = isBacklog ? [] : Object.values(row.values).map(({ timeMs }) => timeMs);
  const fromMs = timesMs.length > 0 ? Math.min(Math.max(...timesMs), wallMs) : undefined;
  return { sender, ...amount, reason: FULL_OUTBOX, period: { fromMs, toMs: wallMs } };
}

/** Takes the board's error BACKLOG_DAMAGED. */
export function discardOfDamage(device: string, timeMs: number): Discard {
  return { sender: { device }, count: 1, unit: "damaged record", reason: DAMAGED, period: { toMs: timeMs } };
}
