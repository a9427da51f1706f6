/** The world of docs/examples/brewery: the example's own model, with two tanks and the cellar's air. */

import { addCellar } from "../../../docs/examples/brewery/simulation.mts";
import { allowUnconfirmed } from "./devices.ts";
import {
  CONSEQUENCES,
  DISTURBANCES,
  type Events,
  loseDevice,
  replaceBoard,
  updateFirmware,
} from "./events.ts";
import { type Cellar, Fermenter } from "./fermenter.ts";
import type { Life } from "./life.ts";
import type { Installation } from "./run.ts";
import { Site } from "./site.ts";
import { HOUR, MINUTE } from "./time.ts";

export async function brewery(life: Life): Promise<Installation> {
  const cellar = await addCellar(life.simulation);
  const site = new Site(life, cellar.site);
  // Both rules have the code CONDITION, and one must not pass for the other.
  cellar.site.onNotification = (notification) => {
    const { alert } = notification;
    const code = (alert.code === "CONDITION" && alert.rule) || alert.code;
    if (notification.receiver === "brewer")
      life.ledger.notified("site", { ...notification, alert: { ...alert, code } });
  };
  const air = await cellar.addAir();
  const fermenters: Fermenter[] = [];
  for (const id of ["fv-1", "fv-2"]) fermenters.push(new Fermenter(site, cellar, await cellar.addTank(id)));
  const shelf = ["red" as const, "black" as const, "green" as const];
  for (const [at, one] of fermenters.entries())
    life.simulation.after(at * HOUR, () => one.work(shelf, 2 + at));
  watchPump(site, cellar, fermenters);
  allowUnconfirmed(site, cellar.chiller.device, () => true);

  const atFullTank = (event: (one: Fermenter) => Promise<void>) => async () => {
    while (!fermenters.some(({ progress }) => progress)) await life.pass(10 * MINUTE);
    const one = life.pick(fermenters.filter(({ progress }) => progress));
    one.events += 1;
    await event(one);
    one.events -= 1;
  };
  const incidents: Events = {
    "warm glycol": () =>
      life.during({ site: site.name, what: "has warm glycol" }, life.minutes(120, 240), (isSo) => {
        cellar.chiller.celsius = isSo ? 28 : -3;
      }),
    "dead probe": atFullTank((one) => breakProbe(site, one)),
    "tank without power": atFullTank(({ tank }) => loseDevice(site, tank.board, "power")),
    "Wi-Fi outage": atFullTank(({ tank }) => loseDevice(site, tank.board, "network")),
    "flat hydrometer": atFullTank(({ hydrometer }) =>
      loseDevice(site, hydrometer.device, "power", { withinMs: HOUR }),
    ),
    "chiller without power": () =>
      loseDevice(site, cellar.chiller.device, "power", { code: "MODBUS_SILENT", withinMs: 10 * MINUTE }),
    "carbon dioxide": () => releaseGas(site, air),
    "replaced board": () => replaceBoard(site, air),
  };
  const disturbances: Events = {
    ...DISTURBANCES,
    "firmware update": atFullTank((one) =>
      updateFirmware(site, one.tank.board, () => one.progress?.restart()),
    ),
  };
  return { sites: [site], incidents, disturbances, truths: [], busyHours: [0, 3, 6, 9, 12, 15, 18, 21] };
}

/** The pump follows the valves, unless an outage prevents it. */
function watchPump({ life, name }: Site, { chiller }: Cellar, fermenters: readonly Fermenter[]): void {
  const boards = fermenters.map(({ tank }) => tank.board);
  const minutes = { dry: 0, idle: 0 };
  life.every(MINUTE, () => {
    const isReachable = ({ id }: { id: string }) =>
      !life.ledger.wasDisturbed(name, [id, "chiller"], life.nowMs);
    const open = boards.filter(({ parts }) => parts.valve.isOn);
    minutes.dry = !chiller.isPumping && open.some(isReachable) ? minutes.dry + 1 : 0;
    minutes.idle = chiller.isPumping && open.length === 0 && boards.every(isReachable) ? minutes.idle + 1 : 0;
    if (minutes.dry === 2)
      life.ledger.fail(`Wrong pump: it is off although ${open[0]?.id} has an open valve.`);
    if (minutes.idle === 3) life.ledger.fail("Wrong pump: it runs although all valves are shut.");
  });
}

function breakProbe({ life, name }: Site, fermenter: Fermenter): Promise<void> {
  const { board } = fermenter.tank;
  const duty = { codes: ["READING_STALE"], withinMs: 20 * MINUTE, to: ["site"] } as const;
  const fact = { site: name, device: board.id, what: "has a dead probe", duty, allows: CONSEQUENCES };
  const plugIn = board.unplug(board.parts.probe);
  life.simulation.after("65s", () => {
    if (board.parts.valve.isOn) life.ledger.fail(`Off profile: ${board.id} cools without a probe.`);
  });
  return life.during(fact, life.minutes(30, 150), (isSo) => {
    fermenter.hasProbe = !isSo;
    if (!isSo) plugIn();
  });
}

function releaseGas({ life, name }: Site, air: Awaited<ReturnType<Cellar["addAir"]>>): Promise<void> {
  const duty = { codes: ["GAS_LEAK"], withinMs: 2 * MINUTE, to: ["site"] } as const;
  return life.during(
    { site: name, device: air.id, what: "has too much CO2", duty },
    life.minutes(10, 60),
    (isSo) => {
      air.parts.sensor.ppm = isSo ? 8000 : 600;
    },
  );
}
