// @needs etcd mosquitto openssl tinyproxy
/**
 * Logging in to real mosquitto and etcd, also through tinyproxy, and what `tardi doctor` says if that fails.
 */
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { openEtcd } from "../../host/exports/cluster.ts";
import { startGateway } from "../../host/exports/gateway.ts";
import { freePorts } from "../../host/io/free-ports.ts";
import { certificateAuthority, openssl } from "../support/certificates.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { until } from "../support/until.ts";
import { ModelBroker } from "../support/uplink/model-broker.ts";
import { ServerProcess } from "../support/uplink/server-process.ts";
import { asFiles, doctor, startUplinkSite } from "../support/uplink/site.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-uplink-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const [authority, stranger] = [certificateAuthority("ours"), certificateAuthority("theirs")];
const [serverPair, clientPair] = [authority.issue("broker"), authority.issue("north")];
const server = asFiles(folder, serverPair);
const tls = asFiles(folder, { ca: authority.cert, ...clientPair });
const foreign = asFiles(folder, stranger.issue("north"));
const [port = 0, plainPort = 0, wssPort = 0, proxyPort = 0, unusedPort = 0] = await freePorts(5);
const certificates = `cafile ${tls.ca}\ncertfile ${server.cert}\nkeyfile ${server.key}\nrequire_certificate true`;
const files = asFiles(folder, {
  mosquitto: `user root\nallow_anonymous true\nlistener ${plainPort} 127.0.0.1\nlistener ${wssPort} 127.0.0.1\nprotocol websockets\nsocket_domain ipv4\n${certificates}\nlistener ${port} 127.0.0.1\n${certificates}\n`,
  tinyproxy: `Port ${proxyPort}\nListen 127.0.0.1\nTimeout 600\nBasicAuth plant s3cret\n${[port, plainPort, wssPort].map((one) => `ConnectPort ${one}\n`).join("")}`,
});
const servers = [
  await new ServerProcess(["/usr/sbin/mosquitto", "-c", files.mosquitto], port).start(),
  await new ServerProcess(["/usr/bin/tinyproxy", "-d", "-c", files.tinyproxy], proxyPort).start(),
];
afterAll(async () => void (await Promise.all(servers.map((one) => one.kill()))));
const url = `mqtts://127.0.0.1:${port}`;
const proxy = `http://plant:s3cret@127.0.0.1:${proxyPort}`;
const encrypted = asFiles(folder, {
  key: String(
    openssl(["pkey", "-in", "in", "-aes256", "-passout", "pass:sesame", "-out", "out"], {
      in: clientPair.key,
    }),
  ),
});

