// @needs mosquitto openssl
/** The firmware's MQTT client on a virtual board, at real brokers and over real TLS. */
import { once } from "node:events";
import { createServer } from "node:http";
import { connectAsync } from "mqtt";
import { expect, type TestContext, test } from "vitest";
import { VirtualBoard } from "../../boards/simulators/virtual/board.ts";
import {
  type LinkedBoard,
  MqttLink,
  type MqttLinkOptions,
  type MqttLinkStatus,
} from "../../boards/simulators/virtual/mqtt-link.ts";
import { systemClock } from "../../host/io/clock.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { builtApp, systemModule } from "../support/boards/board-rig.ts";
import { certificateAuthority } from "../support/certificates.ts";
import {
  BROKER_KINDS,
  expectNoLossThroughRestarts,
  LOGIN,
  SITE,
  startTlsMosquitto,
  startTlsSite,
} from "../support/gateway/tls-site.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { openTcpProxy } from "../support/tcp-proxy.ts";
import { IS_HUNT } from "../support/tier.ts";
import { until } from "../support/until.ts";

const authority = certificateAuthority("ours");
const server = authority.issue("broker");
const NO_BOARD: LinkedBoard = { setLink: () => {}, receive: () => {} };

function linkTo(context: TestContext, url: string, options: Partial<MqttLinkOptions> = {}) {
  const statuses: MqttLinkStatus[] = [];
  const link = new MqttLink({
    ...LOGIN,
    url,
    site: SITE,
    device: "pot",
    ca: authority.cert,
    unit: () => 0,
    onStatus: (status) => statuses.push(status),
    ...options,
  });
  context.onTestFinished(() => link.close());
  return { link, statuses };
}

async function firstStatus(...given: Parameters<typeof linkTo>): Promise<MqttLinkStatus | undefined> {
  const { link, statuses } = linkTo(...given);
  link.open(NO_BOARD);
  await until("the attempt ends", () => statuses.length > 1);
  await link.close();
  return statuses[1];
}

// In `npm test`, the same client meets mosquitto's restarts in firmware/component/mqtt.test.ts.
test.concurrent.for(IS_HUNT ? BROKER_KINDS : (["embedded"] as const))(
  "the greenhouse loses no reading through ten restarts of the %s broker",
  { timeout: 180_000 },
  async (kind, context) => {
    const site = await startTlsSite(kind, server);
    context.onTestFinished(() => site.close());
    const url = `mqtts://127.0.0.1:${site.port}`;
    expect(await firstStatus(context, url, { password: "wrong" })).toBe("MQTT_LOGIN");
    const { link, statuses } = linkTo(context, url);
    const app = await builtApp("test/fixtures/apps/sdk-examples/greenhouse/app.ts");
    let reads = 0;
    const board = new VirtualBoard({
      id: "pot",
      system: await systemModule(),
      image: { ...app.manifest, capabilities: app.capabilities, app: new WebAssembly.Module(app.wasm) },
      clock: systemClock(),
      random: seededRandom(1).u32,
      link,
      analog: (channel) => (channel === 0 ? ++reads / 65_535 : 0.5),
    });
    context.onTestFinished(() => board.powerCut());
    board.powerOn();
    link.open(board);
    const count = (status: MqttLinkStatus): number => statuses.filter((one) => one === status).length;
    await expectNoLossThroughRestarts(site, "pot", () => count("connected"));
    expect(count("MQTT_CLOSED")).toBeGreaterThanOrEqual(10);
  },
);

test.concurrent("the status names what is wrong with a certificate or a port", async (context) => {
  const good = await startTlsMosquitto(server);
  const expired = await startTlsMosquitto(authority.issue("broker", { days: -1 }));
  const foreign = await startTlsMosquitto(certificateAuthority("theirs").issue("broker"));
  // An authority's own certificate lists no host.
  const nameless = await startTlsMosquitto(authority);
  const web = createServer().listen(0, "127.0.0.1");
  await once(web, "listening");
  context.onTestFinished(async () => {
    await Promise.all([good, expired, foreign, nameless].map((broker) => broker.close()));
    web.close();
  });
  const at = (scheme: string, port: number) => firstStatus(context, `${scheme}://127.0.0.1:${port}`);
  expect(await at("mqtts", good.port)).toBe("connected");
  expect(await at("mqtts", expired.port)).toBe("TLS_CERTIFICATE_EXPIRED");
  expect(await at("mqtts", foreign.port)).toBe("TLS_CERTIFICATE_UNTRUSTED");
  expect(await at("mqtts", nameless.port)).toBe("TLS_CERTIFICATE_NAME");
  expect(await at("mqtts", good.plainPort)).toBe("TLS_FAILED");
  expect(await at("mqtt", (web.address() as { port: number }).port)).toBe("MQTT_PROTOCOL");
  expect(await at("mqtt", await freePort())).toBe("MQTT_UNREACHABLE");
});

test.concurrent("both ends notice a half-open connection, and the link comes back", async (context) => {
  const broker = await startMosquitto();
  const proxy = await openTcpProxy(broker.port);
  const watcher = await connectAsync(`mqtt://127.0.0.1:${broker.port}`);
  context.onTestFinished(async () => {
    await Promise.all([watcher.endAsync(true), proxy.end()]);
    await broker.close();
  });
  const availability: string[] = [];
  watcher.on("message", (_topic, payload) => availability.push(payload.toString()));
  await watcher.subscribeAsync(`tardi/${SITE}/pot/availability`);
  const { link, statuses } = linkTo(context, `mqtt://127.0.0.1:${proxy.port}`, { keepAliveS: 2 });
  link.open(NO_BOARD);
  await until("it is online", () => availability.length > 0 && link.status === "connected");
  proxy.silence();
  await until("the broker publishes the will", () => availability.includes("offline"));
  await until("the link gives up", () => link.status !== "connected");
  proxy.release();
  await until("it is online again", () => link.status === "connected");
  expect(statuses.slice(0, 3)).toEqual(["connecting", "connected", "MQTT_SILENT"]);
});

test.concurrent("a URL may hold the login, name a WebSocket, or have a fallback", async (context) => {
  const webSocketPort = await freePort();
  const open = await startMosquitto({
    settings: { listener: `${webSocketPort} 127.0.0.1`, protocol: "websockets", socket_domain: "ipv4" },
  });
  const guarded = await startTlsMosquitto(server);
  context.onTestFinished(async () => void (await Promise.all([open.close(), guarded.close()])));
  const withLogin = `tcp://${LOGIN.username}:${LOGIN.password}@127.0.0.1:${guarded.plainPort}`;
  expect(await firstStatus(context, withLogin, { password: "wrong" })).toBe("connected");
  const fallbackUrls = [`ws://127.0.0.1:${webSocketPort}/mqtt`];
  const { link } = linkTo(context, `mqtt://127.0.0.1:${await freePort()}`, { fallbackUrls });
  link.open(NO_BOARD);
  await until("it connects by WebSocket", () => link.status === "connected");
  expect(() => linkTo(context, "http://ana:secret@host").link.open(NO_BOARD)).toThrow(/^A broker's URL must/);
});
