/**
 * An energy meter: the S0 pulses of a household meter are added up in flash, and an Eastron SDM120 is asked
 * over Modbus for voltage and power. The total that is sent is the one in flash, so it never runs backwards;
 * a reset or power cut takes the pulses of ten seconds at most. Wiring: wiring.svg.
 */
import { CommandError, command, every, Modbus, metric, PulseMeter, stored, Uart } from "tardigrade/app";

const REPORT_SECONDS = 10;
const PULSES_A_KWH = 1000;
/** Input registers of the SDM120, two for each float. */
const VOLTAGE = 0x00;
const ACTIVE_POWER = 0x0c;

const s0 = new PulseMeter(15);
const sdm120 = new Modbus(new Uart(8, 9, 9600), 1, { enablePin: 10 });
const pulses = stored("pulses", 0, 86_400 / REPORT_SECONDS);

const energy = metric("energy", "kW.h");
const voltage = metric("voltage", "V");
const power = metric("power", "W");

async function sample() {
  pulses.set(pulses.value + s0.take());
  energy.record(pulses.saved / PULSES_A_KWH);
  const registers = await sdm120.readInputs(0, ACTIVE_POWER + 2);
  voltage.record(registers?.float(VOLTAGE));
  power.record(registers?.float(ACTIVE_POWER));
}

/** Sets the total to what the meter's own dial says. */
function setTotal(kwh: number) {
  s0.take();
  if (!pulses.set(Math.round(kwh * PULSES_A_KWH))) throw new CommandError("The flash has refused the total.");
}

export function setup() {
  every(REPORT_SECONDS * 1000, sample);
  command("set-total", { kwh: { type: "number", min: 0, max: 10_000_000 } }, ({ kwh }) => setTotal(kwh));
}
