// @module-tag slow
/** AsyncAPI's own parser reads GET /asyncapi.json, and what a gateway really sends is compared with what it has read. */
import { type AsyncAPIDocumentInterface, DiagnosticSeverity, Parser } from "@asyncapi/parser";
import { Value } from "typebox/value";
import { afterAll, beforeAll, expect, test } from "vitest";
import { OPERATIONS, VERBS } from "../../../host/gateway/assembly/operation-table.ts";
import { TOPICS } from "../../../host/model/topics.ts";
import { LIMITED_TOPICS } from "../../../host/server/access/limited-topics.ts";
import { topicMatches } from "../../../protocols/topic-filter.ts";
import { type CustomerSite, openCustomerSite, SITE } from "../../support/gateway/customer-site.ts";
import { closed } from "../../support/gateway/described.ts";
import { sseClient } from "../../support/gateway/sse-client.ts";
import { until } from "../../support/until.ts";

let site: CustomerSite;
let document: AsyncAPIDocumentInterface;
let findings: string[];

beforeAll(async () => {
  site = await openCustomerSite();
  const parsed = await new Parser().parse(JSON.stringify(await site.asAdmin("GET", "/asyncapi.json")));
  findings = parsed.diagnostics
    .filter(({ severity }) => severity <= DiagnosticSeverity.Warning)
    .map(({ path, message }) => `${path.join(".")}: ${message}`);
  document = parsed.document as AsyncAPIDocumentInterface;
}, 120_000);
afterAll(() => site?.close());

test("the parser finds no fault, and sees each topic and request", () => {
  expect(findings).toEqual([]);
  expect(document.operations().filterByReceive()).toHaveLength(TOPICS.length);
  expect(document.operations().filterBySend()).toHaveLength(VERBS.length);
});

test("a client that is generated from it can log in", () => {
  const requirements = document.servers().get("broker")?.security() ?? [];
  expect(requirements.flatMap((one) => one.all().map((each) => each.scheme().type()))).toEqual([
    "userPassword",
  ]);
});

test("a limited log-in gets each topic about a device, and none that tells of other devices", () => {
  const refused = TOPICS.filter(({ path }) => !LIMITED_TOPICS.includes(`tardi/{site}/${path}`));
  expect(refused).toEqual(TOPICS.filter(({ path }) => /^bridge\/(?!state$|alerts\/)/.test(path)));
});

test("messages, responses and the event stream are as described, with no other field", async () => {
  const { client, heard } = await site.logIn(site.tokens.admin);
  await client.subscribeAsync(`tardi/${SITE}/#`);
  const stream = sseClient(site.httpPort, "/api/events?from=0", {
    authorization: `Bearer ${site.tokens.admin}`,
  });
  await stream.until(() => stream.events.length > 0);
  await site.add("own-3", { tags: ["own"] });
  await site.act("own-3");
  await site.gateway.command("own-3", { name: "flush" });
  await site.alerted("own-3", "high-water");
  const reads = OPERATIONS.filter(({ role }) => role === "viewer");
  for (const { mqtt, input } of reads) {
    const request = {
      transaction: mqtt.verb,
      device: "own-3",
      ...("metric" in input.properties && { metric: "level" }),
    };
    await client.publishAsync(`tardi/${SITE}/bridge/request/${mqtt.verb}`, JSON.stringify(request), {
      qos: 1,
    });
  }
  await until(
    "all responses",
    () => heard.filter(({ topic }) => topic.includes("/response/")).length === reads.length,
  );

  const misfits: string[] = [];
  const seen = new Set<string>();
  const compare = (name: string, schema: object, value: unknown): void => {
    seen.add(name);
    for (const { instancePath, message } of Value.Errors(schema, value))
      misfits.push(`${name}${instancePath}: ${message}`);
  };
  // The broker does not pass these on to others, or they have their own formats.
  for (const { topic, text } of heard.filter(({ topic }) => !/\/(request|home-assistant)\//.test(topic))) {
    const channel = document
      .channels()
      .all()
      .find((one) => topicMatches(String(one.address()).replace(/\{\w+\}/, "+"), topic));
    const message = channel?.messages().all()[0];
    const value = message?.contentType() === "text/plain" ? text : JSON.parse(text);
    compare(channel?.id() ?? topic, closed({}, message?.payload()?.json() ?? { not: {} }), value);
  }
  const openApi = await site.asAdmin("GET", "/openapi.json");
  const { schema } = openApi.paths["/api/events"].get.responses[200].content["text/event-stream"];
  for (const { event, data } of stream.events)
    compare(`${event} event`, closed(openApi, schema), JSON.parse(data));
  expect([...new Set(misfits)]).toEqual([]);
  expect([...seen]).toEqual(
    expect.arrayContaining([
      "appEvent",
      "healthChange",
      "alertChange",
      "crashes",
      "responseRestarts",
      "health event",
    ]),
  );
});
