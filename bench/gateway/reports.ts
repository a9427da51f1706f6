/** The longest time for which a gateway serves no device while it reads a year of history. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connectAsync } from "mqtt";
import { freePort } from "../../host/io/free-ports.ts";
import { History } from "../../host/store/history/history.ts";
import { openLmdbState } from "../../host/store/lmdb-state.ts";
import { ROOT } from "../support/child.ts";
import { type GatewayProcessOptions, startGateway } from "../support/gateway-process.ts";
import { median, type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import type { Stall } from "../support/stall-probe.ts";

const DAY_MS = 86_400_000;
const GOAL = { name: "the goal", version: "", value: 50 };
/** The gateway first tidies the history that it was given. It has finished once it is quiet for this long. */
const QUIET = { forMs: 12_000, stallMs: 20, triesMax: 3 };
const CONFIG = [
  "timeZone: Europe/Berlin",
  'plain: { rules: [{ family: s, topic: "s/{device}", fields: [{ path: load, metric: load }, { path: energy, metric: energy }] }] }',
  "meanings: [{ metric: energy, kind: counter }]",
];

export async function reportsSuite({
  cli = join(ROOT, "dist/cli.js"),
  folder,
  scale,
  rounds,
}: SuiteOptions): Promise<BenchRow[]> {
  const options = { cli, folder: join(folder, "reports"), config: CONFIG };
  const days = scaled(365, scale, 2);
  await fillHistory(options, days);
  const port = await freePort();
  const nodeArgs = ["--import", new URL(`../support/stall-probe.ts?port=${port}`, import.meta.url).href];
  const gateway = await startGateway({ ...options, nodeArgs });
  await using _gateway = { [Symbol.asyncDispose]: async () => void (await gateway.child.stop()) };
  const takeStall = async () => (await (await fetch(`http://127.0.0.1:${port}`)).json()) as Stall;
  const ask = async (path: string, body?: object): Promise<void> => {
    const post = {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    };
    const response = await fetch(`http://127.0.0.1:${gateway.httpPort}/api/${path}`, body && post);
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  };
  const from = `from=${new Date(Date.now() - days * DAY_MS).toISOString().slice(0, 10)}`;
  const report = () => ask(`report?${from}&above=790`);
  const requests = {
    "a year's report": report,
    "six such reports at once": () => Promise.all(Array.from({ length: 6 }, report)),
    "a year's workbook": () => ask(`report.xlsx?${from}&above=790`),
    "a year's consumption": () => ask(`devices/s-meter/consumption?metric=energy&${from}`),
    "a rule's preview": () => ask("rules/preview", { device: "s-meter", when: "load > 790 && energy > 0" }),
  };
  await gateway.info();
  for (let tries = 0; tries < QUIET.triesMax && (await takeStall()).cpuMs > QUIET.stallMs; tries += 1)
    await sleep(QUIET.forMs);
  const rows: BenchRow[] = [];
  for (const [name, request] of Object.entries(requests)) {
    await takeStall();
    const startMs = performance.now();
    const stalls: Stall[] = [];
    for (let round = 0; round < rounds; round += 1) {
      await request();
      stalls.push(await takeStall());
    }
    const tookMs = Math.round((performance.now() - startMs) / rounds);
    const listed = (key: keyof Stall): string => stalls.map((one) => Math.round(one[key])).join(", ");
    const note = `A round took ${tookMs} ms. The stalls were ${listed("cpuMs")} ms, or ${listed("wallMs")} ms by the wall clock.`;
    rows.push(
      benchRow({
        claim: `longest stall during ${name}`,
        unit: "ms of CPU",
        ours: median(stalls.map(({ cpuMs }) => cpuMs)),
        peer: GOAL,
        better: "less",
        goal: 1,
        checksum: `${days} days`,
        note,
      }),
    );
  }
  return rows;
}

/** A meter has a reading each minute, and one each second in the last week. Its load often crosses 790. */
async function fillHistory(options: GatewayProcessOptions, days: number): Promise<void> {
  mkdirSync(options.folder);
  const nowMs = Date.now();
  const gateway = await startGateway(options);
  try {
    const client = await connectAsync(`mqtt://127.0.0.1:${gateway.port}`);
    await client.publishAsync("s/meter", JSON.stringify({ load: 400, energy: days * 86_400 }), { qos: 1 });
    await client.endAsync();
    await gateway.settled(2);
  } finally {
    await gateway.child.stop();
  }
  const state = await openLmdbState({ path: join(gateway.data, "state") });
  for (let day = 0; day < days; day += 1) {
    const everySeconds = days - day <= 7 ? 1 : 60;
    const readings = Array.from({ length: 86_400 / everySeconds }, (_, at) => {
      const second = day * 86_400 + at * everySeconds;
      const timeMs = nowMs - days * DAY_MS + second * 1000 + ((at * 37) % 200);
      return Object.entries({ load: 400 + ((at * 7919) % 4001) / 10, energy: second }).map(
        ([metric, value]) => ({ device: "s-meter", metric, timeMs, value }),
      );
    });
    await state.transaction((transaction) => new History().appendAll(transaction, readings.flat()));
  }
  await state.close();
}
