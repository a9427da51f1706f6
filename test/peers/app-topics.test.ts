// @needs mosquitto
/** An app's own topics at real brokers: directly without a gateway, and relayed for a board on a cable. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { describe, expect, type TestContext, test } from "vitest";
import { type BoardLink, VirtualBoard } from "../../boards/simulators/virtual/board.ts";
import { MqttLink } from "../../boards/simulators/virtual/mqtt-link.ts";
import { startGateway } from "../../host/exports/gateway.ts";
import { systemClock } from "../../host/io/clock.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { builtApp, systemModule } from "../support/boards/board-rig.ts";
import { linuxBoard } from "../support/component/networked.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { IS_HUNT } from "../support/tier.ts";
import { until } from "../support/until.ts";

const TYPESCRIPT = "test/fixtures/apps/topics/app.ts";
const ASSEMBLYSCRIPT = "test/fixtures/apps/topics-assemblyscript/app.ts";

async function boardOf(context: TestContext, path: string, link: BoardLink): Promise<VirtualBoard> {
  const app = await builtApp(path);
  const board = new VirtualBoard({
    id: "pot",
    system: await systemModule(),
    image: { ...app.manifest, capabilities: app.capabilities, app: new WebAssembly.Module(app.wasm) },
    clock: systemClock(),
    random: seededRandom(1).u32,
    link,
  });
  context.onTestFinished(() => board.powerCut());
  board.powerOn();
  return board;
}

/** Another client of the broker, which sees every topic. It leaves a retained message for the board. */
async function watch(context: TestContext, port: number) {
  const client = await connectAsync(`mqtt://127.0.0.1:${port}`, { reconnectPeriod: 50 });
  context.onTestFinished(() => client.endAsync(true));
  const seen: string[] = [];
  client.on("error", () => {});
  client.on("message", (topic, payload) => seen.push(`${topic} ${payload}`));
  await client.subscribeAsync("#");
  await client.publishAsync("apps/pot/in/kept", "old", { qos: 1, retain: true });
  const count = (line: string): number => seen.filter((one) => one === line).length;
  const expectLine = (line: string, times = 1) =>
    until(line.slice(0, 80), () => count(line) >= times, { limitMs: 120_000 });
  return { client, seen, count, expectLine };
}

async function converse({ client, expectLine, count }: Awaited<ReturnType<typeof watch>>): Promise<void> {
  await expectLine("apps/pot/state bereit ✓");
  await expectLine("apps/pot/echo apps/pot/in/kept=old");
  // The last subscription has arrived before the state, which was published behind it.
  await client.publishAsync("house/hall/door", "open");
  await client.publishAsync("house/hall/light", "on");
  await expectLine("apps/pot/echo house/hall/light=on");
  await client.publishAsync("apps/pot/in", "x".repeat(1025));
  await client.publishAsync("apps/pot/in", "y".repeat(1024));
  await expectLine(`apps/pot/echo apps/pot/in=${"y".repeat(1012)}`);
  await client.publishAsync("apps/pot/order", "misbehave");
  await expectLine("apps/pot/statuses -203 -203 -203 -203 -203 -203 -203 0");
  await client.publishAsync("apps/pot/order", "talk");
  await expectLine("apps/pot/echo apps/pot/in/self=hello");
  expect(count(`apps/pot/echo apps/pot/in=${"x".repeat(1012)}`)).toBe(0);
  // An app that is restarted subscribes again.
  await client.publishAsync("apps/pot/order", "fail");
  await expectLine("apps/pot/echo apps/pot/in/kept=old", 2);
}

describe.concurrent("with mosquitto and no gateway", { timeout: 300_000 }, () => {
  test.for([TYPESCRIPT, ASSEMBLYSCRIPT])("%s works, also after the broker restarts", async (app, context) => {
    const broker = await startMosquitto();
    context.onTestFinished(() => broker.close());
    const watcher = await watch(context, broker.port);
    const warnings: string[] = [];
    const url = `mqtt://127.0.0.1:${broker.port}`;
    const link = new MqttLink({
      url,
      site: "",
      device: "pot",
      unit: () => 0,
      onWarning: (code) => warnings.push(code),
    });
    context.onTestFinished(() => link.close());
    link.open(await boardOf(context, app, link));
    await converse(watcher);
    expect(warnings).toEqual(["PAYLOAD_OVERSIZE"]);
    const states = watcher.count("apps/pot/state bereit ✓");
    await broker.restart();
    await watcher.expectLine("apps/pot/state bereit ✓", states + 1);
    await watcher.client.publishAsync("apps/pot/in/again", "1");
    await watcher.expectLine("apps/pot/echo apps/pot/in/again=1");
    expect(watcher.seen.filter((line) => line.startsWith("tardi/"))).toEqual([]);
  });

  // It compiles another component, which takes ten seconds.
  if (IS_HUNT)
    test("a C component works", async (context) => {
      const broker = await startMosquitto();
      context.onTestFinished(() => broker.close());
      const watcher = await watch(context, broker.port);
      const board = await linuxBoard(
        { brokers: `mqtt://127.0.0.1:${broker.port}`, psk: "unused" },
        TYPESCRIPT,
      );
      context.onTestFinished(() => board.close());
      await converse(watcher);
    });
});

test.concurrent.for(["embedded", "mosquitto"])(
  "the gateway relays for a board on a cable with the %s broker, also after it restarts",
  { timeout: 300_000 },
  async (kind, context) => {
    const mosquitto = kind === "mosquitto" ? await startMosquitto() : undefined;
    context.onTestFinished(() => mosquitto?.close());
    const port = mosquitto?.port ?? (await freePort());
    let board: VirtualBoard | undefined;
    let cable: Socket | undefined;
    const server = createServer((socket) => {
      cable = socket;
      socket.on("error", () => {}).on("data", (bytes: Buffer) => board?.receive(bytes));
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const data = mkdtempSync(join(tmpdir(), "tardigrade-topics-"));
    const config = {
      site: "lab",
      data,
      mqtt: mosquitto ? { mode: "external", url: `mqtt://127.0.0.1:${port}` } : { port },
      http: { port: 0 },
      log: { level: "silent" },
      serial: [{ port: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`, device: "pot" }],
      appTopics: { grants: [{ subscribe: ["house/#"] }] },
    };
    let running = await startGateway(config);
    context.onTestFinished(async () => {
      await running.close();
      server.close();
      rmSync(data, { recursive: true, force: true });
    });
    const watcher = await watch(context, port);
    const send = (bytes: Uint8Array): boolean => {
      cable?.write(bytes);
      return true;
    };
    board = await boardOf(context, TYPESCRIPT, { kind: "stream", send });
    board.setLink(true);
    await converse(watcher);
    expect(watcher.count("tardis/pot x")).toBe(0);
    const codes = running.gateway.errors().map(({ code }) => code);
    expect(codes).toEqual(expect.arrayContaining(["MQTT_TOPIC_REFUSED", "PAYLOAD_OVERSIZE"]));

    await running.close();
    running = await startGateway(config);
    await until("the watcher is back", () => watcher.client.connected);
    await watcher.client.publishAsync("apps/pot/in/again", "1", { qos: 1, retain: true });
    await watcher.expectLine("apps/pot/echo apps/pot/in/again=1");
  },
);
