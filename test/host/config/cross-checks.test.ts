/** Each rule between keys has a configuration that breaks it, and most have a similar one that does not. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { siteAccess } from "../../../host/server/site/site-options.ts";
import { standIn } from "../../support/stand-in.ts";

function problemsOf(text: string): string[] {
  try {
    loadConfig(text, "f", {
      SHORT: "x".repeat(15),
      GOOD: "x".repeat(16),
      SPACED: "a token with some spaces",
      EMPTY: "",
    });
    return [];
  } catch (error) {
    return (error as Error).message.split("\n").map((line) => line.replace(/^f:\d+:\d+: /, ""));
  }
}

const EXTERNAL = "mode: external, url: 'mqtt://b'";
const ETCD = "cluster: { gateway: g, endpoints: ['http://a'] }";
const cluster = (keys: string, endpoints = "'https://a'") =>
  `mqtt: { ${EXTERNAL} }\ncluster: { gateway: g, endpoints: [${endpoints}], ${keys} }`;
const listeners = (...all: string[]) => `mqtt: { listeners: [${all.map((keys) => `{ ${keys} }`)}] }`;
const tls = (keys: string) => `http: { tls: { cert: c, key: k, ${keys} } }`;
const proxy = (keys: string) => `proxy: { ${keys} }`;
const routes = (...all: string[]) =>
  proxy(`services: [{ name: a }, { name: b }], routes: [${all.map((keys) => `{ ${keys} }`)}]`);
const trusted = (section: string, network: string) => `${section}: { trustedProxies: ['${network}'] }`;
const serial = "serial: [{ port: p, device: a }]";

test.each([
  ["timeZone: Mars/Base", "timeZone: UTC", "is not a time zone"],
  ["mqtt: { mode: external }", `mqtt: { ${EXTERNAL} }`, "external needs mqtt.url"],
  ["mqtt: { url: 'mqtt://b' }", "mqtt:", "mqtt.url is for mqtt.mode external"],
  ["cluster: { gateway: g, endpoints: ['a:1'] }", cluster("", "'a:1'"), "cluster needs mqtt.mode external"],
  [ETCD, `${ETCD}\nproxy: {}`, "cluster needs mqtt.mode external"],
  [cluster("", "'a:1', 'http://b'"), cluster("", "'a:1', 'b:1'"), "must be all HOST:PORT"],
  [cluster("tls: {}", "'http://a'"), cluster("tls: {}"), "cluster.tls is for etcd"],
  [cluster("tls: { cert: c }"), cluster("tls: { cert: c, key: k }"), "needs cert and key"],
  [cluster("username: u"), cluster("username: u, passwordEnv: GOOD"), "cluster needs username and password"],
  [
    cluster("username: u, password: p", "'a:1'"),
    cluster("username: u, password: p"),
    "cluster.username is for etcd",
  ],
  ["mqtt: { password: p }", "mqtt: { username: u, password: p }", "mqtt needs username and password"],
  ["mqtt: { tls: { cert: c } }", "mqtt: { tls: { cert: c, key: k } }", "mqtt.tls.key is missing"],
  ["mqtt: { token: t }", `mqtt: { ${EXTERNAL}, token: t }`, "mqtt.token is for mqtt.mode external"],
  [tls("clientCertificates: required"), tls("clientCertificates: required, ca: a"), "needs http.tls.ca"],
  [tls("passphrase: p, passphraseFile: f"), tls("passphraseFile: f"), "more than one passphrase"],
  [`mqtt: { ${EXTERNAL}, tls: false }`, "mqtt: { tls: false }", "mqtt.tls false is for the embedded broker"],
  [
    "mqtt: { host: 0.0.0.0, tls: false }",
    "mqtt: { host: 0.0.0.0, tls: false, username: u, passwordEnv: GOOD }",
    "so it needs authentication",
  ],
  [
    "http: { host: '::', tls: false }",
    "http: { host: '::', tls: false, tokenFile: f }",
    "http.host :: is reachable",
  ],
  [
    "http: { publicUrl: 'https://a' }",
    "http: { publicUrl: 'https://[::1]' }",
    "http.publicUrl https://a is reachable",
  ],
  ["http: { publicUrl: 'https://[' }", "http: { publicUrl: 'https://localhost' }", "must be a URL"],
  ["http: { tokenEnv: GOOD, tokenFile: f }", "http: { tokenEnv: GOOD }", "more than one token"],
  ["http: { tokenEnv: SHORT }", "", "at least 16 characters"],
  ["http: { tokenEnv: SPACED }", "", "must not contain spaces"],
  ["http: { tokenEnv: EMPTY }", "", "variable EMPTY is not set"],
  ["mqtt: { username: u, password: p, passwordEnv: GOOD }", "", "has password and passwordEnv"],
  ["http: { port: 1883 }", `http: { port: 1883 }\nmqtt: { ${EXTERNAL} }`, "is the same as mqtt.port"],
  [
    "http: { port: 1 }\nmqtt: { port: 1 }",
    "http: { port: 0 }\nmqtt: { port: 0 }",
    "is the same as mqtt.port",
  ],
  ["store: { retentionMb: 31 }", "store: { retentionMb: 32 }", "at least twice"],
  [
    `${serial}\nwifi: { host: h, devices: [b, a] }`,
    `${serial}\nwifi: { host: h, devices: [b] }`,
    "a is already configured",
  ],
  ["wifi: { host: h, devices: [b, b] }", "wifi: { host: h, devices: [a, b] }", "b is already configured"],
  [
    `mqtt: { ${EXTERNAL}, allow: [users] }`,
    "mqtt: { allow: [users] }",
    "mqtt.allow is for the embedded broker",
  ],
  [listeners("port: 8080, tls: false"), listeners("port: 65535, tls: false"), "is the same as http.port"],
  [listeners("port: 1, tls: false", "port: 1, tls: false"), "", "is the same as mqtt.listeners[0].port"],
  [listeners("port: 1, tls: true"), "", "needs mqtt.tls"],
  [trusted("http", "10.0.0.0/33"), trusted("http", "10.0.0.0/32"), "must be an address or a network"],
  [trusted("http", "::/129"), trusted("http", "::/128"), "must be an address or a network"],
  [trusted("http", "10.0.0"), trusted("http", "10.0.0.1"), "must be an address or a network"],
  [trusted("proxy", "10.0.0.0/33"), trusted("proxy", "10.0.0.0/32"), "must be an address, or a network"],
  [trusted("proxy", "::/129"), trusted("proxy", "::/128"), "must be an address, or a network"],
  [trusted("proxy", "::/0"), trusted("proxy", "::/1"), "must be an address, or a network"],
  [trusted("proxy", "abc"), trusted("proxy", "::1"), "must be an address, or a network"],
  [proxy("http2: true"), proxy("http2: true, tls: { cert: c, key: k }"), "needs proxy.tls"],
  [
    proxy("tls: { cert: c, key: k, clientCertificates: required }"),
    proxy("tls: { cert: c, key: k, ca: a, clientCertificates: required }"),
    "needs proxy.tls.ca",
  ],
  [proxy("services: [{ name: a }, { name: a }]"), routes(), "services[1].name repeats"],
  [proxy("services: [{ name: a, urls: ['http://a', 'http://a:99999'] }]"), "", "must be URLs"],
  [
    proxy("meshPort: 1, services: [{ name: a, announce: true }]"),
    proxy("meshPort: 1, services: [{ name: a, announce: true, urls: ['http://a'] }]"),
    "needs urls",
  ],
  [
    proxy("services: [{ name: a, announce: true, urls: ['http://a'] }]"),
    "",
    "needs urls, and proxy.meshPort",
  ],
  [routes("service: c"), routes("service: a"), "service is c, which is not in proxy.services (a, b)"],
  [routes("service: a, mirror: c"), routes("service: a, mirror: b"), "mirror is c"],
  [
    routes("service: a, canary: { service: c }"),
    routes("service: a, canary: { service: b }"),
    "canary.service is c",
  ],
  [routes("service: a, split: [{ service: c, percent: 1 }]"), "", "split[0].service is c"],
  [
    routes("service: a, split: [{ service: b, percent: 50 }, { service: b, percent: 51 }]"),
    routes("service: a, split: [{ service: b, percent: 100 }]"),
    "more than 100 percent",
  ],
  [routes("service: a, mirror: a"), "", "as its own mirror"],
  [routes("service: a, canary: { service: a }"), "", "as its own mirror"],
  [
    routes("service: a, path: /x", "service: b, path: /x/"),
    routes("service: a, path: /x", "service: b, path: /y"),
    "of an earlier route",
  ],
  [
    "mqtt: { port: 65536 }",
    "mqtt: { port: 65535 }",
    "mqtt.port must be a whole number from 0 to 65535, not 65536",
  ],
  [
    "store: { history: { rawDays: '1,5' } }",
    "store: { history: { rawDays: 36h } }",
    'must be a number from 0.01 to 36500, not "1,5"; write decimals with a point',
  ],
  ["log: { level: wran }", "log: { level: warn }", 'did you mean "warn"?'],
  ["log: 5", "log:", "log must be a section with keys (level), not 5"],
  ["[]", "{}", "the file must be a section with keys"],
  ["mqtt: { adminRequests: {} }", "mqtt: { adminRequests: false }", "must be true or false, not a section"],
  ["mqtt: { allow: [] }", "serial:", "must be a list of 1 to 4 entries, not 0"],
  ["http: { corsOrigins: true }", "", "must be a list of at most 64 entries, not true"],
  ["site: [a]", "site: a", "site must be a string, not a list; put it in quotes"],
  [
    "alerts: { rules: [{ name: warm, device: a, metric: air, above: limit }] }",
    "alerts: { rules: [{ name: warm, device: a, when: air > limit }] }",
    'replace metric and above with a condition such as "when: temperature > limit"',
  ],
  [
    "computed: [{ name: h, device: a, formula: x }, { name: h, device: b, formula: y }]",
    "computed: [{ name: h, device: a, formula: x }, { name: h2, metric: h, device: b, formula: y }]",
    'rename it, and add "metric: h"',
  ],
  ["site:", "", "site must be a string, not empty"],
  ["http: { token: 123 }", "", "must be a string, not a number"],
  [
    `http: { token: ${"x".repeat(15)} }`,
    `http: { token: ${"x".repeat(16)} }`,
    "must have at least 16 characters",
  ],
  [
    "location: { latitude: 1,5, longitude: 2 }",
    "location: { latitude: -90, longitude: 180 }",
    "If a number has a decimal comma",
  ],
  ["mqtt: { pasword:abcd }", "", 'unknown key "pasword:'],
  ["lgo: 1", "", 'unknown key "lgo" in the file. Did you mean "log"?'],
  ["location: { latitude: 1 }", "", "location.longitude is missing"],
  ["alerts: { receivers: [{ name: r }] }", "", "; give one of"],
])("%s", (wrong, right, words) => {
  expect(problemsOf(wrong)).toEqual([expect.stringContaining(words)]);
  if (right !== "") expect(problemsOf(right)).toEqual([]);
});

test.each([
  [20, "k19"],
  [21, "and 1 more"],
])("of %d problems, the last line has %s", (count, words) => {
  expect(problemsOf(Array.from({ length: count }, (_, at) => `k${at}: 1`).join("\n")).at(-1)).toContain(
    words,
  );
});

test("a saved report takes a list of metrics, but not an empty one", () => {
  const report = (list: string) => `reports: [{ id: r, title: R, on: today, metric: ${list} }]`;
  expect(loadConfig(report("[air, hours]"), "f", {}).reports?.[0]?.metric).toBe("air,hours");
  for (const list of ["[]", "[{}]"]) expect(problemsOf(report(list))).toHaveLength(1);
});

test("an error names the place of its first problem, and is about authentication only if all are", () => {
  const errorOf = (text: string) =>
    Promise.resolve()
      .then(() => loadConfig(text, "f"))
      .catch((error: unknown) => error);
  return expect(
    Promise.all(
      ["http: { host: a, tls: false }", "\nhttp: { host: a, tls: false, port: 1883 }"].map(errorOf),
    ),
  ).resolves.toMatchObject([
    { code: "AUTH_REQUIRED", context: { file: "f", line: 1, column: 15, problems: 1 } },
    { code: "CONFIG_INVALID", context: { line: 2, problems: 2 } },
  ]);
});

test("a gateway does not start with a file that names etcd only for its proxy", async () => {
  const config = loadConfig(`${ETCD}\nproxy: {}\ndata: no-such-folder`, "f");
  await expect(siteAccess(config, standIn({}), [])).rejects.toThrow("cluster needs mqtt.mode external");
});
