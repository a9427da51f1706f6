/**
 * Zigbee2MQTT's topics. The bridge lists its devices on `bridge/devices`, each with its hardware address and
 * a description of its properties. A friendly name may have slashes: `kitchen/floor light` is one device.
 *
 * The bridge publishes its whole cache again when it starts. It does so 30 s after Home Assistant starts too,
 * unless `bridge/info` says that this integration is off. It also repeats a device's values after a rename. With the
 * bridge's setting `last_seen`, each message says whether it is new. Without it, a message at such a moment is a
 * repeat if none of its values has changed.
 *
 * The list may be missing. The bridge does not publish it again for a broker that has lost its retained messages.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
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
import { asJson, Said } from "../said.ts";
import { type Exposed, type Exposes, exposesOf } from "./zigbee2mqtt-exposes.ts";
import { readValues, settingOf } from "./zigbee2mqtt-values.ts";

const FAMILY = "zigbee2mqtt";
/** A description takes 2 to 40 KB. */
const LIST_BYTES_MAX = 128 * 1024 * 1024;
const ACTION = { possibleEvents: [{ name: "action" }] };
const DEVICES_MAX = 50_000;
/** When the cache comes: after the bridge has started, and after Home Assistant has. */
const CACHE_AFTER_START = { fromMs: 0, toMs: 30_000 };
const CACHE_AFTER_BIRTH = { fromMs: 28_000, toMs: 45_000 };
const CACHE_AFTER_RENAME_MS = 5000;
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
  /** Its next message may be a repeat until this time. */
  cacheUntilMs: number;
  /** It has been asked, so a message until this time is its answer, even if no value has changed. */
  answerUntilMs?: number;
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
  /** By cause, the times between which the bridge sends its cache. */
  readonly #cacheTimes = new Map<object, { readonly fromMs: number; readonly toMs: number }>();
  #cacheEndsMs = Number.NEGATIVE_INFINITY;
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
    return rest !== "bridge/state" &&
      rest !== "bridge/event" &&
      /^bridge\/|\/(?:set|get)(?:\/[^/]+)?$/.test(rest)
      ? 0
      : undefined;
  }

  readonly decode = (topic: string, payload: Uint8Array, options: DecodeOptions = {}): DecodeResult => {
    const { prefix, namePrefix, statusTopics } = this.#options;
    // A device that was removed or renamed leaves an empty payload.
    if (payload.length === 0) return [];
    const name = topic.slice(prefix.length);
    const value = payloadOf(payload);
    if (statusTopics.includes(topic)) {
      if (this.#hearsHomeAssistant) this.#started(value, options, CACHE_AFTER_BIRTH);
    } else if (name === "bridge/info") this.#hearsHomeAssistant = mayHearHomeAssistant(value);
    else if (name === "bridge/state") this.#bridgeState(value, options);
    else if (name === "bridge/devices") this.#list(value);
    else if (name === "bridge/event") return this.#event(value);
    else if (name.endsWith("/availability")) {
      const said = new Said(FAMILY, namePrefix + name.slice(0, -"/availability".length));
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
    if (family !== FAMILY || !isOwn(name) || !this.#mayExist(friendly)) return [];
    const listed = this.#devices.get(friendly);
    const asked = fields.filter((field) =>
      listed ? listed.exposes?.get(field)?.isGettable : switchTopic !== undefined && RELAY.test(field),
    );
    if (listed && asked.length > 0) listed.answerUntilMs = this.#nowMs() + ANSWER_MS;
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
    const said = new Said(FAMILY, this.#options.namePrefix + name);
    said.uptime(0);
    return said.decoded();
  }

  #mayExist(name: string): boolean {
    return this.#devices.size === 0 ? !/[+#]/.test(name) : this.#devices.has(name);
  }

  #nowMs(): number {
    return this.#context?.clock.monotonicMs() ?? 0;
  }

  #started(state: Json | undefined, { isRetained }: DecodeOptions, after: typeof CACHE_AFTER_START): void {
    if (state !== "online" || isRetained) return;
    this.#cacheTimes.set(after, { fromMs: this.#nowMs() + after.fromMs, toMs: this.#nowMs() + after.toMs });
    this.#cacheEndsMs = Math.max(this.#cacheEndsMs, this.#nowMs() + after.toMs);
    this.#context?.reconsidered?.();
  }

  #bridgeState(payload: Json, options: DecodeOptions): void {
    const state = isRecord(payload) ? payload.state : payload;
    this.#started(state, options, CACHE_AFTER_START);
    if (state === "online" && !options.isRetained) this.#context?.birthMessage?.bridgeIsOnline();
    if (state === "offline" || state === "online")
      this.#context?.bridgeChanged(FAMILY, state === "online", this.#options.isOwn);
  }

  #values(name: string, payload: Json, { isReplay }: DecodeOptions): DecodeResult {
    const whole = this.#devices.get(name);
    const slash = name.lastIndexOf("/");
    // With `output: attribute`, each value has a topic of its own.
    const parent = whole === undefined && slash > 0 ? this.#devices.get(name.slice(0, slash)) : undefined;
    if (parent?.hasJson && !isReplay && !isRecord(payload)) return [];
    const isSingle = parent !== undefined && !isRecord(payload);
    if (!isSingle && !isRecord(payload)) return undefined;
    const values = isSingle ? { [name.slice(slash + 1)]: payload } : fieldsOf(payload);
    const listed = isSingle ? parent : whole;
    const cached = isReplay ? undefined : this.#cached(listed, values, isSingle);
    const friendly = isSingle ? name.slice(0, slash) : name;
    const said = new Said(FAMILY, this.#options.namePrefix + friendly, {
      ...(cached && { cached }),
      ...(listed?.exposes?.get("action")?.isSettable === false && ACTION),
    });
    said.isLiteral = !isSingle && this.#nowMs() >= Math.max(this.#cacheEndsMs, listed?.cacheUntilMs ?? 0);
    readValues(said, values, listed?.exposes);
    return said.decoded();
  }

  #cached(
    listed: Listed | undefined,
    values: Readonly<Record<string, Json>>,
    isSingle: boolean,
  ): "timed" | "likely" | undefined {
    const nowMs = this.#nowMs();
    const isAfterStart = [...this.#cacheTimes.values()].some(
      ({ fromMs, toMs }) => fromMs <= nowMs && nowMs < toMs,
    );
    const isLikely = isAfterStart || nowMs < (listed?.cacheUntilMs ?? 0);
    if (listed !== undefined && !isSingle) listed.hasJson = true;
    if (values.last_seen !== undefined && !isSingle) return "timed";
    return isLikely && nowMs >= (listed?.answerUntilMs ?? 0) ? "likely" : undefined;
  }

  #list(payload: Json): void {
    if (!Array.isArray(payload)) return;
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
      const cacheUntilMs = isRenamed ? this.#nowMs() + CACHE_AFTER_RENAME_MS : (known?.cacheUntilMs ?? 0);
      this.#devices.set(name, { address, ...description, hasJson: known?.hasJson ?? false, cacheUntilMs });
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

/** Version 1 of the bridge turns the integration off with `false`, and version 2 with `{ enabled: false }`. */
function mayHearHomeAssistant(info: Json): boolean {
  const { homeassistant } = fieldsOf(fieldsOf(info).config);
  return homeassistant !== false && fieldsOf(homeassistant).enabled !== false;
}
