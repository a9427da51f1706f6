// The cellar in simulated time. `tardi simulate` shows its dashboard, and the files *.test.mts test it.
import type {
  Button,
  Ds18b20,
  Relay,
  RotaryEncoder,
  Scd4x,
  Simulation,
  Site,
  Ssd1306,
} from "tardigrade/testing";

type TankParts = { probe: Ds18b20; valve: Relay; display: Ssd1306; knob: RotaryEncoder; button: Button };
type Color = "red" | "green" | "black";

const here = (file: string) => new URL(file, import.meta.url);

const RECIPES: readonly (readonly [name: string, profile: string, hydrometer?: Color])[] = [
  ["Pale ale", "18=2?1.030 20/1 20=4?1.012, 2/2 2=4", "red"],
  ["Lager", "9=1 12/2 12=5?1.018 15/1, 2/3 2=2", "green"],
  ["Saison", "19=1 24/2 24=5?1.012, 2/3 2=3", "black"],
  ["Stout", "17=2 20/1 20=4, 2/3 2=4"],
  ["Wheat", "20=1 17/1 17=5, 2/3 2=4"],
  ["Bitter", "19=2 15/2 15=3, 2/3 2=4"],
];

/** Sets up six tanks that have just been filled. */
export default async function brewery(simulation: Simulation) {
  const cellar = await addCellar(simulation);
  const tanks = [];
  for (const [at, recipe] of RECIPES.entries()) {
    const tank = await cellar.addTank(`fv-${at + 1}`);
    await tank.brew(...recipe);
    tanks.push(tank);
  }
  for (const number of [4, 5, 6]) {
    const topic = `ispindel/${number}/gravity`;
    const hydrometer = addHydrometer(simulation, cellar.site, `ispindel-${number}`, (sg) => [topic, sg]);
    await simulation.pass("20s");
    await hydrometer.put(`FV ${number}`, tanks[number - 1]?.beer);
  }
  await cellar.addAir();
  return { ...cellar, tanks };
}

/** Sets up the gateway, the chiller and the hydrometers. A test adds only the boards that it needs. */
export async function addCellar(simulation: Simulation) {
  const site = await simulation.addSite(here("tardigrade.yaml"));
  const chiller = addChiller(site);
  const hydrometers = {
    // The HTTP listener turns a request into this message.
    red: addHydrometer(simulation, site, "ispindel-red", (sg) => ["ispindel/red", { gravity: Number(sg) }]),
    green: addHydrometer(simulation, site, "ispindel-green", (sg) => ["ispindel/green/gravity", sg]),
    black: addHydrometer(simulation, site, "tilt-black", (SG) => [
      "tiltbridge/tilt_Black",
      { Color: "Black", SG },
    ]),
  };

  async function addTank(device: string) {
    const board = await site.addBoard<TankParts>(device, here("tank/app.ts"));
    const beer = { gravity: 1, finalGravity: 1 };
    board.parts.probe.celsius = 20;
    // Yeast works faster in the warmth, and gives off heat.
    simulation.every("1m", () => {
      const { probe, valve } = board.parts;
      const fermented = ((beer.gravity - beer.finalGravity) * Math.max(probe.celsius, 0)) / 45_000;
      beer.gravity -= fermented;
      probe.celsius += fermented * 400 + (24 - probe.celsius) / 1500;
      if (valve.isOn && chiller.isPumping) probe.celsius -= (probe.celsius - chiller.celsius) / 200;
    });
    const set = (desired: object) => site.request("shadow/set", { device, desired });
    async function brew(name: string, profile: string, hydrometer?: Color) {
      Object.assign(beer, { gravity: 1.05, finalGravity: 1.01 });
      board.parts.probe.celsius = Number.parseFloat(profile);
      if (hydrometer) await hydrometers[hydrometer].put(device, beer);
      await set({ profile: stepsOf(profile), og: beer.gravity });
      await simulation.pass("1s");
      await site.request("command", { device, name: "start", args: { name } });
    }
    await simulation.pass("20s");
    return { board, beer, set, brew };
  }

  const addAir = () => site.addBoard<{ sensor: Scd4x; fan: Relay; horn: Relay }>("air", here("air/app.ts"));
  return { site, chiller, hydrometers, addTank, addAir };
}

/** Reads the shorthand of these scripts: "18=5?1.014" holds 18 °C for five days or until that gravity, and "2/3" ramps. */
export function stepsOf(profile: string) {
  return profile.split(/,? /).map((word) => {
    const [celsius, days, goal] = word.split(/[=/?]/).map(Number);
    return { celsius, days, isRamp: word.includes("/"), ...(goal && { goal }) };
  });
}

function addChiller(site: Site) {
  const chiller = { celsius: -3, isPumping: false };
  const tenths = () => Math.round(chiller.celsius * 10) & 0xffff;
  const device = site.addModbusDevice("chiller", {
    read: ({ start }) => [tenths(), tenths(), Number(chiller.isPumping)].slice(start),
    write: ({ start, values: [word = 0] }) => {
      if (start === 1) chiller.celsius = ((word << 16) >> 16) / 10;
      if (start === 2) chiller.isPumping = word === 1;
    },
    onPower: () => {
      chiller.isPumping = false;
    },
  });
  return Object.assign(chiller, { device });
}

/** A hydrometer floats in water until it is put into a beer. It reports when it is switched on or moved. */
export function addHydrometer(
  simulation: Simulation,
  site: Site,
  id: string,
  messageOf: (gravity: string) => [topic: string, payload: string | object],
) {
  let liquid = { gravity: 1 };
  const report = (): boolean => device.publish(...messageOf(liquid.gravity.toFixed(4)));
  const device = site.addMqttDevice(id, {
    onPower: (hasPower) => hasPower && simulation.after("10s", report),
  });
  simulation.after("10s", report);
  simulation.every("15m", report);
  return {
    device,
    async put(place: string, into = { gravity: 1 }) {
      liquid = into;
      await site.request("device/note", { device: id, place });
      report();
    },
  };
}
