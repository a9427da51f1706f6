// @module-tag slow
/** Requests over MQTT are checked before anything is done, for every verb. */
import { expect, test } from "vitest";
import {
  OPERATIONS,
  READING_VERBS,
  VERBS,
  type Verb,
} from "../../../../host/gateway/assembly/operation-table.ts";
import {
  checkedRequest,
  findOperation,
  requestSchema,
} from "../../../../host/gateway/services/bridge/requests.ts";
import type { ListedOperation } from "../../../../host/model/operations/operation.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";

const device = "pot";
/** Every field that version 0.2.0 documents, as its command line and its nodes send it. */
const RELEASED: Partial<Record<Verb, Readonly<Record<string, unknown>>>> = {
  "recovery/set": { kind: "app", enabled: false, target: device, device },
  "device/at": { device, timeMs: 5 },
  "device/note": { device, label: "a", place: "b", tags: ["c"], addTags: ["d"], removeTags: ["e"] },
  "device/rename": { device, label: "" },
  "device/remove": { device },
  history: { device, metric: "m", fromMs: 0, toMs: 1e15, resolution: "hour", limit: 50_000 },
  restarts: { device, limit: 5 },
  logs: { device, text: "a", level: "error", fromMs: 0, toMs: 5, limit: 500, before: "x" },
  trace: { id: "a" },
  "release/inspect": { id: "a" },
  causes: { alert: "a" },
  forecast: { device, metric: "m", above: -1.5, below: 3 },
  "shadow/set": { device, desired: { a: 1, b: null }, ifVersion: 0 },
  "config/apply": { tag: "all", desired: { a: 1 }, id: "a" },
  "config/step": { device, id: "a" },
  command: { device, name: "water", args: { seconds: 1 }, timeoutMs: 120_000.5, idempotencyKey: "k" },
  "alert/acknowledge": { id: "a", comment: "" },
  "silence/add": { kind: "maintenance", match: { device }, comment: "a", fromMs: 5, forMs: 1000 },
  "silence/end": { id: "a" },
  "release/part": { upload: "u", offset: 0, base64: "AAAA" },
  "release/add": { upload: "u" },
  "rollout/start": {
    release: "a",
    target: "tag:all",
    waves: [5, 50],
    watchMs: 1000,
    patienceMs: 1000,
    failuresMax: 1,
    metric: { name: "m", percent: 5 },
    hours: { from: "02:00", to: "05:00", zone: "UTC" },
    force: true,
  },
  "rollout/steer": { id: 1, action: "pause" },
  "enrolment/decide": { device, standing: "accepted", key: "ab" },
  "enrolment/code": { digest: "ab" },
};
/** The required and the numeric fields of later verbs. */
const LATER: typeof RELEASED = {
  report: { above: 8, below: 2, gapMinutes: 30 },
  rules: {},
  "rollout/plan": { release: "a", target: "b", watchMs: 1000, patienceMs: 1000, failuresMax: 1 },
  "uplink/rules": { group: "a", rules: [] },
  consumption: { device, metric: "m" },
  corrections: { device },
  "correction/add": { device, metric: "m", kind: "value", value: 1, at: "2026-01-01 00:00" },
  "correction/undo": { device, correction: "a" },
  "state/history": { device, state: "s", fromMs: 0, toMs: 1, limit: 1 },
  "history/delete": { device, metric: "m", fromMs: 0, toMs: 1 },
  "history/import": { device, metric: "m", rows: [] },
  "history/target": { device, metric: "m", fromMs: 0, toMs: 1 },
  "history/undo": { device, metric: "m", importId: "a", toMs: 1 },
  "history/join": { device, metric: "m", oldDevice: "a", toMs: 1 },
  notes: { device, fromMs: 0, toMs: 1 },
  "notes/save": { device, version: 0, fromMs: 0, toMs: 1, value: 1, isPeriod: true },
  "notes/remove": { device, note: "a" },
  "notes/report": { device, note: "a" },
  "device/messages": { device },
  "device/replacement": { device, use: "old", names: ["a"] },
  "device/prepare": { device },
  "device/register": { device, serial: "a", digest: "b", isFinished: true },
  "device/unregister": { device },
  "device/confirm": { device, values: { a: true } },
  "automation/act": { device, kind: "set", values: {} },
  "output/override": { device, values: { a: 1 }, forSeconds: 60 },
  "output/reset": { device, states: ["a"] },
  "output/release": { device, states: ["a"] },
  "automation/pause": { name: "a", isPaused: true },
  "automation/runs": { name: "a" },
  "dashboard/save": { id: "a", title: "A", tiles: [], version: 0 },
  "dashboard/remove": { id: "a" },
  "report/save": { id: "a", title: "A", on: "last-week", above: 8, below: 2, gapMinutes: 30, version: 0 },
  "report/remove": { id: "a" },
  "report/send": { id: "a" },
  "wifi/change": { device, action: "try", base64: "" },
  "wifi/step": { device, action: "ask", base64: "" },
  "recording/take": { device },
  "recording/get": { device, id: "a", publicKey: "a" },
  "release/get": { id: "a", offset: 0, publicKey: "a" },
  "uplink/resend": { fromMs: 0 },
  "rules/switching": { ended: [], unsure: [], interlocks: [], outputs: [] },
  "rule/preview": {
    above: 1,
    below: 0,
    risesPerMinute: 1,
    fallsPerMinute: 1,
    staleSeconds: 60,
    forSeconds: 0,
    objective: 99,
  },
};
const exampleOf = (verb: Verb) =>
  RELEASED[verb] ?? LATER[verb] ?? (READING_VERBS.includes(verb) ? { device } : {});

