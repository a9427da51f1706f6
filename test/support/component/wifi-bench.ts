/**
 * Runs test/fixtures/wifi-board, which is the app check-wifi on a real port, in step with a gateway in
 * simulated time. The radio and TLS are stand-ins.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { generate, type Packet, parser } from "mqtt-packet";
import { onTestFinished } from "vitest";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { cacheFolder } from "../../../boards/toolchain/cache/cache.ts";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import type { BridgeClient } from "../../../host/client/bridge-client.ts";
import { OPERATIONS } from "../../../host/gateway/assembly/operation-table.ts";
import { checkedRequest } from "../../../host/gateway/services/bridge/requests.ts";
import { openWifiRelay } from "../../../host/gateway/services/wifi/relay.ts";
import type { Broker } from "../../../host/io/seams.ts";
import { cachedOnce } from "../build-once.ts";
import { GatewayWorld, SITE } from "../gateway/gateway-world.ts";
import { keyOf } from "./programs.ts";
import { COMPILED, type Port, standInsOf } from "./wifi-ports.ts";

export const DEVICE = "pot";
export const SETTINGS = {
  network: "Barn",
  password: "barn door",
  brokers: "mqtts://node-1",
  site: SITE,
  device: DEVICE,
  secret: "the password of the pot",
  authority: "authority",
};
const STEP_MS = 100;
const APP = "firmware/apps/check-wifi/app.ts";
const WRAPPED = "-Wl,--wrap=tardi_esp_stream,--wrap=tardi_tls_stream";
const FLAGS = "-Wall -Werror -Og -ffunction-sections -Wl,--gc-sections -Iinclude -Iport -Isdk".split(" ");

export async function benchProgram(port: Port): Promise<string> {
  const board = wifiBoard(port) as WifiBoard;
  const files = new Map((await buildAppComponent(APP, board.sdk, { usesMqtt: true, board })).files);
  const portText = [...files].flatMap(([path, text]) => (path.startsWith("port/") ? text : [])).join("");
  for (const [, header] of portText.matchAll(/#include "(.+)"/g))
    files.set(`sdk/${header}`, `#include "${board.sdk}-stand-in.h"\n`);
  for (const path of globSync("test/fixtures/wifi-{board,ports}/*.[ch]").sort())
    files.set(basename(path), readFileSync(path, "utf8"));
  const sources = [...files.keys()].filter((path) => COMPILED.test(path));
  const args = [
    ...FLAGS,
    WRAPPED,
    "-I.",
    ...sources,
    "board.c",
    ...standInsOf(board),
    "-lm",
    "-o",
    "program",
  ];
  const key = keyOf(files, args.join(" "));
  await cachedOnce(key, [], async (folder) => {
    await writeComponent(folder, files);
    await run("gcc", args, folder);
  });
  return join(cacheFolder(), key, "program");
}

type Connection = Pick<Broker, "publish"> & {
  subscribe(topic: string, take: (message: { payload: Uint8Array }) => void): unknown;
  close(): unknown;
};
/** Returns undefined if the broker of that host refuses the password. */
type LogIn = (host: string, password: string) => Connection | undefined;

