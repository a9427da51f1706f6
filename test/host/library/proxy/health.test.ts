// @module-tag slow
/** Which instance gets a request while others restart, drain, fail or hang. The test plays the instances. */
import { expect, test } from "vitest";
import { forward } from "../../../../host/library/proxy/forward.ts";
import type { ServiceSettings } from "../../../../host/library/proxy/settings.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { track } from "../../../support/outcome.ts";
import { type PlayedCall, playedExchange, playedProxy } from "../../../support/played-proxy.ts";
import { range } from "../../../support/small-fakes.ts";

type Reply = number | "refused" | "hangs";

/** Each instance answers requests with 200 and probes with 404, until the test sets something else. */
function open(hosts: string, settings: Partial<ServiceSettings> = {}) {
  const { clock, parts, calls, probes, serviceAt } = playedProxy();
  const service = serviceAt(hosts, { failures: 5, openMs: 5000, timeoutMs: 10_000, ...settings });
  const replies: Record<string, Reply | (() => Reply)> = {};
  const probeReplies: Record<string, Reply> = {};
  const played = new Set<PlayedCall>();
  const reply = async (call: PlayedCall, how: Reply): Promise<void> => {
    played.add(call);
    if (how === "hangs") call.listener.onSent();
    else await (how === "refused" ? call.fail(how) : call.answer(how));
  };
  const play = async (): Promise<void> => {
    for (const call of calls) {
      const how = replies[call.host] ?? 200;
      if (!played.has(call)) await reply(call, typeof how === "function" ? how() : how);
    }
    for (const probe of probes) if (!played.has(probe)) await reply(probe, probeReplies[probe.host] ?? 404);
  };
  const wait = async (seconds: number): Promise<void> => {
    await clock.pass(0);
    await play();
    for (const _ of range(seconds)) await clock.pass(1000).then(play);
  };
  let id = 0;
  /** Sends requests one after the other. Returns their statuses or refusals, and the instances asked. */
  const send = async (count: number, method = "POST") => {
    const before = calls.length;
    const outcomes: (number | string | undefined)[] = [];
    for (const _ of range(count)) {
      const { caller, exchange } = playedExchange({ method, path: `/items/${++id}` });
      const code = track(forward(parts, service, exchange).then((refusal) => refusal?.code));
      await wait(0);
      while (code() === "pending") await wait(1);
      outcomes.push(caller.head?.[0] ?? String(code()));
    }
    const asked = calls.slice(before).map(({ host }) => host);
    return { failed: outcomes.filter((one) => one !== 200), asked: asked.sort().join("") };
  };
  const pauses = () => service.instances.map(({ health }) => health.pause ?? "none").join();
  return { parts, service, probes, replies, probeReplies, wait, send, pauses };
}

test("a POST finds the one instance that is back, although all are paused and it has one attempt", async () => {
  const { replies, probeReplies, wait, send, pauses } = open("abcde", { attempts: 1 });
  for (const host of "abcde") replies[host] = probeReplies[host] = "refused";
  await wait(0);
  expect(await send(1)).toEqual({ failed: ["CONNECTION_FAILED"], asked: "abcde" });
  replies.a = 200;
  expect((await send(1)).failed).toEqual([]);
  expect([pauses(), (await send(2)).asked]).toEqual(["none,refused,refused,refused,refused", "aa"]);
  probeReplies.b = 404;
  await wait(1);
  expect(pauses()).toBe("none,none,refused,refused,refused");
});

test("an instance whose health route fails is drained, unless no other is left", async () => {
  const { probes, probeReplies, wait, send, pauses } = open("ab", { healthPath: "/ready" });
  Object.assign(probeReplies, { a: 200, b: 200 });
  await wait(0);
  probeReplies.a = 503;
  await wait(1);
  expect([pauses(), (await send(4, "GET")).asked]).toEqual(["draining,none", "bbbb"]);
  probeReplies.b = 503;
  await wait(1);
  expect(await send(2)).toEqual({ failed: [], asked: "ab" });
  probeReplies.a = 200;
  await wait(1);
  expect([pauses(), probes[0]?.outgoing.head.split("\r\n")[0]]).toEqual([
    "none,draining",
    "GET /ready HTTP/1.1",
  ]);
});

