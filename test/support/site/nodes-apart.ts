/**
 * Run in a network namespace of its own (`unshare --net`): the nodes of a site in namespaces behind it,
 * joined by `tardi cluster invite`, and everything that may happen to them. The broker, the devices and the
 * other broker are here, and reach every node all the time. Says a line of JSON for each thing that happened,
 * with what it cost. With WITNESS=1 the third node only votes.
 */
import type { ChildProcess } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { openPlainBroker } from "../../../host/broker/plain-broker.ts";
import { ask } from "../../../host/cluster/members/greeting.ts";
import { type Invitation, readInvitation } from "../../../host/cluster/members/invitations.ts";
import type { SiteNodes } from "../../../host/cluster/members/site-nodes.ts";
import { readText } from "../../../host/io/access-store.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { createIdentity } from "../../../host/io/tls/identity.ts";
import { dial, JOIN_PROTOCOL, MEMBER_PROTOCOLS } from "../../../host/io/tls/member-port.ts";
import { openDownstream } from "../../../host/simulation/workloads/demo/downstream.ts";
import type { DeviceModel } from "../gateway/device-model.ts";
import { connectDevice } from "../mqtt/mqtt-device.ts";
import { addressOf, becomeHub, cutPackets, HUB, heal, startApart, within } from "../namespaces.ts";
import { MAIN } from "../processes.ts";
import { until } from "../until.ts";

const SITE = "plant";
const BROKER_PORT = 1883;
const DEVICES = 6;
const SAY_MS = 50;
const LOOK_MS = 1_000;
const RESENDS_MAX = 3;
const LIMIT_MS = 60_000;

interface Node {
  readonly name: string;
  readonly id: number;
  readonly folder: string;
  process: ChildProcess | undefined;
}

const folder = await mkdtemp(join(tmpdir(), "tardi-boxes-"));
const say = (line: object) => process.stdout.write(`${JSON.stringify(line)}\n`);
const nodes: readonly Node[] = ["attic", "barn", "cellar"].map((name, index) => ({
  ...{ name, id: index + 1, folder: join(folder, name), process: undefined },
}));
const [attic, barn, cellar] = nodes as [Node, Node, Node];
const hasWitness = process.env.WITNESS === "1";
/** Those with a gateway. */
const gateways = hasWitness ? [attic, barn] : nodes;

/** Resolves when it serves. */
async function start(node: Node, args: readonly string[]): Promise<void> {
  await mkdir(node.folder, { recursive: true });
  const command = [process.execPath, MAIN, ...args, "--announce"].map((word) => `'${word}'`).join(" ");
  const child = await startApart(node.id, ["sh", "-c", `read go; exec ${command}`], {
    cwd: node.folder,
    stdio: ["pipe", "pipe", process.env.SHOW === "1" ? "inherit" : "ignore"],
  });
  node.process = child;
  const ready = new Promise<void>((resolve, reject) => {
    createInterface({ input: child.stdout as NodeJS.ReadableStream }).on("line", (line) => {
      if (line.includes('"ready"')) resolve();
    });
    child.once("exit", (code, signal) => reject(new Error(`${node.name} ended with ${code ?? signal}`)));
  });
  ready.catch(() => undefined);
  child.stdin?.write("go\n");
  await ready;
}

async function end(node: Node): Promise<void> {
  const child = node.process;
  if (child === undefined) return;
  node.process = undefined;
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = new Promise((resolve) => child.once("exit", resolve));
  child.kill("SIGKILL");
  await gone;
}

const tardi = (node: Node, ...args: readonly string[]): Promise<string> =>
  within(node.process as ChildProcess, [process.execPath, MAIN, ...args], { cwd: node.folder });

async function joinBy(host: Node, node: Node): Promise<void> {
  const { invitation } = JSON.parse(await tardi(host, "cluster", "invite", "--json", "--name", host.name));
  const how = gateways.includes(node) ? "join" : "witness";
  await start(node, ["cluster", how, invitation, "--name", node.name]);
}

/** What a supervisor starts again. */
const restart = (node: Node) =>
  start(node, gateways.includes(node) ? ["gateway", "run"] : ["cluster", "witness"]);

