/**
 * A forwarder's folder in the first format, with what its broker knows of it: flows begun under the id that
 * all gateways had.
 */
import { connect } from "node:net";
import mqttPacket, { type Packet } from "mqtt-packet";
import type { Disk } from "../../../host/io/seams.ts";
import { crc32 } from "../../../protocols/crc.ts";

export interface BegunFlow {
  readonly messageId: number;
  /**
   * Sent and lost on its way; sent and acknowledged, which the sender does not know; acknowledged and to be
   * released.
   */
  readonly state: "lost" | "received" | "toRelease";
  readonly payload: string;
}

const TOPIC = "tardi/lab/old/telemetry";
const SALT = 7;
const TYPE = { publish: 1, pubrel: 2, cursor: 4 };

export async function writeFirstJournal(
  disk: Disk,
  flows: readonly BegunFlow[],
  lastOffset: number,
): Promise<void> {
  const header = Buffer.alloc(16);
  header.write("TFWD");
  header.writeUInt32LE(1, 4);
  header.writeUInt32LE(SALT, 8);
  header.writeUInt32LE(crc32(header.subarray(0, 12)), 12);
  const records = flows.map(({ messageId, state, payload }) =>
    state === "toRelease"
      ? record(TYPE.pubrel, messageId, 1, "", "")
      : record(TYPE.publish, messageId, 1, TOPIC, payload),
  );
  await disk.makeFolder("forwarder");
  const file = await disk.open("forwarder/journal", { create: true });
  file.write(0, Buffer.concat([header, record(TYPE.cursor, 0, lastOffset, "", ""), ...records]));
  await file.sync();
  await file.close();
}

function record(type: number, messageId: number, offset: number, topic: string, payload: string): Buffer {
  const body = Buffer.alloc(13);
  body.writeUInt8(type, 0);
  body.writeUInt16LE(messageId, 1);
  body.writeDoubleLE(offset, 3);
  body.writeUInt16LE(topic.length, 11);
  const content = Buffer.concat([body, Buffer.from(topic), Buffer.from(payload)]);
  const head = Buffer.alloc(8);
  head.writeUInt32LE(content.length, 0);
  head.writeUInt32LE(crc32(content, SALT), 4);
  return Buffer.concat([head, content]);
}

/**
 * What the gateway of that folder had done when it died: publishes, in MQTT 3.1.1 and a persistent session.
 */
export async function beginFlows(port: number, clientId: string, flows: readonly BegunFlow[]): Promise<void> {
  const sent = flows.filter(({ state }) => state !== "lost");
  const socket = connect(port, "127.0.0.1");
  const parser = mqttPacket.parser({ protocolVersion: 4 });
  const send = (packet: Packet): void => {
    socket.write(mqttPacket.generate(packet, { protocolVersion: 4 }));
  };
  await new Promise<void>((resolve, reject) => {
    let answers = 0;
    socket.on("error", reject);
    socket.on("data", (bytes: Buffer) => parser.parse(bytes));
    parser.on("packet", ({ cmd }) => {
      if (cmd === "connack") {
        for (const { messageId, payload } of sent) {
          send({ cmd: "publish", topic: TOPIC, payload, messageId, qos: 2, dup: false, retain: false });
        }
      } else answers += 1;
      if (answers === sent.length) resolve();
    });
    send({ cmd: "connect", protocolId: "MQTT", protocolVersion: 4, clean: false, clientId, keepalive: 0 });
  });
  socket.destroy();
}
