/**
 * Floor heating: six DS18B20 on one wire, a valve for each of three rooms, and a pump. Rooms are warmer by
 * day, in local time; without a time it is day. A room whose sensor fails is not heated, nor is any while the
 * water is too hot or unknown. Put your sensors' addresses below: the command `scan` logs them. Wiring:
 * wiring.svg.
 */
import {
  type Args,
  event,
  every,
  HIGH,
  LocalTime,
  metric,
  OneWire,
  onCommand,
  onShadow,
  type ShadowNumber,
  type Stored,
  sendBatch,
  shadowNumber,
  shadowText,
  stored,
} from "tardigrade/firmware";
import { Ds18b20 } from "tardigrade/firmware/drivers/ds18b20";
import { Relay } from "tardigrade/firmware/drivers/relay";

const HYSTERESIS = 0.25;
const WATER_CELSIUS_MAX = 50;
const ZONE = "CET-1CEST,M3.5.0,M10.5.0/3";

const wire = new OneWire(22);

function probe(name: string, address: bigint) {
  return { sensor: new Ds18b20(wire, address), series: metric(name, "Cel") };
}

/** Comes by the shadow, and is stored for a start without a gateway. */
class Setting {
  readonly kept: Stored;
  private readonly wanted: ShadowNumber;
  constructor(
    name: string,
    initial: number,
    private readonly high: number,
  ) {
    const kept = stored(name, initial);
    this.kept = kept;
    this.wanted = shadowNumber(name, kept.value);
  }
  take() {
    const value = this.wanted.value;
    if (value >= 0 && value <= this.high) this.kept.set(value);
    this.wanted.report(this.kept.value);
  }
}

/** The rooms first, in the order of their valves. */
const probes = [
  probe("living", 0x2900_0000_0000_0128n),
  probe("kitchen", 0x7000_0000_0000_0228n),
  probe("bath", 0x4700_0000_0000_0328n),
  probe("flow", 0xc200_0000_0000_0428n),
  probe("return", 0xf500_0000_0000_0528n),
  probe("outside", 0xac00_0000_0000_0628n),
];
const water = probes[3].sensor;
const valves = [10, 11, 12].map((pin) => new Relay(pin, HIGH, 0));
const pump = new Relay(13, HIGH, 0, 10_000);

const dayCelsius = new Setting("dayCelsius", 21, 28);
const nightCelsius = new Setting("nightCelsius", 17, 28);
const dayFromHour = new Setting("dayFromHour", 6, 24);
const dayUntilHour = new Setting("dayUntilHour", 22, 24);
const zone = shadowText("zone", ZONE);
let zoneInUse = ZONE;
const time = new LocalTime(ZONE);
const target = metric("target", "Cel");

let turn = 0;

async function measureNext() {
  const { sensor, series } = probes[turn];
  if ((await sensor.measure()) === 0) series.record(sensor.celsius);
  turn = (turn + 1) % probes.length;
  if (turn === 0) regulate();
}

function isDay(): boolean {
  const hour = time.minuteOfDay / 60;
  const from = dayFromHour.kept.value;
  const until = dayUntilHour.kept.value;
  return hour < 0 || (from <= until ? hour >= from && hour < until : hour >= from || hour < until);
}

function regulate() {
  const wanted = (isDay() ? dayCelsius : nightCelsius).kept.value;
  for (const [room, valve] of valves.entries())
    valve.write(probes[room].sensor.celsius < wanted + (valve.isOn ? HYSTERESIS : -HYSTERESIS));
  const wasOn = pump.isOn;
  pump.write(valves.some((valve) => valve.isOn) && water.celsius <= WATER_CELSIUS_MAX);
  target.record(wanted);
  sendBatch();
  if (pump.isOn !== wasOn) event(wasOn ? "pump-off" : "pump-on");
}

function settingsChanged() {
  for (const setting of [dayCelsius, nightCelsius, dayFromHour, dayUntilHour]) setting.take();
  if (time.setZone(zone.value) === 0) zoneInUse = zone.value.toString();
  zone.report(zoneInUse);
}

/** `scan`: logs the address of each sensor, and answers how many there are. */
function scan(args: Args): number {
  const addresses = new BigUint64Array(16);
  const count = wire.search(addresses);
  if (count < 0) return count;
  for (const address of addresses.slice(0, count)) console.log(`0x${address.toString(16).padStart(16, "0")}`);
  args.answer(count);
  return 0;
}

export function setup() {
  every(2000, measureNext);
  onShadow(settingsChanged);
  onCommand("scan", scan);
}
