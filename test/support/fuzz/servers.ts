/** The program under test with its memory cap, and the loopback servers that it connects to. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import mqttPacket, { type IPublishPacket, type Packet } from "mqtt-packet";
import { expect, onTestFinished } from "vitest";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { ended, MAIN } from "../processes.ts";
import { byTier, seedOr } from "../tier.ts";
import { until } from "../until.ts";
import { Mutator } from "./mutator.ts";

const HEAP_MB = 256;
/** Buffers, WebAssembly and mapped files lie outside the heap, so the whole process is measured too. */
const RESIDENT_MB = 768;
const STUCK_MS = 180_000;
export const ROUNDS = byTier({ short: 1, hunt: 20 });

export const mutatorFor = (name: string): Mutator => new Mutator(seededRandom(seedOr(1)).fork(name));

export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "tardi-fuzz-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Starts a server of ours. `output` has the end of what it has printed. */
export async function startCapped(args: readonly string[], cwd: string, httpPort: number) {
  const child = spawn(process.execPath, [`--max-old-space-size=${HEAP_MB}`, MAIN, ...args], { cwd });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => (output = (output + text).slice(-1800)));
  const kill = () => (child.kill("SIGKILL") ? ended(child) : undefined);
  onTestFinished(kill);
  /** Fails at once if the process ends during the work. */
  const surviving = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    const death = Promise.withResolvers<never>();
    const died = () => death.reject(new Error("the process has ended"));
    if ((child.exitCode ?? child.signalCode) !== null) died();
    child.once("close", died);
    const timer = setTimeout(() => death.reject(new Error("the process does not answer")), STUCK_MS);
    await Promise.race([death.promise, work()])
      .catch((cause) => {
        throw new Error(`Seed ${seedOr(1)}, ${what}: ${cause.message}\n${output}`, { cause });
      })
      .finally(() => clearTimeout(timer));
    child.off("close", died);
    const status = `/proc/${child.pid}/status`;
    if (existsSync(status))
      expect(Number(/VmHWM:\s*(\d+)/.exec(readFileSync(status, "utf8"))?.[1]) / 1024, what).toBeLessThan(
        RESIDENT_MB,
      );
  };
  const isUp = () =>
    fetch(`http://127.0.0.1:${httpPort}/healthz`).then(
      ({ ok }) => ok,
      () => false,
    );
  await surviving("the start", () => until("it is up", isUp, { limitMs: 120_000 }));
  return { surviving, kill };
}

/** Each entrance sends one round of messages, and returns how many it has sent. */
export type Entrances = Readonly<Record<string, (mutator: Mutator) => Promise<number>>>;

/** Returns the number of messages. `behave` is the well-behaved sender's turn. */
export async function sendRounds(
  server: Awaited<ReturnType<typeof startCapped>>,
  entrances: Entrances,
  behave: () => Promise<unknown>,
): Promise<number> {
  const counts: Record<string, number> = {};
  for (let round = 0; round < ROUNDS; round += 1)
    for (const [name, send] of Object.entries(entrances))
      await server.surviving(`round ${round} of ${name}`, async () => {
        const [count] = await Promise.all([send(mutatorFor(`${name} ${round}`)), behave()]);
        counts[name] = (counts[name] ?? 0) + count;
      });
  expect(Object.keys(counts).filter((name) => counts[name] === 0)).toEqual([]);
  return Object.values(counts).reduce((sum, count) => sum + count);
}

export const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

/** A damaged password or token locks its log-in out at that address. Only Linux has a second one on loopback. */
const OTHER_ADDRESS = process.platform === "linux" ? "127.0.0.2" : "127.0.0.1";

/** Sends bytes on a new connection, and waits until the other side has closed it. */
export function sendAndEnd(socket: Socket | number, bytes: readonly Uint8Array[]): Promise<unknown> {
  const open =
    typeof socket === "number"
      ? connect({ host: "127.0.0.1", port: socket, localAddress: OTHER_ADDRESS })
      : socket;
  open
    .on("error", () => undefined)
    .resume()
    .end(Buffer.concat(bytes));
  return new Promise((resolve) => open.once("close", resolve));
}

/** `current` is the newest connection while it is open. */
export async function listen(onConnection: (socket: Socket) => void = (socket) => socket.resume()) {
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket.on("error", () => undefined).on("close", () => sockets.delete(socket)));
    onConnection(socket);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { port: (server.address() as AddressInfo).port, current: () => [...sockets].at(-1) };
}

export type Publish = readonly [topic: string, payload: Buffer];

/** A broker that accepts everything from its one client, and sends it whatever the test likes. */
export async function obedientBroker(onPublish: (packet: IPublishPacket) => void = () => undefined) {
  let link: { socket: Socket; options: object } | undefined;
  const waiting = new Map<number, () => void>();
  let lastId = 0;
  const { port } = await listen((socket) => {
    const [parser, options] = [mqttPacket.parser(), { protocolVersion: 4 }];
    const send = (packet: Packet) => socket.write(mqttPacket.generate(packet, options));
    parser.on("error", () => socket.destroy());
    parser.on("packet", (packet: Packet) => {
      const { messageId = 0 } = packet;
      if (packet.cmd === "connect") {
        options.protocolVersion = packet.protocolVersion ?? 4;
        send({ cmd: "connack", returnCode: 0, reasonCode: 0, sessionPresent: false });
      } else if (packet.cmd === "subscribe") {
        send({ cmd: "suback", messageId, granted: packet.subscriptions.map(({ qos }) => qos) });
        link = { socket, options };
      } else if (packet.cmd === "publish") {
        if (packet.qos > 0) send({ cmd: packet.qos === 1 ? "puback" : "pubrec", messageId });
        onPublish(packet);
      } else if (packet.cmd === "pubrel") send({ cmd: "pubcomp", messageId });
      else if (packet.cmd === "pingreq") send({ cmd: "pingresp" });
      else if (packet.cmd === "puback") waiting.get(messageId)?.();
    });
    socket.on("data", (bytes: Buffer) => parser.parse(bytes));
    socket.on("close", () => {
      if (link?.socket === socket) for (const resolve of waiting.values()) resolve();
    });
  });
  const isUp = () => link?.socket.writable === true;
  return {
    url: `mqtt://127.0.0.1:${port}`,
    isUp,
    /** Resolves with the number of messages, when the client has read them or has left. */
    deliver: async (messages: readonly Publish[]): Promise<number> => {
      if (link === undefined || !isUp()) return 0;
      lastId = (lastId % 0xffff) + 1;
      const [messageId, { socket, options }] = [lastId, link];
      for (const [at, [topic, payload]] of messages.entries()) {
        const qos = at === messages.length - 1 ? 1 : 0;
        socket.write(
          mqttPacket.generate(
            { cmd: "publish", topic, payload, qos, messageId, dup: false, retain: false },
            options,
          ),
        );
      }
      await new Promise<void>((resolve) => waiting.set(messageId, resolve));
      waiting.delete(messageId);
      return messages.length;
    },
  };
}
