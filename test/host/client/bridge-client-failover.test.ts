/** A client's requests, its moves between brokers, and what it polls, each without a connection. */
import { EventEmitter } from "node:events";
import { describe, expect, test, vi } from "vitest";
import { BridgeClient } from "../../../host/client/bridge-client.ts";
import { endpointsOf, followBrokers } from "../../../host/client/broker-failover.ts";
import { followProgress } from "../../../host/client/command-progress.ts";
import { LogTail } from "../../../host/client/log-tail.ts";
import { uploadRelease } from "../../../host/client/rollout-client.ts";
import { ManualClock } from "../../support/manual-clock.ts";

function mqttClient(options: Record<string, unknown> = {}) {
  const keepaliveManager = { setKeepalive: vi.fn(), reschedule: vi.fn() };
  return Object.assign(new EventEmitter(), {
    options,
    connected: true,
    publish: vi.fn(),
    subscribe: vi.fn(),
    endAsync: vi.fn(),
    keepaliveManager,
  });
}

describe("a request", () => {
  function ask(options: Parameters<BridgeClient["request"]>[2] = {}, login = {}) {
    const [client, clock] = [mqttClient(login), new ManualClock()];
    const bridge = new BridgeClient(
      Object(client),
      { site: "s", topicPrefix: "up/" },
      undefined,
      Object(clock),
    );
    const outcomes: unknown[] = [];
    bridge.request("health", {}, options).then(
      (data) => outcomes.push(data),
      (error) => outcomes.push(error.message),
    );
    const sent = () => client.publish.mock.calls.map(([, json]) => JSON.parse(json));
    const hear = (topic: string, text: string, retain = false) =>
      client.emit("message", topic, Buffer.from(text), { retain });
    const answer = (fields: object, length = 0, topic = "up/tardi/s/bridge/response/health") => {
      hear(
        topic,
        JSON.stringify({ transaction: sent()[0].transaction, status: "ok", ...fields }).padEnd(length),
      );
      return clock.advance(0);
    };
    return { client, clock, bridge, outcomes, sent, hear, answer };
  }

  test("takes only an answer of its own site that has at most 4 MB", async () => {
    const { client, clock, outcomes, answer } = ask();
    expect([client.publish.mock.calls[0]?.slice(0, 3), client.subscribe.mock.calls, clock.waiting]).toEqual([
      ["up/tardi/s/bridge/request/health", expect.any(String), { qos: 1 }],
      [],
      [5000],
    ]);
    await answer({ data: "foreign" }, 0, "up/tardi/t/bridge/response/health");
    await answer({ data: "long" }, 4_194_305);
    await answer({ data: "right" }, 4_194_304);
    expect([outcomes, clock.waiting]).toEqual([["right"], []]);
  });

  test("waits again after each sign of progress, and hears nothing after its time", async () => {
    const onProgress = vi.fn();
    const { clock, outcomes, answer } = ask({ timeoutMs: 2000, onProgress });
    await clock.advance(1999);
    await answer({ status: "progress", data: 1 });
    expect(clock.waiting).toEqual([2000]);
    await clock.advance(2000);
    await answer({ status: "progress", data: 2 });
    expect([outcomes, onProgress.mock.calls]).toEqual([
      [expect.stringContaining("within 2 s. Check the site name")],
      [[1]],
    ]);
  });

  test("puts the parts of a long answer in order", async () => {
    const { clock, outcomes, answer, sent } = ask();
    const whole = JSON.stringify({ transaction: sent()[0].transaction, status: "ok", data: "whole" });
    await clock.advance(100);
    await answer({ status: "part", index: 1, of: 2, text: whole.slice(9) });
    expect(clock.waiting).toEqual([5000]);
    await answer({ status: "part", index: 0, of: 2, text: whole.slice(0, 9) });
    expect(outcomes).toEqual(["whole"]);
  });

  test.each([
    [{ username: "ann", password: "x" }, "ann"],
    [{ username: "a-token" }, undefined],
  ])("is confirmed once with a ticket, and names the caller of %j", async (login, caller) => {
    const { clock, outcomes, answer, sent } = ask({}, login);
    for (const ticket of ["t1", "t2"]) await answer({ ticket });
    expect([sent().slice(1), clock.waiting]).toEqual([[{ ...sent()[0], ticket: "t1", caller }], [15_000]]);
    await clock.advance(15_000);
    expect(outcomes).toEqual([expect.stringContaining("It may have been carried out")]);
  });

  test("ends when its permit is refused, and is not confirmed after its time", async () => {
    const [refused, late] = [ask(), ask()];
    refused.bridge.permit = () => Promise.reject(new Error("No."));
    late.bridge.permit = () => late.clock.advance(5000).then(() => ({}));
    for (const one of [refused, late]) await one.answer({ ticket: "t" });
    await late.clock.advance(0);
    expect([refused.outcomes, refused.clock.waiting, refused.sent().length, late.sent().length]).toEqual([
      ["No."],
      [],
      1,
      1,
    ]);
  });

  test("that the broker refuses names the role that it needs", async () => {
    const { client, clock, outcomes } = ask();
    for (const error of [undefined, { code: 128 }, { code: 135 }]) {
      expect(outcomes).toEqual([]);
      client.publish.mock.calls[0]?.[3](error);
      await clock.advance(0);
    }
    expect([outcomes, clock.waiting]).toEqual([[expect.stringContaining("needs the role viewer")], []]);
  });

  test.each([
    [true, 3],
    [false, 1],
  ])("with isRepeatable %s is sent %i times in all after a takeover", async (isRepeatable, count) => {
    const { client, clock, bridge, hear, sent } = ask({ isRepeatable });
    hear("tardi/s/bridge/state", "online", true);
    hear("tardi/s/bridge/state", "offline");
    hear("tardi/t/bridge/state", "online");
    hear("tardi/s/bridge/state", "online");
    expect(clock.waiting).toEqual([5000, 0, 250]);
    await clock.advance(250);
    expect(sent()).toHaveLength(count);
    void bridge.request("health", {}, { isRepeatable });
    expect([client.subscribe.mock.calls.length, sent().at(-1).transaction === sent()[0].transaction]).toEqual(
      [Number(isRepeatable), false],
    );
    bridge.detach();
    await bridge.close();
    expect([clock.waiting, client.listenerCount("message"), client.endAsync.mock.calls]).toEqual([
      [],
      0,
      [[true]],
    ]);
  });
});

