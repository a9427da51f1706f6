/** A pump with a water meter. It stops by itself after `limitMinutes`, whatever the site says. */
import {
  after,
  cancel,
  every,
  HIGH,
  keepOffline,
  metric,
  Output,
  onShadow,
  sendBatch,
  stateBool,
  stateNumber,
} from "tardigrade/firmware";
import { PulseMeter } from "tardigrade/firmware/drivers/pulse-meter";

const MINUTE_MS = 60_000;
const LITRES_A_PULSE = 10;

// The system enforces this second limit even if the app hangs.
const motor = new Output(7, HIGH, 30 * MINUTE_MS + 10_000);
const meter = new PulseMeter(15);
const running = stateBool("running", false).label("Pump").settable();
const limit = stateNumber("limitMinutes", 30).range(25, 30, 1).label("Longest run").settable();
const flow = metric("flow", "L/min");
// It begins at 0 after each start, which the gateway takes as a reset of the counter.
const water = metric("water", "L");

let timer = 0;
let litres = 0;
let minutes = 0;

function run(isOn: boolean) {
  if (!isOn) cancel(timer);
  else if (!motor.isOn) timer = after(limit.value * MINUTE_MS, () => run(false));
  motor.write(isOn);
  running.report(motor.isOn);
}

/** Reports each minute while water should flow or does, and otherwise every 15 minutes. */
function measure() {
  // The system adds up runs with too little rest between them, so it may stop the pump first.
  if (motor.value && !motor.isOn) run(false);
  const added = meter.take() * LITRES_A_PULSE;
  litres += added;
  if (motor.isOn || added > 0 || minutes % 15 === 0) {
    flow.record(added);
    water.record(litres);
    sendBatch();
  }
  minutes = added > 0 ? 0 : minutes + 1;
}

export function setup() {
  keepOffline();
  onShadow(() => run(running.value));
  every(MINUTE_MS, measure);
  // The flow is not known before a minute has passed.
  water.record(0);
  sendBatch();
}
