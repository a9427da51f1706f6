/**
 * Makes the data folders of a release, or checks that a later version opens them whole. The nodes remember
 * each other's ports, so run it in a network namespace of its own (`unshare --net`).
 *
 *   node data-folders.ts make CLI NODES ARCHIVE      CLI: the release's dist/cli.js
 *   node data-folders.ts check CLI NODES ARCHIVE
 *
 * Two boards and six third-party MQTT meters count from 0. The first ROUND readings of each are forwarded
 * before the archive is made. The second ROUND is stored while the uplink is down, so the version that opens
 * the archive must forward these and no others. It then gets a third ROUND.
 *
 * Since 0.3.0, the archives hold readings in every form. The first node was shut down after the first round,
 * which merges its history into chunks, and was killed after a checkpoint had saved the second as a batch.
 * The second node was killed with the readings only in its log, and the third was shut down.
 */
import assert from "node:assert/strict";
import { type ChildProcess, execFile, execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { connectAsync } from "mqtt";
import { create, extract } from "tar";
import { parseDocument } from "yaml";
import { openPlainBroker } from "../../host/broker/plain-broker.ts";
import { systemClock } from "../../host/io/clock.ts";
import { START_RESERVE, sizeOfFile } from "../../host/server/data/disk-space.ts";
import { untilAllVote } from "../../host/simulation/workloads/demo/joined-nodes.ts";
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { ended } from "../support/processes.ts";
import { until } from "../support/until.ts";

const [mode, cli = "", count, archive = ""] = process.argv.slice(2);
const ROUND = 20;
const BOARDS = ["board-1", "board-2"];
const METERS = ["m1", "m2", "m3", "m4", "m5", "m6"];
const DEVICES = [...BOARDS, ...METERS.map((name) => `meter-${name}`)];
const FLEET = { username: "fleet", password: "fixture-password" };
const UPLINK_PORT = 1900;
/** The nodes get this long to agree on how far they have forwarded. */
const SETTLE_MS = 8_000;
const LIMIT = { limitMs: 90_000 };

/** These credentials open nothing but the fixture. */
interface Credentials {
  readonly token: string;
  readonly revokedToken: string;
  readonly userPassword: string;
}

const root = mkdtempSync(join(tmpdir(), "tardi-released-"));
const nodes = Array.from({ length: Number(count) }, (_, index) => ({
  name: `node-${index + 1}`,
  folder: join(root, `node-${index + 1}`),
  mqttPort: 1883 + index,
  httpPort: 8080 + index,
  memberPort: 7300 + index,
}));
type SiteNode = (typeof nodes)[number];
const first = nodes[0] as SiteNode;
const children = new Map<string, ChildProcess>();
process.once("exit", () => {
  for (const child of children.values()) child.kill("SIGKILL");
  rmSync(root, { recursive: true, force: true, maxRetries: 5 });
});

async function tardi<T>({ folder }: SiteNode, ...args: readonly string[]): Promise<T> {
  const { stdout } = await promisify(execFile)(process.execPath, [resolve(cli), ...args], { cwd: folder });
  return args.includes("--json") ? JSON.parse(stdout) : (undefined as T);
}

async function start({ folder, httpPort }: SiteNode): Promise<void> {
  const child = spawn(process.execPath, [resolve(cli), "gateway", "run"], {
    cwd: folder,
    stdio: ["ignore", "ignore", "inherit"],
  });
  children.set(folder, child);
  const isReady = (): Promise<boolean> =>
    fetch(`http://127.0.0.1:${httpPort}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  await until(`${folder} is ready`, isReady, LIMIT);
}

async function stop({ folder, httpPort }: SiteNode, signal: NodeJS.Signals): Promise<void> {
  const child = children.get(folder) as ChildProcess;
  child.kill(signal);
  await ended(child);
  // Under Wine, the child is only a proxy, and the gateway ends after it.
  const isGone = (): Promise<boolean> =>
    fetch(`http://127.0.0.1:${httpPort}/readyz`).then(
      () => false,
      () => true,
    );
  await until(`${folder} has stopped`, isGone, LIMIT);
}

function api({ httpPort }: SiteNode, token: string, path: string, patch?: object): Promise<Response> {
  return fetch(`http://127.0.0.1:${httpPort}/api${path}`, {
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    ...(patch !== undefined && { method: "PATCH", body: JSON.stringify(patch) }),
  });
}

/** Lists the readings of these rounds as "device value", sorted. */
function readingsOf(...rounds: readonly number[]): readonly string[] {
  const values = rounds.flatMap((round) => Array.from({ length: ROUND }, (_, at) => round * ROUND + at));
  return DEVICES.flatMap((device) => values.map((value) => `${device} ${value}`)).sort();
}

async function sendRound(round: number): Promise<void> {
  const portOf = (index: number): number => (nodes[index % nodes.length] as SiteNode).mqttPort;
  const values = Array.from({ length: ROUND }, (_, at) => round * ROUND + at);
  const boards = BOARDS.map(async (id, index) => {
    const { model, close } = await connectDevice({ port: portOf(index), site: "farm", id, login: FLEET });
    for (let boot = 0; boot < round; boot += 1) model.warmReset();
    const retry = setInterval(() => (model.open ? model.resend() : model.hello()), 1_000);
    await until(`${id} is welcomed`, () => model.open, LIMIT);
    for (const value of values) model.telemetry([value]);
    await until(`the readings of ${id} are acknowledged`, () => model.held === 0, LIMIT);
    clearInterval(retry);
    await close();
  });
  const meters = METERS.map(async (name, index) => {
    const client = await connectAsync(`mqtt://127.0.0.1:${portOf(index)}`, FLEET);
    for (const n of values) {
      await client.publishAsync(`meter/${name}`, JSON.stringify({ n }), { qos: 1 });
      await sleep(5);
    }
    await client.endAsync();
  });
  await Promise.all([...boards, ...meters]);
}

async function untilAllStore(token: string, expected: readonly string[]): Promise<void> {
  const stored = async (node: SiteNode): Promise<readonly string[]> => {
    const lists = DEVICES.map(async (device) => {
      const metric = BOARDS.includes(device) ? "temperature" : "n";
      const path = `/devices/${device}/telemetry?metric=${metric}&resolution=raw&from=0`;
      const answer = (await (await api(node, token, path)).json()) as { points?: { value: number }[] };
      return (answer.points ?? []).map(({ value }) => `${device} ${value}`);
    });
    return (await Promise.all(lists)).flat().sort();
  };
  for (const node of nodes) {
    // These requests are dear, and a site needs many seconds to replace its old leases.
    const hasAll = async () => (await stored(node)).length >= expected.length || sleep(1000, false);
    await until(`${node.name} has all`, hasAll, LIMIT);
    assert.deepEqual(await stored(node), expected);
  }
}

async function openUplink(): Promise<{ readonly forwarded: string[]; close(): Promise<void> }> {
  const broker = await openPlainBroker(UPLINK_PORT);
  const client = await connectAsync(`mqtt://127.0.0.1:${UPLINK_PORT}`);
  const forwarded: string[] = [];
  client.on("message", (_topic, payload) => {
    const { device, readings = [] } = JSON.parse(payload.toString());
    for (const { value } of readings) forwarded.push(`${device} ${value}`);
  });
  await client.subscribeAsync("tardi/farm/+/telemetry", { qos: 2 });
  return { forwarded, close: () => client.endAsync(true).then(() => broker.close()) };
}

/** Sets what each node has for itself. The other settings reach a node when it joins. */
function configure({ folder, mqttPort, httpPort }: SiteNode): void {
  const path = join(folder, "tardigrade.yaml");
  const document = parseDocument(readFileSync(path, "utf8"));
  document.setIn(["mqtt", "port"], mqttPort);
  document.setIn(["http", "port"], httpPort);
  document.setIn(["log", "level"], "error");
  document.setIn(["store", "segmentMb"], 1);
  document.setIn(["store", "stateSeconds"], folder === first.folder ? 2 : 300);
  for (const days of ["rawDays", "minuteDays", "hourDays"])
    document.setIn(["store", "history", days], 36_500);
  writeFileSync(path, document.toString());
}

async function make(): Promise<void> {
  const uplink = await openUplink();
  for (const { folder } of nodes) mkdirSync(folder);
  writeFileSync(
    join(first.folder, "tardigrade.yaml"),
    `site: farm
mqtt: { username: ${FLEET.username}, password: ${FLEET.password} }
plain: { rules: [{ family: meter, topic: "meter/{device}", fields: [{ path: n, metric: n }] }] }
forward: { url: "mqtt://127.0.0.1:${UPLINK_PORT}" }
`,
  );
  configure(first);
  const add = (...args: readonly string[]) =>
    tardi<{ id: string; token: string; password: string }>(first, ...args, "--role", "operator", "--json");
  const former = await add("token", "add", "former");
  const credentials: Credentials = {
    token: (await add("token", "add", "script")).token,
    revokedToken: former.token,
    userPassword: (await add("user", "add", "ana")).password,
  };
  await tardi(first, "token", "revoke", former.id);
  writeFileSync(join(root, "credentials.json"), JSON.stringify(credentials));
  await start(first);
  const place = (node: SiteNode) => ["--name", node.name, "--host=127.0.0.1", `--port=${node.memberPort}`];
  for (const node of nodes.slice(1)) {
    const invite = ["cluster", "invite", "--json", ...place(first)];
    const { invitation } = await tardi<{ invitation: string }>(first, ...invite);
    await tardi(node, "cluster", "join", invitation, "--no-run", ...place(node));
    configure(node);
    await start(node);
  }
  if (nodes.length > 1) await untilAllVote(join(first.folder, "data"), systemClock());
  await sleep(SETTLE_MS);
  await sendRound(0);
  await until("the first round is forwarded", () => uplink.forwarded.length >= readingsOf(0).length, LIMIT);
  await sleep(SETTLE_MS);
  await uplink.close();
  await stop(first, "SIGTERM");
  await start(first);
  await sleep(SETTLE_MS);
  await sendRound(1);
  // Only the node that owns the board takes the change.
  const patch = { desired: { level: 7 } };
  const answers = nodes.map((node) => api(node, credentials.token, "/devices/board-1/shadow", patch));
  const responses = await Promise.all(answers);
  const bodies = await Promise.all(responses.map((response) => response.text()));
  assert.ok(
    responses.some(({ ok }) => ok),
    bodies.join("\n"),
  );
  await untilAllStore(credentials.token, readingsOf(0, 1));
  await sleep(SETTLE_MS);
  await Promise.all(nodes.map((node, index) => stop(node, index < 2 ? "SIGKILL" : "SIGTERM")));
  // The reserve has megabytes of random bytes, and only its size counts. Zeros keep the archive small.
  for (const reserve of nodes.map(({ folder }) => join(folder, "data", START_RESERVE)))
    writeFileSync(reserve, new Uint8Array(sizeOfFile(reserve)));
  // Compiled code is large, and fits only the machine that has made it.
  for (const { folder } of nodes) rmSync(join(folder, "data/code-cache"), { recursive: true, force: true });
  const entries = ["credentials.json", ...nodes.map(({ name }) => name)];
  await create({ file: resolve(archive), cwd: root, gzip: { level: 9 }, portable: true }, entries);
}

async function check(): Promise<void> {
  await extract({ file: archive, cwd: root });
  const credentials = JSON.parse(readFileSync(join(root, "credentials.json"), "utf8")) as Credentials;
  const { token, revokedToken, userPassword } = credentials;
  const { forwarded } = await openUplink();
  await Promise.all(nodes.map(start));
  await untilAllStore(token, readingsOf(0, 1));
  for (const node of nodes) {
    const shadow = (await (await api(node, token, "/devices/board-1/shadow")).json()) as { desired: object };
    assert.deepEqual(shadow.desired, { level: 7 });
    assert.equal((await api(node, revokedToken, "/devices")).status, 401);
    const login = { username: "ana", password: userPassword, reconnectPeriod: 0 };
    await (await connectAsync(`mqtt://127.0.0.1:${node.mqttPort}`, login)).endAsync();
  }
  await until("the second round is forwarded", () => forwarded.length >= readingsOf(1).length, LIMIT);
  await sendRound(2);
  await untilAllStore(token, readingsOf(0, 1, 2));
  await until("the third round is forwarded", () => forwarded.length >= readingsOf(1, 2).length, LIMIT);
  assert.deepEqual(forwarded.sort(), readingsOf(1, 2));
  process.stdout.write(`${readingsOf(0, 1, 2).length} stored, ${forwarded.length} forwarded\n`);
}

execFileSync("ip", ["link", "set", "lo", "up"]);
await (mode === "make" ? make() : check());
process.exit(0);
