/**
 * Zigbee2MQTT's topics. The bridge lists its devices on `bridge/devices`, each with its hardware address and
 * a description of its properties. A friendly name may have slashes: `kitchen/floor light` is one device.
 *
 * The bridge is a device too, and the others are connected through it. zigbee2mqtt-cache.ts tells their reports from
 * the bridge's cache.
 *
 * The list may be missing. The bridge does not publish it again for a broker that has lost its retained messages.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { ANSWERS_STATE } from "../../../../model/device-model.ts";
import type {
  Asked,
  DecodeOptions,
  DecodeResult,
  Decoder,
  DecoderContext,
  Publish,
  Target,
} from "../decoder.ts";
import { shortNameOf } from "../device-values.ts";
import { fieldsOf, isRecord, type Json } from "../payload.ts";
import { payloadOf } from "../reading.ts";
import { type About, asJson, Said } from "../said.ts";
import { CacheRounds } from "./zigbee2mqtt-cache.ts";
import { type Exposed, type Exposes, exposesOf } from "./zigbee2mqtt-exposes.ts";
import { readValues, settingOf } from "./zigbee2mqtt-values.ts";

/** From this version, the bridge says `online` before it answers Home Assistant. */
const MARKS_FROM = "2.12.1";
const FAMILY = "zigbee2mqtt";
/** A description takes 2 to 40 KB. */
const LIST_BYTES_MAX = 128 * 1024 * 1024;
const ACTION = { possibleEvents: [{ name: "action" }] };
const DEVICES_MAX = 50_000;
/** No device can have this name, because its topics are the bridge's own. */
const BRIDGE = "bridge";
const HEALTH = { request: "bridge/request/health_check", response: "bridge/response/health_check" };
const READ_OF_BRIDGE = ["bridge/state", "bridge/event", HEALTH.response];
const ANSWER_MS = 5000;
/** The properties of relays, such as `state` and `state_l2`, can be asked for. */
const RELAY = /^state(?:_|$)/;

interface Listed {
  readonly address: string | undefined;
  readonly exposes: Exposes | undefined;
  /** The description as JSON. Devices of one model share it, and their exposes. */
  readonly text: string;
  /** It publishes JSON, so the topics of its single values only repeat that. */
  hasJson: boolean;
  /** It has been asked for these fields, so a message until this time is its answer. */
  asked?: { readonly fields: readonly string[]; readonly untilMs: number };
}

/** Returns a decoder for each bridge. The devices of all but the first have the base topic in their names. */
export function zigbee2mqtt(bases: readonly string[], discoveryPrefixes: readonly string[]): Decoder[] {
  const others = bases.slice(1).map((base) => `${base}/`);
  return bases.map((base, at) => {
    const own = `${base}/`;
    const isOwn = (name: string): boolean =>
      at === 0 ? !others.some((one) => name.startsWith(one)) : name.startsWith(own);
    return new Bridge({
      prefix: own,
      namePrefix: at === 0 ? "" : own,
      isOwn,
      inner: bases.map((other) => `${other}/`).filter((other) => other !== own && other.startsWith(own)),
      statusTopics: discoveryPrefixes.map((prefix) => `${prefix}/status`),
    });
  });
}

interface BridgeOptions {
  readonly prefix: string;
  readonly namePrefix: string;
  readonly isOwn: (name: string) => boolean;
  /** The prefixes of other bridges that lie below this one's. */
  readonly inner: readonly string[];
  readonly statusTopics: readonly string[];
}

class Bridge implements Decoder {
  readonly filters: readonly string[];
  readonly #options: BridgeOptions;
  #context: DecoderContext | undefined;
  /** By friendly name. */
  #devices = new Map<string, Listed>();
  readonly #cache = new CacheRounds(() => this.#context?.reconsidered?.());
  /** This is assumed until the bridge says otherwise, because its retained settings may be lost. */
  #hearsHomeAssistant = true;

  constructor(options: BridgeOptions) {
    this.#options = options;
    this.filters = [`${options.prefix}#`, ...options.statusTopics];
  }

  open(context: DecoderContext): void {
    this.#context = context;
  }

  bytesMax(topic: string): number | undefined {
    const { prefix, inner } = this.#options;
    if (inner.some((other) => topic.startsWith(other))) return 0;
    const rest = topic.slice(prefix.length);
    if (rest === "bridge/devices" || rest === "bridge/info") return LIST_BYTES_MAX;
    // These are the bridge's own topics, and requests to a device.
    return !READ_OF_BRIDGE.includes(rest) && /^bridge\/|\/(?:set|get)(?:\/[^/]+)?$/.test(rest)
      ? 0
      : undefined;
  }

