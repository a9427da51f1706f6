/**
 * The ESPHome nodes that announce themselves. The reader of Home Assistant's discovery reads and commands them. This
 * file tells it which entities are ESPHome's, and gives them the names that they have without an announcement.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Templates } from "../../../../io/seams.ts";
import {
  type Announcement,
  type Decoded,
  type DecodeOptions,
  type DecodeResult,
  type DecoderContext,
  deviceIdOf,
  isEmpty,
  listOf,
  type Publish,
  type Target,
} from "../decoder.ts";
import { type Config, type EntityConfig, textOf } from "../discovery/configs.ts";
import { type Claim, DISCOVERED_FAMILY, Discovery } from "../discovery/discovery.ts";
import type { EntityValue } from "../discovery/entity-keys.ts";
import { fieldsOf } from "../payload.ts";

export const FAMILY = "esphome";
export const TOPICS_MAX = 250_000;
const KINDS =
  "sensor|binary_sensor|text_sensor|switch|fan|lock|number|light|cover|valve|select|text|alarm_control_panel|climate|event";
/** The prefix, the kind of component, its name, and the part of it that has a topic of its own. */
export const STATE_TOPIC = new RegExp(`^(.+?)/(${KINDS})/([^/]+)(?:/([^/]+))?/state$`);
/** The parts whose topics ESPHome names otherwise than the reader does. */
const PARTS = new Map([
  ["speed", "speed_level"],
  ["target-low", "target_temperature_low"],
  ["target-high", "target_temperature_high"],
]);
const NO_ENGINE = "templates need the family homeassistant";
/** ESPHome itself announces no template. */
const NO_TEMPLATES: Templates = { problemOf: () => NO_ENGINE, with: () => () => new Error(NO_ENGINE) };

export interface NodesOptions {
  readonly discoveryPrefixes: readonly string[];
  /** They are given if the family homeassistant is on. */
  readonly templates: Templates | undefined;
  /** Returns the name of the node with this topic prefix, if a layout in the settings covers it. */
  readonly laidOutName: (base: string) => string | undefined;
}

export class AnnouncedNodes {
  /** The nodes whose prefix only their announcements have shown. They are named by the whole prefix. */
  readonly prefixes = new Set<string>();
  /** The topics of other firmwares that look like a node's. ESPHome's own values need no template. */
  readonly foreign = new Set<string>();
  readonly #options: NodesOptions;
  readonly #reader: Discovery;
  /** The node's address for each topic of an entity that has none of the usual topics. */
  readonly #ownTopics = new Map<string, string>();
  /** The topic prefix of each node, by its level in the topics of its announcements. */
  readonly #bases = new Map<string, string>();
  #context: DecoderContext | undefined;

