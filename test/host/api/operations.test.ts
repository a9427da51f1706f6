// @module-tag slow
/** HTTP and MQTT take every operation from the same row, so they refuse the same requests. */
import { Type } from "typebox";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Api, startApi } from "../../../host/api/server.ts";
import { OPERATIONS } from "../../../host/gateway/assembly/operation-table.ts";
import type { ListedOperation } from "../../../host/model/operations/operation.ts";
import { testAccess } from "../../support/gateway/access.ts";
import { ask } from "../../support/gateway/api-rig.ts";
import { GatewayWorld, SITE } from "../../support/gateway/gateway-world.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";

type Fields = Readonly<Record<string, unknown>>;

/** A value that both accept for each required field, by the field's name or by `verb field`. */
const VALID: Fields = {
  device: "pot",
  tag: "all",
  name: "water",
  metric: "temperature",
  label: "Pot",
  desired: { level: 1 },
  id: "0123456789abcdef0123456789abcdef",
  "rollout/steer id": 1,
  "report/save id": "log",
  "report/remove id": "log",
  "report/send id": "log",
  on: "last-week",
  use: "old",
  alert: "a",
  action: "pause",
  "wifi/change action": "try",
  "wifi/step action": "ask",
  match: {},
  forMs: 1000,
  timeMs: 5,
  standing: "accepted",
  digest: "ab",
  serial: "usb:01",
  isFinished: true,
  kind: "link",
  "correction/add kind": "exclude",
  at: "2026-01-01 00:00",
  correction: "a",
  note: "a",
  oldDevice: "old",
  rows: [],
  importId: "a",
  "history/delete fromMs": 0,
  "history/delete toMs": 1,
  state: "door",
  enabled: true,
  isPaused: true,
  "automation/act kind": "set",
  values: {},
  forSeconds: 60,
  states: ["door"],
  release: "a",
  target: "pot",
  title: "Barn",
  tiles: [],
  group: "all",
  rules: [],
  ended: [],
  unsure: [],
  interlocks: [],
  outputs: [],
  version: 0,
  upload: "u",
  base64: "",
  publicKey: "a",
  offset: 0,
};
/** No field takes lists of one number. In a query, a name that is given twice is a list. */
const WRONG = [[1], [2]];

const world = new GatewayWorld();
let api: Api;
let overMqtt: (operation: ListedOperation, fields: Fields) => Promise<{ code?: string; message?: string }>;

beforeAll(async () => {
  const service = await world.open();
  (await world.device("pot")).connect();
  const { clock } = world;
  // The simulated clock stands still between requests, so the rate limit would never refill.
  const requests = { take: () => true } as never;
  const parts = { ...testAccess(clock), requests, clock, logger: quietLogger, meter: new RecordingMeter() };
  api = await startApi({
    ...parts,
    port: 0,
    service,
    operations: service.operations,
    metrics: async () => "",
  });
  const client = world.broker.connect({ clientId: "asker" });
  let error = {};
  await client.subscribe(`tardi/${SITE}/bridge/response/#`, ({ payload }) => {
    ({ error = {} } = JSON.parse(new TextDecoder().decode(payload)));
  });
  overMqtt = async ({ mqtt }, fields) => {
    error = { code: "no answer" };
    client.publish(`tardi/${SITE}/bridge/request/${mqtt.verb}`, JSON.stringify(fields));
    await clock.advance(200);
    return error;
  };
});
afterAll(() => api.close());

function validInput({ input, mqtt }: ListedOperation): Fields {
  const names = Object.keys(input.properties).filter((name) => !Type.IsOptional(input.properties[name]));
  if (mqtt.verb === "device/note") names.push("label");
  return Object.fromEntries(names.map((name) => [name, VALID[`${mqtt.verb} ${name}`] ?? VALID[name]]));
}

/** Puts each field where the route has it. A field that the route lacks is left out. */
async function overHttp(
  { http }: ListedOperation,
  fields: Fields,
): Promise<{ code?: string; message?: string }> {
  const { method, path, without = [] } = http as NonNullable<typeof http>;
  const rest = Object.fromEntries(Object.entries(fields).filter(([name]) => !without.includes(name)));
  const url = path.replace(/:(\w+)/, (_, part) => {
    const name = path.startsWith("/api/devices/") ? "device" : part;
    const value = rest[name];
    delete rest[name];
    return encodeURIComponent(String(value));
  });
  if (method === "POST" || method === "PATCH")
    return (await ask(api.port, url, { method, body: rest })).json.error ?? {};
  const pairs = Object.entries(rest).flatMap(([name, value]) =>
    [value].flat().map((one) => [name, String(one)]),
  );
  return (await ask(api.port, `${url}?${new URLSearchParams(pairs)}`, { method })).json.error ?? {};
}

const titled = OPERATIONS.map((row) => [`${row.mqtt.verb} (${row.http?.id ?? "MQTT only"})`, row] as const);

test.each(titled)("%s refuses an unknown field and wrong types with one code", async (_title, operation) => {
  const { http, input } = operation;
  const valid = validInput(operation);
  const inPath = http?.path.startsWith("/api/devices/:id") ? "device" : http?.path.match(/:(\w+)/)?.[1];
  const wrongs: [string, unknown][] = [
    ["ifOnline", 1],
    ...Object.keys(input.properties).map((name) => [name, WRONG] as [string, unknown]),
  ];
  for (const name of ["desired", "args"]) if (name in input.properties) wrongs.push([name, { level: WRONG }]);
  for (const [name, value] of wrongs) {
    // Naming the field shows that it is the reason, and not something else in the request.
    const refusal = {
      code: "REQUEST_INVALID",
      message: expect.stringMatching(`^\\w+(/${name}[:/]|: unknown "${name}")`),
    };
    expect(await overMqtt(operation, { ...valid, [name]: value }), `${name} over MQTT`).toMatchObject(
      refusal,
    );
    // A path is always text, so it cannot have a wrong type.
    if (http === undefined || name === inPath || http.without?.includes(name)) continue;
    expect(await overHttp(operation, { ...valid, [name]: value }), `${name} over HTTP`).toMatchObject(
      refusal,
    );
  }
});

test("a POST without fields needs no body", async () => {
  expect((await ask(api.port, "/api/receivers/test", { method: "POST" })).json).toEqual({ receivers: [] });
});

test("every operation has a route, except a short form, the steps of servers, and the transfers in parts", () => {
  const verbs = OPERATIONS.filter(({ http }) => http === undefined).map(({ mqtt }) => mqtt.verb);
  expect(verbs.sort()).toEqual([
    "automation/act",
    "automation/ticket",
    "config/step",
    "device/register",
    "device/rename",
    "recording/get",
    "release/add",
    "release/get",
    "release/part",
    "rules/switching",
    "uplink/resend",
    "uplink/rules",
    "wifi/change",
    "wifi/step",
  ]);
});

test("the operations of a viewer are the GET routes, which the audit log leaves out", () => {
  for (const { http, role } of OPERATIONS)
    if (http !== undefined) expect(http.method === "GET", http.id).toBe(role === "viewer");
});

test("a verb has one operation, or one for a device and one for a group", () => {
  const keys = OPERATIONS.map(({ mqtt, isForGroup = false }) => `${mqtt.verb} ${isForGroup}`);
  expect(keys.filter((key, at) => keys.indexOf(key) !== at)).toEqual([]);
  // The bridge ignores other verbs.
  expect(OPERATIONS.filter(({ mqtt }) => !/^[a-z]+(\/[a-z]+)?$/.test(mqtt.verb))).toEqual([]);
});