async function get<T>(node: Node, path: string): Promise<T> {
  const program = `fetch("http://127.0.0.1:8080${path}").then((a) => a.text()).then((t) => process.stdout.write(t))`;
  return JSON.parse(await within(node.process as ChildProcess, [process.execPath, "-e", program])) as T;
}

/** Values of a device that a node has, in order. */
async function valuesOf(node: Node, device: string): Promise<readonly number[]> {
  const path = `/api/devices/${device}/telemetry?metric=temperature&resolution=raw&limit=10000&from=0`;
  const { points = [] } = await get<{ readonly points?: readonly { readonly value: number }[] }>(node, path);
  return points.map(({ value }) => value).sort((a, b) => a - b);
}

/** What a node hears that has a key, and no invitation; and one that has the beginning of one. */
async function refusals(invitation: string): Promise<object> {
  const identity = createIdentity("stranger");
  const { address, secret } = readInvitation(invitation) as Invitation;
  const everybody = { identity, isMember: () => true };
  const closed: string[] = [];
  for (const protocol of MEMBER_PROTOCOLS) {
    const stream = await dial(address, { ...everybody, protocol }).catch(() => undefined);
    await new Promise<void>((resolve) => {
      if (stream === undefined) resolve();
      else stream.onClose(() => resolve());
    });
    closed.push(protocol);
  }
  const wrong = `${secret.slice(1)}x`;
  const join = await dial(address, { ...everybody, protocol: JOIN_PROTOCOL });
  const request = { secret: wrong, gateway: "stranger", port: 7300 };
  const said = await ask(join, request, systemClock()).catch(({ code }: { readonly code: string }) => code);
  return { closed: closed.length, said };
}

/** As firmware/system/session.ts does: sends again, and begins anew where that does not help. */
function goOn(model: DeviceModel, stuck: Stuck): void {
  if (model.held > 0 && model.held >= stuck.held) stuck.looks += 1;
  else stuck.looks = 0;
  stuck.held = model.held;
  if (!model.open || stuck.looks > RESENDS_MAX) {
    stuck.looks = 0;
    model.hello();
  } else if (stuck.looks > 0) model.resend();
}

interface Stuck {
  held: number;
  looks: number;
}

