/** The world of docs/examples/energy: three tenants' meters, an inverter, two plugs and a water meter. */

import type { PulseMeter, TasmotaPlug } from "../../../host/exports/testing.ts";
import { Amounts } from "./amounts.ts";
import { addBoard, addPlug, allowUnconfirmed } from "./devices.ts";
import { DISTURBANCES, type Events, loseDevice, replaceBoard, updateFirmware } from "./events.ts";
import type { Life } from "./life.ts";
import { Meter } from "./meter.ts";
import type { Installation } from "./run.ts";
import { openSite, type Site } from "./site.ts";
import { HOUR, hourOf, MINUTE } from "./time.ts";

const WATER = { litresAnHour: 40, litresAPulse: 10 };

export async function energy(life: Life): Promise<Installation> {
  const site = await openSite(life, "house");
  const random = life.random.fork("loads");
  const load = (hour: number, isOverloaded: boolean): number =>
    (isOverloaded ? 10_000 : 80) + random.below(hour > 6 ? 900 : 60);
  const flats = [1, 2, 3].map((number) => new Meter(site, `flat-${number}`, load));
  const inverter = new Meter(site, "inverter", (hour, hasFault) =>
    hasFault ? 0 : Math.max(0, 1 - ((hour - 13) / 6) ** 2) * (4000 + random.below(2000)),
  );
  // A young inverter's whole yield is not so large that a gateway could dismiss it as impossible.
  inverter.totalWh = 500_000;
  const meters = [...flats, inverter];
  const boiler = addPlug(site, "boiler", 2000);
  const laundry = addPlug(site, "laundry", 150);
  const water = await waterMeter(site);
  watchBoiler(site, boiler);
  allowUnconfirmed(site, boiler, () => boiler.isOn || Math.abs(hourOf(life.nowMs) - 12) < 0.2);
  const incidents: Events = {
    overload: () => life.pick(flats).trouble("is overloaded", "THRESHOLD", 20 * MINUTE),
    "inverter fault": () => inverter.trouble("has a fault", "STATE", 10 * MINUTE),
    "silent meter": () => life.pick(meters).silence("does not answer"),
    "replaced meter": () => life.pick(flats).replace(),
    "replaced board": () => replaceBoard(site, water.board),
    "misread counter": async () => {
      life.pick(flats).misreadings = 2;
    },
    "reset plug": () =>
      loseDevice(site, laundry, "power", {
        repair: () => {
          laundry.totalKwh = 0;
          laundry.amounts.lose();
        },
      }),
  };
  const disturbances: Events = {
    ...DISTURBANCES,
    "Wi-Fi outage": () => loseDevice(site, life.pick([boiler, water.board]), "network"),
    "firmware update": () =>
      updateFirmware(site, water.board, () => water.amounts.lose(2 * WATER.litresAPulse)),
  };
  const truths = [
    ...[...meters, boiler, laundry, water].map(({ amounts }) => amounts),
    ...meters.map(({ samples }) => samples),
  ];
  return { sites: [site], incidents, disturbances, truths, busyHours: [0, 12, 14] };
}

async function waterMeter(site: Site) {
  const [{ life }, amounts] = [site, new Amounts(site, "water", "water")];
  const board = await addBoard<{ meter: PulseMeter }>(site, "water", {
    onLoss: (sinceMs) =>
      amounts.lose(2 * WATER.litresAPulse + (WATER.litresAnHour * (life.nowMs - sinceMs)) / HOUR),
    wire: ({ meter }) => {
      meter.hertz = WATER.litresAnHour / WATER.litresAPulse / 3600;
    },
  });
  life.every(MINUTE, () => {
    amounts.add(WATER.litresAnHour / 60);
    // The board counts whole pulses, and reports at least four times an hour.
    if (board.hasPower && Math.floor(life.nowMs / MINUTE) % 60 === 30) amounts.read();
  });
  return { board, amounts };
}

/** The boiler heats for two hours, unless an outage keeps the gateway from switching it off. */
function watchBoiler({ life, name }: Site, boiler: TasmotaPlug): void {
  let minutes = 0;
  boiler.switch(false);
  life.every(MINUTE, () => {
    if (!boiler.isOn && boiler.hasPower) minutes = 0;
    else if (!life.ledger.wasDisturbed(name, [boiler.id], life.nowMs) && ++minutes === 123)
      life.ledger.fail("The boiler was left on.");
  });
}
