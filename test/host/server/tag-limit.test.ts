/**
 * Tries every route, request and topic as an operator who is limited to a tag. The routes come from OpenAPI, the
 * requests from the table of operations, and the topics from what an admin hears, so a new one is tried without a
 * change here. If no derived input makes a new operation succeed, add its fields to SAMPLES or VALUES.
 */
import { join } from "node:path";
import { inflateRawSync } from "node:zlib";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { OPERATIONS } from "../../../host/gateway/assembly/operation-table.ts";
import { isNotice } from "../../../host/model/alerts/records.ts";
import type { ListedOperation } from "../../../host/model/operations/operation.ts";
import type { AlertView } from "../../../host/model/service/alerts.ts";
import { LIMITED_TOPICS } from "../../../host/server/access/limited-topics.ts";
import { CHANNELS, parseDeviceTopic } from "../../../protocols/topic.ts";
import { scratchFolder, tardi } from "../../support/command-line.ts";
import { type CustomerSite, openCustomerSite, SITE } from "../../support/gateway/customer-site.ts";
import {
  harvest,
  type Input,
  inputsFor,
  type Route,
  requestOf,
  routesOf,
  type Schema,
} from "../../support/gateway/derived-inputs.ts";
import { sseClient } from "../../support/gateway/sse-client.ts";
import { until } from "../../support/until.ts";

const ROOT = `tardi/${SITE}`;
const FOREIGN = /globex|70\.625/i;
const scratch = scratchFolder();
const DEVICES = ["own-1", "globex-1", "leaver-1"];
const VALUES: Readonly<Record<string, readonly unknown[]>> = {
  device: DEVICES,
  tag: ["own", "pumps", "globex", "globe"],
  target: [...DEVICES, "tag:pumps", "tag:globex"],
  metric: ["level"],
  state: ["pump"],
  name: ["flush"],
  desired: [{ pump: true }],
  values: [{ pump: true }],
  states: [["pump"]],
  // A silence that ends during a sweep would look like a change.
  forMs: [3_600_000],
  match: [
    {},
    { code: "APP_TRAP" },
    { tag: "pumps" },
    { tag: "globe" },
    { place: "Globe works" },
    ...DEVICES.map((device) => ({ device })),
  ],
};
/** Optional fields that each derived input is also tried with, by verb or by the id of a route that has no verb. */
const SAMPLES: Readonly<Record<string, readonly Input[]>> = {
  "device/note": [
    { valueLabels: { level: "Pit" } },
    { addTags: ["globex"] },
    { tags: ["own"] },
    { place: "Globex works" },
    { label: "Globex works" },
  ],
  "notes/save": [{ text: "Cleaned" }, { text: "Repair", isPeriod: true }],
  exportReportWorkbook: [{ log: true }],
};
/** The site has no meter, no switch that trips and no recorder, so these can only be seen to refuse other devices. */
const NEVER_SUCCEED = ["consumption", "correction/add", "correction/undo", "output/reset", "recording/take"];
/** The routes that are no operations, and are open to a limited log-in. */
const OPEN_ROUTES =
  "asyncapi exportReport exportReportWorkbook getSession live logOut metrics openapi ready started".split(
    " ",
  );

interface Answer {
  readonly isOk: boolean;
  readonly text: string;
}
/** A route, or a request over MQTT. */
interface Way {
  readonly name: string;
  readonly operation: ListedOperation | undefined;
  readonly isRead: boolean;
  readonly input: Schema;
  ask(input: Input): Promise<Answer>;
}

let site: CustomerSite;
let ways: Way[];
let admin: Awaited<ReturnType<CustomerSite["logIn"]>>;
let own: typeof admin;
let stream: ReturnType<typeof sseClient>;
const candidates = new Map<string, unknown[]>();
let transactions = 0;

