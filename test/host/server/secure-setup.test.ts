// @module-tag release
// @needs gcc mbedtls openssl
/**
 * A gateway from `tardi gateway init`. Its certificates are judged by Mbed TLS on a board, and by OpenSSL.
 */

import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { authorityOf } from "../../../boards/flashers/wifi-console.ts";
import { configOf } from "../../../host/config/config-file.ts";
import { loadConfig } from "../../../host/config/load.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import { prepareAuthority, renewIfDue } from "../../../host/server/authority/authority.ts";
import { authorityPath, serverKeyPath } from "../../../host/server/authority/files.ts";
import { findWeaknesses } from "../../../host/server/doctor/weaknesses.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { dialogue, scratchFolder } from "../../support/command-line.ts";
import { linuxBoard } from "../../support/component/networked.ts";
import { run } from "../../support/processes.ts";
import { QuickSiteNode } from "../../support/site/quick-site-node.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

vi.setConfig({ testTimeout: 600_000 });
afterEach(() => void vi.useRealTimers());
const root = scratchFolder();
const MONTH_MS = 30.5 * 86_400_000;
const PATIENCE = { limitMs: 120_000 };

/** Only the addresses are changed, so that the test stays on loopback. */
async function initialized(name: string) {
  const node = new QuickSiteNode(root, name, await freePorts(3));
  const { password } = JSON.parse((await node.tardi("gateway", "init", "--site", "farm", "--json")).stdout);
  expect(findWeaknesses(configOf(node.file, node.data).config)).toEqual([]);
  const text = readFileSync(node.file, "utf8").replaceAll("0.0.0.0", "127.0.0.1");
  writeFileSync(
    node.file,
    `${text.replace(/port: (8883|8443)/g, (_, port) => `port: ${node.ports[port === "8883" ? 0 : 1]}`)}log: { level: silent }\n`,
  );
  return {
    node,
    password,
    config: configOf(node.file, node.data).config,
    ca: readFileSync(authorityPath(node.data), "utf8"),
  };
}

const certificateOf = (data: string): X509Certificate =>
  new X509Certificate(readFileSync(serverKeyPath(data)));

test.runIf(IS_HUNT)(
  "boards stay connected, and can connect again, through three years of renewals",
  async () => {
    const { node, config, ca } = await initialized("years");
    const credentials = new Credentials(node.data);
    const passwords = {
      steady: await credentials.addDevice("steady", []),
      waking: await credentials.addDevice("waking", []),
    };
    const boardOf = async (id: keyof typeof passwords) => {
      const login = { username: id, password: passwords[id], device: id, site: "farm" };
      const board = await linuxBoard({
        ...login,
        ca,
        brokers: `mqtts://127.0.0.1:${node.ports[0]}`,
        unixSeconds: Math.floor(Date.now() / 1000),
      });
      onTestFinished(() => board.close());
      await until("the board has tried", () => board.statuses().length > 0, PATIENCE);
      return board;
    };
    const startMs = Date.now();
    vi.useFakeTimers({ toFake: ["Date"], now: startMs, shouldAdvanceTime: true });
    const running = await runGateway(config);
    onTestFinished(() => running.close());
    const steady = await boardOf("steady");
    const serials = new Set<string>();
    for (let month = 0; month <= 36; month += 2) {
      vi.setSystemTime(startMs + month * MONTH_MS);
      // The first renewal comes by the gateway's own timer. For the others, SIGHUP saves the wait.
      if (month === 6)
        await until("it has renewed", () => !serials.has(certificateOf(node.data).serialNumber), PATIENCE);
      else running.reload();
      serials.add(certificateOf(node.data).serialNumber);
      const waking = await boardOf("waking");
      expect(waking.statuses(), `month ${month}`).toEqual(["connected"]);
      await waking.close();
      const check = `-x509_strict -verify_return_error -verify_ip 127.0.0.1 -attime ${Math.floor(Date.now() / 1000)}`;
      const line = `openssl s_client ${check} -CAfile authority.pem -connect 127.0.0.1:${node.ports[1]} </dev/null`;
      expect(await run("sh", ["-c", line], { cwd: node.data })).toMatchObject({ code: 0 });
    }
    expect(serials.size).toBeGreaterThanOrEqual(6);
    expect(steady.statuses()).toEqual(["connected"]);
    expect(
      running.gateway.errorMonitor.alerts().filter(({ code }) => code.startsWith("CERTIFICATE")),
    ).toEqual([]);
  },
);

