/** docs/reference/topics.md: the topics on which a site is watched, from their declarations. */
import { TOPICS, type Topic } from "../../host/model/topics.ts";
import { LIMITED_TOPICS } from "../../host/server/access/limited-topics.ts";
import { code, page, table } from "./markdown.ts";

export function topicsPage(): string {
  return page("host/model/topics.ts", "Topics to watch", [
    "Any MQTT client can watch a site. These topics are under `tardi/<site>/`, and need the role `viewer`. The [protocol](protocol.md#mqtt-topics) lists the other topics.",
    "```sh\nmosquitto_sub -v -t 'tardi/home/+/restart' -t 'tardi/home/+/event' -t tardi/home/bridge/alert-change\n```",
    table(TOPICS, [
      { title: "topic", of: ({ path }) => code(path.replaceAll(/\{(\w+)\}/g, "<$1>")) },
      { title: "content", of: ({ summary }) => `${summary}.` },
      { title: "payload", of: ({ payload }) => typeOf(payload) },
      { title: "retained", of: ({ isRetained }) => (isRetained ? "yes" : "no") },
      {
        title: "with [a limit to tags](../guides/customers.md)",
        of: ({ path }) => (LIMITED_TOPICS.includes(`tardi/{site}/${path}`) ? "yes" : "no"),
      },
    ]),
    "A topic that is not retained has the same JSON as the event of that `type` in `GET /api/events`. In a site, one node publishes each message, and the stream of a node has the types `restart` and `health` only for its own devices. A gateway that stops does not publish afterwards what it had not yet published, so take complete lists from the [requests](requests.md) `restarts`, `logs` and `alerts`.",
    "If you use an external broker with an access list, run `tardi device acl` again after an upgrade, so that users may read the new topics.",
    "## Types for programs",
    "`GET /asyncapi.json` describes these topics and all requests in AsyncAPI 3.0, from which you can generate a client. A client that is generated from OpenAPI has the [same types](http.md#types), and `GatewayEvent` for the event stream. A program that runs its own gateway imports that type from `tardigrade/gateway`.",
  ]);
}

function typeOf(schema: Topic["payload"]): string {
  const {
    title,
    items,
    enum: words,
  } = schema as { title?: string; items?: object; enum?: readonly string[] };
  if (items !== undefined) return `list of ${typeOf(items)}`;
  return words?.map(code).join(", ") ?? code(title ?? "");
}
