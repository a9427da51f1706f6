// The house in simulated time. `tardi simulate` shows its dashboard.
import type { PulseMeter, Simulation } from "tardigrade/testing";

const here = (file: string) => new URL(file, import.meta.url);

export default async function house(simulation: Simulation) {
  const site = await simulation.addSite(here("tardigrade.yaml"));
  const addMeter = (id: string, wattsNow: () => number) => {
    let watts = 0;
    let totalWh = 500_000;
    simulation.every("1m", () => {
      watts = Math.round(wattsNow());
      totalWh += watts / 60;
    });
    // These are the registers of the maps in tardigrade.yaml. Only the inverter has the last.
    const registers = () => [0, watts, totalWh >>> 16, totalWh & 0xffff, watts > 0 ? 1 : 0];
    site.addModbusDevice(id, { read: ({ start }) => registers().slice(start) });
  };
  for (const flat of [1, 2, 3]) addMeter(`flat-${flat}`, () => 80 + simulation.random.below(900));
  addMeter("inverter", () => Math.max(0, -5000 * Math.cos((2 * Math.PI * simulation.nowMs) / 86_400_000)));
  const boiler = site.addTasmotaPlug("boiler", { watts: 2000 });
  site.addTasmotaPlug("laundry", { watts: 150 }).switch(true);
  const water = await site.addBoard<{ meter: PulseMeter }>("water", here("water/app.ts"));
  water.parts.meter.hertz = 4 / 3600;

  // The devices connect within this time.
  await simulation.pass("1m");
  return { site, boiler, water };
}
