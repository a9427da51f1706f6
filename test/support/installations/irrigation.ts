/** The world of docs/examples/irrigation: two beds, their valves and a pump, on a site of three nodes. */
import type { PulseMeter, Relay, SiteBoard } from "../../../host/exports/testing.ts";
import { Amounts } from "./amounts.ts";
import { addBoard, setDesired } from "./devices.ts";
import {
  CONSEQUENCES,
  DISTURBANCES,
  type Events,
  loseDevice,
  replaceBoard,
  updateFirmware,
  withoutNode,
} from "./events.ts";
import type { Life } from "./life.ts";
import type { Installation } from "./run.ts";
import { Samples } from "./samples.ts";
import { openSite, type Site } from "./site.ts";
import { HOUR, hourOf, MINUTE } from "./time.ts";
import { ACTORS, WaterGuard } from "./water-guard.ts";

const LITRES = { aMinute: 20, aPulse: 10 };
/** The shortest time after which the pump's app stops by itself. */
const LIMIT_MINUTES_MIN = 25;
const HOURS = [
  [5, 19],
  [6, 20],
];

class Bed {
  sensor!: SiteBoard<unknown>;
  valve!: SiteBoard<{ relay: Relay }>;
  samples!: Samples;
  moisture = 28;
  battery = 90;
  hasProbe = true;
  wateredMs = 0;

  async open(site: Site, number: number, onValve: (isOpen: boolean) => void): Promise<this> {
    const hours = HOURS[number - 1] ?? [];
    let deliveredMs = site.life.nowMs;
    const isStale = site.life.tracker({
      site: site.name,
      device: `soil-${number}`,
      what: "has delivered nothing for 74 minutes",
      // A run is really skipped when its condition has no recent moisture.
      allows: ["READING_STALE", "AUTOMATION_FAILED"],
      isEffect: true,
    });
    site.life.every(MINUTE, () => isStale(site.life.nowMs - deliveredMs >= 74 * MINUTE));
    this.samples = new Samples(site, `soil-${number}`, "moisture");
    this.sensor = await addBoard(site, `soil-${number}`, {
      hasBattery: true,
      onLoss: (sinceMs) => this.samples.mayLose(sinceMs),
      analog: (channel) => {
        if (channel === 1) return this.battery / 100;
        const percent = this.hasProbe ? Math.round(this.moisture * 10) / 10 : 0;
        if (this.hasProbe) this.samples.add(percent);
        if (this.hasProbe && this.sensor.isConnected) deliveredMs = site.life.nowMs;
        return percent / 100;
      },
    });
    const guard = new WaterGuard(site, `valve-${number}`, hours);
    this.valve = await guard.addBoard(onValve);
    site.life.simulation.after(0, () => this.#watchSchedule(site, hours));
    return this;
  }

  /** A dry bed gets its water or somebody hears why not, and a wet bed gets none. */
  async #watchSchedule(site: Site, hours: readonly number[]): Promise<never> {
    const { life, name, nodes } = site;
    for (;;) {
      await life.untilHour(hours, 0);
      const [sinceMs, { moisture }] = [life.nowMs, this];
      // A site whose clocks are behind may still water.
      do await life.pass(10 * MINUTE);
      while (!site.isUp || nodes.some(({ clockOffMs }) => clockOffMs < 0));
      await life.pass(6 * MINUTE);
      if (moisture > 31 && this.wateredMs > sinceMs) life.ledger.fail(`${this.valve.id} watered a wet bed.`);
      if (moisture > 29 || this.wateredMs > sinceMs) continue;
      const duty = {
        codes: ["AUTOMATION_FAILED"],
        withinMs: MINUTE,
        to: ["site"],
        isRecorded: true,
      } as const;
      life.ledger.begin({ site: name, what: `has not opened ${this.valve.id} for a dry bed`, duty })();
    }
  }
}

class Garden {
  beds!: readonly Bed[];
  pump!: SiteBoard<{ relay: Relay; meter: PulseMeter }>;
  water!: Amounts;
  isWellDry = false;
  hasBurst = false;

