/** What devices say in a measurement: the same bytes to every side. */
import { crc32 } from "node:zlib";
import { encodeMessage } from "../../protocols/message.ts";
import type { Message } from "../../protocols/messages.generated.ts";
import { PROTOCOL_MAJOR, PROTOCOL_MINOR } from "../../protocols/table.ts";

export interface LoadContent {
  /** Above that of the run before, since sequence numbers begin anew. */
  readonly boot: number;
  readonly messages: number;
  /** In a message; 1 by default. */
  readonly readings?: number;
}

const US_PER_S = 1_000_000;

/** Packets one after another, made before the clock runs: packet n lies from offsets[n] to offsets[n + 1]. */
export class PacketTape {
  readonly #bytes: Buffer;
  readonly #offsets: Uint32Array;
  /** Sum of the payloads' CRC-32. */
  readonly checksum: number;

  constructor(
    { boot, messages, readings = 1 }: LoadContent,
    packetOf: (payload: Uint8Array, index: number) => Buffer,
  ) {
    const packets: Buffer[] = [];
    let checksum = 0;
    this.#offsets = new Uint32Array(messages + 1);
    for (let index = 0; index < messages; index += 1) {
      const payload = encodeMessage(telemetryOf(boot, index + 1, readings));
      checksum = (checksum + crc32(payload)) >>> 0;
      const packet = packetOf(payload, index);
      this.#offsets[index + 1] = (this.#offsets[index] as number) + packet.length;
      packets.push(packet);
    }
    this.#bytes = Buffer.concat(packets);
    this.checksum = checksum;
  }

  slice(from: number, to: number): Buffer {
    return this.#bytes.subarray(this.#offsets[from], this.#offsets[to]);
  }
}

export function helloOf(boot: number): Message {
  return {
    kind: "hello",
    major: PROTOCOL_MAJOR,
    minor: PROTOCOL_MINOR,
    boot,
    session: boot,
    uptimeUs: 0,
    oldestBoot: boot,
    oldestSeq: 1,
    board: "virtual",
    app: "load",
    version: "1.0.0",
    reason: 0,
    capabilities: 1,
    metrics: [{ name: "temperature", unit: "Cel" }],
    commands: [],
  };
}

/** A message a second, with the readings of that second. */
function telemetryOf(boot: number, seq: number, count: number): Message {
  const readings = Array.from({ length: count }, (_, index) => ({
    metric: 0,
    offsetUs: Math.round((index * US_PER_S) / count),
    value: Math.fround(20 + 5 * Math.sin((seq + index / count) / 100)),
  }));
  return { kind: "telemetry", boot, seq, uptimeUs: seq * US_PER_S, readings };
}