export function benchBoard(program: string, settings: object, logIn: LogIn) {
  const child = spawn(program, [], { stdio: ["pipe", "ignore", "pipe"] });
  const ended = once(child, "close");
  const lines = createInterface({ input: child.stderr })[Symbol.asyncIterator]();
  let input = [`settings ${Buffer.from(`${Object.values(settings).join("\0")}\0`).toString("hex")}`];
  let connection: Connection | undefined;
  let packets = parser();
  onTestFinished(async () => {
    child.stdin.end();
    await Promise.all([ended, connection?.close()]);
  });
  const reply = (packet: Packet) => input.push(`receive ${generate(packet).toString("hex")}`);
  const take = (packet: Packet): void => {
    const { messageId = 0 } = packet;
    if (packet.cmd === "connect") {
      connection = logIn(board.host, String(packet.password ?? ""));
      reply({ cmd: "connack", sessionPresent: false, returnCode: connection ? 0 : 4 });
    } else if (packet.cmd === "subscribe") {
      for (const { topic } of packet.subscriptions)
        connection?.subscribe(topic, ({ payload }) => {
          if (!board.loses(payload))
            reply({
              cmd: "publish",
              topic,
              payload: Buffer.from(payload),
              qos: 0,
              dup: false,
              retain: false,
            });
        });
      reply({ cmd: "suback", messageId, granted: [0] });
    } else if (packet.cmd === "publish") {
      const payload = Buffer.from(packet.payload);
      if (!board.loses(payload)) connection?.publish(packet.topic, payload, { retain: packet.retain });
      reply({ cmd: "puback", messageId });
    } else if (packet.cmd === "pingreq") reply({ cmd: "pingresp" });
  };
  const board = {
    host: "",
    /** What the port last gave its TLS stream. */
    authority: "",
    boots: 0,
    /** Each save of the settings, as its fields. */
    saved: [] as string[][],
    /** Sees each message in both directions, and returns true to drop it. */
    loses: (_payload: Uint8Array): boolean => false,
    /** Gives the program lines, such as "cut" or "fault worn flash". */
    tell: (...told: string[]) => void input.push(...told),
    async step(): Promise<void> {
      child.stdin.write(`${[...input, `run ${STEP_MS}`].join("\n")}\n`);
      input = [];
      for (let line = await lines.next(); line.value !== "done"; line = await lines.next()) {
        if (line.done) throw new Error("The board's program has crashed.");
        const [word, rest = ""] = line.value.split(" ");
        if (word === "boot") board.boots += 1;
        if (word === "trusts") board.authority = rest;
        if (word === "sent") packets.parse(Buffer.from(rest, "hex"));
        if (word === "stored") board.saved.push(Buffer.from(rest, "hex").toString().split("\0").slice(0, -1));
        if (word !== "open") continue;
        await connection?.close();
        input = input.filter((one) => !one.startsWith("receive"));
        board.host = rest;
        packets = parser().on("packet", take);
      }
    },
  };
  return board;
}

/** The host "elsewhere" has a second gateway with another password. All others lead to the first. */
export async function wifiBench(program: string, changed: object = {}, ...told: string[]) {
  const settings = { ...SETTINGS, ...changed };
  const [home, elsewhere] = [await openSite(1), await openSite(2)];
  const board = benchBoard(program, settings, (host, password) => {
    const [{ world }, wanted] =
      host === "elsewhere" ? [elsewhere, "second password"] : [home, settings.secret];
    return password === wanted ? world.broker.connect({ clientId: DEVICE }) : undefined;
  });
  const { clock } = home.world;
  /** Lets time pass until the promise has settled. */
  const settle = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    while (!isSettled) {
      await board.step();
      await clock.advance(STEP_MS);
      if (board.host === "elsewhere" || elsewhere.world.gateway.device(DEVICE))
        await elsewhere.world.clock.advance(STEP_MS);
    }
    return promise;
  };
  const pass = (seconds: number) =>
    settle(new Promise<void>((resolve) => clock.alarm(seconds * 1000, resolve)));
  board.tell(...told);
  await pass(10);
  return { ...home, board, clock, newGateway: elsewhere.gateway, settle, pass };
}

async function openSite(seed: number) {
  const world = new GatewayWorld(seed);
  await world.open({
    features: [async (host) => ({ ...(await openWifiRelay(host)), declaredAs: "wifiChanges" })],
  });
  const request = async (verb: string, fields: Record<string, unknown>) => {
    const { operation, input } = checkedRequest(OPERATIONS, verb, fields);
    return world.gateway.operations.runHere(operation, input, { by: "ada" });
  };
  return { world, gateway: { request } as Pick<BridgeClient, "request"> };
}
