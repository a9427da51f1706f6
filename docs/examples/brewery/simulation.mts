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

/** Sets up six tanks, of which three have just been filled. */
export default async function brewery(simulation: Simulation) {
  const cellar = await addCellar(simulation);
  const tanks = [];
  for (const number of [1, 2, 3, 4, 5, 6]) tanks.push(await cellar.addTank(`fv-${number}`));
  await cellar.addAir();
  await tanks[0]?.brew("Pale ale", "18=5? 21/1 21=2 2/2 2=4", "red");
  await tanks[1]?.brew("Lager", "11=7? 15/1 15=1 2/3 2=2", "green");
  await tanks[2]?.brew("Saison", "19=1 24/2 24=5? 2/3 2=3", "black");
  return { ...cellar, tanks };
}

/** Sets up the gateway, the chiller and the hydrometers. A test adds only the boards that it needs. */
export async function addCellar(simulation: Simulation) {
  const site = await simulation.addSite(here("tardigrade.yaml"));
  const chiller = addChiller(site);
  const hydrometers = addHydrometers(simulation, site);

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
      if (hydrometer) hydrometers.put(hydrometer, beer);
      await set({ hydrometer: hydrometer ?? "none", og: beer.gravity });
      await site.request("command", { device, name: "start", args: { name, profile } });
    }
    await simulation.pass("20s");
    return { board, beer, set, brew };
  }

  const addAir = () => site.addBoard<{ sensor: Scd4x; fan: Relay; horn: Relay }>("air", here("air/app.ts"));
  return { site, chiller, addTank, addAir };
}

function addChiller(site: Site) {
  const chiller = { celsius: -3, isPumping: false };
  const tenths = () => Math.round(chiller.celsius * 10) & 0xffff;
  site.addModbusDevice("chiller", {
    read: ({ start }) => [tenths(), tenths(), Number(chiller.isPumping)].slice(start),
    write: ({ start, values: [word = 0] }) => {
      if (start === 1) chiller.celsius = ((word << 16) >> 16) / 10;
      if (start === 2) chiller.isPumping = word === 1;
    },
    onPower: () => {
      chiller.isPumping = false;
    },
  });
  return chiller;
}

/** Each hydrometer floats in water until it is put into a beer. */
function addHydrometers(simulation: Simulation, site: Site) {
  const liquids = new Map<Color, { gravity: number }>();
  const read = (color: Color) => (liquids.get(color)?.gravity ?? 1).toFixed(4);
  const red = site.addMqttDevice("ispindel-red");
  const green = site.addMqttDevice("ispindel-green");
  const bridge = site.addMqttDevice("tilt-black");
  function report() {
    // The HTTP listener turns a request into this message.
    red.publish("ispindel/red", { name: "red", battery: 3.9, gravity: Number(read("red")) });
    green.publish("ispindel/green/gravity", read("green"));
    bridge.publish("tiltbridge/tilt_Black", { Color: "Black", SG: read("black") });
  }
  simulation.after("10s", report);
  simulation.every("15m", report);
  return {
    put(color: Color, beer: { gravity: number }) {
      liquids.set(color, beer);
      report();
    },
  };
}
