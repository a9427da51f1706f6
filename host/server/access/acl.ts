/**
 * Decides who may publish and subscribe where. The embedded broker calls these rules, and mosquitto gets them
 * as a file. Nobody but the gateway may publish the gateway's topics, or one device could pose as another.
 *
 *   | topic below tardi/<site>/        | device (own)   | viewer | operator, admin |
 *   | <device>/up, /availability       | write          | read   | read            |
 *   | <device>/down                    | read           |        |                 |
 *   | <device>, /telemetry             |                | read   | read            |
 *   | <device>/event, /restart         |                | read   | read            |
 *   | <device>/health-change           |                | read   | read            |
 *   | <device>/set                     |                |        | write           |
 *   | <device>/get                     |                | write  | write           |
 *   | bridge/brokers                   | read           | read   | read            |
 *   | bridge/request/<verb that reads> |                | write  | write           |
 *   | bridge/request/wifi/...          |                |        | only an admin   |
 *   | bridge/request/<other verbs>     |                |        | write           |
 *
 * A user hears only the responses to its own log-in. No client hears the requests of users or of nodes.
 *
 * A log-in that is limited to tags hears only what limited-topics.ts lists, and the responses to its own requests.
 * It publishes only requests, and `set` and `get` for its devices. Each message is checked when it passes.
 *
 * Outside tardi/, a device may use its app's topics below `apps/<device>/`, and those that it was granted.
 * Its discovery messages may name only those topics, too. If a rule takes the device from a payload,
 * naming another device needs the topic `devices/<family>/<name>`.
 *
 * The shared log-in `mqtt.username` is the device that its client id names. It may use topics outside tardi/
 * as third-party devices do, except that it may not publish commands there.
 */

import type { ErrorCode } from "../../../protocols/table.ts";
import {
  appTopicPrefix,
  BRIDGE,
  brokersTopic,
  isDeviceId,
  parseDeviceTopic,
  TOPIC_ROOT,
} from "../../../protocols/topic.ts";
import { filterCovers, topicMatches } from "../../../protocols/topic-filter.ts";
import { type AccessFile, type DeviceCredential, isLimited, isSuspended } from "../../access/access-file.ts";
import { commandTopics } from "../../access/command-topics.ts";
import type { NamedTopic, NamedTopics } from "../../access/named-topic.ts";
import {
  isShared,
  mayAs,
  NODES_ONLY,
  nameOf,
  type Principal,
  recipientOf,
  tagsOf,
} from "../../access/principal.ts";
import { ADMIN_VERBS, READING_VERBS, roleForVerb } from "../../gateway/assembly/operation-table.ts";
import type { BrokerRules } from "../../io/seams.ts";
import { DeviceIndex, type TaggedDevices } from "../../model/device-index.ts";
import { visibleTo } from "../../model/visible.ts";
import { limitedFilters, limitedTopics } from "./limited-topics.ts";

type PublishDecision = "take" | "route" | ErrorCode;

interface BrokerClient {
  readonly id: string;
  readonly principal: Principal;
}

/** Only the device itself may read this topic, because a command's arguments may be secret. */
const DOWN = "/down";

interface RuleOptions {
  readonly namedTopics?: NamedTopics;
  /** Returns the devices with passwords of their own. The shared log-in may not name their command topics. */
  readonly devices?: () => readonly DeviceCredential[];
  /** Returns the gateway's devices, with their present tags. */
  readonly tagged?: () => TaggedDevices;
}

