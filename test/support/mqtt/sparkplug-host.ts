/**
 * A Sparkplug host by the normative statements of the specification (3.0), with a reader of protocol buffers
 * of its own. What an edge node does against them is in `violations`.
 */
import { connectAsync, type IPublishPacket, type MqttClient } from "mqtt";

/** By field number: varints and doubles as numbers, the rest as bytes. */
function fieldsOf(bytes: Buffer): Record<number, (number | Buffer)[] | undefined> {
  const fields: Record<number, (number | Buffer)[]> = {};
  let at = 0;
  const varint = (): number => {
    const byte = bytes.readUInt8(at++);
    return byte < 128 ? byte : byte - 128 + 128 * varint();
  };
  const take = (length: number) => {
    at += length;
    return bytes.subarray(at - length, at);
  };
  while (at < bytes.length) {
    const tag = varint();
    const value = tag % 8 === 0 ? varint() : tag % 8 === 1 ? take(8).readDoubleLE() : take(varint());
    fields[tag >> 3] = [...(fields[tag >> 3] ?? []), value];
  }
  return fields;
}

function metricOf(bytes: number | Buffer) {
  const fields = fieldsOf(bytes as Buffer);
  const [name, alias, timestamp, datatype, isHistorical, isNull] = [1, 2, 3, 4, 5, 7].map(
    (id) => fields[id]?.[0],
  );
  return {
    name: name?.toString(),
    alias,
    timestamp,
    datatype,
    isHistorical,
    isNull,
    value: (fields[11] ?? fields[13] ?? fields[14] ?? fields[15])?.[0],
  };
}

export class SparkplugHost {
  readonly violations: string[] = [];
  /** Births and deaths, such as "NBIRTH 0" or "DDEATH pump". */
  readonly events: string[] = [];
  /** By DEVICE/METRIC, while it is not stale. */
  readonly live = new Map<string, unknown>();
  readonly data: { tag: string | undefined; value: unknown; isHistorical: boolean }[] = [];
  readonly #aliases = new Map<unknown, string>();
  #bdSeq: unknown;
  #seq = 0;
  client!: MqttClient;

  static async open(port: number): Promise<SparkplugHost> {
    const host = new SparkplugHost();
    host.client = await connectAsync(`mqtt://127.0.0.1:${port}`, { protocolVersion: 5 });
    host.client.on("message", (_topic, _payload, packet) => host.#hear(packet));
    await host.client.subscribeAsync("spBv1.0/#", { qos: 1, nl: true, rap: true });
    return host;
  }

  state(online: boolean, timestamp: number) {
    return this.client.publishAsync("spBv1.0/STATE/scada", JSON.stringify({ online, timestamp }), {
      qos: 1,
      retain: true,
    });
  }

  askRebirth(group: string, node: string) {
    const name = Buffer.from("Node Control/Rebirth");
    const metric = [0x0a, name.length, ...name, 0x20, 11, 0x70, 1];
    return this.client.publishAsync(
      `spBv1.0/${group}/NCMD/${node}`,
      Buffer.of(0x12, metric.length, ...metric),
    );
  }

  #hear({ topic, payload, qos, retain }: IPublishPacket) {
    const [, , type, , device] = topic.split("/");
    const must = (holds: unknown, rule: string) => holds || this.violations.push(`${type}: ${rule}`);
    const { 1: [timestamp] = [], 2: encoded = [], 3: [seq] = [] } = fieldsOf(payload as Buffer);
    const metrics = encoded.map(metricOf);
    const named = (wanted: string) => metrics.find(({ name }) => name === wanted);
    must(!retain, "not retained");
    if (type === "NDEATH") {
      must(seq === undefined && named("bdSeq")?.datatype === 4, "no seq, and bdSeq as Int64");
      if (named("bdSeq")?.value !== this.#bdSeq) return;
      this.events.push(`NDEATH ${this.#bdSeq}${qos === 1 ? " by will" : ""}`);
      this.#bdSeq = undefined;
      return this.live.clear();
    }
    must(qos === 0 && timestamp && metrics.every((metric) => metric.timestamp), "QoS 0, and timestamps");
    this.#seq = type === "NBIRTH" ? 0 : (this.#seq + 1) % 256;
    must(seq === this.#seq, "seq follows the one before");
    if (type === "NBIRTH") {
      const rebirth = named("Node Control/Rebirth");
      must(
        rebirth?.datatype === 11 && rebirth.value === 0 && rebirth.alias === undefined,
        "Rebirth is false, without an alias",
      );
      must(named("bdSeq")?.alias !== undefined, "bdSeq has an alias");
      this.#bdSeq = named("bdSeq")?.value;
      this.#aliases.clear();
      this.live.clear();
    }
    must(this.#bdSeq !== undefined, "after an NBIRTH with bdSeq");
    if (type !== "DDATA") this.events.push(`${type} ${device ?? this.#bdSeq}`);
    if (type === "DDEATH")
      for (const tag of this.live.keys()) if (tag.startsWith(`${device}/`)) this.live.delete(tag);
    for (const { name, alias, datatype, value, isNull, isHistorical } of device ? metrics : []) {
      if (type === "DBIRTH") {
        must(
          name && datatype && alias !== undefined && !this.#aliases.has(alias),
          "name, type, and an alias unique in the node",
        );
        must(isNull ? value === undefined : value !== undefined, "a value, or null");
        this.#aliases.set(alias, `${device}/${name}`);
      }
      const tag = this.#aliases.get(alias) ?? "";
      if (type === "DDATA") {
        must(
          name === undefined && tag.startsWith(`${device}/`) && this.live.has(tag),
          "by the alias of a living birth alone",
        );
        must(datatype !== undefined, "with a type, as some hosts need");
        this.data.push({ tag, value, isHistorical: isHistorical === 1 });
      }
      if (!isHistorical) this.live.set(tag, value);
    }
  }
}
