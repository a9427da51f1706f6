/** The world of docs/examples/cold-chain: three shops and their head office. */

import { join } from "node:path";
import type { ZigbeeSensor } from "../../../host/exports/testing.ts";
import { startPostgres } from "../fleet/postgres.ts";
import { addPlug, setDesired } from "./devices.ts";
import { cutUplink, DISTURBANCES, type Events, loseDevice, replaceBoard, updateFirmware } from "./events.ts";
import { Freezer } from "./freezer.ts";
import type { Life } from "./life.ts";
import { Meter } from "./meter.ts";
import type { Installation } from "./run.ts";
import { openSite, type Site } from "./site.ts";
import { HOUR, MINUTE } from "./time.ts";

class Shop {
  readonly site: Site;
  readonly freezers: readonly Freezer[];
  readonly plug: ReturnType<typeof addPlug>;
  readonly meter: Meter;
  readonly floor: ZigbeeSensor;
  readonly room: ZigbeeSensor;
  isWet = false;

  constructor(site: Site, freezers: readonly Freezer[]) {
    const [{ life }, random] = [site, site.life.random.fork(`room of ${site.name}`)];
    this.site = site;
    this.freezers = freezers;
    this.plug = addPlug(site, "ice-maker", 300);
    this.meter = new Meter(site, "mains", () => 1200 + random.below(600));
    this.floor = site.simulated.addZigbeeSensor("floor", () => ({ water_leak: this.isWet }));
    this.room = site.simulated.addZigbeeSensor("store-room", () => ({
      temperature: 18 + random.below(30) / 10,
      humidity: 45 + random.below(20),
    }));
    // Customers open the doors briefly, which is no reason for an alert.
    life.every(3.1 * HOUR, async () => {
      const { board } = life.pick(this.freezers);
      if (board.parts.door.isPressed) return;
      const wasHeard = board.isConnected;
      this.setDoor(board, true);
      await life.pass(20_000);
      this.setDoor(board, false);
      // No gateway can know when a door was closed during an outage.
      if (wasHeard && !board.isConnected)
        life.ledger.begin({
          site: site.name,
          device: board.id,
          what: "was last seen open",
          allows: ["STATE"],
        })();
    });
  }

  readonly #holders = new Map<object, number>();

  setDoor(board: Freezer["board"], isHeld: boolean): void {
    const holders = (this.#holders.get(board) ?? 0) + (isHeld ? 1 : -1);
    this.#holders.set(board, holders);
    board.parts.door.isPressed = holders > 0;
  }
}

export async function coldChain(life: Life, closers: AsyncDisposableStack): Promise<Installation> {
  const postgres = closers.use(await startPostgres(["fsync=off", "jit=off", "autovacuum=off"]));
  const shops: Shop[] = [];
  for (const name of ["north", "east", "south"]) {
    const site = await openSite(life, name);
    shops.push(
      new Shop(site, await Promise.all([1, 2, 3].map((at) => new Freezer().open(site, `freezer-${at}`)))),
    );
  }
  const sites = shops.map(({ site }) => site);
  const office = await life.simulation.addFleetServer(join(life.folder, "fleet.yaml"), {
    database: await postgres.create(),
  });
  office.onNotification = (notification) => life.ledger.notified("office", notification);
  const shopAt = (site: Site): Shop => shops[sites.indexOf(site)] as Shop;
  const freezerAt = (site: Site): Freezer => life.pick(shopAt(site).freezers);
  const incidents: Events = {
    "broken compressor": (site) => breakCompressor(site, freezerAt(site)),
    "open door": (site) => {
      const { board } = freezerAt(site);
      const duty = { codes: ["STATE"], withinMs: 7 * MINUTE, to: site.everybody };
      return life.during(
        { site: site.name, device: board.id, what: "stands open", duty },
        life.minutes(10, 70),
        (isSo) => shopAt(site).setDoor(board, isSo),
      );
    },
    "dead probe": (site) => unplugProbe(site, freezerAt(site)),
    "replaced board": (site) => replaceBoard(site, freezerAt(site).board),
    "replaced meter": (site) => shopAt(site).meter.replace(),
    leak: (site) => leak(shopAt(site)),
    "flat battery": (site) => drainBattery(site, life.pick([shopAt(site).floor, shopAt(site).room])),
  };
  const disturbances: Events = {
    ...DISTURBANCES,
    "uplink outage": cutUplink,
    "Wi-Fi outage": (site) => loseDevice(site, freezerAt(site).board, "network"),
    "firmware update": (site) => {
      const freezer = freezerAt(site);
      return updateFirmware(site, freezer.board, () => freezer.restarted());
    },
    "new set point": (site) =>
      setDesired(site, freezerAt(site).board, { setPoint: life.pick([-21, -20, -19]) }),
    "fleet server restart": () => office.restart(),
  };
  const truths = shops.flatMap(({ freezers, plug, meter }) => [
    ...freezers.map(({ samples }) => samples),
    plug.amounts,
    meter.amounts,
  ]);
  return { sites, office, incidents, disturbances, truths, busyHours: [3, 0] };
}

function breakCompressor(site: Site, freezer: Freezer): Promise<void> {
  const { id } = freezer.board;
  const { life } = site;
  return life.during(
    { site: site.name, device: id, what: "does not cool" },
    life.minutes(70, 150),
    (isSo) => {
      freezer.isBroken = isSo;
    },
  );
}

function unplugProbe(site: Site, { board, samples }: Freezer): Promise<void> {
  const { id } = board;
  const duty = { codes: ["READING_STALE"], withinMs: 20 * MINUTE, to: site.everybody };
  let plugIn = (): void => undefined;
  samples.mayLose(site.life.nowMs - 1000);
  return site.life.during(
    {
      site: site.name,
      device: id,
      what: "has a dead probe",
      duty,
      allows: ["VALUE_UNKNOWN"],
      lagMs: 5 * MINUTE,
    },
    site.life.minutes(40, 150),
    (isSo) => {
      if (isSo) plugIn = board.unplug(board.parts.probe);
      else plugIn();
    },
  );
}

async function leak(shop: Shop): Promise<void> {
  const { site, floor, plug } = shop;
  const { life } = site;
  const duty = {
    codes: ["WATER_LEAK"],
    withinMs: MINUTE,
    to: site.everybody,
    isRecorded: floor.isConnected,
  };
  const about = { site: site.name, device: floor.id };
  const wet = life.during({ ...about, what: "is wet", duty }, life.minutes(15, 60), (isSo) => {
    shop.isWet = isSo;
    floor.report();
  });
  await life.pass(30_000);
  if (plug.isOn && !life.ledger.wasDisturbed(site.name, [floor.id], life.nowMs - MINUTE))
    life.ledger.fail(`The ice maker of ${site.name} is still on, 30 seconds into a leak.`);
  await wet;
  // The button of a plug without power does nothing.
  while (!plug.hasPower) await life.pass(MINUTE);
  plug.switch(true);
}

async function drainBattery(site: Site, sensor: ZigbeeSensor): Promise<void> {
  const { id } = sensor;
  const duty = { codes: ["BATTERY_LOW"], withinMs: 12 * MINUTE, to: ["site"] } as const;
  await site.life.during(
    { site: site.name, device: id, what: "has a low battery", duty },
    site.life.minutes(20, 60),
    (isSo) => {
      if (isSo) sensor.battery = 6;
      sensor.report();
      const repair = (): void => {
        sensor.battery = 100;
      };
      return isSo || loseDevice(site, sensor, "power", { repair });
    },
  );
}
