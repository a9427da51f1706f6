/** A nursery for the page to show: the real gateway and API on a simulated clock, so hours pass at once. */
import { History, RETENTION_MS } from "../../../host/store/history/history.ts";
import type { DeviceModel } from "../gateway/device-model.ts";
import type { GatewayWorld } from "../gateway/gateway-world.ts";
import { serveWorld } from "./served-world.ts";

const PLACES = ["North house", "South house", "Seedling room", "Cold store", "Orchard", "Pump house"];
const METRICS = [
  { name: "temperature", unit: "Cel" },
  { name: "humidity", unit: "%" },
  { name: "pressure", unit: "hPa" },
];
const HOUR_MS = 3_600_000;
const REPORT_MS = 10_000;

export type PageSite = Awaited<ReturnType<typeof pageSite>>;

/** Boards north-01, south-01, … report every ten seconds. Time also passes by itself, at the usual pace. */
export async function pageSite(count: number) {
  const dead = new Set<string>();
  const served = await serveWorld((world) => addBoards(world, count, dead));
  const { world, clock } = served;
  const board = (id: string) => world.devices.get(id)?.model as DeviceModel;
  return {
    ...served,
    board,
    kill: (id: string): void => {
      dead.add(id);
      board(id).disconnect();
    },
    revive: (id: string): void => {
      dead.delete(id);
      board(id).connect();
    },
    /** A reading of each of the past hours. */
    addHistory: (device: string, metric: string, hours: number): Promise<void> => {
      const index = [...world.devices.keys()].indexOf(device);
      const at = METRICS.findIndex(({ name }) => name === metric);
      const readings = Array.from({ length: hours }, (_, hour) => {
        const timeMs = clock.wallMs() - (hours - hour) * HOUR_MS;
        return { device, metric, timeMs, value: climate(index, timeMs)[at] as number };
      });
      const history = new History({ retentionMs: RETENTION_MS });
      return world.state.transaction((transaction) => history.appendAll(transaction, readings, 0));
    },
  };
}

async function addBoards(world: GatewayWorld, count: number, dead: ReadonlySet<string>): Promise<void> {
  const { clock, gateway } = world;
  const notes = new Map<string, { place: string; tags: string[] }>();
  for (let index = 0; index < count; index += 1) {
    const place = PLACES[index % PLACES.length] as string;
    const number = Math.floor(index / PLACES.length) + 1;
    const id = `${place.toLowerCase().split(" ")[0]}-${String(number).padStart(2, "0")}`;
    const board = await world.device(id, { metrics: METRICS });
    const report = (): void => {
      if (!dead.has(id)) board.telemetry(climate(index, clock.wallMs()), { areMetrics: true });
      clock.alarm(REPORT_MS, report);
    };
    board.connect();
    clock.alarm(1000 + ((index * 37) % 100) * 100, report);
    notes.set(id, { place, tags: [number % 3 === 0 ? "irrigation" : "climate"] });
  }
  await clock.advance(500);
  await world.settle(Promise.all([...notes].map(([id, note]) => gateway.note(id, note))));
}

/** Seasons, weather, days, and a fan that comes and goes. */
function climate(index: number, timeMs: number): number[] {
  const wave = (hours: number, phase = index): number =>
    Math.sin((2 * Math.PI * timeMs) / (hours * HOUR_MS) + phase);
  const warmth = 5 * wave(8766, -1.8) + wave(410) + 2 * wave(24, -2) + 0.4 * wave(0.3) + 0.1 * wave(0.07);
  const values = [
    22 + (index % 5) + warmth,
    55 - 2 * warmth + 3 * wave(0.5),
    1012 + 6 * wave(130, 0) + wave(1),
  ];
  return values.map((value) => Math.round(value * 100) / 100);
}