/** `controlFilters` match the configured topics on which third-party devices take commands. */
export function topicRules(
  site: string,
  controlFilters: readonly string[] = [],
  { namedTopics = () => [], devices = () => [], tagged = () => new DeviceIndex() }: RuleOptions = {},
): BrokerRules<Principal> {
  const isCommand = commandTopics(controlFilters);
  const root = `${TOPIC_ROOT}/`;
  const prefix = `${root}${site}/`;
  const [request, response] = [`${prefix}${BRIDGE}/request/`, `${prefix}${BRIDGE}/response/`];
  /** Which device this client speaks for. Where nobody has to say who they are, the client id is the name. */
  const ownDevice = ({ id, principal }: BrokerClient): string | undefined => {
    if (principal.kind === "device") return principal.device;
    return principal.kind === "anonymous" ? id : undefined;
  };
  const asks = (client: BrokerClient, verb: string): PublishDecision => {
    if (client.principal.kind === "device") return "TOPIC_FOREIGN";
    return mayAs(client.principal, roleForVerb(verb)) ? "route" : "FORBIDDEN";
  };
  const onDevice = (client: BrokerClient, device: string, channel: string): PublishDecision => {
    switch (channel) {
      case "up":
        return ownDevice(client) === device ? "take" : "TOPIC_FOREIGN";
      case "availability":
        return ownDevice(client) === device ? "route" : "TOPIC_FOREIGN";
      case "set":
      case "get":
        if (!isDeviceId(device)) return "DEVICE_ID_INVALID";
        if (client.principal.kind === "device") return "TOPIC_FOREIGN";
        return mayAs(client.principal, channel === "get" ? "viewer" : "operator") ? "route" : "FORBIDDEN";
      case "down":
      case "telemetry":
      case "event":
      case "restart":
      case "health-change":
        return "TOPIC_FOREIGN";
      default:
        return "TOPIC_INVALID";
    }
  };
  const sharedDeviceReads = ({ id }: BrokerClient, topic: string): boolean =>
    !topic.startsWith(root) ||
    [brokersTopic(site), `${prefix}${id}${DOWN}`, `${prefix}${id}/availability`].includes(topic);
  const hears = (client: BrokerClient, topic: string, to: string | undefined): boolean => {
    if (to === NODES_ONLY || isBoardTopicBarred(client, topic)) return false;
    const start = topic.startsWith(request) ? request : topic.startsWith(response) ? response : undefined;
    if (start === undefined)
      return client.principal.kind !== "user" || !topic.endsWith(DOWN) || !topic.startsWith(root);
    const isForOther = start === request || (to !== undefined && to !== nameOf(client.principal));
    return !isForOther && asks(client, topic.slice(start.length)) === "route";
  };
  const mayName = ({ principal }: BrokerClient, named: NamedTopic): boolean =>
    principal.kind === "device"
      ? named.owners?.includes(principal.device) ||
        [`${appTopicPrefix(principal.device)}#`, ...principal.topics].some((own) =>
          filterCovers(own, named.topic),
        )
      : !named.isCommand || !devices().some(({ topics }) => matchesOne(topics, named.topic));
  const audienceOf = limitedTopics(site, tagged);
  const limitedHears = (client: BrokerClient, topic: string, to: string | undefined): boolean => {
    const tags = tagsOf(client.principal);
    if (!topic.startsWith(response))
      return to === undefined && (audienceOf(topic)?.some((tag) => tags?.includes(tag)) ?? true);
    return to === recipientOf(nameOf(client.principal), tags) && hears(client, topic, undefined);
  };
  const limitedPublish = (client: BrokerClient, topic: string): PublishDecision => {
    // Only this node's gateway may get the request, because only it learns of the limit.
    if (topic.startsWith(request))
      return asks(client, topic.slice(request.length)) === "route" ? "take" : "FORBIDDEN";
    const { site: named, device = "", channel = "" } = parseDeviceTopic(topic) ?? {};
    const isOwn = named === site && visibleTo(tagsOf(client.principal), tagged()).has(device);
    return isOwn && (channel === "set" || channel === "get")
      ? onDevice(client, device, channel)
      : "FORBIDDEN";
  };
  return {
    foreignTopicIn: (client, { topic, payload }) =>
      client.principal.kind === "device" || isSharedDevice(client)
        ? namedTopics(topic, payload).find((named) => !mayName(client, named))?.topic
        : undefined,
    publish: (client, topic) => {
      // A broker believes its own topics: what is published there can end other clients' connections (MQTT
      // 3.1.1, 4.7.2).
      if (topic.startsWith("$")) return "TOPIC_INVALID";
      if (tagsOf(client.principal) !== undefined) return limitedPublish(client, topic);
      if (isBoardTopicBarred(client, topic)) return "TOPIC_FOREIGN";
      if (isSharedDevice(client) && !topic.startsWith(root)) return isCommand(topic) ? "FORBIDDEN" : "route";
      if (!topic.startsWith(prefix))
        return topic.startsWith(root) ? "TOPIC_INVALID" : elsewhere(client, topic);
      const slash = topic.indexOf("/", prefix.length);
      const device = topic.slice(prefix.length, slash < 0 ? undefined : slash);
      if (device === BRIDGE) {
        return topic.startsWith(request) ? asks(client, topic.slice(request.length)) : "TOPIC_FOREIGN";
      }
      if (slash < 0) return isDeviceId(device) ? "TOPIC_FOREIGN" : "TOPIC_INVALID";
      return onDevice(client, device, topic.slice(slash + 1));
    },
    subscribe: (client, filter) => {
      const { principal } = client;
      if (isBoardTopicBarred(client, filter)) return "TOPIC_FOREIGN";
      if (isSharedDevice(client)) return sharedDeviceReads(client, filter) ? undefined : "FORBIDDEN";
      if (principal.kind === "anonymous") return undefined;
      if (principal.kind === "device") {
        if (filter === brokersTopic(site) || isBelow(appTopicPrefix(principal.device), filter))
          return undefined;
        const own = ["down", "availability"].some(
          (channel) => filter === `${prefix}${principal.device}/${channel}`,
        );
        return own || principal.topics.some((granted) => filterCovers(granted, filter))
          ? undefined
          : "TOPIC_FOREIGN";
      }
      return filter.startsWith(root) && filter.endsWith(DOWN) ? "FORBIDDEN" : undefined;
    },
    receive: (client, topic, to) => {
      if (tagsOf(client.principal) !== undefined) return limitedHears(client, topic, to);
      return isSharedDevice(client) ? sharedDeviceReads(client, topic) : hears(client, topic, to);
    },
    tagsOf,
    audienceOf: (topic) => (topic.startsWith(response) ? undefined : audienceOf(topic)),
    retainedFilters: (tags) => limitedFilters(site, tags, tagged()),
    name: nameOf,
  };
}

