// @module-tag slow
/** tardigrade/transactions as a program uses it: real folders, HTTP and a broker. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { openPlainBroker } from "../../../host/broker/plain-broker.ts";
import * as tx from "../../../host/exports/transactions.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { ROOT, run } from "../../support/processes.ts";

async function rig() {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-transactions-"));
  const store = await tx.folderStore(folder);
  onTestFinished(() => store.close().then(() => rmSync(folder, { recursive: true })));
  const calls: string[] = [];
  const service = (name: string, more: Partial<tx.ParticipantOptions> = {}) => {
    const note = (what: string) => () => void calls.push(`${what} ${name}`);
    const prepare = ({ data }: tx.Call<unknown>) => {
      if (data === name) throw new tx.Refusal("nö");
      return name;
    };
    const one = tx.participant({
      store,
      name,
      prepare,
      commit: note("commit"),
      abort: note("abort"),
      ...more,
    });
    onTestFinished(() => one.close());
    return one;
  };
  return { folder, store, calls, service };
}

test("one transaction reaches participants in the process, over HTTP and over MQTT", async () => {
  const { store, calls, service } = await rig();
  const [httpPort, mqttPort = 0] = await freePorts(2);
  await using server = createServer(tx.httpListener(service("web"), { token: "secret" })).listen(
    httpPort,
    "127.0.0.1",
  );
  await once(server, "listening");
  const broker = await openPlainBroker(mqttPort);
  const client = await connectAsync(`mqtt://127.0.0.1:${mqttPort}`);
  onTestFinished(() => client.endAsync(true).then(() => broker.close()));
  await tx.serveMqtt(client, "far", service("far"));
  await client.publishAsync("tardigrade/transactions/to/far", "no JSON");
  const [url, http, mqtt] = [
    `http://127.0.0.1:${httpPort}`,
    tx.overHttp({ token: "secret" }),
    await tx.overMqtt(client),
  ];
  const coordinator = await tx.openCoordinator({
    store,
    send: tx.inProcess({ near: service("near") }, (to, request) => (to === url ? http : mqtt)(to, request)),
  });
  onTestFinished(() => coordinator.close());
  const branches = ["near", url, "far"].map((participant) => ({ participant }));
  for (const _again of [1, 2])
    expect(await coordinator.threePhase(branches, { id: "once" })).toMatchObject({
      state: "committed",
      isEnded: true,
    });
  expect(calls.splice(0).sort()).toEqual(["commit far", "commit near", "commit web"]);
  await expect(coordinator.saga(branches, { id: "once" })).rejects.toMatchObject({
    code: "IDEMPOTENCY_KEY_REUSED",
  });
  expect(await coordinator.saga(branches, { data: "far" })).toMatchObject({
    state: "aborted",
    reason: "far: nö",
  });
  expect(calls).toEqual(["abort far", "abort web", "abort near"]);
  expect(await coordinator.tcc(async (attempt) => expect(await attempt(url)).toBe("web"))).toMatchObject({
    state: "committed",
  });
  const together = ["web", "other", "web"].map((data) => coordinator.twoPhase([{ participant: url, data }]));
  expect((await Promise.all(together)).map(({ state }) => state)).toEqual([
    "aborted",
    "committed",
    "aborted",
  ]);
  await expect(tx.overHttp()(url, {} as never)).rejects.toThrow("same token");
  await expect(http(url, { type: "decide" } as never)).rejects.toThrow("not a valid message");
  await expect(coordinator.saga(branches, { data: "x".repeat(60_000) })).rejects.toMatchObject({
    code: "PAYLOAD_OVERSIZE",
  });
});

test("a compensation that goes on failing is parked, told again at a start, and resumed by a person", async () => {
  const { store, calls, service } = await rig();
  let isJammed = true;
  const valve = service("valve", {
    abort: () => (isJammed ? Promise.reject(new Error("jammed")) : undefined),
  });
  const parked: unknown[] = [];
  const options = {
    store,
    parkMs: 1,
    send: tx.inProcess({ main: service("main"), valve }),
    onParked: (one: tx.Transaction) => void parked.push(one.parked),
  };
  const first = await tx.openCoordinator(options);
  const { id } = await first.saga([{ participant: "main" }, { participant: "valve", data: "valve" }], {
    timeoutMs: 1500,
  });
  await first.resume(id);
  first.close();
  const second = await tx.openCoordinator(options);
  expect([parked.slice(-2), calls, (await second.unfinished()).length]).toEqual([
    ["valve: jammed", "valve: jammed"],
    [],
    1,
  ]);
  isJammed = false;
  expect([(await second.resume(id)).isEnded, calls]).toEqual([true, ["abort main"]]);
  second.close();
});

test("the example runs, twice", async () => {
  const { folder } = await rig();
  for (const days of [1, 2])
    expect(
      await run(
        process.execPath,
        ["--conditions=tardigrade-source", join(ROOT, "docs/examples/transactions/watering.ts")],
        { cwd: folder },
      ),
    ).toMatchObject({
      code: 0,
      stdout: `open bed 3\nclose bed 3\naborted pump: the tank is empty\ndry days: ${days}\n`,
    });
});
