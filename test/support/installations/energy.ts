/** The world of docs/examples/energy: three tenants' meters, an inverter, two plugs and a water meter. */

import type { PulseMeter } from "../../../host/exports/testing.ts";
import { every } from "../../../host/gateway/every.ts";
import { Amounts } from "./amounts.ts";
import { type App, Board, buildExampleApp } from "./board.ts";
import { DISTURBANCES, type Events, loseDevice, replaceBoard, updateFirmware } from "./events.ts";
import type { Life } from "./life.ts";
import { connectMeters, Meter } from "./meter.ts";
import type { Installation } from "./run.ts";
import { Site } from "./site.ts";
import { Plug } from "./third-party.ts";
import { HOUR, MINUTE } from "./time.ts";

const WATER = { litresAnHour: 40, litresAPulse: 10 };

export async function energy(life: Life): Promise<Installation> {
  const [site, random] = [new Site(life, "house"), life.random.fork("loads")];
  const load = (hour: number, isOverloaded: boolean): number =>
    (isOverloaded ? 10_000 : 80) + random.below(hour > 6 ? 900 : 60);
  const flats = [1, 2, 3].map((number) => new Meter(site, `flat-${number}`, load));
  const inverter = new Meter(site, "inverter", (hour, hasFault) =>
    hasFault ? 0 : Math.max(0, 1 - ((hour - 13) / 6) ** 2) * (4000 + random.below(2000)),
  );
  // A young inverter's whole yield is not so large that a gateway could dismiss it as impossible.
  inverter.totalWh = 500_000;
  const meters = [...flats, inverter];
  connectMeters(site, meters);
  const [boiler, laundry] = [new Plug(site, "boiler", 2000), new Plug(site, "laundry", 150)];
  const water = waterMeter(site, await buildExampleApp(life, "water"));
  watchBoiler(site, boiler);
  const incidents: Events = {
    overload: () => life.pick(flats).trouble("is overloaded", "THRESHOLD", 20 * MINUTE),
    "inverter fault": () => inverter.trouble("has a fault", "STATE", 10 * MINUTE),
    "silent meter": () => life.pick(meters).silence("does not answer"),
    "replaced meter": () => life.pick(flats).replace(),
    "replaced board": () => replaceBoard(water.board),
    "misread counter": async () => {
      life.pick(flats).misreadings = 2;
    },
    "reset plug": () =>
      loseDevice(laundry.device, "power", {
        repair: () => {
          laundry.totalKwh = 0;
          laundry.amounts.lose();
        },
      }),
  };
  const disturbances: Events = {
    ...DISTURBANCES,
    "Wi-Fi outage": () => loseDevice(life.pick([boiler, water.board]).device, "network"),
    "firmware update": () => updateFirmware(water.board, () => water.amounts.lose(2 * WATER.litresAPulse)),
  };
  const truths = [
    ...[...meters, boiler, laundry, water].map(({ amounts }) => amounts),
    ...meters.map(({ samples }) => samples),
  ];
  return { sites: [site], incidents, disturbances, truths, busyHours: [0, 12, 14] };
}

function waterMeter(site: Site, app: App) {
  const [{ life }, amounts] = [site, new Amounts(site, "water", "water")];
  const board = new Board<{ meter: PulseMeter }>(site, "water", app, {
    onLoss: (sinceMs) =>
      amounts.lose(2 * WATER.litresAPulse + (WATER.litresAnHour * (life.nowMs - sinceMs)) / HOUR),
    wire: ({ meter }) => {
      meter.hertz = WATER.litresAnHour / WATER.litresAPulse / 3600;
    },
  });
  every(MINUTE, life.clock, () => {
    amounts.add(WATER.litresAnHour / 60);
    // The board counts whole pulses, and reports four times an hour.
    if (board.device.isOn && life.nowMs % HOUR === HOUR / 2) amounts.read();
  });
  return { board, amounts };
}

/** The boiler heats for two hours, unless an outage keeps the gateway from switching it off. */
function watchBoiler({ life, name }: Site, boiler: Plug): void {
  let minutes = 0;
  boiler.isOn = false;
  every(MINUTE, life.clock, () => {
    if (!boiler.isOn) minutes = 0;
    else if (!life.ledger.wasDisturbed(name, [boiler.device.id], life.nowMs) && ++minutes === 123)
      life.ledger.fail("The boiler was left on.");
  });
}
