/**
 * Tells the gateway how much of the board is used. It sets no deadline: the report goes out when the board is
 * awake anyway. It is not kept in the outbox, so it never takes a reading's place.
 */
import { ResourcesKey } from "../../assembly/codec/keys.generated";
import { KIND_RESOURCES } from "../../assembly/codec/schema.generated";
import { APP_FIGURES, appFigure } from "./app-figures";
import { buildEnd, buildStart, buildUint, built } from "./build";
import { hal_usage } from "./hal";
import { linkSend } from "./link";
import { outboxTakePeak } from "./outbox";

const FIRST_US: u64 = 60_000_000;
const PERIOD_US: u64 = 300_000_000;
/** Those of hal_usage(), whose keys follow the outbox's. The app's figures follow, unless they are 0. */
const FIGURES: u32 = 7;

let dueAt: u64 = FIRST_US;

/** One that the link cannot take is left out. */
export function resourcesSend(now: u64): void {
  if (now < dueAt) return;
  dueAt = now + PERIOD_US;
  buildStart(KIND_RESOURCES);
  buildUint(ResourcesKey.outboxPermille, outboxTakePeak());
  for (let which: u32 = 0; which < FIGURES + APP_FIGURES; which += 1) {
    const isOfApp = which >= FIGURES;
    const value = isOfApp ? <i32>appFigure(which - FIGURES) : hal_usage(which);
    if (isOfApp ? value != 0 : value >= 0) buildUint(<u8>(ResourcesKey.stackUsedBytes + which), <u32>value);
  }
  const length = buildEnd();
  if (length > 0) linkSend(built(), length);
}
