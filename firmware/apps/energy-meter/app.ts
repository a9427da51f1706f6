/**
 * An energy meter: the S0 pulses of a household meter are added up in flash, and an Eastron SDM120 is asked
 * over Modbus for voltage and power. The total that is sent is the one in flash, so it never runs backwards;
 * a reset or power cut takes the pulses of ten seconds at most. Wiring: wiring.svg.
 */
import {
  ARGUMENT,
  type Args,
  commandArgument,
  every,
  LOW,
  metric,
  Output,
  onCommand,
  sendBatch,
  stored,
  Uart,
} from "tardigrade/firmware";
import { Modbus } from "tardigrade/firmware/drivers/modbus";
import { PulseMeter } from "tardigrade/firmware/drivers/pulse-meter";

const REPORT_SECONDS = 10;
const PULSES_A_KWH = 1000;
/** Input registers of the SDM120, two for each float. */
const VOLTAGE = 0x00;
const ACTIVE_POWER = 0x0c;

const s0 = new PulseMeter(15);
const sdm120 = new Modbus(new Uart(8, 9, 9600), 1, new Output(10, LOW));
const pulses = stored("pulses", 0, 86_400 / REPORT_SECONDS);

const energy = metric("energy", "kW.h");
const voltage = metric("voltage", "V");
const power = metric("power", "W");

async function sample() {
  pulses.add(s0.take());
  pulses.save();
  energy.record(pulses.saved / PULSES_A_KWH);
  const status = await sdm120.readInputs(0, ACTIVE_POWER + 2);
  if (status === 0) {
    voltage.record(sdm120.float(VOLTAGE));
    power.record(sdm120.float(ACTIVE_POWER));
  }
  sendBatch();
}

/** `set-total {kwh}`: what the meter's own dial says. */
function setTotal(args: Args): number {
  const kwh = args.number("kwh", NaN);
  if (Number.isNaN(kwh)) return -ARGUMENT;
  s0.take();
  return Math.min(pulses.set(Math.round(kwh * PULSES_A_KWH)), 0);
}

export function setup() {
  every(REPORT_SECONDS * 1000, sample);
  onCommand("set-total", setTotal);
  commandArgument("kwh", 0, 10_000_000);
}