test("while an instance answers everything with 503, only probes ask it again", async () => {
  const { replies, probeReplies, wait, send } = open("ab");
  await wait(0);
  replies.a = probeReplies.a = 503;
  expect((await send(4)).failed).toEqual([503]);
  for (const _ of range(6)) {
    await wait(10);
    expect((await send(2)).asked).toBe("bb");
  }
});

test.each([404, 500, 503, "hangs"] as const)("instances whose probes all get %s stay in use", async (how) => {
  const { parts, probes, probeReplies, wait, send } = open("ab");
  Object.assign(probeReplies, { a: how, b: how });
  await wait(35);
  expect([(await send(4)).asked, parts.logger.warn.mock.calls]).toEqual(["aabb", []]);
  expect(probes.length).toBeLessThanOrEqual(8);
});

test.each([
  [404, 5],
  [503, 20],
  ["hangs", 21],
] as const)("an only instance whose probes get %s is back %i s after it failed", async (how, seconds) => {
  const { probes, replies, probeReplies, wait, send } = open("a");
  probeReplies.a = how;
  await wait(20);
  expect(probes).toEqual([]);
  replies.a = 503;
  await send(5);
  replies.a = 200;
  await wait(seconds - 1);
  expect((await send(1)).failed).toEqual(["BREAKER_OPEN"]);
  await wait(1);
  expect((await send(1)).failed).toEqual([]);
});

test("a hung instance is recognised although no two requests have the same path", async () => {
  const { replies, probeReplies, send } = open("a", { timeoutMs: 1000 });
  replies.a = probeReplies.a = "hangs";
  const { failed, asked } = await send(8);
  expect([asked, failed.slice(4, 6)]).toEqual(["aaaaa", ["TIMED_OUT", "BREAKER_OPEN"]]);
});

test("an instance that stops answering its probes is avoided before any request waits for it", async () => {
  const { probeReplies, wait, send, pauses } = open("ab");
  Object.assign(probeReplies, { a: 200, b: 200 });
  await wait(0);
  probeReplies.a = "hangs";
  await wait(2);
  expect((await send(4, "GET")).asked).toBe("bbbb");
  await wait(9);
  expect(pauses()).toBe("silent,none");
});

test("an instance that answers 500 fails one POST, and is then tested only by what can be repeated", async () => {
  const { replies, wait, send, pauses } = open("abc");
  replies.a = 500;
  expect((await send(12)).failed).toEqual([500]);
  expect([(await send(30, "GET")).failed, pauses()]).toEqual([[], "outlier,none,none"]);
  await wait(6);
  expect([pauses(), (await send(6)).asked.includes("a")]).toEqual(["none,none,none", false]);
  expect([(await send(3, "GET")).failed, pauses()]).toEqual([[], "outlier,none,none"]);
});

test.each([
  ["one fails a third of its requests", { a: 0.33, b: 0.02, c: 0.02 }, 1],
  ["two fail all", { a: 1, b: 1, c: 0 }, 2],
  ["three of four fail all", { a: 1, b: 1, c: 1, d: 0 }, 2],
  ["each fails a tenth", { a: 0.1, b: 0.1, c: 0.1 }, 0],
  ["each fails all", { a: 1, b: 1, c: 1 }, 0],
])("if %s (%j), %i are ejected", async (_, rates, count) => {
  const { replies, send, pauses } = open(Object.keys(rates).join(""));
  const random = seededRandom(1);
  for (const [host, rate] of Object.entries(rates))
    replies[host] = () => (random.u32() / 2 ** 32 < rate ? 500 : 200);
  await send(200, "GET");
  expect(pauses().split("outlier").length - 1).toBe(count);
});

test("an instance that fails at once gets only its even share, although it is the least busy", async () => {
  const { service, replies, send } = open("abc", { failures: 1000 });
  replies.a = 500;
  await send(3);
  for (const instance of service.instances.slice(1)) instance.enter();
  expect((await send(30, "GET")).asked.lastIndexOf("a") + 1).toBe(10);
});

test("a probe gives way to a request that needs the last place, and ends with its service", async () => {
  const { service, probes, probeReplies, wait, send } = open("ab", { concurrency: 1 });
  Object.assign(probeReplies, { a: "hangs", b: "hangs" });
  await wait(0);
  const { asked } = await send(1);
  expect(probes.filter(({ abort }) => abort.mock.calls.length > 0).map(({ host }) => host)).toEqual([asked]);
  service.release();
  await wait(30);
  expect(probes.map(({ abort }) => abort.mock.calls.length)).toEqual([1, 1]);
});
