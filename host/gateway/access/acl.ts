/**
 * Who may publish and subscribe where: for the embedded broker as functions, for mosquitto as the file that
 * says the same. A device writes to its own `up` and `availability` only and hears its own `down`. What the
 * gateway itself states (state, telemetry, down, bridge/state and so on) nobody else may publish, or a device
 * could speak for another. A user's role decides what it may ask.
 *
 *   | topic below tardi/<site>/        | device (own)   | viewer | operator, admin |
 *   | <device>/up, /availability       | write          | read   | read            |
 *   | <device>/down                    | read           |        |                 |
 *   | <device>, /telemetry             |                | read   | read            |
 *   | <device>/set                     |                |        | write           |
 *   | <device>/get                     |                | write  | write           |
 *   | bridge/brokers                   | read           | read   | read            |
 *   | bridge/request/<verb that reads> |                | write  | write           |
 *   | bridge/request/<other verbs>     |                |        | write           |
 *
 * Outside tardi/, a device may use its app's topics below `apps/<device>/`, and those that it was granted.
 *
 * The shared log-in `mqtt.username` is an operator, and also the device that its client id names. With
 * `mqtt.role: device` it is only that device, and may use topics outside tardi/ as third-party devices do,
 * except that it may not publish commands there.
 */
import type { ErrorCode } from "../../../protocols/table.ts";
import { appTopicPrefix, BRIDGE, brokersTopic, isDeviceId, TOPIC_ROOT } from "../../../protocols/topic.ts";
import { topicMatches } from "../../../protocols/topic-filter.ts";
import type { BrokerRules } from "../../io/seams.ts";
import { READING_VERBS } from "../operations/table.ts";
import type { AccessFile } from "./access-file.ts";
import { commandTopics } from "./command-topics.ts";
import { mayAs, nameOf, type Principal } from "./principal.ts";

type PublishDecision = "take" | "route" | ErrorCode;

interface BrokerClient {
  readonly id: string;
  readonly principal: Principal;
}

/**
 * Nobody but the device itself reads what it is told: commands may carry what other people have no business
 * with.
 */
const DOWN = "/down";

/** `controlFilters` match the configured topics on which third-party devices take commands. */
export function topicRules(site: string, controlFilters: readonly string[] = []): BrokerRules<Principal> {
  const isCommand = commandTopics(controlFilters);
  const root = `${TOPIC_ROOT}/`;
  const prefix = `${root}${site}/`;
  const request = `${prefix}${BRIDGE}/request/`;
  /** Which device this client speaks for. Where nobody has to say who they are, the client id is the name. */
  const ownDevice = ({ id, principal }: BrokerClient): string | undefined => {
    if (principal.kind === "device") return principal.device;
    return principal.kind === "anonymous" ? id : undefined;
  };
  const asks = (client: BrokerClient, verb: string): PublishDecision => {
    if (client.principal.kind === "device") return "TOPIC_FOREIGN";
    const reads = (READING_VERBS as readonly string[]).includes(verb);
    return mayAs(client.principal, reads ? "viewer" : "operator") ? "route" : "FORBIDDEN";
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
        return "TOPIC_FOREIGN";
      default:
        return "TOPIC_INVALID";
    }
  };
  const sharedDeviceReads = ({ id }: BrokerClient, topic: string): boolean =>
    !topic.startsWith(root) ||
    [brokersTopic(site), `${prefix}${id}${DOWN}`, `${prefix}${id}/availability`].includes(topic);
  return {
    publish: (client, topic) => {
      // A broker believes its own topics: what is published there can end other clients' connections (MQTT
      // 3.1.1, 4.7.2).
      if (topic.startsWith("$")) return "TOPIC_INVALID";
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
      if (isSharedDevice(client)) return sharedDeviceReads(client, filter) ? undefined : "FORBIDDEN";
      if (principal.kind === "anonymous") return undefined;
      if (principal.kind === "device") {
        if (filter === brokersTopic(site) || isBelow(appTopicPrefix(principal.device), filter))
          return undefined;
        const own = ["down", "availability"].some(
          (channel) => filter === `${prefix}${principal.device}/${channel}`,
        );
        return own || principal.topics.includes(filter) || matchesOne(principal.topics, filter)
          ? undefined
          : "TOPIC_FOREIGN";
      }
      return filter.startsWith(root) && filter.endsWith(DOWN) ? "FORBIDDEN" : undefined;
    },
    receive: (client, topic) =>
      isSharedDevice(client)
        ? sharedDeviceReads(client, topic)
        : client.principal.kind !== "user" || !topic.endsWith(DOWN) || !topic.startsWith(root),
    name: nameOf,
  };
}

function isSharedDevice({ principal }: BrokerClient): boolean {
  return principal.kind === "anonymous" && principal.isDeviceOnly === true;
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

/** A filter asked for with wildcards is allowed only as it stands in the list. */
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
  const people = [
    ...(users.operators ?? []).map((operator) => ({ name: operator, role: "operator" as const })),
    ...(access?.users ?? []),
  ];
  for (const person of people)
    lines.push("", `user ${person.name}`, ...rulesOf(at, person.role !== "viewer"));
  for (const { id, topics } of access?.devices ?? []) {
    if (topics.length > 0)
      lines.push("", `user ${id}`, ...topics.map((filter) => `topic readwrite ${filter}`));
  }
  return `${lines.join("\n")}\n`;
}

function rulesOf(at: string, operates: boolean): string[] {
  // One level each: `#` would let a person hear what devices are told.
  const reads = ["+", "+/availability", "+/telemetry", "+/set", "+/get", `${BRIDGE}/#`].map(
    (path) => `topic read ${at}/${path}`,
  );
  const verbs = operates ? ["#"] : READING_VERBS;
  return [
    ...reads,
    "topic read homeassistant/#",
    `topic write ${at}/+/get`,
    ...verbs.map((verb) => `topic write ${at}/${BRIDGE}/request/${verb}`),
    ...(operates ? [`topic write ${at}/+/set`] : []),
  ];
}

/** A password file for mosquitto: devices, and users with a generated password. */
export function passwordFile(access: AccessFile): string {
  const line = (name: string, hash: string | undefined): string =>
    hash === undefined ? "" : `${name}:${hash}\n`;
  return [
    ...access.users.map(({ name, mosquitto }) => line(name, mosquitto)),
    ...access.devices.map(({ id, mosquitto }) => line(id, mosquitto)),
  ].join("");
}
