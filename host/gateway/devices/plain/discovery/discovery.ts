/**
 * Reads the devices that describe themselves through Home Assistant's MQTT discovery. Each discovery message
 * names the topics of one or more entities, and the gateway subscribes to those. An entity whose topic
 * another family or a rule reads is left to that one. The messages are stored, because a device may never
 * repeat them.
 */

import { TardigradeError } from "../../../../../protocols/error.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Templates } from "../../../../io/seams.ts";
import { Allowance, KEY_BYTES } from "../allowance.ts";
import type {
  Announcement,
  Decode,
  Decoded,
  DecodeResult,
  Decoder,
  DecoderContext,
  Publish,
  Target,
} from "../decoder.ts";
import { shortNameOf } from "../device-values.ts";
import { type Json, readPayload, textOfPayload } from "../payload.ts";
import { payloadOf } from "../reading.ts";
import { Said, shortVersion } from "../said.ts";
import { BridgeStarts } from "./bridge-starts.ts";
import { type Config, type EntityConfig, entityConfigs } from "./configs.ts";
import { type Availability, type DiscoveredDevice, DiscoveredDevices, type Entity } from "./entities.ts";
import { type EntityValue, wordOf } from "./entity-keys.ts";
import { entityValues } from "./entity-values.ts";
import { ignoredKeysOf } from "./ignored-keys.ts";
import { pathOf, readValue } from "./read-value.ts";

/** The first part of the ids. It is short, because an id has 31 characters. */
export const DISCOVERED_FAMILY = "ha";
const ENTITIES_MAX = 250_000;
const CONFIG_BYTES_MAX = 1024 * 1024;
/** Messages are kept. What they have beyond the usual size of their entities comes from one allowance. */
const ENTITY_CHARS = 2048;

type Render = (template: string | undefined) => string | Error;

/** How a family wants one of its entities to be read. */
export interface Claim {
  readonly config: Config;
  adapt(value: EntityValue): EntityValue;
}

export interface DiscoveryOptions {
  /** Limits the reader to one family's entities. `place` has the topic's levels between the platform and `config`. */
  readonly claim?: (entity: EntityConfig, place: readonly string[]) => Claim | undefined;
  /** Returns whether a family reads this topic at the moment. */
  readonly isTaken?: ((topic: string) => boolean) | undefined;
}

interface Message {
  readonly text: string;
  readonly timeMs: number;
  readonly entities: readonly Entity[];
}

export class Discovery implements Decoder {
  readonly filters: readonly string[];
  /** A device that does not retain its discovery messages may have sent new ones during a gap. */
  readonly birthTopics: readonly string[];
  readonly #prefixes: readonly string[];
  readonly #templates: Templates;
  readonly #devices = new DiscoveredDevices();
  /** The entities of each discovery topic, and its last payload. */
  readonly #configs = new Map<string, Message>();
  readonly #options: DiscoveryOptions;
  /** The entities that have a value or their availability on each topic. */
  readonly #listeners = new Map<string, Set<Entity>>();
  /** What each source of availability said last. Entities with the same source share it. */
  readonly #available = new Map<string, boolean>();
  readonly #starts = new BridgeStarts();
  readonly #paths = new WeakMap<EntityValue, string>();
  /** The availability topics whose last word was "offline". */
  readonly #offlineTopics = new Set<string>();
  #entityCount = 0;
  readonly #allowance = new Allowance(0);
  #context!: DecoderContext;

  constructor(prefixes: readonly string[], templates: Templates, options: DiscoveryOptions = {}) {
    this.#options = options;
    this.#prefixes = prefixes;
    this.#templates = templates;
    this.filters = prefixes.flatMap((prefix) => [`${prefix}/+/+/config`, `${prefix}/+/+/+/config`]);
    this.birthTopics = prefixes.map((prefix) => `${prefix}/status`);
  }

  open(context: DecoderContext): void {
    this.#context = context;
  }

  reads(): boolean {
    return false;
  }

  bytesMax(topic: string): number | undefined {
    return topic.endsWith("/config") ? CONFIG_BYTES_MAX : undefined;
  }

  readonly decode = (): DecodeResult => [];

  learn(topic: string, payload: Uint8Array): boolean {
    const before = this.#configs.get(topic);
    this.#take(topic, payload);
    const now = this.#configs.get(topic);
    if (now !== before) this.#context.keep?.(topic, now?.text ?? "");
    return true;
  }

