/**
 * A cellar pump: it runs while the float is up and a little longer, and a flow meter says whether water
 * moves. A pump that runs dry is stopped and tried again later; the base stops one that runs for ten minutes.
 * Settings come by the shadow and are stored, so that they hold without a gateway. Wiring: wiring.svg.
 */
import {
  type Args,
  after,
  CRITICAL,
  cancel,
  event,
  every,
  HIGH,
  metric,
  OUTPUT_TRIPPED,
  onCommand,
  onShadow,
  type ShadowNumber,
  type Stored,
  sendBatch,
  shadowBool,
  shadowNumber,
  stored,
} from "tardigrade/firmware";
import { Button } from "tardigrade/firmware/drivers/button";
import { PulseMeter } from "tardigrade/firmware/drivers/pulse-meter";
import { Relay } from "tardigrade/firmware/drivers/relay";

const MAX_ON_MS = 10 * 60_000;
const LOCKOUT_MS = 10 * 60_000;
const REPORT_SECONDS = 10;
/** A YF-S201. */
const PULSES_A_LITRE = 450;

const pump = new Relay(7, HIGH, MAX_ON_MS, 3000);
/** Waves rock it, so it must hold for half a second. */
const float = new Button(14, 500);
const meter = new PulseMeter(15, 100);

const runOn = stored("runOnSeconds", 5);
const dryAfter = stored("drySeconds", 10);
const pulses = stored("pulses", 0, 86_400 / REPORT_SECONDS);
const runOnWanted = shadowNumber("runOnSeconds", runOn.value);
const dryAfterWanted = shadowNumber("drySeconds", dryAfter.value);
const pumping = shadowBool("pumping", false);
const flow = metric("flow", "L/min");
const pumped = metric("pumped", "L");

let secondsSinceUp = Infinity;
let secondsDry = 0;
let pulsesSinceReport = 0;
/** Id of the call that ends a lockout, 0 without one. */
let lockout = 0;

function regulate() {
  const counted = meter.take();
  pulsesSinceReport += counted;
  secondsSinceUp = float.isPressed ? 0 : secondsSinceUp + 1;
  secondsDry = pump.isOn && counted === 0 ? secondsDry + 1 : 0;
  if (secondsDry >= dryAfter.value) lockOut("pump-dry");
  if (pump.write(lockout === 0 && secondsSinceUp <= runOn.value) === -OUTPUT_TRIPPED)
    lockOut("pump-too-long");
  pumping.report(pump.isOn);
}

function lockOut(why: string) {
  event(why, CRITICAL);
  lockout = after(LOCKOUT_MS, () => {
    lockout = 0;
  });
}

function report() {
  pulses.set(pulses.value + pulsesSinceReport);
  flow.record((pulsesSinceReport * 60) / REPORT_SECONDS / PULSES_A_LITRE);
  pumped.record(pulses.saved / PULSES_A_LITRE);
  pulsesSinceReport = 0;
  sendBatch();
}

/** What is out of range is not taken, and the shadow shows the difference. */
function take(wanted: ShadowNumber, setting: Stored, low: number, high: number) {
  if (wanted.value >= low && wanted.value <= high) setting.set(wanted.value);
  wanted.report(setting.value);
}

/** `retry`: ends a lockout. */
function retry(args: Args): number {
  args.answerBool(cancel(lockout));
  lockout = 0;
  return 0;
}

export function setup() {
  every(1000, regulate);
  every(REPORT_SECONDS * 1000, report);
  onCommand("retry", retry);
  onShadow(() => {
    take(runOnWanted, runOn, 0, 120);
    take(dryAfterWanted, dryAfter, 2, 120);
  });
}
