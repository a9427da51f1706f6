/** The world of docs/examples/cold-chain: three shops and their head office. */

import { every } from "../../../host/gateway/every.ts";
import { type App, buildExampleApp } from "./board.ts";
import { cutUplink, DISTURBANCES, type Events, loseDevice, replaceBoard, updateFirmware } from "./events.ts";
import { Freezer } from "./freezer.ts";
import { openHeadOffice } from "./head-office.ts";
import type { Life } from "./life.ts";
import { connectMeters, Meter } from "./meter.ts";
import type { Installation } from "./run.ts";
import { Site } from "./site.ts";
import { Plug, ZigbeeSensor } from "./third-party.ts";
import { HOUR, MINUTE } from "./time.ts";

class Shop {
  readonly site: Site;
  readonly freezers: readonly Freezer[];
  readonly plug: Plug;
  readonly meter: Meter;
  readonly floor: ZigbeeSensor;
  readonly room: ZigbeeSensor;
  isWet = false;

  constructor(site: Site, app: App) {
    const [{ life }, random] = [site, site.life.random.fork(`room of ${site.name}`)];
    this.site = site;
    this.freezers = ["freezer-1", "freezer-2", "freezer-3"].map((id) => new Freezer(site, id, app));
    this.plug = new Plug(site, "ice-maker", 300);
    this.meter = new Meter(site, "mains", () => 1200 + random.below(600));
    connectMeters(site, [this.meter]);
    this.floor = new ZigbeeSensor(site, "floor", () => ({ water_leak: this.isWet }));
    this.room = new ZigbeeSensor(site, "store-room", () => ({
      temperature: 18 + random.below(30) / 10,
      humidity: 45 + random.below(20),
    }));
    // Customers open the doors briefly, which is no reason for an alert.
    every(3.1 * HOUR, life.clock, async () => {
      const { board } = life.pick(this.freezers);
      if (board.parts.door.isPressed) return;
      const wasHeard = board.device.isConnected;
      this.setDoor(board, true);
      await life.pass(20_000);
      this.setDoor(board, false);
      // No gateway can know when a door was closed during an outage.
      if (wasHeard && !board.device.isConnected)
        life.ledger.begin({
          site: site.name,
          device: board.device.id,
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
  const app = await buildExampleApp(life, "freezer");
  const sites = ["north", "east", "south"].map((name) => new Site(life, name));
  const shops = sites.map((site) => new Shop(site, app));
  const office = await openHeadOffice(life, sites, closers);
  const shopAt = (site: Site): Shop => shops[sites.indexOf(site)] as Shop;
  const freezerAt = (site: Site): Freezer => life.pick(shopAt(site).freezers);
  const incidents: Events = {
    "broken compressor": (site) => breakCompressor(freezerAt(site)),
    "open door": (site) => {
      const { board } = freezerAt(site);
      const duty = { codes: ["STATE"], withinMs: 7 * MINUTE, to: site.everybody };
      return life.during(
        { site: site.name, device: board.device.id, what: "stands open", duty },
        life.minutes(10, 70),
        (isSo) => shopAt(site).setDoor(board, isSo),
      );
    },
    "dead probe": (site) => unplugProbe(freezerAt(site)),
    "replaced board": (site) => replaceBoard(freezerAt(site).board),
    "replaced meter": (site) => shopAt(site).meter.replace(),
    leak: (site) => leak(shopAt(site)),
    "flat battery": (site) => drainBattery(life.pick([shopAt(site).floor, shopAt(site).room])),
  };
  const disturbances: Events = {
    ...DISTURBANCES,
    "uplink outage": cutUplink,
    "Wi-Fi outage": (site) => loseDevice(freezerAt(site).board.device, "network"),
    "firmware update": (site) => {
      const freezer = freezerAt(site);
      return updateFirmware(freezer.board, () => freezer.restarted());
    },
    "new set point": (site) =>
      site.ask("shadow/set", {
        device: freezerAt(site).board.device.id,
        desired: { setPoint: life.pick([-21, -20, -19]) },
      }),
    "fleet server restart": () => office.restart(),
  };
  const truths = shops.flatMap(({ freezers, plug, meter }) => [
    ...freezers.map(({ samples }) => samples),
    plug.amounts,
    meter.amounts,
  ]);
  return { sites, office, incidents, disturbances, truths, busyHours: [3, 0] };
}

function breakCompressor(freezer: Freezer): Promise<void> {
  const { site, id } = freezer.board.device;
  const { life } = site;
  return life.during(
    { site: site.name, device: id, what: "does not cool" },
    life.minutes(70, 150),
    (isSo) => {
      freezer.isBroken = isSo;
    },
  );
}

function unplugProbe({ board, samples }: Freezer): Promise<void> {
  const { site, id } = board.device;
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
      if (isSo) plugIn = board.virtual.circuit.unplug(board.parts.probe);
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
    isRecorded: floor.device.isConnected,
  };
  const about = { site: site.name, device: floor.device.id };
  const wet = life.during({ ...about, what: "is wet", duty }, life.minutes(15, 60), (isSo) => {
    shop.isWet = isSo;
    floor.report();
  });
  await life.pass(30_000);
  if (plug.isOn && !life.ledger.wasDisturbed(site.name, [floor.device.id], life.nowMs - MINUTE))
    life.ledger.fail(`The ice maker of ${site.name} is still on, 30 seconds into a leak.`);
  await wet;
  plug.switch(true);
}

async function drainBattery(sensor: ZigbeeSensor): Promise<void> {
  const { site, id } = sensor.device;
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
      return isSo || loseDevice(sensor.device, "power", { repair });
    },
  );
}
