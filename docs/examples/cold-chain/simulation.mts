// One shop in simulated time. `tardi simulate` shows its dashboard.
import type { Button, Ds18b20, Relay, Simulation } from "tardigrade/testing";

type Freezer = { probe: Ds18b20; door: Button; compressor: Relay; heater: Relay };

const here = (file: string) => new URL(file, import.meta.url);

export default async function shop(simulation: Simulation) {
  const site = await simulation.addSite(here("tardigrade.yaml"));
  const freezers: Freezer[] = [];
  for (const number of [1, 2, 3]) {
    const { parts } = await site.addBoard<Freezer>(`freezer-${number}`, here("freezer/app.ts"));
    parts.probe.celsius = -18 - number;
    freezers.push(parts);
  }
  let totalWh = 9_000_000;
  simulation.every("1m", () => {
    totalWh += 25;
    for (const { probe, door, compressor, heater } of freezers) {
      probe.celsius += (20 - probe.celsius) / (door.isPressed ? 60 : 250) + (heater.isOn ? 0.5 : 0);
      if (compressor.isOn) probe.celsius -= (probe.celsius + 30) / 25;
    }
  });
  site.addModbusDevice("mains", {
    read: ({ start }) => [0, 1500, totalWh >>> 16, totalWh & 0xffff].slice(start),
  });
  const floor = { water_leak: false };
  const zigbee = site.addZigbeeBridge();
  const floorSensor = zigbee.addSensor("floor", () => floor);
  zigbee.addSensor("store-room", () => ({
    temperature: 18 + simulation.random.below(30) / 10,
    humidity: 45 + simulation.random.below(20),
  }));
  const iceMaker = site.addTasmotaPlug("ice-maker", { watts: 300 });
  iceMaker.switch(true);

  // The devices connect within this time.
  await simulation.pass("1m");
  return { site, freezers, floor, floorSensor, iceMaker };
}
