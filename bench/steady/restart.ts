/**
 * What a gateway with a day of data needs after a crash, beside the last release: until an interlock stops a
 * pump, and for a leak behind the devices' first messages. The gateways start one at a time. Afterwards both
 * take the steady load, for what they write.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "mqtt";
import { freePort } from "../../host/io/free-ports.ts";
import { type Child, ROOT } from "../support/child.ts";
import { type GatewayProcess, startGateway } from "../support/gateway-process.ts";
import { LAST_RELEASE, lastReleaseCli } from "../support/last-release.ts";
import { type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { until } from "../support/until.ts";
import { fillLog, repeatBatch } from "./aged-folder.ts";
import { bridgesOf, type Senders, SteadyLoad, zigbeeSenders } from "./senders.ts";

const DEVICES = 4900;
/** A day has 288 checkpoints, and then their batches are merged. The log has reached its default limit. */
const DAY = { batches: 280, logBytes: 2 ** 30 };
/** A checkpoint covers this many messages of each device. */
const ROUNDS = 30;
/** The checkpoint that follows the devices' first messages is due after this time. */
const GREETED_MS = 31_000;
/** The window has one checkpoint. Before it, the gateway has learnt the devices' rhythms. */
const WRITES = { warmUpS: 400, windowS: 300 };
const TICKS_PER_S = 100;
const LEAK = { topic: "floor/cellar", wet: '{"wet":true}', dry: '{"wet":false}' };

interface Side {
  readonly cli: string;
  readonly folder: string;
  readonly port: number;
  readonly devices: number;
}

export async function restartSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const { cli = join(ROOT, "dist/cli.js"), scale, say } = options;
  if (!existsSync(cli)) throw new Error("This suite runs the gateway from dist/. Run `npm run build` first.");
  await using stack = new AsyncDisposableStack();
  const devices = scaled(DEVICES, scale);
  const sides: Side[] = [];
  for (const [name, program] of Object.entries({ today: cli, release: lastReleaseCli(say) }))
    sides.push({ cli: program, folder: join(options.folder, name), port: await freePort(), devices });
  say("filling the data folders");
  for (const side of sides) await crashAfterDay(side, scale, stack);
  const starts = [];
  for (const side of sides) {
    const { gateway, senders, ...figures } = await measureStart(side, stack);
    say(`${side.cli}: ${JSON.stringify(figures)}`);
    starts.push({ gateway, senders, ...figures });
  }
  say(`the steady load, for ${scaled(WRITES.warmUpS + WRITES.windowS, scale)} s`);
  const writes = await Promise.all(
    starts.map(({ gateway, senders }) => gbPerDay(gateway, senders, devices, scale)),
  );
  const row = (
    claim: string,
    unit: string,
    [ours = 0, value = 0]: readonly number[],
    goal: number,
  ): BenchRow =>
    benchRow({
      claim: `${devices} Zigbee devices with a day of data: ${claim}`,
      unit,
      ours,
      peer: { ...LAST_RELEASE, value },
      better: "less",
      checksum: "",
      note: `the goal is ${goal} ${unit}`,
    });
  return [
    row(
      "from a crash to an interlock",
      "CPU s",
      starts.map(({ interlockS }) => interlockS),
      4,
    ),
    row(
      "a leak behind the first round of messages",
      "CPU s",
      starts.map(({ leakS }) => leakS),
      1,
    ),
    row("settled writes in a day, without the daily work and the file system's journal", "GB", writes, 4),
  ];
}

async function start(
  { cli, folder, port, devices }: Side,
  stack: AsyncDisposableStack,
): Promise<GatewayProcess> {
  const floor = '{ family: floor, topic: "floor/{device}", fields: [{ path: wet, state: wet }] }';
  const config = [
    `plain: { families: [zigbee2mqtt, tasmota], topics: { zigbee2mqtt: [${bridgesOf(devices)}] }, rules: [${floor}] }`,
    "limits: { mqttPacketBytes: 2000000 }",
    `interlocks: [{ name: flood, device: tasmota-pump, state: power, while: 'device("floor-cellar").wet' }]`,
  ];
  const gateway = await startGateway({ cli, folder, config, ownBrokerPort: port });
  stack.defer(() => gateway.child.kill());
  return gateway;
}

/** Leaves a folder whose gateway was killed shortly before a checkpoint. */
async function crashAfterDay(side: Side, scale: number, stack: AsyncDisposableStack): Promise<void> {
  const run = async (rounds: number): Promise<GatewayProcess> => {
    const gateway = await start(side, stack);
    using plant = new Plant(side.port);
    const senders = await zigbeeSenders([side.port], side.devices);
    for (let round = 0; round < rounds; round += 1) {
      await Promise.all(sendRound(senders, side.devices, round));
      if (round === 0) await sleep(GREETED_MS * scale);
    }
    await plant.letRun(gateway);
    for (const client of senders.clients) client.end(true);
    return gateway;
  };
  mkdirSync(side.folder);
  await fillLog(join(side.folder, "gateway"), DAY.logBytes * scale);
  const first = await run(ROUNDS + 2);
  await first.child.stop();
  await repeatBatch(first.data, DAY.batches * scale);
  await (await run(ROUNDS + 1)).child.kill();
}

