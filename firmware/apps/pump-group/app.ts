/**
 * Three boards keep one of two pumps running. Boards 1 and 2 each have a pump, and board 3 only votes. When the
 * board on duty dies, or its pump moves no water, the other pump takes over. All boards run this app, and jumpers
 * give them their numbers. Wiring: wiring.svg.
 */
import { command, event, every, Group, jumperNumber, metric, PulseMeter, Switch, Uart } from "tardigrade/app";

const RETRY_MS = 10 * 60_000;

const pumps = new Group("pumps", { size: 3, number: jumperNumber(2, 3), line: new Uart(8, 9, 19_200) });
const duty = pumps.duty({ canServe: pumps.number <= 2 });
/** It is off on every board that does not have the duty. */
const pump = new Switch("pump", 7, { offLevel: "high", minOffMs: 1000, duty });
const flow = new PulseMeter(15, 100);

const isEnabled = pumps.setting("enabled", true);
const dryAfter = pumps.setting("drySeconds", 10, { min: 2, max: 120, unit: "s" });
const runHours = pumps.total("runHours");
const hoursShown = metric("runHours", "h");

let secondsDry = 0;

function regulate() {
  pump.write(isEnabled.value);
  if (pump.isOn) runHours.add(1 / 3600);
  secondsDry = flow.take() === 0 && pump.isOn ? secondsDry + 1 : 0;
  if (secondsDry < dryAfter.value) return;
  event("pump-dry", { severity: "critical" });
  duty.decline();
  setTimeout(() => duty.accept(), RETRY_MS);
}

export function setup() {
  every(1000, regulate);
  every(60_000, () => hoursShown.record(runHours.saved));
  command("swap", {}, () => duty.handOver());
}
