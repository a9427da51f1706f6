// @module-tag slow
// @needs gcc
/** `tardi wifi change` and `tardi boards check`, at a real gateway with log-ins and a board on the bench. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { connect, connectAsync } from "mqtt";
import { expect, onTestFinished, test, vi } from "vitest";
import { wifiChange } from "../../../host/cli/wifi/change-command.ts";
import { startGateway } from "../../../host/exports/gateway.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import { dialogue, outputOf, scratchFolder } from "../../support/command-line.ts";
import { benchBoard, benchProgram, SETTINGS } from "../../support/component/wifi-bench.ts";
import { until } from "../../support/until.ts";

const data = scratchFolder();
const NETWORK_PASSWORD = "thirteen long";
const LOGIN = "the password of a user";

test("mistakes are named before anything is sent", async () => {
  const { fails, prints } = dialogue(`--url mqtt://127.0.0.1:${await freePort()}`);
  await fails("wifi change pot", "Name what changes");
  await fails("wifi change pot --gateway localhost", "means the board itself");
  await fails("wifi change pot --ca package.json", "has no certificate");
  await fails(`wifi change jar --no-ca --data ${data}`, "has no log-in of the device jar");
  await fails("boards check --device pot", "give both --board and --device");
  await prints("boards check --board esp32-c3", "GPIO10 to GPIO3");
});

test("only an admin changes a board's network, and no message or audit entry has its password", async () => {
  const program = await benchProgram("esp32-c3");
  const credentials = new Credentials(data);
  const secret = await credentials.addDevice("pot", []);
  await credentials.accounts.addUser("ada", "admin", LOGIN);
  await credentials.accounts.addUser("otto", "operator", LOGIN);
  const port = await freePort();
  const url = `mqtt://127.0.0.1:${port}`;
  const running = await startGateway({
    site: "lab",
    data,
    mqtt: { port },
    http: { port: 0 },
    log: { level: "silent" },
  });
  onTestFinished(() => running.close());
  const board = benchBoard(program, { ...SETTINGS, secret }, (_host, password) => {
    const client = connect(url, { clientId: "pot", username: "pot", password, reconnectPeriod: 0 });
    return {
      publish: (topic, payload) => void client.publish(topic, Buffer.from(payload)),
      subscribe: (filter, take) =>
        client.subscribe(filter).on("message", (topic, payload) => topic === filter && take({ payload })),
      close: () => client.endAsync(true),
    };
  });
  const seen: Buffer[] = [];
  board.loses = (bytes) => {
    seen.push(Buffer.from(bytes));
    return false;
  };
  let pauseMs = 10;
  let isOver = false;
  const stepping = (async () => {
    while (!isOver) await board.step().then(() => setTimeout(pauseMs));
  })();
  onTestFinished(() => {
    isOver = true;
    vi.unstubAllEnvs();
    return stepping;
  });
  const topics = { ada: new Set<string>(), otto: new Set<string>() };
  for (const [username, heard] of Object.entries(topics)) {
    const listener = await connectAsync(url, { username, password: LOGIN });
    onTestFinished(() => listener.endAsync(true));
    await listener
      .on("message", (topic, payload) => heard.add(topic) && seen.push(payload))
      .subscribeAsync("#");
  }
  await until("the board is online", () => running.gateway.device("pot")?.state === "online");

  const options = { url, site: "lab", username: "ada", password: LOGIN, trial: 3600, wait: 60 };
  const change = (more: object, ...typed: string[]) =>
    outputOf(() => wifiChange("pot", { ...options, ...more }, async () => typed));
  await expect(change({ network: "Greenhouse", username: "otto" }, NETWORK_PASSWORD, secret)).rejects.toThrow(
    "needs the role admin",
  );
  expect(await change({ network: "Greenhouse" }, NETWORK_PASSWORD, secret)).toContain("has saved them");
  expect(await change({ gateway: "node-2", data, newUrl: url })).toContain("has saved them");
  expect(board.saved.at(-1)?.slice(0, 3)).toEqual(["Greenhouse", NETWORK_PASSWORD, "mqtts://node-2:8883"]);
  expect([...topics.ada].join()).toContain("wifi/change");
  expect([...topics.otto].join()).not.toContain("wifi");

  // A command has a deadline on the board's clock, which must therefore no longer run fast.
  pauseMs = 100;
  vi.stubEnv("TARDIGRADE_MQTT_PASSWORD", LOGIN);
  await dialogue(`--url ${url} --site lab --username otto`).fails(
    "boards check --board esp32-c3 --device pot --quick",
    /✗ pins GPIO4–GPIO5.*✓ an app that fails is restarted.*Board check of esp32-c3/s,
  );

  for (const entry of readdirSync(data, { recursive: true, withFileTypes: true }))
    if (entry.isFile() && entry.name.includes("audit"))
      seen.push(readFileSync(join(entry.parentPath, entry.name)));
  const all = Buffer.concat(seen).toString("latin1");
  expect(all).toMatch(/"who":"ada".*"action":"wifi\/change".*"keep"/);
  for (const text of [NETWORK_PASSWORD, secret]) expect(all.includes(text)).toBe(false);
}, 240_000);