  readonly decode = (topic: string, payload: Uint8Array, options: DecodeOptions = {}): DecodeResult => {
    const { prefix, statusTopics } = this.#options;
    // A device that was removed or renamed leaves an empty payload.
    if (payload.length === 0) return [];
    const name = topic.slice(prefix.length);
    const value = payloadOf(payload);
    if (statusTopics.includes(topic)) {
      if (value === "online" && isLive(options)) this.#cache.requested(this.#nowMs());
    } else if (name === "bridge/info") return this.#info(value);
    else if (name === "bridge/state") return this.#bridgeState(value, options);
    else if (name === HEALTH.response) return this.#health(options);
    else if (name === "bridge/devices") this.#list(value, options);
    else if (name === "bridge/event") return this.#event(value);
    else if (name.endsWith("/availability")) {
      const said = this.#saidOf(name.slice(0, -"/availability".length));
      said.presence(value, { online: "online", offline: "offline" });
      return said.decoded();
    } else return this.#values(name, value, options);
    return [];
  };

  encode({ name, state, field }: Target, value: Value): Publish | undefined {
    const friendly = name.slice(this.#options.namePrefix.length);
    const exposes = this.#devices.get(friendly)?.exposes;
    const found: readonly [string, Exposed] | undefined = [...(exposes ?? [])].find(([path]) =>
      field === undefined ? shortNameOf(path) === state : path === field,
    );
    if (found?.[1].isSettable === false) return undefined;
    const property = found?.[0] ?? field ?? state.replaceAll("-", "_");
    const packet = asJson(`${this.#options.prefix}${friendly}/set`, {
      [property]: settingOf(value, found?.[1]),
    });
    return exposes !== undefined && (found ?? field) === undefined ? { ...packet, isUnlisted: true } : packet;
  }

  /**
   * A sensor that sleeps cannot be asked. The bridge has its last message, but sends that again only after Home
   * Assistant has started (lib/extension/homeassistant.ts). So the gateway says what Home Assistant would say.
   */
  questionsOf({ family, name, fields, switchTopic }: Asked): readonly Publish[] {
    const { prefix, namePrefix, isOwn, statusTopics } = this.#options;
    const friendly = name.slice(namePrefix.length);
    if (family !== FAMILY || !isOwn(name)) return [];
    if (friendly === BRIDGE) return [{ topic: prefix + HEALTH.request, payload: "", isAlwaysAnswered: true }];
    if (!this.#mayExist(friendly)) return [];
    const listed = this.#devices.get(friendly);
    const asked = fields.filter((field) =>
      listed ? listed.exposes?.get(field)?.isGettable : switchTopic !== undefined && RELAY.test(field),
    );
    if (listed && asked.length > 0) listed.asked = { fields: asked, untilMs: this.#nowMs() + ANSWER_MS };
    if (asked.length > 0)
      return [asJson(`${prefix}${friendly}/get`, Object.fromEntries(asked.map((field) => [field, ""])))];
    const [topic] = statusTopics;
    if (topic && fields.length > 0 && this.#hearsHomeAssistant) this.#context?.birthMessage?.request(topic);
    return [];
  }

  /** A device announces itself when it has started, or has joined the network again. */
  #event(payload: Json): DecodeResult {
    const { type, data } = fieldsOf(payload);
    const { friendly_name: name } = fieldsOf(data);
    if (type !== "device_announce" || typeof name !== "string" || !this.#mayExist(name)) return [];
    const said = this.#saidOf(name);
    said.uptime(0);
    return said.decoded();
  }

  #mayExist(name: string): boolean {
    return this.#devices.size === 0 ? !/[+#]/.test(name) : this.#devices.has(name);
  }

  #nowMs(): number {
    return this.#context?.clock.monotonicMs() ?? 0;
  }

  #saidOf(friendly: string, about: About = {}): Said {
    const { namePrefix } = this.#options;
    return new Said(FAMILY, namePrefix + friendly, { via: namePrefix + BRIDGE, ...about });
  }

  #presence(state: Json): DecodeResult {
    const said = new Said(FAMILY, this.#options.namePrefix + BRIDGE);
    said.presence(state, { online: "online", offline: "offline" });
    return said.decoded();
  }

  #health(options: DecodeOptions): DecodeResult {
    if (isLive(options)) this.#cache.heard();
    return options.isReplay ? [] : this.#presence("online");
  }

