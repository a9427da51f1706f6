// @module-tag slow
// @needs mosquitto postgresql
/**
 * Wrong messages at every entrance of a real fleet server. It stays up, and a well-behaved site loses
 * nothing.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { openPostgres } from "../../host/fleet/storage/database.ts";
import { QUESTIONS } from "../../host/gateway/services/forwarding/comparison/questions.ts";
import { freePort } from "../../host/io/free-ports.ts";
import { payloadDigest } from "../../host/io/mqtt/payload-digest.ts";
import { health, status, telemetry } from "../support/fleet/fleet.ts";
import { startPostgres } from "../support/fleet/postgres.ts";
import { httpEntrance, routesOf } from "../support/fuzz/http.ts";
import type { Mutator, Schema } from "../support/fuzz/mutator.ts";
import {
  mutatorFor,
  ROUNDS,
  scratchFolder,
  sendRounds,
  startCapped,
  times,
} from "../support/fuzz/servers.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { until } from "../support/until.ts";

const TOKEN = "a-token-that-only-this-test-uses-0123456789";

function uplinkMessage(mutator: Mutator): object {
  const [step, question] = mutator.pick(Object.entries(QUESTIONS));
  const [id, timeMs, clock] = [
    `fuzz/1/${mutator.random.below(1e6)}`,
    Date.now(),
    { id: 1, revision: 1, correctionMs: 5 },
  ];
  return mutator.pick([
    { ...telemetry(id, 1), device: "fuzz", clock, otherId: "x" },
    status("fuzz", {
      label: "a",
      tags: ["fuzz"],
      values: { fuzz: { unit: "1", timeMs, value: 1 } },
      reported: { a: 1 },
    }),
    health({ requests: "operator", version: "1", problems: ["a"], timeZone: "UTC" }),
    {
      type: "alert",
      alert: { id: "fuzz", severity: "error", message: "a", devices: ["fuzz"], raisedMs: timeMs },
    },
    { type: "event", id, device: "fuzz", timeMs, name: "a", value: 1 },
    { type: "clock", clocks: [clock] },
    { type: "compare", number: 1, step, ...(mutator.generated(question as Schema) as object) },
  ]);
}

test("a fleet server survives its sites and its users", { timeout: 3_600_000 }, async () => {
  await using postgres = await startPostgres(["fsync=off"]);
  const [broker, cwd, port, url] = [
    await startMosquitto(),
    scratchFolder(),
    await freePort(),
    await postgres.create(),
  ];
  onTestFinished(() => broker.close());
  const mqtt = { url: `mqtt://127.0.0.1:${broker.port}` };
  const users = [{ name: "fuzzer", role: "operator", token: TOKEN }];
  writeFileSync(
    join(cwd, "fleet.yaml"),
    JSON.stringify({ database: url, mqtt, users, http: { port, requestsPerSecond: 100_000 } }),
  );
  const running = await startCapped(["fleet", "run"], cwd, port);
  const get = (path: string) =>
    fetch(`http://127.0.0.1:${port}${path}`, { headers: { authorization: `Bearer ${TOKEN}` } });
  await until("it is ready", async () => (await get("/readyz")).ok);

  const [sites, ofResponses] = [await connectAsync(mqtt.url), mutatorFor("responses")];
  onTestFinished(() => sites.endAsync(true));
  const confirmed = new Set<string>();
  let [readings, responses] = [0, 0];
  await sites.subscribeAsync(["tardi/good/bridge/confirm", "tardi/fuzz/bridge/request/#"]);
  sites.on("message", (topic, payload) => {
    const { digests = [], transaction } = JSON.parse(String(payload));
    for (const digest of digests) confirmed.add(digest);
    const error = { code: "NOT_FOUND", message: "a", context: {} };
    for (const state of topic.includes("/request/")
      ? ["progress", "part", ofResponses.pick(["ok", "error"]), "error"]
      : []) {
      sites.publish(
        topic.replace("/request/", "/response/"),
        ofResponses.json({ status: state, transaction, data: [{ id: "a" }], error }),
      );
      responses += 1;
    }
  });
  const behave = async (): Promise<void> => {
    const payload = Buffer.from(JSON.stringify({ messages: [telemetry(`pump/1/${readings}`, readings++)] }));
    sites.publish("tardi/good/bridge/batch", payload, { qos: 1 });
    await until("the good site's batch is confirmed", () => confirmed.delete(payloadDigest(payload)));
  };
  const batches = async (mutator: Mutator): Promise<number> => {
    const all = times(100, () => mutator.json({ messages: times(2, () => uplinkMessage(mutator)) }));
    // The server asks only a site that takes requests.
    all[99] = Buffer.from(JSON.stringify({ messages: [health({ requests: "operator" })] }));
    return (
      await Promise.all(
        all.map((payload) => sites.publishAsync("tardi/fuzz/bridge/batch", payload, { qos: 1 })),
      )
    ).length;
  };
  const routes = routesOf(JSON.parse(await (await get("/openapi.json")).text()));
  const own = routes.filter(({ path }) => path.startsWith("/api/fleet"));
  const HTTP = httpEntrance(port, TOKEN, [
    ...own,
    ...own,
    ...routes.map((one) => ({
      ...one,
      path: `/sites/fuzz${one.path}`,
      isPassedOn: !/fleet|telemetry|audit/.test(one.path),
    })),
  ]);
  expect(await sendRounds(running, { batches, HTTP }, behave)).toBe(ROUNDS * 200);
  expect(responses).toBeGreaterThan(0);

  await running.kill();
  const database = await openPostgres(url);
  const stored = await database.query(
    "select readings.value from fleet.readings join fleet.latest using (series) where site = 'good' order by 1",
  );
  await database.close();
  expect(stored).toEqual(times(readings, (value) => ({ value })));
});
