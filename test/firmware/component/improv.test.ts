// @module-tag slow
// @needs gcc
/** Improv's own client, which browsers run, talks to the console of each Wi-Fi board's port. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { Readable, Writable } from "node:stream";
import { buildSync } from "esbuild";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { unpacked } from "../../support/component/npm-packages.ts";
import { type Fault, PORTS, portProgram } from "../../support/component/wifi-ports.ts";
import { until } from "../../support/until.ts";

const STATE = { stopped: 0, ready: 2, provisioned: 4 };
const CALL = 3;
const REST = "mqtts://node-1,mqtts://node-2,mqtts://node-3|home|pot-1|secret|authority|";

/** One of the package's imports lacks its extension, so Node cannot load it as it is. */
async function loadClient() {
  const entryPoints = [join(await unpacked("improv"), "dist/serial.js")];
  const { outputFiles } = buildSync({ entryPoints, bundle: true, write: false, globalName: "improv" });
  return new Function(`${outputFiles[0]?.text}; return improv.ImprovSerial;`)();
}

describe.each(PORTS)("the board %s", (port) => {
  let program: string;
  beforeAll(async () => {
    program = await portProgram(port);
  }, 240_000);

  async function plugIn(...faults: Fault[]) {
    const child = spawn(program, [1, 20, ...faults.flat()].map(String));
    onTestFinished(() => void child.kill());
    let events = "";
    child.stderr.on("data", (text) => (events += text));
    const serial = { readable: Readable.toWeb(child.stdout), writable: Writable.toWeb(child.stdin) };
    const client = new (await loadClient())(serial, { log() {}, debug() {}, error() {} });
    await client.initialize(60_000);
    return { client, events: () => events };
  }

  // The lengths of these texts are the bytes LF and CR, which a console may translate.
  test("moves to another network, and keeps its gateway", async () => {
    const { client, events } = await plugIn();
    expect([client.info.firmware.trim(), client.info.name.trim()]).toEqual(["wifi-valve", "pot-1"]);
    await client.provision("Greenhouse", "thirteen long");
    expect(client.state).toBe(STATE.provisioned);
    await until("a broker hears the board again", () => /stored.*broker hears,8/s.test(events()));
    expect(events()).toContain(`stored Greenhouse|thirteen long|${REST},`);
  });

  test.each([
    ["Greenhouse", "a wrong one", "nothing", "UNABLE_TO_CONNECT"],
    ["Nowhere", "", "nothing", "UNABLE_TO_CONNECT"],
    ["Greenhouse", "thirteen long", "worn flash", "UNKNOWN_ERROR"],
    ["n".repeat(33), "", "nothing", "INVALID_RPC_PACKET"],
    ["Barn", "p".repeat(65), "nothing", "INVALID_RPC_PACKET"],
  ])("stays with its network after %s, %s and %s", async (network, password, fault, error) => {
    const { client, events } = await plugIn([fault, 0, 9999]);
    await expect(client.provision(network, password)).rejects.toBe(error);
    await client.requestInfo();
    await client.requestCurrentState();
    expect(client.state).toBe(STATE.provisioned);
    expect(events()).not.toContain("stored");
  });

  test("is ready while its network is gone, and refuses calls that are unknown or damaged", async () => {
    const { client } = await plugIn(["no access point", 0, 9999]);
    expect(client.state).toBe(STATE.ready);
    await expect(client.scan()).rejects.toBe("UNKNOWN_RPC_COMMAND");
    await client.writePacketToStream(CALL, [1, 3, 200, 65, 65]);
    await until("the board has called the packet invalid", () => client.error === 1);
  });

  if (port === "pico-w")
    test("offers nothing until it has the settings of a gateway", async () => {
      expect((await plugIn(["no settings", 0, 1])).client.state).toBe(STATE.stopped);
    });
  else
    test("takes its first network when it is new, also after a wrong password, and looks for no broker", async () => {
      const { client, events } = await plugIn(["no settings", 0, 1]);
      expect([client.state, client.info.name.trim()]).toEqual([STATE.ready, "wifi-valve"]);
      await expect(client.provision("Greenhouse", "a wrong one")).rejects.toBe("UNABLE_TO_CONNECT");
      await client.provision("Greenhouse", "thirteen long");
      await until("the board has stored the network", () =>
        events().includes("stored Greenhouse|thirteen long|"),
      );
      expect([client.state, events().includes("broker hears")]).toEqual([STATE.provisioned, false]);
    });
});
