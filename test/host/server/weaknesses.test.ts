/** What `tardi doctor` says of a configuration. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { findWeaknesses } from "../../../host/server/doctor/weaknesses.ts";

const load = (text: string) => loadConfig(text, "t", {}, () => ({ people: true, clients: true }));
const TLS = "tls: { cert: c, key: k }";
const listener = (keys: string) => `mqtt: { ${TLS}, listeners: [{ port: 1, ${keys} }] }`;

test.each([
  ["", []],
  ["http: { host: 0.0.0.0, tls: false }", ["http encryption warning"]],
  [`http: { host: 0.0.0.0, ${TLS} }`, []],
  ["mqtt: { host: 0.0.0.0, tls: false }", ["mqtt encryption warning"]],
  ["mqtt: { username: u, password: p }", []],
  [
    "mqtt: { mode: external, host: 0.0.0.0, url: 'mqtt://b', username: u, password: p }",
    ["mqtt encryption warning"],
  ],
  ["forward: { url: 'mqtts://b', username: u, password: p }", []],
  ["forward: { url: 'mqtt://[::1]' }", []],
  ["alerts: { receivers: [{ name: r, type: webhook, url: 'http://b' }] }", ["receiver r encryption warning"]],
  [listener("host: 0.0.0.0, tls: false"), []],
  [listener("host: 0.0.0.0, tls: true"), []],
  [listener("tls: false, allow: [users]"), []],
  [listener("host: 0.0.0.0, tls: false, allow: [boards]"), ["MQTT listener encryption warning"]],
  [
    "mqtt: { listeners: [{ port: 1, host: 0.0.0.0, tls: false, allow: [users] }] }",
    ["MQTT listener encryption warning"],
  ],
])("the weaknesses of %j are %j", (text, found) => {
  expect(findWeaknesses(load(text)).map(({ check, state }) => `${check} ${state}`)).toEqual(found);
});