beforeAll(async () => {
  site = await openCustomerSite();
  [admin, own] = [await listener(site.tokens.admin), await listener(site.tokens.own)];
  stream = sseClient(site.httpPort, "/api/events?from=0", { authorization: `Bearer ${site.tokens.own}` });
  const routes = routesOf(await site.asAdmin("GET", "/openapi.json")).filter(
    ({ id }) => id !== "followEvents",
  );
  ways = [...routes.map(routeWay), ...OPERATIONS.map((operation) => requestWay(operation, own))];
  // These responses pass the broker while the customer listens, and they give the ids that are tried.
  for (const operation of OPERATIONS.filter(({ role, limited }) => role === "viewer" && limited))
    for (const input of inputsFor(operation.input as Schema, new Map(Object.entries(VALUES))))
      harvest(JSON.parse((await requestWay(operation, admin).ask(input)).text).data, candidates);
  harvest(JSON.parse(String((await site.http(site.tokens.own, "GET", "/api/alerts")).bytes)), candidates);
  for (const [name, values] of Object.entries(VALUES)) candidates.set(name, [...values]);
});
afterAll(() => site?.close());

async function listener(token: string) {
  const connection = await site.logIn(token);
  await connection.client.subscribeAsync(["#", "$SYS/#"], { qos: 1 });
  return connection;
}

function routeWay(route: Route): Way {
  const operation = OPERATIONS.find(({ http }) => http?.id === route.id);
  const ask = async (input: Input): Promise<Answer> => {
    const { status, bytes } = await site.http(site.tokens.own, route.method, ...requestOf(route, input));
    return {
      isOk: status === 200,
      text: bytes.subarray(0, 2).toString() === "PK" ? unzipped(bytes) : String(bytes),
    };
  };
  return { name: route.id, operation, isRead: route.method === "GET", input: route.input, ask };
}

function requestWay(operation: ListedOperation, { client }: typeof own): Way {
  const { verb } = operation.mqtt;
  const ask = (input: Input) =>
    new Promise<Answer>((resolve) => {
      transactions += 1;
      const transaction = transactions;
      const end = (answer: Answer): void => {
        client.off("message", take);
        resolve(answer);
      };
      const take = (topic: string, payload: Buffer): void => {
        if (topic !== `${ROOT}/bridge/response/${verb}`) return;
        const { transaction: answered, ...response } = JSON.parse(String(payload));
        if (answered === transaction && response.status !== "progress")
          end({ isOk: response.status === "ok", text: JSON.stringify(response) });
      };
      client.on("message", take);
      client
        .publishAsync(`${ROOT}/bridge/request/${verb}`, JSON.stringify({ ...input, transaction }), { qos: 1 })
        .catch(() => end({ isOk: false, text: "FORBIDDEN" }));
    });
  return {
    name: verb,
    operation,
    isRead: operation.role === "viewer",
    input: operation.input as Schema,
    ask,
  };
}

/** Returns the text of a ZIP file's entries, whose data ends by itself. */
function unzipped(file: Buffer): string {
  const starts = [...file.toString("latin1").matchAll(new RegExp(`PK${String.fromCharCode(3, 4)}`, "g"))];
  return starts
    .map(({ index }) =>
      inflateRawSync(
        file.subarray(index + 30 + file.readUInt16LE(index + 26) + file.readUInt16LE(index + 28)),
      ),
    )
    .join("");
}

function inputsOf({ name, operation, input }: Way): Input[] {
  const derived = inputsFor(input, candidates);
  const samples = [{}, ...(SAMPLES[operation?.mqtt.verb ?? name] ?? [])];
  const isOpen = operation?.limited !== undefined || OPEN_ROUTES.includes(name);
  return (isOpen ? derived : derived.slice(0, 1)).flatMap((one) =>
    samples.map((more) => ({ ...one, ...more })),
  );
}

/** A refusal may repeat what the caller has typed. */
function withoutEcho(text: string, input: Input): string {
  const typed = new Map<string, unknown[]>();
  harvest(input, typed);
  return [...typed.values()]
    .flat()
    .reduce<string>((rest, word) => rest.replaceAll(JSON.stringify(word).slice(1, -1), ""), text);
}