  async open(site: Site): Promise<void> {
    const { life } = site;
    const flow = (): void => void life.simulation.after(0, () => this.#flow());
    this.water = new Amounts(site, "pump", "water");
    const guard = new WaterGuard(site, "pump", HOURS.flat());
    const onValve = (isOpen: boolean): void => {
      if (isOpen && this.pump.parts.relay.isOn) guard.beginRun();
      flow();
    };
    this.beds = [await new Bed().open(site, 1, onValve), await new Bed().open(site, 2, onValve)];
    let counted = 0;
    this.pump = await guard.addBoard(flow, {
      onLoss: (sinceMs) =>
        this.water.lose(LITRES.aMinute * (1 + Math.min((life.nowMs - sinceMs) / MINUTE, 30))),
      wire: () => {
        counted = 0;
      },
    });
    this.#watchSupply(site);
    const about = { site: site.name, device: "pump", lagMs: MINUTE };
    const runsDry = life.tracker({
      ...about,
      what: "runs dry",
      duty: { codes: ["CONDITION"], withinMs: 8 * MINUTE, to: ["site"] },
    });
    const overflows = life.tracker({
      ...about,
      what: "has measured a flow for 33 minutes",
      duty: { codes: ["THRESHOLD"], lastedMs: 33 * MINUTE, withinMs: 6 * MINUTE, to: ["site"] },
    });
    let flowMinutes = 0;
    life.every(MINUTE, () => {
      const { meter, relay } = this.pump.parts;
      this.#flow();
      this.water.add((meter.count - counted) * LITRES.aPulse);
      counted = meter.count;
      // The board's minutes are not those of the model, so midnight lies within a few of them.
      if (this.pump.hasPower && Math.abs(hourOf(life.nowMs) - 12) < 11.97) this.water.read();
      flowMinutes =
        meter.hertz > 0 || !this.pump.hasPower
          ? flowMinutes + Number(flowMinutes > 0 || this.pump.hasPower)
          : 0;
      runsDry(relay.isOn && meter.hertz === 0);
      overflows(flowMinutes >= 33);
      for (const bed of this.beds) {
        const isWatered = relay.isOn && bed.valve.parts.relay.isOn;
        if (isWatered) bed.wateredMs = life.nowMs;
        bed.moisture += (isWatered && !this.isWellDry ? 0.3 : 0) - bed.moisture / 4500;
      }
    });
  }

  /** An open valve gets water, unless an outage or the pump's own limit prevents it. */
  #watchSupply({ life, name }: Site): void {
    let lastHour: boolean[] = [];
    let dryMinutes = 0;
    life.every(MINUTE, () => {
      const { isOn } = this.pump.parts.relay;
      const open = this.beds.find(({ valve }) => valve.parts.relay.isOn);
      lastHour = [...lastHour.slice(-59), isOn];
      dryMinutes = open && !isOn ? dryMinutes + 1 : 0;
      if (dryMinutes !== 2 || lastHour.filter(Boolean).length >= LIMIT_MINUTES_MIN) return;
      if (!life.ledger.wasDisturbed(name, ACTORS, life.nowMs - 2 * MINUTE))
        life.ledger.fail(`Bed left dry: the pump is off although ${open?.valve.id} is open.`);
    });
  }

  #flow(): void {
    const { meter, relay } = this.pump.parts;
    const isPumped = relay.isOn && !this.isWellDry && this.beds.some(({ valve }) => valve.parts.relay.isOn);
    const hertz = isPumped || this.hasBurst ? LITRES.aMinute / LITRES.aPulse / 60 : 0;
    if (hertz !== meter.hertz) meter.hertz = hertz;
  }
}

export async function irrigation(life: Life): Promise<Installation> {
  const site = await openSite(life, "garden", 3);
  const garden = new Garden();
  await garden.open(site);
  const { beds, pump, water } = garden;
  const actor = (): SiteBoard<unknown> => life.pick([pump, life.pick(beds).valve]);
  const trouble = (key: "isWellDry" | "hasBurst", what: string) => () =>
    life.during({ site: site.name, what }, life.minutes(45, 120), (isSo) => {
      garden[key] = isSo;
    });
  const incidents: Events = {
    "dry well": trouble("isWellDry", "has a dry well"),
    "burst pipe": trouble("hasBurst", "has a burst pipe"),
    "dead probe": () => breakProbe(site, life.pick(beds)),
    "flat battery": () => drainBattery(site, life.pick(beds)),
    "replaced board": () => replaceBoard(site, actor()),
    "Wi-Fi outage": () => loseDevice(site, actor(), "network"),
  };
  const edit = () => setDesired(site, pump, { limitMinutes: LIMIT_MINUTES_MIN + life.random.below(6) });
  const disturbances: Events = {
    ...DISTURBANCES,
    "firmware update": () => updateFirmware(site, actor(), () => water.lose(LITRES.aMinute)),
    "new setting": edit,
    "replaced node": () => {
      const node = life.pick(site.nodes);
      const cutPower = site.fault("power cut", { at: node });
      return withoutNode(site, `${node.name} is replaced`, life.minutes(10, 120), async (isSo) => {
        if (!isSo) await node.replace();
        cutPower(isSo);
      });
    },
    partition: async () => {
      const node = life.pick(site.nodes);
      const cut = site.fault("partition", { at: node });
      // Neither side can tell whether the other is alive to send a message, so each side is a cause.
      const isAlone = life.tracker({ site: site.name, what: "has a lone node", allows: ["NO_MAJORITY"] });
      isAlone(true);
      await withoutNode(site, `${node.name} is cut off`, life.minutes(1, 90), cut, ["ONE_COPY"]);
      isAlone(false);
      await life.pass(life.minutes(0.1, 0.3));
      // A request during the handover may be refused.
      await edit().catch((error) => life.log(`The change was refused: ${error}`));
    },
  };
  return {
    sites: [site],
    incidents,
    disturbances,
    truths: [water, ...beds.map(({ samples }) => samples)],
    busyHours: HOURS.flat(),
  };
}

function breakProbe({ life, name }: Site, bed: Bed): Promise<void> {
  const duty = { codes: ["READING_STALE"], withinMs: 80 * MINUTE, to: ["site"] } as const;
  const fact = {
    site: name,
    device: bed.sensor.id,
    what: "has a dead probe",
    duty,
    allows: CONSEQUENCES,
    lagMs: 20 * MINUTE,
  };
  return life.during(fact, life.minutes(90, 180), (isSo) => {
    bed.hasProbe = !isSo;
  });
}

function drainBattery(site: Site, bed: Bed): Promise<void> {
  const { life, name } = site;
  const duty = { codes: ["BATTERY_LOW"], withinMs: 32 * MINUTE, to: ["site"] } as const;
  const repair = (): void => {
    bed.battery = 100;
  };
  bed.battery = 6;
  const fact = {
    site: name,
    device: bed.sensor.id,
    what: "has a low battery",
    duty,
  };
  return life.during(
    fact,
    HOUR,
    (isSo) => isSo || loseDevice(site, bed.sensor, "power", { withinMs: 80 * MINUTE, repair }),
  );
}
