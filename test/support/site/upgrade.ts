/**
 * A site of three gateways and three nodes of the store, upgraded process by process while devices talk, and
 * taken back the same way where that is asked for. Says a line of JSON for each step.
 *
 *   node upgrade.ts OLD NEW [copies] [back]      OLD, NEW: command line programs, each of its version
 *
 * With `copies` the files have that section, which version 0.7.0 needs to replicate its logs. Either way, each gateway
 * has all readings in the end.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { openPlainBroker } from "../../../host/broker/plain-broker.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { openDownstream } from "../../../host/simulation/workloads/demo/downstream.ts";
import { connectDevice } from "../mqtt/mqtt-device.ts";
import { until } from "../until.ts";

const [oldProgram = "", newProgram = "", ...more] = process.argv.slice(2);
const hasCopies = more.includes("copies");
const SITE = "plant";
const COUNT = 3;
const DEVICES = 12;
const SAY_MS = 50;
const LOOK_MS = 1_000;
const LIMIT_MS = 90_000;

const folder = await mkdtemp(join(tmpdir(), "tardi-upgrade-"));
const say = (line: object) => process.stdout.write(`${JSON.stringify(line)}\n`);
const pause = (ms: number) => new Promise((done) => setTimeout(done, ms));

/** One process of the site, which any version may run. */
class Part {
  readonly name: string;
  readonly #args: readonly string[];
  #process: ChildProcess | undefined;

  constructor(name: string, args: readonly string[]) {
    this.name = name;
    this.#args = args;
  }

  async start(program: string): Promise<void> {
    const child = spawn(process.execPath, [resolve(program), ...this.#args, "--announce"], {
      cwd: folder,
      stdio: ["pipe", "pipe", process.env.SHOW === "1" ? "inherit" : "ignore"],
    });
    this.#process = child;
    await new Promise<void>((ready, reject) => {
      createInterface({ input: child.stdout as NodeJS.ReadableStream }).on("line", (line) => {
        if (line.includes('"ready"')) ready();
      });
      child.once("exit", (code, signal) => reject(new Error(`${this.name} ended with ${code ?? signal}`)));
    });
  }

  async end(): Promise<void> {
    const child = this.#process;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const gone = new Promise((done) => child.once("exit", done));
    child.kill("SIGTERM");
    await gone;
  }
}

