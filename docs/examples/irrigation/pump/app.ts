/** A pump with a water meter. It stops by itself after `limitMinutes`, whatever the site says. */
import { every, metric, Output, PulseMeter, state } from "tardigrade/app";

const MINUTE_MS = 60_000;
const LITRES_A_PULSE = 10;

// The system enforces this second limit even if the app hangs.
const motor = new Output(7, { offLevel: "high", maxOnMs: 30 * MINUTE_MS + 10_000 });
const meter = new PulseMeter(15);
const running = state("running", false, { label: "Pump", isSettable: true });
const limit = state("limitMinutes", 30, {
  min: 25,
  max: 30,
  step: 1,
  label: "Longest run",
  isSettable: true,
});
const flow = metric("flow", "L/min");
// It begins at 0 after each start, which the gateway takes as a reset of the counter.
const water = metric("water", "L");

let timer = 0;
let litres = 0;
let minutes = 0;

function run(isOn: boolean) {
  if (isOn) timer = setTimeout(() => running.set(false), limit.value * MINUTE_MS);
  else clearTimeout(timer);
  motor.write(isOn);
  running.set(motor.isOn);
}

/** Reports each minute while water should flow or does, and otherwise every 15 minutes. */
function measure() {
  // The system adds up runs with too little rest between them, so it may stop the pump first.
  running.set(motor.isOn);
  const added = meter.take() * LITRES_A_PULSE;
  litres += added;
  if (motor.isOn || added > 0 || minutes % 15 === 0) {
    flow.record(added);
    water.record(litres);
  }
  minutes = added > 0 ? 0 : minutes + 1;
}

export function setup() {
  running.onChange(run);
  every(MINUTE_MS, measure);
  // The flow is not known before a minute has passed.
  water.record(0);
}