  recall(topic: string, text: string): void {
    this.#take(topic, new TextEncoder().encode(text));
  }

  listensTo(topic: string): boolean {
    return this.#listeners.has(topic);
  }

  announcementsOf({ address }: Pick<Target, "name" | "address">): readonly Announcement[] {
    const device = this.#devices.find(address);
    const all: Announcement[] = [];
    for (const [topic, { text, timeMs, entities }] of this.#configs) {
      if (!entities.some((entity) => entity.device === device)) continue;
      const ignored = ignoredKeysOf(
        this.#levelsOf(topic)[0] ?? "",
        payloadOf(new TextEncoder().encode(text)),
      );
      if (ignored.length > 0) all.push({ topic, text, timeMs, ignored });
    }
    return all;
  }

  /** Returns the levels between the prefix and `config`. The first is the platform. */
  #levelsOf(topic: string): string[] {
    const prefix = this.#prefixes.find((one) => topic.startsWith(`${one}/`)) ?? "";
    return topic
      .slice(prefix.length + 1)
      .split("/")
      .slice(0, -1);
  }

  #take(topic: string, payload: Uint8Array): void {
    const [platform = "", ...place] = this.#levelsOf(topic);
    const before = this.#configs.get(topic);
    const text = textOfPayload(payload);
    // The same entities are about to come again in a message for the whole device.
    if (text === before?.text || /"migr(?:ate)?_discovery"/.test(text)) return;
    const entities = text === "" ? [] : this.#entitiesOf(topic, payloadOf(payload), { platform, place });
    if (!this.#allowance.exchange(excessOf(before?.text, before?.entities), excessOf(text, entities))) {
      this.#context.problem(
        topic,
        "It is unusually large, and the gateway already keeps 32 MB of such discovery messages.",
      );
      return;
    }
    for (const entity of before?.entities ?? []) this.#forget(entity);
    if (entities.length === 0) this.#configs.delete(topic);
    else this.#configs.set(topic, { text, timeMs: this.#context.clock.wallMs(), entities });
    for (const entity of entities) this.#add(entity);
    for (const { name, address, entities: left } of new Set(
      [...(before?.entities ?? []), ...entities].map(({ device }) => device),
    )) {
      if (left.size === 0) this.#context.remove(DISCOVERED_FAMILY, { name, address });
      else this.#context.redeclared(DISCOVERED_FAMILY, { name, address });
    }
  }

  encode({ address, state, field }: Target, wanted: Value): Publish | undefined {
    for (const entity of this.#devices.find(address)?.entities ?? [])
      for (const value of entity.values) {
        const naming = namingOf(entity, value);
        if (field === undefined ? shortNameOf(naming.name) !== state : naming.field !== field) continue;
        const command = value.command?.(wanted);
        if (command === undefined) continue;
        const { topic, template, variables = {} } = command;
        if (!isFilter(topic) || /[#+]|^tardi\//.test(topic)) continue;
        const render = this.#templates.with(
          { value: null, name: entity.name, ...variables },
          { isStrict: true },
        );
        const payload = template === undefined ? command.payload : render(template);
        if (payload instanceof Error)
          throw new TardigradeError(
            "ARGUMENT",
            `Nothing was sent, because the device's command template for ${state} failed: ${payload.message}. Its variables are ${Object.keys(variables).join(", ")}.`,
          );
        return { topic, payload, ...(value.topic === undefined ? { isUnconfirmed: true } : {}) };
      }
    return undefined;
  }

  #entitiesOf(
    topic: string,
    payload: Json,
    { platform, place }: { readonly platform: string; readonly place: readonly string[] },
  ): Entity[] {
    const problem = (message: string): [] => {
      this.#context.problem(topic, message);
      return [];
    };
    const { claim } = this.#options;
    if (typeof payload !== "object") return claim ? [] : problem("It is no JSON object.");
    const configs = entityConfigs(platform, payload);
    if (configs === undefined)
      return problem(
        "It has more than 4 MB once `~` and the keys that its components share are written out.",
      );
    return configs.flatMap((given) => {
      const claimed = claim?.(given, place);
      if (claim !== undefined && claimed === undefined) return [];
      const config = { ...given, config: claimed?.config ?? given.config };
      const all = entityValues(config)?.map((value) => claimed?.adapt(value) ?? value);
      if (all === undefined) {
        this.#context.skipped(
          topic,
          `The gateway does not read entities of the platform "${config.platform.slice(0, 40)}".`,
        );
        return [];
      }
      // The gateway's own announcements come back to it through an external broker.
      const isOthers = (one: string | undefined): boolean =>
        one !== undefined && (one.startsWith("tardi/") || this.#context.isReadByOther(one));
      if (all.some((value) => isOthers(value.topic))) return [];
      if (this.#entityCount >= ENTITIES_MAX)
        return problem(`The gateway has reached its limit of ${ENTITIES_MAX} entities.`);
      const entity = this.#devices.entityOf(config, place, all);
      if (entity === undefined)
        return problem("The gateway has no memory left for the names and identifiers of devices.");
      const sources = [...all, ...entity.availability];
      const wrongTopic = sources.find((one) => one.topic !== undefined && !isFilter(one.topic));
      if (wrongTopic !== undefined)
        return problem(`"${wrongTopic.topic?.slice(0, 80)}" is no topic that the gateway can subscribe to.`);
      const wrong = sources
        .map(({ template }) => template && this.#templates.problemOf(template, configs))
        .find(Boolean);
      return wrong
        ? problem(`The template of "${entity.name.slice(0, 40)}" cannot be used: ${wrong}.`)
        : [entity];
    });
  }

  #add(entity: Entity): void {
    entity.device.entities.add(entity);
    this.#entityCount += 1;
    for (const filter of topicsOf(entity)) {
      const listeners = this.#listeners.get(filter) ?? new Set();
      this.#listeners.set(filter, listeners.add(entity));
    }
    // Availability first, so that a retained value is judged by it.
    for (const filter of topicsOf(entity)) this.#context.subscribe(filter, this.decoderOf(filter));
  }

  #forget(entity: Entity): void {
    entity.device.entities.delete(entity);
    this.#entityCount -= 1;
    for (const filter of topicsOf(entity)) {
      const listeners = this.#listeners.get(filter);
      if (listeners?.delete(entity) && listeners.size === 0) {
        this.#listeners.delete(filter);
        this.#offlineTopics.delete(filter);
      }
    }
  }

  decoderOf(filter: string): Decode {
    const { isTaken } = this.#options;
    return (_topic, payload, { isReplay = false, isRetained = false, sender = "replay" } = {}) => {
      const wasOffline = this.#offlineTopics.has(filter);
      const render = this.#renderer(payload, sender);
      const saids = new Map<DiscoveredDevice, Said>();
      const changed = new Set<DiscoveredDevice>();
      const saidOf = (device: DiscoveredDevice): Said => {
        const via = this.#devices.find(device.via)?.address;
        const about = {
          address: device.address,
          isDiscovered: true,
          ...(via && via !== device.address && { via }),
        };
        const said = saids.get(device) ?? new Said(DISCOVERED_FAMILY, device.name, about);
        saids.set(device, said);
        return said;
      };
      for (const entity of this.#listeners.get(filter) ?? []) {
        if (isTaken && entity.values.some(({ topic }) => topic !== undefined && isTaken(topic))) continue;
        const isThere = this.#hearAvailability(entity, { filter, render, isReplay, changed });
        for (const value of entity.values)
          if (value.topic === filter) this.#read(saidOf(entity.device), { entity, value, render, isThere });
      }
      for (const device of changed) {
        const presence = this.#presenceOf(device);
        if (presence !== undefined)
          saidOf(device).presence(presence, { online: "online", offline: "offline" });
      }
      const [isLive, isOfBridge] = [!isReplay && !isRetained, changed.size > 1];
      const nowMs = this.#context.clock.monotonicMs();
      if (isLive && isOfBridge && !this.#offlineTopics.has(filter))
        this.#starts.connected(changed, wasOffline, nowMs);
      return [...saids].flatMap(([device, said]) =>
        said.decoded().map((one): Decoded => {
          const { readings, states } = one;
          if (readings.length + states.length === 0) return isOfBridge ? { ...one, isOfBridge } : one;
          const cached = isLive && states.length > 0 && this.#starts.originOf(device, filter, nowMs);
          const version = device.version && shortVersion(device.version);
          return version || cached ? { ...one, ...(version && { version }), ...(cached && { cached }) } : one;
        }),
      );
    };
  }

  /** Returns a function that applies templates to this payload. Each result is worked out once. */
  #renderer(payload: Uint8Array, sender: string): Render {
    const value = textOfPayload(payload);
    const results = new Map<string, string | Error>();
    let render: ((template: string) => string | Error) | undefined;
    return (template) => {
      if (template === undefined) return value;
      render ??= this.#templates.with(
        { value, value_json: jsonOf(payload, value) },
        { sender, message: payload },
      );
      const result = results.get(template) ?? render(template);
      results.set(template, result);
      return result;
    };
  }

  /**
   * Returns false if this very message says that the entity has no value. Its template gives a dummy then.
   */
  #hearAvailability(
    entity: Entity,
    {
      filter,
      render,
      isReplay,
      changed,
    }: {
      readonly filter: string;
      readonly render: Render;
      readonly isReplay: boolean;
      readonly changed: Set<DiscoveredDevice>;
    },
  ): boolean {
    let isThere = true;
    for (const source of entity.availability) {
      if (source.topic !== filter) continue;
      const word = wordOf(String(render(source.template)));
      if (word !== source.online && word !== source.offline) continue;
      isThere &&= word === source.online;
      // Such a source speaks about one value, and not about the device.
      if (entity.values.some(({ topic }) => topic === filter) && source.template !== undefined) continue;
      const key = keyOf(source);
      if (!isReplay && (this.#available.has(key) || this.#allowance.exchange(0, key.length + KEY_BYTES)))
        this.#available.set(key, word === source.online);
      if (!isReplay) this.#offlineTopics[word === source.online ? "delete" : "add"](filter);
      changed.add(entity.device);
    }
    return isThere || entity.availability.every(({ template }) => template === undefined);
  }

  /** A device is online if any of its entities is available. One that has no value to read is no device. */
  #presenceOf({ entities }: DiscoveredDevice): "online" | "offline" | undefined {
    const each = [...entities]
      .filter(({ values }) => values.some(({ topic }) => topic !== undefined))
      .flatMap(({ availability, needsAll }) => {
        const known = availability.flatMap((source) => this.#available.get(keyOf(source)) ?? []);
        return known.length === 0 ? [] : [needsAll ? !known.includes(false) : known.includes(true)];
      });
    if (each.length === 0) return undefined;
    return each.includes(true) ? "online" : "offline";
  }

  #read(
    said: Said,
    {
      entity,
      value,
      render,
      isThere,
    }: {
      readonly entity: Entity;
      readonly value: EntityValue;
      readonly render: Render;
      readonly isThere: boolean;
    },
  ): void {
    const path = this.#paths.get(value) ?? pathOf(value);
    this.#paths.set(value, path);
    const naming = { ...namingOf(entity, value), path };
    if (!isThere) return said.ignore(path, `The message says that "${naming.name}" is not available.`);
    const text = render(value.template);
    if (typeof text === "string") readValue(said, value, text, naming);
    else said.ignore(path, `The template of "${naming.name}" failed: ${text.message}.`);
  }
}