test("a wrong clock, a new name and a lost file each end in a certificate that fits", async () => {
  const data = join(root, "clocks");
  mkdirSync(data);
  const config = { ...loadConfig("authority: {}", "test"), data };
  const nowMs = Date.UTC(2031, 0);
  const isValid = (): boolean =>
    +certificateOf(data).validFromDate < nowMs && nowMs < +certificateOf(data).validToDate;
  await prepareAuthority(config, Date.UTC(2083, 0));
  renewIfDue(config, nowMs);
  expect(isValid()).toBe(true);
  // The machine starts in 1970, with another address.
  renewIfDue({ ...config, authority: { names: ["192.0.2.7"] } }, 60_000);
  expect([isValid(), certificateOf(data).checkIP("192.0.2.7")]).toEqual([true, "192.0.2.7"]);
  writeFileSync(serverKeyPath(data), "");
  await prepareAuthority(config, nowMs);
  expect(isValid()).toBe(true);
  // A new authority would lock all boards out.
  rmSync(join(data, "authority.key"));
  await prepareAuthority(config, nowMs);
  expect(() => renewIfDue(config, nowMs)).toThrow("Copy it from a backup");
});

test.runIf(IS_HUNT)(
  "a node that joins has TLS under the same authority, and a board follows its rotation",
  async () => {
    const { node, password, ca } = await initialized("first");
    const pot = { site: "farm", password: await new Credentials(node.data).addDevice("pot", []) };
    const second = new QuickSiteNode(root, "second", await freePorts(3));
    onTestFinished(async () => void (await Promise.all([node.stop(), second.stop()])));
    await node.start();
    const { invitation } = JSON.parse((await node.cluster("invite", "--json")).stdout);
    expect(await second.cluster("join", invitation, "--no-run")).toMatchObject({ code: 0 });
    const text = readFileSync(second.file, "utf8").replace(
      /port: (\d+)/g,
      (_, port) => `port: ${second.ports[node.ports.indexOf(Number(port))]}`,
    );
    // It gets its users only when it runs, and must be allowed to listen on the network before that.
    writeFileSync(second.file, text.replaceAll("127.0.0.1", "0.0.0.0"));
    expect(configOf(second.file, second.data).config.http.tls).toMatchObject({ cert: "auto" });
    writeFileSync(second.file, text);
    await second.start();
    const login = { ca, username: "admin", password, reconnectPeriod: 0 };
    await vi.waitFor(
      async () => (await connectAsync(`mqtts://127.0.0.1:${second.ports[0]}`, login)).endAsync(),
      { timeout: 120_000, interval: 2000 },
    );
    const connects = async (trusted: string): Promise<boolean> => {
      const board = await linuxBoard({
        ...pot,
        ca: trusted,
        brokers: `mqtts://127.0.0.1:${second.ports[0]}`,
      });
      await until("the board has tried", () => board.statuses().length > 0, PATIENCE).finally(board.close);
      return board.statuses()[0] === "connected";
    };
    const next = await dialogue(`--data ${node.data}`).prints("authority rotate", /`tardi (.*)`/);
    const both = authorityOf(readFileSync(authorityPath(node.data), "utf8"), "authority.pem");
    await expect.poll(() => connects(ca), { timeout: 120_000, interval: 2000 }).toBe(true);
    expect(await connects(both)).toBe(true);
    const { issuer } = certificateOf(second.data);
    const last = await dialogue().prints(next, /`tardi (.*)`/);
    await until("the other node has switched", () => certificateOf(second.data).issuer !== issuer, PATIENCE);
    await dialogue().prints(last, "in use");
    const onlyNew = readFileSync(authorityPath(node.data), "utf8");
    expect([await connects(both), await connects(onlyNew), await connects(ca)]).toEqual([true, true, false]);
  },
);

test("a node joins with a copy of the file that the command wrote", async () => {
  const { node } = await initialized("original");
  const second = new QuickSiteNode(root, "copy", await freePorts(3));
  onTestFinished(() => node.stop());
  await node.start();
  const { invitation } = JSON.parse((await node.cluster("invite", "--json")).stdout);
  // It does not run, so it opens no port.
  writeFileSync(second.file, readFileSync(node.file, "utf8").replaceAll("127.0.0.1", "0.0.0.0"));
  expect(await second.cluster("join", invitation, "--no-run")).toMatchObject({ code: 0 });
});

test("the command overwrites nothing, and leaves no configuration when it is refused", async () => {
  const node = new QuickSiteNode(root, "refused", []);
  expect((await node.tardi("gateway", "init", "--admin", "Not a name!")).code).toBe(1);
  expect(existsSync(node.file)).toBe(false);
  writeFileSync(node.file, "mqtt: { port: 1884 }\n");
  expect((await node.tardi("gateway", "init")).stderr).toContain("was not changed");
});

test("tardi doctor lists what a configuration leaves unencrypted", () => {
  const text = `mqtt: { host: 0.0.0.0, tls: false, username: all, password: the-shared-password }
forward: { url: "mqtt://broker.example", username: site, password: another-password }`;
  expect(findWeaknesses(loadConfig(text, "test")).map(({ check }) => check)).toEqual([
    "mqtt encryption",
    "forward encryption",
  ]);
});
