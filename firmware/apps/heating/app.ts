/**
 * Floor heating: six DS18B20 on one wire, a valve for each of three rooms, and a pump. Rooms are warmer by
 * day, in local time; without a time it is day. A room whose sensor fails is not heated, nor is any while the
 * water is too hot or unknown. Put your sensors' addresses below: the command `scan` logs them. Wiring:
 * wiring.svg.
 */
import {
  Args,
  event,
  every,
  HIGH,
  LocalTime,
  line,
  Metric,
  metric,
  OneWire,
  onCommand,
  onShadow,
  ShadowNumber,
  Stored,
  sendBatch,
  shadowNumber,
  shadowText,
  stored,
  Text,
} from "tardigrade/firmware";
import { Ds18b20 } from "tardigrade/firmware/drivers/ds18b20";
import { Relay } from "tardigrade/firmware/drivers/relay";

const HYSTERESIS: f64 = 0.25;
const WATER_CELSIUS_MAX: f64 = 50;
const ZONE = "CET-1CEST,M3.5.0,M10.5.0/3";

const wire = new OneWire(22);

class Probe {
  readonly sensor: Ds18b20;
  readonly series: Metric;
  constructor(name: string, address: u64) {
    this.sensor = new Ds18b20(wire, address);
    this.series = metric(name, "Cel");
  }
}

/** Comes by the shadow, and is stored for a start without a gateway. */
class Setting {
  readonly kept: Stored;
  private readonly wanted: ShadowNumber;
  constructor(
    name: string,
    initial: f64,
    private readonly high: f64,
  ) {
    const kept = stored(name, initial);
    this.kept = kept;
    this.wanted = shadowNumber(name, kept.value);
  }
  take(): void {
    const value = this.wanted.value;
    if (value >= 0 && value <= this.high) this.kept.set(value);
    this.wanted.report(this.kept.value);
  }
}

/** The rooms first, in the order of their valves. */
const probes: StaticArray<Probe> = [
  new Probe("living", 0x2900_0000_0000_0128),
  new Probe("kitchen", 0x7000_0000_0000_0228),
  new Probe("bath", 0x4700_0000_0000_0328),
  new Probe("flow", 0xc200_0000_0000_0428),
  new Probe("return", 0xf500_0000_0000_0528),
  new Probe("outside", 0xac00_0000_0000_0628),
];
const water = probes[3].sensor;
const valves: StaticArray<Relay> = [new Relay(10, HIGH, 0), new Relay(11, HIGH, 0), new Relay(12, HIGH, 0)];
const pump = new Relay(13, HIGH, 0, 10_000);

const dayCelsius = new Setting("dayCelsius", 21, 28);
const nightCelsius = new Setting("nightCelsius", 17, 28);
const dayFromHour = new Setting("dayFromHour", 6, 24);
const dayUntilHour = new Setting("dayUntilHour", 22, 24);
const zone = shadowText("zone", ZONE);
const zoneInUse = new Text(48).text(ZONE);
const time = new LocalTime(ZONE);
const target = metric("target", "Cel");

const addresses = new StaticArray<u64>(16);
const address = new Text(16);
let turn = 0;

function measured(status: i32): void {
  if (status == 0) probes[turn].series.record(probes[turn].sensor.celsius);
  turn = (turn + 1) % probes.length;
  if (turn == 0) regulate();
}

function isDay(): bool {
  const hour = f64(time.minuteOfDay) / 60;
  const from = dayFromHour.kept.value;
  const until = dayUntilHour.kept.value;
  return hour < 0 || (from <= until ? hour >= from && hour < until : hour >= from || hour < until);
}

function regulate(): void {
  const wanted = (isDay() ? dayCelsius : nightCelsius).kept.value;
  let isNeeded = false;
  for (let room = 0; room < valves.length; room += 1) {
    const valve = valves[room];
    valve.write(probes[room].sensor.celsius < wanted + (valve.isOn ? HYSTERESIS : -HYSTERESIS));
    if (valve.isOn) isNeeded = true;
  }
  const wasOn = pump.isOn;
  pump.write(isNeeded && water.celsius <= WATER_CELSIUS_MAX);
  target.record(wanted);
  sendBatch();
  if (pump.isOn != wasOn) event(wasOn ? "pump-off" : "pump-on");
}

function settingsChanged(): void {
  dayCelsius.take();
  nightCelsius.take();
  dayFromHour.take();
  dayUntilHour.take();
  if (time.setZone(zone.value) == 0) zoneInUse.clear().append(zone.value);
  zone.report(zoneInUse);
}

/** `scan`: logs the address of each sensor, and answers how many there are. */
function scan(args: Args): i32 {
  const count = wire.search(addresses);
  if (count < 0) return count;
  for (let at = 0; at < count; at += 1) line("0x").append(address.clear().hex(addresses[at], 16)).info();
  args.answer(count);
  return 0;
}

export function setup(): void {
  every(2000, () => {
    probes[turn].sensor.measure(measured);
  });
  onShadow(settingsChanged);
  onCommand("scan", scan);
}