function namingOf(
  { id, name }: Entity,
  { part, naming }: EntityValue,
): { readonly field: string; readonly name: string } {
  if (naming !== undefined) return naming;
  return part === "" ? { field: id, name } : { field: `${id} ${part}`, name: `${name} ${part}` };
}

function excessOf(text = "", entities: readonly Entity[] = []): number {
  return entities.length === 0 ? 0 : Math.max(0, text.length - ENTITY_CHARS * entities.length);
}

function topicsOf({ values, availability }: Entity): ReadonlySet<string> {
  return new Set([...availability, ...values].flatMap(({ topic }) => topic ?? []));
}

function keyOf({ topic, template = "", online }: Availability): string {
  return `${topic}\0${template}\0${online}`;
}

function isFilter(topic: string): boolean {
  const levels = topic.split("/");
  const isValid = levels.every(
    (level, at) => level === "+" || (level === "#" && at === levels.length - 1) || !/[#+\p{Cc}]/u.test(level),
  );
  return (
    isValid &&
    topic.length <= 1024 &&
    topic.isWellFormed() &&
    levels.some((level) => !/^[#+]$/.test(level)) &&
    !topic.startsWith("$")
  );
}

/** Home Assistant also takes a bare number, boolean or quoted text as JSON. */
function jsonOf(payload: Uint8Array, text: string): Json | undefined {
  if (/^\s*[[{]/.test(text)) return readPayload(payload);
  try {
    return JSON.parse(text) as Json;
  } catch {
    return undefined;
  }
}