describe("a client whose broker is gone", () => {
  function follow(urls: readonly string[]) {
    const client = mqttClient({ protocol: "mqtt", hostname: "a", port: 1 });
    followBrokers(Object(client), "s", () => 0.5);
    client.emit("message", "other", Buffer.from('["mqtt://x:1"]'));
    client.emit("message", "tardi/s/bridge/brokers", Buffer.from(JSON.stringify(urls)));
    const lose = (): string => {
      client.emit("close");
      return ["hostname", "port", "keepalive", "connectTimeout"]
        .map((name) => client.options[name])
        .join(" ")
        .trim();
    };
    return { client, lose };
  }

  test("tries each other broker once, and then waits longer for the last one that worked", () => {
    const { client, lose } = follow(["mqtt://a:1", "mqtt://a:2", "mqtt://c:1"]);
    expect(client.options).toMatchObject({
      keepalive: 5,
      connectTimeout: 5000,
      reconnectOnConnackError: true,
    });
    expect([
      client.keepaliveManager.setKeepalive.mock.calls,
      client.keepaliveManager.reschedule.mock.calls.length,
    ]).toEqual([[[5]], 1]);
    expect([lose(), lose(), lose(), lose()]).toEqual([
      "c 1 5 5000",
      "a 2 5 5000",
      "a 1 30 15000",
      "c 1 5 5000",
    ]);
    client.emit("connect");
    expect([lose(), lose(), lose()]).toEqual(["a 2 5 5000", "a 1 5 5000", "c 1 30 15000"]);
    expect(client.subscribe.mock.calls.map(([topic, options]) => [topic, options.qos])).toEqual(
      [0, 0].map((qos) => ["tardi/s/bridge/brokers", qos]),
    );
  });

  test("stays if it knows no other, and takes at most 16 of its own scheme", () => {
    expect(follow(["mqtt://a:1", "mqtts://b:1", "mqtt://c"]).lose()).toBe("a 1");
    expect(endpointsOf(JSON.stringify(Array(17).fill("mqtt://[::1]:1")), "mqtt")).toEqual(
      Array(16).fill({ host: "::1", port: 1 }),
    );
  });
});

test("a command's progress is asked for twice a second, and each new percentage is reported", async () => {
  const clock = new ManualClock();
  const answers = [[], [{ percent: 10 }], [{ percent: 10 }], [{ percent: 20 }], [{ percent: 30 }]];
  const heard: number[] = [];
  const stop = followProgress(
    Object({ request: async () => answers.shift() }),
    { device: "a", idempotencyKey: "k" },
    (percent) => heard.push(percent),
    Object(clock),
  );
  for (let poll = 0; poll < 4; poll += 1) {
    expect(clock.waiting).toEqual([500]);
    await clock.advance(500);
  }
  const last = clock.advance(500);
  stop();
  await last;
  expect([heard, clock.waiting]).toEqual([[10, 20], []]);
});

test("a log's tail pages back only until it has enough, or meets an entry that it has seen", async () => {
  let ids = [..."edcba"];
  const request = vi.fn(async (_verb, { before = "~" }) => {
    const older = ids.filter((id) => id < before);
    return {
      entries: older.slice(0, 2).map((id) => ({ id })),
      next: older.length > 2 ? older[1] : undefined,
    };
  });
  const tail = new LogTail(Object({ request }), {});
  const unseen = async (count: number) => [
    (await tail.unseen(count)).map(({ id }) => id).join(""),
    request.mock.calls.splice(0).length,
  ];
  expect(await unseen(4)).toEqual(["bcde", 2]);
  ids = [..."hgf", ...ids];
  expect(await unseen(99)).toEqual(["fgh", 2]);
});

test("a release is uploaded in parts of 12,000 bytes", async () => {
  const request = vi.fn();
  await uploadRelease(Object({ request }), new Uint8Array(24_000));
  expect(
    request.mock.calls.map(([verb, { offset, base64 }, options]) => [
      verb,
      offset,
      base64?.length ?? options.timeoutMs,
    ]),
  ).toEqual([
    ["release/part", 0, 16_000],
    ["release/part", 12_000, 16_000],
    ["release/add", undefined, 130_000],
  ]);
});
