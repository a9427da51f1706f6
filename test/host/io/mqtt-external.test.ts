/**
 * What the gateway's log says of a broker that does not let it in: whoever is called at night reads it first.
 */
import { Socket } from "node:net";
import { connectAsync } from "mqtt";
import { expect, test, vi } from "vitest";
import { ANONYMOUS } from "../../../host/access/principal.ts";
import { openEmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { openPlainBroker } from "../../../host/broker/plain-broker.ts";
import { type ExternalBrokerLink, openExternalBroker } from "../../../host/io/mqtt/external-broker.ts";
import { topicRules } from "../../../host/server/access/acl.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";
import { openTcpProxy } from "../../support/tcp-proxy.ts";
import { until } from "../../support/until.ts";

const topics = { marker: "own/marker", unstored: "own/unstored" };

test("a refused password and a broker that is away are told once each, with what to change", async () => {
  const server = await openEmbeddedBroker({
    port: 0,
    rules: topicRules("lab"),
    authenticate: () => "UNAUTHORIZED",
    meter: new RecordingMeter(),
    logger: quietLogger,
  });
  const warnings: Record<string, unknown>[] = [];
  const url = `mqtt://127.0.0.1:${server.port}`;
  const client = openExternalBroker({
    url,
    clientId: "the-gateway",
    username: "gateway",
    password: "old",
    // The broker closes between two attempts, because an attempt that is cut off has a third cause.
    backoff: (failures) => {
      if (failures === 3) void server.close();
      return failures === 3 ? 200 : 5;
    },
    topics,
    meter: new RecordingMeter(),
    logger: { ...quietLogger, warn: (_message, fields) => void warnings.push(fields ?? {}) },
  });
  try {
    await until("the refusal is told", () => warnings.length > 0);
    await until("its end is told", () => warnings.length > 1);
    await new Promise((done) => setTimeout(done, 50));
    expect(warnings).toEqual([
      {
        problem: `${url} refuses "gateway" with this password`,
        advice: "Correct the user name and password.",
      },
      { problem: `${url}: nothing listens there`, advice: "Start the broker, or correct host and port." },
    ]);
  } finally {
    await client.close();
  }
});

test("a small packet does not wait until the one before is confirmed", async () => {
  const spy = vi.spyOn(Socket.prototype, "setNoDelay");
  const server = await openEmbeddedBroker({
    port: 0,
    rules: topicRules("lab"),
    authenticate: () => ANONYMOUS,
    meter: new RecordingMeter(),
    logger: quietLogger,
  });
  const client = openExternalBroker({
    ...{ url: `mqtt://127.0.0.1:${server.port}`, clientId: "the-gateway", topics },
    ...{ meter: new RecordingMeter(), logger: quietLogger },
  });
  try {
    await new Promise<void>((resolve) => client.onState((isUp) => isUp && resolve()));
    const sockets = new Set(spy.mock.contexts.map((socket) => (socket as Socket).remotePort === server.port));
    expect(sockets).toEqual(new Set([true, false]));
  } finally {
    spy.mockRestore();
    await client.close();
    await server.close();
  }
});

test("the gateway subscribes again to a session that the broker has kept without its filters", async () => {
  const quiet = { meter: new RecordingMeter(), logger: quietLogger };
  const rules = { port: 0, rules: topicRules("lab"), authenticate: () => ANONYMOUS };
  const server = await openEmbeddedBroker({ ...rules, ...quiet });
  const link = await openTcpProxy(server.port);
  const clientId = "the-gateway";
  const client = openExternalBroker({
    url: `mqtt://127.0.0.1:${link.port}`,
    clientId,
    topics,
    backoff: () => 5,
    ...quiet,
  });
  const heard: string[] = [];
  const hears = (text: string) =>
    until(`it hears "${text}"`, () => {
      client.publish("tele/plug/STATE", text);
      return heard.includes(text);
    });
  try {
    await client.subscribe("tele/#", ({ payload }) => heard.push(new TextDecoder().decode(payload)));
    await hears("before");
    link.hold();
    link.cut();
    // The broker loses the session, and an attempt that gets no further than CONNECT makes a new one.
    for (const clean of [true, false])
      await (await connectAsync(`mqtt://127.0.0.1:${server.port}`, { clientId, clean })).endAsync();
    link.release();
    await hears("after");
    expect(heard.at(-1)).toBe("after");
  } finally {
    await client.close();
    await link.end();
    await server.close();
  }
});

test("a message that is not stored comes again to the next process, and a stored one does not", async () => {
  const server = await openPlainBroker(0);
  const url = `mqtt://127.0.0.1:${server.port}`;
  const heard: string[] = [];
  const run = async (): Promise<ExternalBrokerLink> => {
    const quiet = { meter: new RecordingMeter(), logger: quietLogger };
    const link = openExternalBroker({ url, clientId: "the-gateway", topics, isHeld: true, ...quiet });
    await link.subscribe("meter", ({ payload, hold, packet }) => {
      heard.push(`${payload}${packet?.isDuplicate ? " again" : ""}`);
      hold?.(`${payload}` === "stored" ? Promise.resolve() : new Promise(() => undefined));
    });
    link.begin();
    await new Promise<void>((resolve) => link.onState((isUp) => isUp && resolve()));
    return link;
  };
  let link = await run();
  try {
    for (const text of ["stored", "waiting", "behind"]) link.publish("meter", text, { qos: 1 });
    await until("a message passes one that waits", () => heard.length === 3);
    await link.close();
    link = await run();
    await until("the broker repeats them", () => heard.length === 5);
    expect(heard).toEqual(["stored", "waiting", "behind", "waiting again", "behind again"]);
  } finally {
    await link.close();
    await server.close();
  }
});