/** Returns what must stay as it is: all that can be read of these devices, and what they were sent. */
async function stateOf(ids: readonly string[]): Promise<unknown> {
  const reads = OPERATIONS.filter(
    ({ role, limited, input }) => role === "viewer" && limited && String(input.required) === "device",
  );
  const answers: string[] = [];
  for (const device of ids)
    for (const operation of reads) answers.push((await requestWay(operation, admin).ask({ device })).text);
  const { gateway, boards } = site;
  return {
    answers: answers.map(withoutTimes),
    sent: ids.map(
      (id) =>
        boards.get(id)?.model.received.filter(({ kind }) => kind === "command" || kind === "shadow").length,
    ),
    alerts: gateway
      .alerts()
      .filter(({ devices = [] }) => devices.some((id) => ids.includes(id)))
      .map(({ id, state }) => `${id} ${state}`),
    silences: gateway
      .silences()
      .filter(({ match }) => match.device === undefined || ids.includes(match.device)),
    labels: gateway.devices().map(({ label, place, tags }) => ({ label, place, tags })),
  };
}

function withoutTimes(text: string): string {
  return text.replace(/"(\w+Ms|coverage|timeWeightedMean)":[^,}]+/g, "");
}

/** Returns the ways that have succeeded. */
async function sweep(others: readonly string[], foreign: RegExp): Promise<Set<Way>> {
  const before = await stateOf(others);
  const succeeded = new Set<Way>();
  // Changes come last, because they remove what the reads should find.
  for (const way of ways.toSorted((a, b) => Number(b.isRead) - Number(a.isRead)))
    for (const input of inputsOf(way)) {
      const { isOk, text } = await way.ask(input);
      const what = `${way.name} ${JSON.stringify(input)}`;
      expect(isOk ? text : withoutEcho(text, input), what).not.toMatch(foreign);
      if (isOk) succeeded.add(way);
      if (way.operation && !way.operation.limited) expect(text, what).toContain("FORBIDDEN");
      if (others.includes(String(input.device)) && way.operation) expect(isOk, what).toBe(false);
    }
  const heardOf = admin.heard.map(({ topic }) => topic);
  const channels = others.flatMap((id) => CHANNELS.map((channel) => `${ROOT}/${id}/${channel}`));
  for (const topic of new Set([...heardOf, ...channels, "cmnd/globex/POWER"])) {
    const { device = "", channel = "" } = parseDeviceTopic(topic) ?? {};
    const isOwn = /^[gs]et$/.test(channel) && !foreign.test(device);
    if (isOwn || topic.startsWith(`${ROOT}/bridge/request/`)) continue;
    await expect(own.client.publishAsync(topic, '{"pump":true}', { qos: 1 }), topic).rejects.toThrow(
      "Not authorized",
    );
  }
  expect(await stateOf(others)).toEqual(before);
  return succeeded;
}

/** Makes all devices act, and returns what the open connections and a new subscription get from then on. */
async function listenToAll(): Promise<string[]> {
  const [heardFrom, eventsFrom] = [own.heard.length, stream.events.length];
  const late = await listener(site.tokens.own);
  const neighbour = await listener(site.tokens.globex);
  for (const asker of [admin, neighbour])
    await requestWay(OPERATIONS.find(({ mqtt }) => mqtt.verb === "devices") as ListedOperation, asker).ask(
      {},
    );
  for (const id of [...site.boards.keys()].sort()) {
    await site.act(id);
    await site.gateway.command(id, { name: "flush" });
    await site.gateway.setDesired(id, { round: transactions });
    await admin.client.publishAsync(`${ROOT}/${id}/get`, "", { qos: 1 });
  }
  // Both connections keep the order, so nothing earlier is under way when this has arrived.
  const last = `the end of round ${transactions}`;
  const board = site.boards.get("own-1");
  board?.model.log(last);
  await board?.client.publishAsync("apps/own-1/end", last, { qos: 1 });
  await stream.until(() => stream.events.some(({ data }) => data.includes(last)));
  await until("the last message", () =>
    [own, late].every(({ heard }) => heard.some(({ text }) => text === last)),
  );
  return [...own.heard.slice(heardFrom), ...late.heard, ...stream.events.slice(eventsFrom)].map((one) =>
    JSON.stringify(one),
  );
}

