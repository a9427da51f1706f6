/** Says how long a board without a backlog holds its readings. */
import type { OutboxRoom } from "../../../boards/toolchain/rehearsal/outbox-room.ts";
import { duration } from "../../model/wording/amounts.ts";

export function outboxText({ rounds, metrics, periodMs }: OutboxRoom): string {
  const round = metrics === 1 ? "one reading" : `${metrics} readings`;
  const period = periodMs < 2000 ? `${Math.round(periodMs)} ms` : duration(periodMs);
  return `the board holds its readings for about ${duration(rounds * periodMs)} without a gateway, at ${round} every ${period}`;
}
