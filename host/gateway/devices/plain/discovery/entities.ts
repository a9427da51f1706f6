/** The entities that discovery messages describe, grouped into devices. */
import { LIMITS } from "../../../../../protocols/table.ts";
import { Allowance, KEY_BYTES } from "../allowance.ts";
import { slugOf } from "../decoder.ts";
import { fieldsOf, type Json } from "../payload.ts";
import { type Config, type EntityConfig, textOf } from "./configs.ts";
import { type EntityValue, wordOf } from "./entity-keys.ts";

export interface Availability {
  readonly topic: string;
  readonly template: string | undefined;
  readonly online: string;
  readonly offline: string;
}

export interface DiscoveredDevice {
  /** Its first identifier. */
  readonly address: string;
  name: string;
  version: string | undefined;
  /** An identifier of its bridge. */
  via: string | undefined;
  readonly entities: Set<Entity>;
}

export interface Entity {
  readonly device: DiscoveredDevice;
  /** It stays the same when the entity is renamed. */
  readonly id: string;
  readonly name: string;
  readonly values: readonly EntityValue[];
  readonly availability: readonly Availability[];
  /** With this, it is available only if all its topics say so. */
  readonly needsAll: boolean;
}

export class DiscoveredDevices {
  /** By each of their identifiers and connections. */
  readonly #devices = new Map<string, DiscoveredDevice>();
  /** A device is remembered after its last entity is gone, so its memory is counted here. */
  readonly #allowance = new Allowance(0);

  find(identifier: string | undefined): DiscoveredDevice | undefined {
    return identifier === undefined ? undefined : this.#devices.get(identifier);
  }

  /**
   * `place` has the levels of the discovery topic between the platform and `config`. Returns undefined if
   * there is no room for its device.
   */
  entityOf(
    { key, platform, config }: EntityConfig,
    place: readonly string[],
    values: readonly EntityValue[],
  ): Entity | undefined {
    const device = this.#deviceOf(config, place);
    if (device === undefined) return undefined;
    const objectId = key || (place.at(-1) ?? platform);
    return {
      device,
      id: textOf(config, "unique_id") ?? `${platform}/${objectId}`,
      name: nameOf(config, { platform, device: device.name, objectId }),
      values,
      availability: availabilityOf(config),
      needsAll: config.availability_mode === "all",
    };
  }

  /** Entities belong to the same device if they share an identifier or a connection. */
  #deviceOf(config: Config, [node = ""]: readonly string[]): DiscoveredDevice | undefined {
    const about = fieldsOf(config.device);
    const connections = Array.isArray(about.connections) ? (about.connections as Json[]) : [];
    const given = [
      ...[about.identifiers ?? []].flat().map(String),
      ...connections.map((one) => [one].flat().join(" ")),
    ];
    const [address = `topic ${node}`] = given;
    const device = [...given, address]
      .map((one) => this.#devices.get(one))
      .find((one) => one !== undefined) ?? {
      address,
      name: given[0] ?? node,
      version: undefined,
      via: undefined,
      entities: new Set(),
    };
    const added = [...new Set([...given, address])].filter((one) => !this.#devices.has(one));
    // Some firmwares give these with their first entity only.
    const texts = {
      name: textOf(about, "name") ?? device.name,
      version: textOf(about, "sw_version") ?? device.version,
      via: textOf(about, "via_device") ?? device.via,
    };
    const held = this.#devices.has(device.address) ? [device.name, device.version, device.via] : [];
    if (!this.#allowance.exchange(bytesOf(held), bytesOf([...added, ...Object.values(texts)])))
      return undefined;
    for (const one of [...given, address]) this.#devices.set(one, device);
    return Object.assign(device, texts);
  }
}

function nameOf(
  config: Config,
  { platform, device, objectId }: Readonly<Record<"platform" | "device" | "objectId", string>>,
): string {
  if (platform === "device_automation") return textOf(config, "type") ?? objectId;
  const given = textOf(config, "name");
  // An entity without a name of its own is the device's main one.
  if (given === undefined) return textOf(config, "device_class") ?? ("name" in config ? platform : objectId);
  const isPrefixed =
    given.toLowerCase().startsWith(device.toLowerCase()) && /^[\s_-]./.test(given.slice(device.length));
  return isPrefixed ? given.slice(device.length + 1) : withoutSurroundingName(given, device);
}

/** Shortens a name that is too long for a metric, such as "Tilt Specific Gravity - Red" of "Tilt Red". */
function withoutSurroundingName(name: string, device: string): string {
  const words = name.split(" ").filter((word) => word !== "-");
  const isSurrounded = words.length > 2 && `${words[0]} ${words.at(-1)}` === device;
  const isTooLong = slugOf(name).length > LIMITS.METRIC_NAME_BYTES_MAX;
  return isSurrounded && isTooLong ? words.slice(1, -1).join(" ") : name;
}

function availabilityOf(config: Config): Availability[] {
  const single = {
    ...config,
    topic: config.availability_topic ?? null,
    value_template: config.availability_template ?? null,
  };
  return [single, ...[config.availability ?? []].flat().map(fieldsOf)].flatMap((one: Config) => {
    const topic = textOf(one, "topic");
    if (topic === undefined) return [];
    const [online, offline] = [
      wordOf(one.payload_available ?? "online"),
      wordOf(one.payload_not_available ?? "offline"),
    ];
    return [{ topic, template: textOf(one, "value_template"), online, offline }];
  });
}

function bytesOf(texts: readonly (string | undefined)[]): number {
  return texts.reduce((sum, text = "") => sum + text.length + KEY_BYTES, 0);
}
