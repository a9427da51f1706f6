// The garden in simulated time. `tardi simulate` shows its dashboard, and simulation.test.mts tests it.
import type { PulseMeter, Relay, Simulation } from "tardigrade/testing";

const here = (file: string) => new URL(file, import.meta.url);

export default async function garden(simulation: Simulation) {
  const site = await simulation.addSite(here("tardigrade.yaml"), { nodes: 3 });
  const pump = await site.addBoard<{ relay: Relay; meter: PulseMeter }>("pump", here("pump/app.ts"));
  const well = { isDry: false };
  const addBed = async (number: number) => {
    const valve = await site.addBoard<{ relay: Relay }>(`valve-${number}`, here("valve/app.ts"));
    const bed = { valve, moisture: 28 };
    const analog = (channel: number) => (channel === 0 ? bed.moisture / 100 : 0.9);
    await site.addBoard(`soil-${number}`, here("soil/app.ts"), { hasBattery: true, analog });
    return bed;
  };
  const beds = [await addBed(1), await addBed(2)];

  // The soil dries slowly. The pump gives 20 litres a minute, which are two pulses of its meter.
  simulation.every("1m", () => {
    const isPumping = pump.parts.relay.isOn && !well.isDry;
    const watered = beds.filter(({ valve }) => isPumping && valve.parts.relay.isOn);
    pump.parts.meter.hertz = watered.length > 0 ? 2 / 60 : 0;
    for (const bed of beds) bed.moisture += (watered.includes(bed) ? 0.3 : 0) - bed.moisture / 4500;
  });

  // The devices connect within this time.
  await simulation.pass("1m");
  return { site, pump, well, beds };
}