async function started() {
  const world = new GatewayWorld();
  await world.open();
  const model = await world.device(device, { commands: { water: () => ({ code: 0 }) } });
  model.connect();
  await world.clock.advance(300);
  const client = world.broker.connect({ clientId: "asker" });
  let answer: { status?: string; transaction?: number; error?: { code: string; message: string } } = {};
  await client.subscribe(`tardi/${SITE}/bridge/response/#`, ({ payload }) => {
    answer = JSON.parse(new TextDecoder().decode(payload));
  });
  const ask = async (verb: string, request: object) => {
    answer = {};
    client.publish(`tardi/${SITE}/bridge/request/${verb}`, JSON.stringify({ transaction: 7, ...request }));
    await world.clock.advance(200);
    return answer;
  };
  return { world, model, ask };
}

test.each(VERBS)("%s takes the fields that version 0.2.0 sends", (verb) => {
  const { operation, input } = checkedRequest(OPERATIONS, verb, { ...exampleOf(verb), transaction: "t" });
  // A device that only chooses the node is no input, and MQTT returns at most 100 log entries.
  const chosen = "device" in operation.input.properties ? {} : { device: undefined };
  expect(input).toEqual({ ...exampleOf(verb), ...chosen, ...(verb === "logs" && { limit: 100 }) });
});

test("every verb refuses an unknown condition, and each of its fields with a wrong type", async () => {
  const { ask } = await started();
  for (const verb of VERBS)
    for (const field of [
      "ifOnline",
      ...Object.keys(
        requestSchema(findOperation(OPERATIONS, verb, exampleOf(verb)) as ListedOperation).properties,
      ),
    ]) {
      const right = exampleOf(verb)[field] ?? "";
      // The preview has gained fields since the examples' version, and none of them takes a list.
      const wrong = verb.endsWith("/preview") ? [] : typeof right === "string" ? 99 : "99 s";
      expect(await ask(verb, { ...exampleOf(verb), [field]: wrong })).toEqual({
        status: "error",
        transaction: 7,
        error: expect.objectContaining({
          code: "REQUEST_INVALID",
          message: expect.stringMatching(`^request(/${field}:|: unknown "${field}")`),
        }),
      });
    }
});

test("a refused request reaches neither the device nor its shadow", async () => {
  const { world, model, ask } = await started();
  expect((await ask("command", { device, name: "water", arguments: { seconds: 1 } })).error?.message).toBe(
    'request: unknown "arguments". The fields of command are: device, tag, name, args, timeoutMs, idempotencyKey, traceparent, transaction.',
  );
  for (const [verb, request] of [
    ["command", { name: "water", arg: { seconds: 1 } }],
    ["command", { name: "water", dryRun: true }],
    ["command", { name: "water", timeout: 5, source: "flow" }],
    ["config/apply", { tag: "all", desired: { a: 1 } }],
    ["command", { name: "water", tag: "all" }],
    ["shadow/set", { desired: { a: 1 }, ifVersion: "99" }],
    ["shadow/set", { desired: { a: 1 }, ifversion: 99 }],
    // The device belongs into `match`. Without it, this would silence the whole site.
    ["silence/add", { match: {}, forMs: 60_000 }],
    ["silence/add", { device: undefined, match: { devise: device }, forMs: 60_000 }],
  ] as const)
    expect((await ask(verb, { device, ...request })).error?.code, verb).toBe("REQUEST_INVALID");
  expect(model.received.filter(({ kind }) => kind === "command")).toEqual([]);
  expect([world.gateway.shadow(device).desired, world.gateway.silences()]).toEqual([{}, []]);
});

test("a transaction that would remove a setting is told how to do that", async () => {
  const { ask } = await started();
  const { error } = await ask("config/apply", { tag: "all", desired: { a: null } });
  expect(error?.message).toContain("tardi shadow set");
});

test.each([
  ["command", { device, tag: "all", name: "water" }, /^Give either "device"/],
  ["shadow/set", { tag: "all", desired: {}, ifVersion: 1 }, /^"ifVersion" works only with "device"/],
  ["shadow/set", { device, desired: { a: [1] } }, /^request\/desired\/a: must be [^;]*\. The fields/],
])("%s with %j names the real problem", (verb, request, message) => {
  expect(() => checkedRequest(OPERATIONS, verb, request)).toThrow(message);
});

test("null stands for the default of a time, a limit, a level, arguments or a version", async () => {
  const { world, ask } = await started();
  expect((await ask("logs", { fromMs: null, toMs: null, limit: null, level: null })).status).toBe("ok");
  expect((await ask("command", { device, name: "water", args: null, timeoutMs: null })).status).toBe("ok");
  await ask("shadow/set", { device, desired: { a: 1 }, ifVersion: null });
  expect(world.gateway.shadow(device).desired).toEqual({ a: 1 });
});

test("every verb refuses an unknown field, and names the nearest known one", async () => {
  const { ask } = await started();
  for (const verb of VERBS)
    expect((await ask(verb, { ...exampleOf(verb), source: "flow" })).error?.message, verb).toMatch(
      /unknown "/,
    );
  expect((await ask("shadow/set", { device, desired: { a: 1 }, ifversion: 9 })).error?.message).toMatch(
    /^request: unknown "ifversion" \(did you mean "ifVersion"\?\)\./,
  );
  expect((await ask("silence/add", { match: { devise: device }, forMs: 60_000 })).error?.message).toMatch(
    /^request\/match: unknown "devise" \(did you mean "device"\?\)/,
  );
});

test("null selects no devices, and a number is no string", async () => {
  const { ask } = await started();
  expect((await ask("devices", { device: null })).error?.code).toBe("REQUEST_INVALID");
  expect((await ask("command", { device, name: "water", timeoutMs: "5000" })).error?.code).toBe(
    "REQUEST_INVALID",
  );
});