test("the declarations can be kept", () => {
  const rowsWith = (kind: string) => OPERATIONS.filter(({ limited }) => limited === kind);
  expect(rowsWith("filtered").filter(({ atOwner }) => atOwner)).toEqual([]);
  expect(rowsWith("device").filter(({ input }) => !("device" in input.properties))).toEqual([]);
  expect(LIMITED_TOPICS.filter((topic) => !topic.includes("{device}") && /[#+]/.test(topic))).toEqual([]);
});

test("another customer's new device changes no answer, so no count includes it", {
  tags: "slow",
}, async () => {
  const readAll = async (): Promise<string[]> => {
    const answers: string[] = [];
    // A workbook has the time in its cells.
    for (const way of ways.filter(
      ({ isRead, name }) => isRead && !/^(exportReport|openapi|asyncapi)/.test(name),
    ))
      for (const input of inputsOf(way))
        answers.push(`${way.name} ${withoutTimes((await way.ask(input)).text)}`);
    return answers;
  };
  const before = await readAll();
  await site.add("globex-3", { tags: ["globex", "pumps"] });
  await site.act("globex-3");
  await site.alerted("globex-3", "high-water");
  expect(await readAll()).toEqual(before);
});

test("a grouped alert is worded for the customer's devices alone", async () => {
  const { alerts } = JSON.parse(String((await site.http(site.tokens.own, "GET", "/api/alerts")).bytes));
  const ofRule = (name: string) => alerts.find(({ rule }: { rule?: string }) => rule === name);
  expect(ofRule("high-water")).toMatchObject({
    devices: ["leaver-1", "own-1"],
    deviceCount: 2,
    isReadOnly: true,
  });
  expect(ofRule("high-water").summary).toBe(
    "2 devices of tag:own break the rule high-water: leaver-1, Mill Lane (own-1)",
  );
  expect(ofRule("low-water").summary).toBe(
    site.gateway.alerts().find(({ rule }) => rule === "low-water")?.summary,
  );
  expect(ofRule("backflow").summary).toBe("own-2 meets the condition of the rule backflow");
  expect(ofRule("behind").summary).toBe("Mill Lane (own-1) meets the condition of the rule behind");
  const notices = (all: readonly AlertView[]) =>
    all
      .filter(isNotice)
      .map(({ summary }) => summary)
      .sort();
  expect([notices(site.gateway.alerts()), notices(alerts)]).toEqual([
    ["The highest is 70.625.", "The level is 5."],
    ["The level is 5.", "own-2 got a notice from an automation"],
  ]);
});

test("no route, request, event or topic shows or changes another customer's device", async () => {
  const heard = [...own.heard, ...stream.events]
    .map((one) => JSON.stringify(one))
    .filter((text) => !text.includes("/response/"));
  heard.push(...(await listenToAll()));
  expect(heard.filter((text) => FOREIGN.test(text))).toEqual([]);
  const theirs = own.heard.findLast(({ topic }) => topic === `${ROOT}/bridge/alerts/own`)?.text ?? "[]";
  expect(JSON.parse(theirs)).toContainEqual(expect.objectContaining({ rule: "low-water" }));
  expect(admin.heard.map(({ topic }) => topic)).toContain(`${ROOT}/bridge/alerts/globex`);
  for (const wanted of [
    `${ROOT}/leaver-1"`,
    `${ROOT}/leaver-1/availability`,
    `${ROOT}/leaver-1/event`,
    "apps/leaver-1/note",
    "leaver-1 has started",
  ])
    expect(heard.join()).toContain(wanted);

  const succeeded = [...(await sweep(["globex-1", "globex-2"], FOREIGN))];
  const open = OPERATIONS.filter(({ limited, mqtt }) => limited && !NEVER_SUCCEED.includes(mqtt.verb));
  const untried = open.filter((one) => !succeeded.some(({ operation }) => operation === one));
  expect(untried.map(({ mqtt }) => mqtt.verb)).toEqual([]);
  expect(succeeded.flatMap(({ name, operation }) => (operation ? [] : name)).sort()).toEqual(OPEN_ROUTES);
  expect(String((await site.http(site.tokens.own, "GET", "/metrics")).bytes)).toContain(
    'tardigrade_reading{device="own-1"',
  );
});

test("that holds for a device that loses its tag during the connections", { tags: "slow" }, async () => {
  await site.gateway.note("leaver-1", { removeTags: ["own"] });
  await stream.until(() =>
    stream.events.some(({ event, data }) => event === "removed" && data.includes("leaver-1")),
  );
  await site.gateway.setDesired("leaver-1", { pump: false });
  expect((await listenToAll()).filter((text) => /globex|leaver/i.test(text))).toEqual([]);
  await sweep(["globex-1", "leaver-1"], /globex|leaver/i);
});

test("a subscriber gets the retained topics of a device that becomes the customer's", async () => {
  await site.add("new-1", { tags: ["pumps"] });
  await site.act("new-1");
  const from = own.heard.length;
  await site.gateway.note("new-1", { addTags: ["own"] });
  const wanted = [`${ROOT}/new-1`, `${ROOT}/new-1/availability`, "apps/new-1/note"];
  await until("the retained messages", () =>
    wanted.every((one) => own.heard.slice(from).some(({ topic }) => topic === one)),
  );
});

test("a list follows a change of tags at once, and is cut by tag and cursor", async () => {
  const list = async (token: string, query = "") => {
    const { devices, next } = JSON.parse(
      String((await site.http(token, "GET", `/api/devices${query}`)).bytes),
    );
    return [...devices.map(({ id }: { id: string }) => id), next];
  };
  await site.gateway.note("leaver-1", { removeTags: ["own"] });
  expect(await list(site.tokens.own)).toEqual(["new-1", "own-1", "own-2", undefined]);
  expect(await list(site.tokens.own, "?tag=globex")).toEqual([undefined]);
  expect(await list(site.tokens.admin, "?tag=own&after=new-1&limit=1")).toEqual(["own-1", "own-1"]);
  expect(site.gateway.devices({ tag: "own", after: "new-1", limit: 1 })).toMatchObject([{ id: "own-1" }]);
});

test("a customer can log in with the command line, which then lists their devices", async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("TARDIGRADE_LOGIN", join(scratch, "login.json"));
  vi.stubEnv("TARDIGRADE_MQTT_PASSWORD", site.tokens.own);
  expect(await tardi(`login mqtt://127.0.0.1:${site.port} --site ${SITE} --username ana`)).not.toContain(
    "exit",
  );
  expect(await tardi("devices --username ana")).toMatch(/^(?!.*globex).*own-1/s);
  expect(await tardi("alerts --username ana")).not.toMatch(/globex|exit/);
  // A token needs no user name.
  expect(await tardi(`devices --url mqtt://127.0.0.1:${site.port} --site ${SITE}`)).toContain("own-1");
});

test("a limited client cannot disturb other clients, or leave a message behind", async () => {
  const will = { topic: `${ROOT}/own-2/set`, payload: Buffer.from('{"fromWill":true}') };
  const { client } = await site.logIn(site.tokens.own, { clientId: "globex-1", will });
  await expect(client.subscribeAsync(`$share/workers/${ROOT}/+`)).rejects.toThrow("Not authorized");
  const board = site.boards.get("globex-1");
  expect([board?.client.connected, board?.model.hellos]).toEqual([true, 2]);
  client.stream.destroy();
  await site.logIn(site.tokens.own, { clientId: "globex-1" });
  await own.client.publishAsync(will.topic, '{"fromSet":true}', { qos: 1 });
  await until("the change", () => "fromSet" in (site.gateway.shadow("own-2")?.desired ?? {}));
  expect(site.gateway.shadow("own-2")?.desired).not.toHaveProperty("fromWill");
  expect(
    admin.heard.filter(({ topic, text }) => topic.endsWith("/availability") && text === "offline"),
  ).toEqual([]);
});