  #bridgeState(payload: Json, options: DecodeOptions): DecodeResult {
    const state = isRecord(payload) ? payload.state : payload;
    if (state === "online" && !options.isRetained && !options.isReplay) {
      this.#cache.connected(this.#nowMs(), options.isLate === true);
      this.#context?.birthMessage?.bridgeIsOnline();
    } else if (state === "offline" && isLive(options)) this.#cache.disconnected();
    return this.#presence(payload);
  }

  /** Version 1 of the bridge turns the integration off with `false`, and version 2 with `{ enabled: false }`. */
  #info(payload: Json): DecodeResult {
    const { version, config } = fieldsOf(payload);
    const { homeassistant, advanced } = fieldsOf(config);
    const { cache_state: hasCache, cache_state_send_on_startup: sendsAtStart } = fieldsOf(advanced);
    const said = new Said(FAMILY, this.#options.namePrefix + BRIDGE);
    this.#hearsHomeAssistant = homeassistant !== false && fieldsOf(homeassistant).enabled !== false;
    this.#cache.configure({
      answersRequests: homeassistant !== undefined && this.#hearsHomeAssistant && hasCache !== false,
      marksAnswers:
        typeof version === "string" && version.localeCompare(MARKS_FROM, "en", { numeric: true }) >= 0,
      sendsAtStart: hasCache !== false && sendsAtStart !== false,
    });
    said.version("version", version);
    if (homeassistant !== undefined)
      said.exactly("config.homeassistant", this.#hearsHomeAssistant, {
        name: ANSWERS_STATE,
        isSettable: false,
      });
    return said.decoded();
  }

  #values(name: string, payload: Json, { isReplay, isRetained }: DecodeOptions): DecodeResult {
    const whole = this.#devices.get(name);
    const slash = name.lastIndexOf("/");
    // With `output: attribute`, each value has a topic of its own.
    const parent = whole === undefined && slash > 0 ? this.#devices.get(name.slice(0, slash)) : undefined;
    if (parent?.hasJson && !isReplay && !isRecord(payload)) return [];
    const isSingle = parent !== undefined && !isRecord(payload);
    if (!isSingle && !isRecord(payload)) return undefined;
    const values = isSingle ? { [name.slice(slash + 1)]: payload } : fieldsOf(payload);
    const listed = isSingle ? parent : whole;
    const friendly = isSingle ? name.slice(0, slash) : name;
    const nowMs = this.#nowMs();
    if (listed !== undefined && !isSingle && !isReplay) listed.hasJson = true;
    const asked = listed?.asked && nowMs < listed.asked.untilMs ? listed.asked.fields : undefined;
    const origin = isReplay || isRetained ? undefined : this.#cache.originOf(name, friendly, values, nowMs);
    const said = this.#saidOf(friendly, {
      ...(origin && { cached: { ...origin, asked } }),
      ...(listed?.exposes?.get("action")?.isSettable === false && ACTION),
    });
    said.isLiteral =
      !isSingle && origin !== undefined && origin.round === undefined && !this.#cache.isAwaited(nowMs);
    readValues(said, values, listed?.exposes);
    return said.decoded();
  }

  #list(payload: Json, options: DecodeOptions): void {
    if (!Array.isArray(payload)) return;
    if (isLive(options)) this.#cache.listed(this.#nowMs());
    const { namePrefix, isOwn } = this.#options;
    const before = this.#devices;
    const addresses = new Set([...before.values()].map(({ address }) => address));
    const shared = new Map<string, Pick<Listed, "text" | "exposes">>();
    const changed: string[] = [];
    this.#devices = new Map();
    for (const one of payload.slice(0, DEVICES_MAX)) {
      const { friendly_name: name, ieee_address: ieee, definition } = fieldsOf(one);
      if (typeof name !== "string") continue;
      const { exposes: list } = fieldsOf(definition);
      const text = JSON.stringify(list) ?? "";
      const description = shared.get(text) ?? {
        text,
        exposes: Array.isArray(list) ? exposesOf(list) : undefined,
      };
      shared.set(text, description);
      const address = typeof ieee === "string" ? ieee : undefined;
      const known = before.get(name);
      const isRenamed = address !== undefined && known?.address !== address && addresses.has(address);
      if (isRenamed) this.#cache.renamed(name, this.#nowMs());
      this.#devices.set(name, { address, ...description, hasJson: known?.hasJson ?? false });
      if (known?.text !== text && !isRenamed) changed.push(namePrefix + name);
    }
    const listed = [...this.#devices].flatMap(([name, { address }]) =>
      address === undefined ? [] : [{ name: namePrefix + name, address }],
    );
    this.#context?.reconsidered?.();
    this.#context?.identify(FAMILY, listed, { isListed: isOwn });
    for (const name of changed) this.#context?.redeclared(FAMILY, { name });
  }
}

function isLive({ isRetained, isLate, isReplay }: DecodeOptions): boolean {
  return !isRetained && !isLate && !isReplay;
}
