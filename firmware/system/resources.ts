/**
 * Tells the gateway how much of the board is used. It sets no deadline: the report goes out when the board is
 * awake anyway. It is not kept in the outbox, so it never takes a reading's place.
 */
import { KIND_RESOURCES } from "../../assembly/codec/schema.generated";
import { buildEnd, buildStart, buildUint, built } from "./build";
import { hal_usage } from "./hal";
import { linkSend } from "./link";
import { outboxTakePeak } from "./outbox";

const FIRST_US: u64 = 60_000_000;
const PERIOD_US: u64 = 300_000_000;
const OUTBOX_KEY: u8 = 4;
/** Those of hal_usage(), whose keys follow the outbox's. */
const FIGURES: u8 = 7;

let dueAt: u64 = FIRST_US;

/** One that the link cannot take is left out. */
export function resourcesSend(now: u64): void {
  if (now < dueAt) return;
  dueAt = now + PERIOD_US;
  buildStart(KIND_RESOURCES);
  buildUint(OUTBOX_KEY, outboxTakePeak());
  for (let which: u8 = 0; which < FIGURES; which += 1) {
    const value = hal_usage(which);
    if (value >= 0) buildUint(OUTBOX_KEY + 1 + which, <u32>value);
  }
  const length = buildEnd();
  if (length > 0) linkSend(built(), length);
}
