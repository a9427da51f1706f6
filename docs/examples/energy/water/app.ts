/** Counts the pulses of the house's water meter. */
import { every, metric, PulseMeter } from "tardigrade/app";

const LITRES_A_PULSE = 10;

const meter = new PulseMeter(15);
// It begins at 0 after each start, which the gateway takes as a reset of the counter.
const water = metric("water", "L");

let litres = 0;
let minutes = 0;

/** Reports each minute while water flows, because a restart forgets the count, and otherwise every 15 minutes. */
function report() {
  const pulses = meter.take();
  litres += pulses * LITRES_A_PULSE;
  const isDue = minutes % 15 === 0;
  minutes += 1;
  if (pulses === 0 && !isDue) return;
  water.record(litres);
}

export function setup() {
  every(60_000, report);
  report();
}
