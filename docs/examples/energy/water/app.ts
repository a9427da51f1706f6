/** Counts the pulses of the house's water meter. */
import { every, metric, PulseMeter } from "tardigrade/app";

const LITRES_A_PULSE = 10;

const meter = new PulseMeter(15);
// It begins at 0 after each start, which the gateway takes as a reset of the counter.
const water = metric("water", "L");

let litres = 0;

function report() {
  litres += meter.take() * LITRES_A_PULSE;
  water.record(litres);
}

export function setup() {
  every(15 * 60_000, report);
  report();
}