function isBoardTopicBarred({ principal }: BrokerClient, topic: string): boolean {
  return principal.kind === "device" && principal.isNoBoard === true && topic.startsWith(`${TOPIC_ROOT}/`);
}

function isSharedDevice({ principal }: BrokerClient): boolean {
  return isShared(principal);
}

function elsewhere({ principal }: BrokerClient, topic: string): PublishDecision {
  if (principal.kind === "device") {
    const isOwn = isBelow(appTopicPrefix(principal.device), topic);
    return isOwn || matchesOne(principal.topics, topic) ? "route" : "TOPIC_FOREIGN";
  }
  // An operator may speak to plain devices by their own topics; a viewer changes nothing.
  return mayAs(principal, "operator") ? "route" : "FORBIDDEN";
}

/** The filter `a/#` matches `a` too. */
function isBelow(prefix: string, topic: string): boolean {
  return `${topic}/`.startsWith(prefix);
}

function matchesOne(filters: readonly string[], topic: string): boolean {
  if (/[#+]/.test(topic)) return false;
  return filters.some((filter) => topicMatches(filter, topic));
}

/**
 * An `acl_file` for mosquitto. Users are named one by one. A device is whoever logs in with its name (`%u`);
 * where devices have no credentials (`access` absent) the client id (`%c`) is taken for it, which is a matter
 * of trust.
 */
export function aclFile(
  site: string,
  users: { readonly gateway: string; readonly operators?: readonly string[] },
  access?: AccessFile,
): string {
  const at = `${TOPIC_ROOT}/${site}`;
  const name = access === undefined ? "%c" : "%u";
  const lines = [
    `# Topic rules of tardigrade site "${site}". Made by the gateway; changes here are lost when it is made again.`,
    access === undefined
      ? "# A device (any client): its own topics, its client id being its name."
      : "# A device: its own topics, its user name being its id. Set allow_anonymous false.",
    `pattern write ${at}/${name}/up`,
    `pattern write ${at}/${name}/availability`,
    `pattern read ${at}/${name}/down`,
    `pattern read ${at}/${name}/availability`,
    `pattern readwrite ${appTopicPrefix(name)}#`,
    "",
    `user ${users.gateway}`,
    "topic readwrite #",
  ];
  for (const operator of users.operators ?? []) lines.push("", `user ${operator}`, ...rulesOf(at, true));
  for (const person of access?.users ?? []) {
    // A list cannot follow the devices' tags, and mosquitto does not tell the gateway who has sent a request.
    if (isLimited(person) || isSuspended(person)) {
      lines.push("", `user ${person.name}`, "topic deny #");
      continue;
    }
    lines.push("", `user ${person.name}`, ...rulesOf(at, person.role !== "viewer"));
    if (person.role === "operator")
      lines.push(...ADMIN_VERBS.map((verb) => `topic deny ${at}/${BRIDGE}/+/${verb}`));
  }
  for (const { id, topics } of access?.devices ?? []) {
    if (topics.length > 0)
      lines.push("", `user ${id}`, ...topics.map((filter) => `topic readwrite ${filter}`));
  }
  return `${lines.join("\n")}\n`;
}

function rulesOf(at: string, operates: boolean): string[] {
  const ofBridge = operates
    ? ["#"]
    : ["+", "home-assistant/+", ...READING_VERBS.flatMap((verb) => [`request/${verb}`, `response/${verb}`])];
  // One level each: `#` would let a person hear what devices are told.
  const reads = [
    "+",
    "+/availability",
    "+/telemetry",
    "+/event",
    "+/restart",
    "+/health-change",
    "+/set",
    "+/get",
    ...ofBridge.map((path) => `${BRIDGE}/${path}`),
  ].map((path) => `topic read ${at}/${path}`);
  const verbs = operates ? ["#"] : READING_VERBS;
  return [
    ...reads,
    "topic read homeassistant/#",
    `topic write ${at}/+/get`,
    ...verbs.map((verb) => `topic write ${at}/${BRIDGE}/request/${verb}`),
    // Home Assistant logs in as an operator, and its birth message makes devices announce themselves.
    ...(operates ? [`topic write ${at}/+/set`, "topic write homeassistant/status"] : []),
  ];
}

/** A password file for mosquitto: devices, and active users that have a generated password and no limit. */
export function passwordFile(access: AccessFile): string {
  const line = (name: string, hash: string | undefined): string =>
    hash === undefined ? "" : `${name}:${hash}\n`;
  return [
    ...access.users
      .filter((user) => !isLimited(user) && !isSuspended(user))
      .map(({ name, mosquitto }) => line(name, mosquitto)),
    ...access.devices.map(({ id, mosquitto }) => line(id, mosquitto)),
  ].join("");
}