  constructor(options: NodesOptions) {
    this.#options = options;
    this.#reader = new Discovery(options.discoveryPrefixes, options.templates ?? NO_TEMPLATES, {
      claim: (entity, place) => this.#claim(entity, place),
    });
  }

  open(context: DecoderContext): void {
    this.#context = context;
    const redeclared: DecoderContext["redeclared"] = (_, { name }) => context.redeclared(FAMILY, { name });
    // A node goes on publishing when its announcements are cleared, so it is not removed.
    this.#reader.open({
      ...context,
      subscribe: (filter) => context.subscribe(filter),
      redeclared,
      remove: redeclared,
    });
  }

  learn(topic: string, payload: Uint8Array): void {
    this.#reader.learn(topic, payload);
  }

  recall(topic: string, text: string): void {
    this.#reader.recall(topic, text);
  }

  /** Returns whether an entity that has none of the usual topics is read here. */
  takes(topic: string): boolean {
    return this.#ownTopics.has(topic) && this.#reader.listensTo(topic) && !this.#isDiscovered(topic);
  }

  /** Returns undefined if no announcement explains the message. */
  decode(topic: string, payload: Uint8Array, options?: DecodeOptions): readonly Decoded[] | undefined {
    if (!this.#reader.listensTo(topic)) return undefined;
    if (this.#isDiscovered(topic)) return [];
    const all = listOf(this.#reader.decoderOf(topic)(topic, payload, options) as DecodeResult);
    return topic.endsWith("/status") && all.every(isEmpty) ? undefined : all.map((one) => this.#asNode(one));
  }

  encode(target: Target, value: Value): Publish | undefined {
    return this.#reader.encode({ ...target, address: target.name }, value);
  }

  announcementsOf(name: string): readonly Announcement[] {
    return this.#reader.announcementsOf({ name, address: name });
  }

  /** Up to version 0.6.0, the family homeassistant made a second device of such entities. That one keeps them. */
  #isDiscovered(topic: string): boolean {
    const address = this.#options.templates && this.#ownTopics.get(topic);
    return address !== undefined && this.#context?.isStored(DISCOVERED_FAMILY, address) === true;
  }

  #asNode({ address: _address, isDiscovered: _isDiscovered, ...said }: Decoded): Decoded {
    const { name, readings, states } = said;
    const controlled = states.map((state) => {
      const target = { family: FAMILY, name, state: state.name, field: state.field };
      // This replaces the control that a message before the announcement has left.
      return state.isSettable ? { ...state, control: (value: Value) => this.encode(target, value) } : state;
    });
    const isLiteral = readings.length === 1 && readings[0]?.unit !== "" && states.length === 0;
    return {
      ...said,
      device: deviceIdOf(FAMILY, name),
      board: FAMILY,
      app: FAMILY,
      states: controlled,
      isLiteral,
    };
  }

  #claim({ platform, config }: EntityConfig, [node = "", object = ""]: readonly string[]): Claim | undefined {
    const topics = Object.entries(config).flatMap(([key, topic]) =>
      key.endsWith("_topic") && typeof topic === "string" && !/[#+]/.test(topic) ? [topic] : [],
    );
    const usual = topics.filter((topic) => STATE_TOPIC.test(topic));
    if (config.value_template !== undefined) {
      if (this.foreign.size < TOPICS_MAX) for (const topic of usual) this.foreign.add(topic);
      return undefined;
    }
    const { identifiers, sw_version: version = null } = fieldsOf(config.device);
    const address =
      typeof identifiers === "string" && /^[0-9a-f]{12}$/.test(identifiers) ? identifiers : undefined;
    // The status sensor has the node's availability as its state.
    const statusTopic =
      textOf(config, "availability_topic") ??
      (platform === "binary_sensor" ? textOf(config, "state_topic") : "");
    const status = /^(.+)\/status$/.exec(statusTopic ?? "")?.[1];
    const [, base = status ?? this.#bases.get(node) ?? node, kind = platform, item = object] =
      STATE_TOPIC.exec(usual[0] ?? "") ?? [];
    const laidOut = this.#options.laidOutName(base);
    const isNode =
      usual.length === 0
        ? address !== undefined && isSigned(config, { platform, address })
        : laidOut !== undefined || status === base || /esphome/i.test(String(version));
    if (!isNode || this.#bases.size + this.prefixes.size + this.#ownTopics.size >= TOPICS_MAX)
      return undefined;
    const name = laidOut ?? base;
    this.#bases.set(node, base);
    if (address !== undefined) this.#context?.identify(FAMILY, [{ name, address }], { isCertain: false });
    if (laidOut === undefined) {
      this.prefixes.add(base);
      for (const topic of [`${base}/status`, ...usual]) this.#context?.subscribe(topic);
    }
    if (usual.length === 0 && address !== undefined)
      for (const topic of topics)
        if (topic !== config.availability_topic && topic !== `${base}/status`)
          this.#ownTopics.set(topic, address);
    return {
      config: {
        ...(status && { availability_topic: `${status}/status` }),
        ...unsaidOf(kind, `${base}/${kind}/${item}`),
        ...config,
        device: { identifiers: name, name, sw_version: version },
      },
      adapt: (value) => ({
        ...withUsualSort(value, kind),
        naming: namingOf(value, kind, item),
        isVerbatim: true,
      }),
    };
  }
}

/** ESPHome has two ways to make an entity's unique id (mqtt_component.cpp). */
function isSigned(
  config: Config,
  { platform, address }: Readonly<Record<"platform" | "address", string>>,
): boolean {
  const id = textOf(config, "unique_id") ?? "";
  const isOwnId = id.startsWith(`ESP${platform}`) || id.startsWith(`${address}-${platform}-`);
  return isOwnId || /esphome/i.test(String(fieldsOf(config.device).sw_version));
}

/** Returns the keys that some versions leave out, although they hold. */
function unsaidOf(kind: string, topic: string): Config {
  if (kind === "climate") return { temperature_unit: "C" };
  return kind === "cover" || kind === "valve" ? { state_topic: `${topic}/state` } : {};
}

/** Numbers and texts share the platform sensor and its classes, so only a unit or a kind promises a number. */
function withUsualSort(value: EntityValue, kind: string): EntityValue {
  const { unit, kind: metricKind } = value.meaning ?? {};
  if (kind === "text_sensor") return { ...value, sort: "text" };
  return kind === "sensor" && (unit ?? metricKind) === undefined ? { ...value, sort: "sensor" } : value;
}

function namingOf({ part, topic = "" }: EntityValue, kind: string, item: string): EntityValue["naming"] {
  const field = `${kind}/${item}`;
  if (kind === "light")
    return part === ""
      ? { field: `${field}.state`, name: item }
      : { field: `${field}.${part}`, name: `${item}-${part === "brightness" ? "level" : part}` };
  if (part === "") return { field, name: item };
  const level = STATE_TOPIC.exec(topic)?.[4] ?? PARTS.get(part) ?? part.replaceAll("-", "_");
  return { field: `${field}/${level}`, name: `${item}-${level}` };
}