test.each([
  ["a client certificate", { url, tls }, /^ok: .*exactly once/],
  ["an encrypted key", { url, tls: { ...tls, ...encrypted, passphrase: "sesame" } }, /^ok/],
  ["WebSockets", { url: `wss://127.0.0.1:${wssPort}`, tls }, /^ok/],
  ["a proxy", { url, tls, proxy }, /^ok/],
  ["a proxy without TLS", { url: `mqtt://127.0.0.1:${plainPort}`, proxy }, /^ok/],
  ["a proxy and WebSockets", { url: `wss://127.0.0.1:${wssPort}`, tls, proxy }, /^ok/],
  ["no authority", { url }, /^failed: .*does not trust.*tls\.ca/],
  ["no client certificate", { url, tls: { ca: tls.ca } }, /^failed: .*requires a client certificate/],
  [
    "a foreign certificate",
    { url, tls: { ...tls, ...foreign } },
    /^failed: .*(accept|knows) the client certificate/,
  ],
  [
    "another certificate's key",
    { url, tls: { ...tls, key: foreign.key } },
    /^failed: .*is not the private key/,
  ],
  ["a missing file", { url, tls: { ...tls, cert: join(folder, "none") } }, /^failed: .*no such file/],
  ["a missing passphrase", { url, tls: { ...tls, ...encrypted } }, /^failed: .*is encrypted/],
  [
    "another name behind a proxy",
    { url, proxy, tls: { ...tls, serverName: "other.invalid" } },
    /^failed: .*another name/,
  ],
  ["a port without TLS", { url: `mqtts://127.0.0.1:${plainPort}`, tls }, /^failed: .*mqtt:\/\//],
  [
    "no log-in for the proxy",
    { url, tls, proxy: `http://127.0.0.1:${proxyPort}` },
    /^failed: .*proxy.*valid log-in/,
  ],
  [
    "a wrong log-in for the proxy",
    { url, tls, proxy: proxy.replace("plant", "x") },
    /^failed: .*proxy.*valid log-in/,
  ],
  [
    "a port that the proxy forbids",
    { url: `mqtts://127.0.0.1:${unusedPort}`, proxy },
    /^failed: .*proxy.*does not allow/,
  ],
  ["no proxy", { url, tls, proxy: `http://127.0.0.1:${unusedPort}` }, /^failed: .*proxy.*cannot be reached/],
])("the doctor with %s", async (_what, forward, expected) => {
  const report = await doctor(forward);
  expect(report).toMatch(expected);
  expect(report).not.toMatch(/s3cret|sesame/);
});

test("the doctor names the topic that an access list refuses", async () => {
  const broker = await startMosquitto({ acl: "topic write tardi/north/+/telemetry\n" });
  onTestFinished(() => broker.close());
  const forward = { url: `mqtt://127.0.0.1:${broker.port}` };
  expect(await doctor({ ...forward, topicPrefix: "x/" })).toMatch(
    /^failed: .*x\/tardi\/north.*not authorized/,
  );
  expect(await doctor(forward)).toMatch(/^ok: .*\nwarning: .*bridge\/reported.*not authorized/);
  expect(await doctor({ ...forward, kinds: ["telemetry"] })).toMatch(/^ok: [^\n]*$/);
});

test("the doctor notices a wrong ALPN name, a refused token, no QoS 2, and a publish without an answer", async () => {
  using alpn = await ModelBroker.open({
    tls: { ...serverPair, ALPNProtocols: ["mqtt"] },
    onlyVersion4: true,
    admits: ({ username, password }) => username === "T0KEN" && password === undefined,
  });
  const forward = { url: alpn.url, token: "T0KEN", tls: { ca: tls.ca, alpn: "mqtt" } };
  expect(await doctor(forward)).toMatch(/^warning: .*at least once/);
  expect(await doctor({ ...forward, qos: 2 })).toMatch(/^failed: .*does not support QoS 2/);
  expect(await doctor({ ...forward, token: "WR0NG" })).toMatch(/^failed: \S+ refuses the token/);
  expect(await doctor({ ...forward, tls: { ca: tls.ca, alpn: "h2" } })).toMatch(/^failed: .*tls\.alpn/);
  using silent = await ModelBroker.open({ publishesPerSecond: 0 });
  expect(await doctor({ url: silent.url, limits: { answerSeconds: 1 } })).toMatch(
    /^failed: .*does not answer/,
  );
});

test("forwarding, Sparkplug and an external broker share the log-in, and a new certificate needs no restart", async () => {
  const topics: string[] = [];
  const reader = await connectAsync(`mqtt://127.0.0.1:${plainPort}`);
  onTestFinished(() => reader.endAsync(true));
  await reader.on("message", (topic) => topics.push(topic)).subscribeAsync("#");
  const login = { url, proxy, tls: { ...tls, cert: join(folder, "comes-later.pem") } };
  await using site = await startUplinkSite(login, { sparkplug: login });
  await using _other = await startGateway({
    site: "south",
    data: join(folder, "south"),
    http: { port: 0 },
    log: { level: "silent" },
    mqtt: { mode: "external", ...login },
  });
  await site.feed(1);
  expect(topics).toEqual([]);
  copyFileSync(tls.cert, login.tls.cert);
  for (const topic of [
    "tardi/north/s-d0/telemetry",
    "spBv1.0/tardigrade/NBIRTH/north",
    "tardi/south/bridge/state",
  ])
    await until(topic, () => topics.includes(topic));
});

test("etcd with authentication, also when it is turned on later and when a token ends", async () => {
  const [client = 0, peer] = await freePorts(2);
  const [endpoint, peers] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`];
  const flags = `--bcrypt-cost 4 --listen-client-urls ${endpoint} --advertise-client-urls ${endpoint} --listen-peer-urls ${peers} --initial-advertise-peer-urls ${peers} --initial-cluster default=${peers}`;
  await using _etcd = await new ServerProcess(
    ["etcd", "--data-dir", join(folder, "etcd"), ...flags.split(" ")],
    client,
  ).start();
  const admin = async (path: string, body: object, headers = {}) => {
    const response = await fetch(`${endpoint}/v3/auth/${path}`, {
      method: "POST",
      body: JSON.stringify(body),
      headers,
    });
    expect(response.status).toBe(200);
    return (await response.json()) as { readonly token: string };
  };
  const [root, value] = [{ name: "root", password: "pässword" }, Uint8Array.of(1)];
  using store = openEtcd({ endpoints: [endpoint], username: "root", password: root.password });
  await admin("user/add", root);
  await store.put("a", value);
  await admin("role/add", { name: "root" });
  await admin("user/grant", { user: "root", role: "root" });
  await admin("enable", {});
  await store.put("b", value);
  // This ends every token of the user.
  await admin("user/changepw", root, { authorization: (await admin("authenticate", root)).token });
  await store.put("c", value);
  const seen: string[] = [];
  store
    .watch({
      keys: { from: "a", to: "z" },
      fromRevision: 1,
      onEvents: (events) => seen.push(...events.map(({ key }) => key)),
    })
    .catch(() => undefined);
  await until("the watch has all three", () => seen.join() === "a,b,c");
  for (const login of [{}, { username: "root", password: "wrong" }]) {
    using refused = openEtcd({ endpoints: [endpoint], ...login });
    await expect(refused.get("a")).rejects.toThrow(/Set username and password/);
  }
});