async function measureStart(side: Side, stack: AsyncDisposableStack) {
  using plant = new Plant(side.port, LEAK.wet);
  const stopped = plant.stopped();
  const gateway = await start(side, stack);
  await stopped;
  const interlockS = cpuSecondsOf(gateway.child.pid);
  await plant.letRun(gateway);
  const senders = await zigbeeSenders([side.port], side.devices);
  stack.defer(() => void senders.clients.map((client) => client.end(true)));
  const beforeS = cpuSecondsOf(gateway.child.pid);
  const stoppedAgain = plant.stopped();
  const round = sendRound(senders, side.devices, 0);
  senders.clients.at(-1)?.publish(LEAK.topic, LEAK.wet, { qos: 1 });
  await stoppedAgain;
  const leakS = cpuSecondsOf(gateway.child.pid) - beforeS;
  await Promise.all(round);
  return { gateway, senders, interlockS, leakS };
}

async function gbPerDay({ child }: GatewayProcess, senders: Senders, devices: number, scale: number) {
  const load = new SteadyLoad(senders, devices);
  await sleep(WRITES.warmUpS * scale * 1000);
  const before = writtenBytesOf(child);
  await sleep(WRITES.windowS * scale * 1000);
  load.stop();
  return ((writtenBytesOf(child) - before) / (WRITES.windowS * scale) / 1e9) * 86_400;
}

function sendRound(senders: Senders, devices: number, round: number): Promise<unknown>[] {
  return Array.from({ length: devices }, (_, device) => senders.send(device, round));
}

/** A pump on a Tasmota plug, and a sensor on the floor. They connect as soon as the broker is there. */
class Plant implements Disposable {
  readonly #client;
  #isOn = true;
  #onStop = (): void => undefined;

  constructor(port: number, floor = LEAK.dry) {
    const client = connect(`mqtt://127.0.0.1:${port}`, { reconnectPeriod: 100, keepalive: 0 });
    const report = (topic: string) =>
      client.publish(topic, JSON.stringify({ POWER: this.#isOn ? "ON" : "OFF" }));
    client.on("error", () => undefined);
    client.on("connect", () => {
      client.subscribe("cmnd/pump/#");
      client.publish("tele/pump/LWT", "Online", { retain: true });
      report("tele/pump/STATE");
      client.publish(LEAK.topic, floor, { qos: 1 });
    });
    client.on("message", (topic, payload) => {
      const isSwitching = /power/i.test(topic) && payload.length > 0;
      if (isSwitching) this.#isOn = /^(on|1)$/i.test(String(payload));
      if (isSwitching && !this.#isOn) this.#onStop();
      report("stat/pump/RESULT");
    });
    this.#client = client;
  }

  stopped(): Promise<void> {
    return new Promise((resolve) => {
      this.#onStop = resolve;
    });
  }

  /** Dries the floor, and switches the pump on. */
  async letRun({ httpPort }: GatewayProcess): Promise<void> {
    await this.#client.publishAsync(LEAK.topic, LEAK.dry, { qos: 1 });
    const body = JSON.stringify({ desired: { power: true } });
    const request = { method: "PATCH", headers: { "content-type": "application/json" }, body };
    await until("the pump runs", async () => {
      const { ok } = await fetch(`http://127.0.0.1:${httpPort}/api/devices/tasmota-pump/shadow`, request);
      await sleep(500);
      return ok && this.#isOn;
    });
  }

  [Symbol.dispose](): void {
    this.#client.end(true);
  }
}

/** Counts all threads and child processes, also those that have ended. */
function cpuSecondsOf(pid: number | string): number {
  try {
    const ticks = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ").slice(11, 15) ?? [];
    const children = readdirSync(`/proc/${pid}/task`).flatMap(
      (task) => readFileSync(`/proc/${pid}/task/${task}/children`, "utf8").match(/\d+/g) ?? [],
    );
    const seconds = [...ticks.map((count) => Number(count) / TICKS_PER_S), ...children.map(cpuSecondsOf)];
    return seconds.reduce((sum, one) => sum + one, 0);
  } catch {
    // The child has just ended.
    return 0;
  }
}

/**
 * Counts what the process passes to the system, including its few bytes for sockets. The suite `steady` counts what
 * reaches the disk. The kernel's `write_bytes` is no use here, because it can count 2 MB for one changed byte.
 */
function writtenBytesOf({ pid }: Child): number {
  return Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1]);
}
