/**
 * A cellar pump: it runs while the float is up and a little longer, and a flow meter says whether water
 * moves. A pump that runs dry is stopped and tried again later; the base stops one that runs for ten minutes.
 * Its settings also hold without a gateway. Wiring: wiring.svg.
 */
import { Button, command, event, every, metric, PulseMeter, Switch, setting, stored } from "tardigrade/app";

const MAX_ON_MS = 10 * 60_000;
const LOCKOUT_SECONDS = 600;
const REPORT_SECONDS = 10;
/** A YF-S201. */
const PULSES_A_LITRE = 450;

const pump = new Switch("pumping", 7, { offLevel: "high", maxOnMs: MAX_ON_MS, minOffMs: 3000 });
/** Waves rock it, so it must hold for half a second. */
const float = new Button(14, 500);
const meter = new PulseMeter(15, 100);

const runOn = setting("runOnSeconds", 5, { min: 0, max: 120, unit: "s" });
const dryAfter = setting("drySeconds", 10, { min: 2, max: 120, unit: "s" });
const pulses = stored("pulses", 0, 86_400 / REPORT_SECONDS);
const flow = metric("flow", "L/min");
const pumped = metric("pumped", "L");

let secondsSinceUp = Infinity;
let secondsDry = 0;
let pulsesSinceReport = 0;
let lockoutSeconds = 0;

function regulate() {
  const counted = meter.take();
  pulsesSinceReport += counted;
  secondsSinceUp = float.isPressed ? 0 : secondsSinceUp + 1;
  secondsDry = pump.isOn && counted === 0 ? secondsDry + 1 : 0;
  if (lockoutSeconds > 0) lockoutSeconds -= 1;
  if (secondsDry >= dryAfter.value) lockOut("pump-dry");
  pump.write(lockoutSeconds === 0 && secondsSinceUp <= runOn.value);
  if (pump.hasTripped) lockOut("pump-too-long");
}

function lockOut(why: string) {
  event(why, { severity: "critical" });
  lockoutSeconds = LOCKOUT_SECONDS;
}

function report() {
  pulses.set(pulses.value + pulsesSinceReport);
  flow.record((pulsesSinceReport * 60) / REPORT_SECONDS / PULSES_A_LITRE);
  pumped.record(pulses.saved / PULSES_A_LITRE);
  pulsesSinceReport = 0;
}

/** Ends a lockout, and returns whether there was one. */
function retry() {
  const wasLockedOut = lockoutSeconds > 0;
  lockoutSeconds = 0;
  return wasLockedOut;
}

export function setup() {
  every(1000, regulate);
  every(REPORT_SECONDS * 1000, report);
  command("retry", {}, retry);
}