let code = 1;
const parts: Part[] = [];
const timers: NodeJS.Timeout[] = [];
try {
  const broker = await openPlainBroker(0);
  const downstream = await openDownstream(SITE);
  const [peers, clients, https] = (await Promise.all(
    [0, 1, 2].map(() => Promise.all(Array.from({ length: COUNT }, () => freePort()))),
  )) as [number[], number[], number[]];
  const known = clients.flatMap((client, at) => [
    "--node",
    `${at + 1}=127.0.0.1:${peers[at]}/127.0.0.1:${client}`,
  ]);
  for (const at of clients.keys())
    parts.push(
      new Part(`node ${at + 1}`, [
        ...["cluster", "run", "--id", `${at + 1}`, ...known, "--data", join(folder, `node-${at + 1}`)],
        ...["--log-level", "error"],
      ]),
    );
  for (const [at, port] of https.entries()) {
    const name = `gateway-${at + 1}`;
    await mkdir(join(folder, name));
    const path = join(folder, name, "tardigrade.yaml");
    await writeFile(
      path,
      [
        `site: ${SITE}`,
        `data: ${join(folder, name, "data")}`,
        `mqtt: { mode: external, url: "mqtt://127.0.0.1:${broker.port}" }`,
        `http: { port: ${port} }`,
        `forward: { url: "${downstream.url}", clientId: ${hasCopies ? SITE : name} }`,
        "cluster:",
        `  endpoints: [${clients.map((client) => `"127.0.0.1:${client}"`).join()}]`,
        `  gateway: ${name}`,
        ...(hasCopies ? ["  copies: {}"] : []),
        "log: { level: warn }",
      ].join("\n"),
    );
    parts.push(new Part(name, ["gateway", "run", "--config", path]));
  }
  await Promise.all(parts.slice(0, COUNT).map((part) => part.start(oldProgram)));
  await Promise.all(parts.slice(COUNT).map((part) => part.start(oldProgram)));

  const names = Array.from({ length: DEVICES }, (_, index) => `board-${index + 1}`);
  const devices = await Promise.all(
    names.map((id) => connectDevice({ port: broker.port, site: SITE, id, ringMax: 10_000 })),
  );
  const models = devices.map(({ model }) => model);
  let said = 0;
  const looks = models.map(() => ({ held: 0, count: 0 }));
  timers.push(
    setInterval(() => {
      for (const model of models) model.telemetry([said]);
      said += 1;
    }, SAY_MS),
    // As firmware does: what is not acknowledged is sent again, then comes a new hello.
    setInterval(() => {
      for (const [index, model] of models.entries()) {
        const look = looks[index] as { held: number; count: number };
        look.count = model.held > 0 && model.held >= look.held ? look.count + 1 : 0;
        look.held = model.held;
        if (!model.open || look.count > 3) {
          look.count = 0;
          model.hello();
        } else if (look.count > 0) model.resend();
      }
    }, LOOK_MS),
  );
  await pause(3_000);
  const change = async (program: string, what: string): Promise<void> => {
    for (const part of parts) {
      await part.end();
      await part.start(program);
      await pause(1_000);
    }
    say({ what, said: said * DEVICES });
  };
  if (more.includes("back")) {
    await change(newProgram, "upgraded for the first time");
    await change(oldProgram, "taken back");
  }
  await change(newProgram, "upgraded");
  await pause(2_000);
  clearInterval(timers[0]);
  await until("everything is told durable", () => models.every(({ held }) => held === 0), {
    limitMs: LIMIT_MS,
  });

  const valuesOf = async (port: number, device: string): Promise<readonly number[]> => {
    const query = "metric=temperature&resolution=raw&limit=10000&from=0";
    const answer = await fetch(`http://127.0.0.1:${port}/api/devices/${device}/telemetry?${query}`);
    // A gateway that never served the device does not know it.
    if (!answer.ok && answer.status !== 404) throw new Error(await answer.text());
    const { points = [] } = (await answer.json()) as { points?: readonly { readonly value: number }[] };
    return points.map(({ value }) => value);
  };
  /** Names the first readings that are not stored exactly once. */
  const problem = async (): Promise<string | undefined> => {
    for (const device of names) {
      const found = await Promise.all(https.map((port) => valuesOf(port, device)));
      for (const values of found) {
        const counts = new Array<number>(said).fill(0);
        for (const value of values) counts[value] = (counts[value] ?? 0) + 1;
        const wrong = counts.flatMap((count, value) => (count === 1 ? [] : [`${value} (${count} times)`]));
        if (wrong.length > 0 || values.length !== said)
          return `${device} sent ${said} readings, and the gateways have ${found.map(({ length }) => length).join(", ")}. These are wrong: ${wrong.slice(0, 20).join(", ")}.`;
      }
    }
    return undefined;
  };
  for (const endMs = performance.now() + LIMIT_MS; ; await pause(LOOK_MS)) {
    const found = await problem();
    if (found === undefined) break;
    if (performance.now() > endMs) throw new Error(found);
  }
  await until("all is forwarded", () => downstream.readings >= said * DEVICES, { limitMs: LIMIT_MS });
  say({ what: "in the end", readings: said * DEVICES, lost: 0, forwardedTwice: downstream.duplicated });
  code = 0;
} finally {
  for (const timer of timers) clearInterval(timer);
  for (const part of parts.reverse()) await part.end();
  await rm(folder, { recursive: true, force: true });
}
process.exit(code);
