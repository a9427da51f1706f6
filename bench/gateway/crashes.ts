/**
 * A real gateway while 5,000 boards crash as often as their supervisor allows, which is eight times a minute. It times a
 * leak's automation and the page's requests, and weighs the data folder when each board's records have reached their limit.
 */
import { mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connectAsync } from "mqtt";
import { CRASH_LIMITS, type CrashReport } from "../../host/model/service/crashes.ts";
import { ERRORS } from "../../protocols/table.ts";
import { deviceTopic } from "../../protocols/topic.ts";
import { DeviceModel } from "../../test/support/gateway/device-model.ts";
import { ROOT } from "../support/child.ts";
import { SITE, startGateway } from "../support/gateway-process.ts";
import { median, type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { until } from "../support/until.ts";
import { LEAK_AUTOMATION, leakTimer } from "./reaction.ts";

const PERIOD_MS = 7500;
const STEP_MS = 50;
const goal = (value: number) => ({ name: "the goal", version: "", value });

export async function crashesSuite({
  cli = join(ROOT, "dist/cli.js"),
  folder,
  scale,
}: SuiteOptions): Promise<BenchRow[]> {
  await using stack = new AsyncDisposableStack();
  const count = scaled(5000, scale, 10);
  const turns = scaled(CRASH_LIMITS.records, scale, 1);
  const own = join(folder, "crashes");
  mkdirSync(own);
  const config = [
    "plain: { families: [tasmota, zigbee2mqtt] }",
    `limits: { devices: ${count + 10}, mqttClients: ${count + 10} }`,
    `automations: [${JSON.stringify(LEAK_AUTOMATION)}]`,
  ];
  const gateway = await startGateway({ cli, folder: own, config });
  stack.defer(async () => void (await gateway.child.stop()));
  const leak = await leakTimer(gateway.port, stack);
  const boards = await connectBoards(count, gateway.port, stack);
  const get = async (path: string): Promise<number> => {
    const startMs = performance.now();
    await (await fetch(`http://127.0.0.1:${gateway.httpPort}/api/${path}`)).json();
    return performance.now() - startMs;
  };
  const idleMs = [];
  for (let round = 0; round < 10; round += 1) idleMs.push(await leak());

  const [leaksMs, pagesMs]: [number[], number[]] = [[], []];
  const looping = crashLoop(boards, turns + 2);
  for (let isOver = false; !isOver; isOver = await Promise.race([looping, sleep(1000, false)])) {
    const leakMs = await leak();
    if (Number.isNaN(leakMs)) throw new Error("The crashes have held up a leak's command for more than 3 s.");
    leaksMs.push(leakMs);
    pagesMs.push((await get("crashes")) + (await get("restarts")));
  }
  await until("the gateway has every crash", async () => boards.every(({ held }) => held === 0));
  await sleep(1000);
  const report = (await (
    await fetch(`http://127.0.0.1:${gateway.httpPort}/api/crashes`)
  ).json()) as CrashReport;
  const checksum = report.crashes.map((one) => `${one.count} on ${one.units}`).join();
  const stateBytes = bytesIn(join(gateway.data, "state"));
  const common = { better: "less", goal: 1, checksum } as const;
  const worst = (all: readonly number[]): string =>
    `The slowest of ${all.length} took ${Math.round(Math.max(...all))} ms.`;
  return [
    benchRow({
      ...{ ...common, claim: `the page's two requests while ${count} boards crash`, unit: "ms" },
      ...{ ours: median(pagesMs), peer: goal(200), note: worst(pagesMs) },
    }),
    benchRow({
      ...{
        ...common,
        claim: "from a leak to its command meanwhile",
        unit: "ms",
        ours: median(leaksMs),
        peer: goal(100),
      },
      note: `${worst(leaksMs)} Before the crashes, the median was ${median(idleMs).toFixed(1)} ms.`,
    }),
    benchRow({
      ...{ ...common, claim: "the state for each board, with all its records", unit: "KB", peer: goal(64) },
      ours: stateBytes / 1024 / count,
      note: `The whole data folder has ${Math.round(bytesIn(gateway.data) / 1e6)} MB. Its log has its own limit.`,
    }),
  ];
}

async function connectBoards(
  count: number,
  port: number,
  stack: AsyncDisposableStack,
): Promise<readonly DeviceModel[]> {
  const boards: DeviceModel[] = [];
  while (boards.length < count) {
    const id = `unit-${boards.length}`;
    const client = await connectAsync(`mqtt://127.0.0.1:${port}`, { clientId: id, reconnectPeriod: 0 });
    stack.defer(() => client.endAsync(true));
    const board = new DeviceModel({
      id,
      send: (payload) => void client.publish(deviceTopic(SITE, id, "up"), Buffer.from(payload)),
      nowMs: () => performance.now(),
      session: () => 1 + Math.floor(Math.random() * 1e9),
    });
    client.on("message", (_, payload) => board.receive(payload));
    await client.subscribeAsync(deviceTopic(SITE, id, "down"));
    board.connect();
    boards.push(board);
  }
  await until("every board has its session", async () => boards.every(({ open }) => open));
  return boards;
}

/** Each crash is what an app in TypeScript sends: a line of its own, the failure's three records, and a new hello. */
async function crashLoop(boards: readonly DeviceModel[], turns: number): Promise<true> {
  const startMs = performance.now();
  for (let crashes = 0; crashes < turns * boards.length; await sleep(STEP_MS)) {
    const due = Math.min(((performance.now() - startMs) / PERIOD_MS) * boards.length, turns * boards.length);
    for (; crashes < due; crashes += 1) {
      const board = boards[crashes % boards.length] as DeviceModel;
      const more = { severity: 3, count: 1 + Math.floor(crashes / boards.length) };
      board.log(`the level is ${crashes} cm`);
      board.error(ERRORS.APP_EXCEPTION.number, { ...more, component: "station.ts:31" });
      board.log(`station.ts:31: pump ${crashes % 2} does not answer`);
      board.error(ERRORS.APP_TRAP.number, { ...more, component: "system" });
      board.hello();
    }
  }
  return true;
}

function bytesIn(folder: string): number {
  return readdirSync(folder, { recursive: true, encoding: "utf8" }).reduce(
    (sum, name) => sum + 512 * (statSync(join(folder, name), { throwIfNoEntry: false })?.blocks ?? 0),
    0,
  );
}
