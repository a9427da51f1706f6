/** Finds third-party devices on the embedded broker whose family the gateway does not read yet. */
import type { Config } from "../../config/load.ts";
import { type Decoder, listOf } from "../../gateway/devices/plain/decoder.ts";
import { decodersOf } from "../../gateway/devices/plain/families.ts";
import { PAYLOAD_BYTES_MAX } from "../../gateway/devices/plain/plain-source.ts";
import type { Broker, Clock, Delivery, Dispose } from "../../io/seams.ts";
import { DEFAULT_TOPICS, FAMILIES, type Family } from "../../model/family-names.ts";

/** The search ends when nobody has asked for this long. Tasmota reports every five minutes. */
const SEARCH_MS = 600_000;
/** A family's further devices are not listed. */
const NAMES_MAX = 50;
const NAME_CHARS_MAX = 80;

interface Reader {
  readonly filters: readonly string[];
  namesIn(delivery: Delivery): Promise<readonly string[]>;
}

export class DeviceSearch {
  readonly #plain: Config["plain"];
  readonly #broker: Pick<Broker, "subscribe">;
  readonly #clock: Pick<Clock, "alarm">;
  readonly #found = new Map<Family, Set<string>>();
  #subscriptions: Promise<Dispose[]> | undefined;
  #stopTimer: Dispose | undefined;

  constructor(plain: Config["plain"], broker: Pick<Broker, "subscribe">, clock: Pick<Clock, "alarm">) {
    this.#plain = plain;
    this.#broker = broker;
    this.#clock = clock;
  }

  /** Starts or prolongs the search, and returns the names that it has found so far. */
  async look(): Promise<ReadonlyMap<Family, ReadonlySet<string>>> {
    this.#stopTimer?.();
    this.#stopTimer = this.#clock.alarm(SEARCH_MS, () => void this.#stop(), { background: true });
    const unread = FAMILIES.filter((family) => !this.#plain.families.includes(family));
    this.#subscriptions ??= Promise.all(unread.flatMap((family) => this.#subscribe(family)));
    await this.#subscriptions;
    return this.#found;
  }

  async #stop(): Promise<void> {
    const subscriptions = this.#subscriptions;
    this.#subscriptions = undefined;
    for (const unsubscribe of (await subscriptions) ?? []) unsubscribe();
  }

  #subscribe(family: Family): Promise<Dispose>[] {
    const { topics = {} } = this.#plain;
    const names = new Set<string>();
    this.#found.set(family, names);
    const readers =
      family === "homeassistant"
        ? [descriptionReader(topics[family] ?? DEFAULT_TOPICS[family])]
        : decodersOf([family], { topics }).map((decoder) => decodingReader(family, decoder));
    const hear = async (reader: Reader, delivery: Delivery): Promise<void> => {
      const { topic, payload } = delivery;
      if (names.size >= NAMES_MAX || topic.startsWith("tardi/") || payload.length > PAYLOAD_BYTES_MAX) return;
      // A message that cannot be read is not from a device of this family.
      for (const name of await reader.namesIn(delivery).catch(() => []))
        if (names.size < NAMES_MAX) names.add(name.slice(0, NAME_CHARS_MAX));
    };
    return readers.flatMap((reader) =>
      reader.filters.map((filter) =>
        this.#broker.subscribe(filter, (delivery) => void hear(reader, delivery)),
      ),
    );
  }
}

function decodingReader(family: Family, decoder: Decoder): Reader {
  // Any program may publish NAME/status or NAME/online, so these families must show a value.
  const needsValue = family === "esphome" || family === "shelly";
  return {
    filters: decoder.filters,
    namesIn: async ({ topic, payload, retain }) =>
      listOf(await decoder.decode(topic, payload, { isRetained: retain }))
        .filter(
          ({ readings, states, presence }) =>
            readings.length + states.length > 0 || (presence && !needsValue),
        )
        .map(({ name }) => name),
  };
}

/** Reads only the device's name from a message of Home Assistant's discovery, which needs no templates. */
function descriptionReader(prefixes: readonly string[]): Reader {
  return {
    filters: prefixes.flatMap((prefix) => [`${prefix}/+/+/config`, `${prefix}/+/+/+/config`]),
    namesIn: async ({ payload }) => {
      const text = new TextDecoder().decode(payload);
      const { dev, device = dev } = JSON.parse(text);
      // The gateway describes its own devices there too.
      return typeof device?.name === "string" && !text.includes('"tardi/') ? [device.name] : [];
    },
  };
}