let code = 1;
const devices: Awaited<ReturnType<typeof connectDevice>>[] = [];
let talk: NodeJS.Timeout | undefined;
let look: NodeJS.Timeout | undefined;
try {
  becomeHub();
  const broker = await openPlainBroker(BROKER_PORT, "0.0.0.0");
  const downstream = await openDownstream(SITE, "0.0.0.0");
  const downstreamPort = new URL(downstream.url).port;
  await mkdir(attic.folder, { recursive: true });
  await writeFile(
    join(attic.folder, "tardigrade.yaml"),
    [
      `site: ${SITE}`,
      `mqtt: { mode: external, url: "mqtt://${HUB}:${BROKER_PORT}" }`,
      `forward: { url: "mqtt://${HUB}:${downstreamPort}" }`,
      "log: { level: warn }",
    ].join("\n"),
  );
  await start(attic, ["gateway", "run"]);
  const names = Array.from({ length: DEVICES }, (_, index) => `board-${index + 1}`);
  for (const id of names)
    devices.push(await connectDevice({ port: BROKER_PORT, site: SITE, id, ringMax: 10_000 }));
  const models = devices.map(({ model }) => model);
  const stuck = models.map(() => ({ held: 0, looks: 0 }));
  look = setInterval(() => {
    for (const [index, model] of models.entries()) goOn(model, stuck[index] as Stuck);
  }, LOOK_MS);
  let said = 0;
  const speak = (): void => {
    talk = setInterval(() => {
      for (const model of models) model.telemetry([said]);
      said += 1;
    }, SAY_MS);
  };
  /** All that was said is told durable, by whoever serves now. */
  const told = async (what: string): Promise<number> => {
    clearInterval(talk);
    const began = performance.now();
    await until(`${what}: everything is told durable`, () => models.every(({ held }) => held === 0), {
      limitMs: LIMIT_MS,
    });
    return Math.round(performance.now() - began);
  };
  /** Every node that lives has every reading once, and so has the other broker. */
  const equal = async (what: string): Promise<void> => {
    const live = gateways.filter((node) => node.process !== undefined);
    const all = JSON.stringify(Array.from({ length: said }, (_, at) => at));
    await until(
      `${what}: every box has every reading once`,
      async () => {
        for (const node of live)
          for (const device of names) if (JSON.stringify(await valuesOf(node, device)) !== all) return false;
        return true;
      },
      { limitMs: LIMIT_MS },
    );
    await until(`${what}: all is forwarded`, () => downstream.readings >= said * DEVICES, {
      limitMs: LIMIT_MS,
    });
  };
  const outcome = async (what: string): Promise<void> => {
    const silentMs = await told(what);
    await equal(what);
    say({ what, silentMs, readings: said * DEVICES, forwardedTwice: downstream.duplicated });
    speak();
  };
  const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

  /** For so long that leases end. */
  const apart = async (isCut: (one: Node, other: Node) => boolean): Promise<void> => {
    for (const one of nodes)
      for (const other of nodes)
        if (one !== other && isCut(one, other))
          cutPackets(`ip saddr ${addressOf(one.id)} ip daddr ${addressOf(other.id)}`);
    await pause(20_000);
    // History is there for whoever asks, also without a majority.
    for (const node of gateways) await valuesOf(node, "board-1");
    heal();
  };

  speak();
  await pause(1_000);
  await joinBy(attic, barn);
  await joinBy(barn, cellar);
  await pause(3_000);
  if (process.env.SHOW === "1") process.stderr.write(await tardi(attic, "cluster", "status"));
  await outcome("joined");

  const used = (await tardi(attic, "cluster", "invite", "--json")).trim();
  const { invitation } = JSON.parse(used) as { readonly invitation: string };
  const stranger = await refusals(invitation);
  await tardi(attic, "device", "add", "plug-1");
  await until("a device's secret is known to all", () =>
    gateways.every((node) => readText(join(node.folder, "data/access.json"))?.includes("plug-1") === true),
  );
  say({ what: "a stranger", ...stranger });
  const { leader, boxes: asked } = await get<SiteNodes>(barn, "/api/site/boxes");
  const answered = asked.filter(({ status }) => status?.gateway?.copies.length === gateways.length - 1);
  say({ what: "barn is asked for all", leader, answered: answered.map(({ gateway }) => gateway) });

  const gone = (node: Node) => async () => {
    await end(node);
    // A lease ends, and readings are told durable with one copy.
    await pause(20_000);
  };
  const steps: Readonly<Record<string, () => Promise<void>>> = {
    "the first box is gone": gone(attic),
    "the first box is back": () => restart(attic),
    "the second box is gone": gone(barn),
    "the second box is back": () => restart(barn),
    "the witness is gone": gone(cellar),
    "the witness is back": () => restart(cellar),
    "the last one goes on alone": async () => {
      await end(attic);
      await end(cellar);
      await pause(12_000);
      await tardi(barn, "cluster", "alone");
    },
    "a box and its disk are gone": async () => {
      await end(barn);
      await rm(barn.folder, { recursive: true });
      await pause(1_000);
    },
    "a new box in its place": async () => {
      await tardi(attic, "cluster", "remove", "barn");
      await joinBy(cellar, barn);
    },
    "cut both ways": () => apart((one, other) => one === attic || other === attic),
    "cut one way": () => apart((one) => one === attic),
    "no majority": () => apart(() => true),
    "the forwarder is gone": async () => {
      const { boxes: shown } = JSON.parse(await tardi(attic, "cluster", "status", "--json")) as SiteNodes;
      const forwarder = shown.find(({ status }) => status?.gateway?.forwards)?.gateway;
      await end(nodes.find(({ name }) => name === forwarder) as Node);
      await pause(1_000);
    },
  };
  const wanted = process.env.STEPS?.split(",");
  for (const [what, step] of Object.entries(steps)) {
    if (wanted !== undefined && !wanted.includes(what)) continue;
    await step();
    await outcome(what);
  }
  await broker.close();
  code = 0;
} finally {
  clearInterval(talk);
  clearInterval(look);
  for (const node of nodes) await end(node);
  await rm(folder, { recursive: true, force: true });
}
process.exit(code);
