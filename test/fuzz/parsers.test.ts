/**
 * Damaged bytes for the parsers that end their connection at the first error. Through a real connection, each
 * case would wait for the next attempt to connect.
 */
import mqttPacket from "mqtt-packet";
import { expect, test } from "vitest";
import { RtuFraming, TcpFraming } from "../../host/gateway/devices/modbus/framing.ts";
import { modbusSerial } from "../../host/io/devices/modbus.ts";
import { Connection } from "../../host/io/mqtt/raw-connection.ts";
import { MalformedResponse, ResponseParser } from "../../host/library/proxy/response-parser.ts";
import { modbusAnswer, packets } from "../support/fuzz/messages.ts";
import { listen, mutatorFor, ROUNDS, times } from "../support/fuzz/servers.ts";
import { scriptedClient } from "../support/mqtt/scripted-broker.ts";

const LONG = { timeout: 600_000 };
const RESPONSES = [
  "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nSet-Cookie: a=b\r\n\r\nhello",
  "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5;x\r\nhello\r\n0\r\nA: b\r\n\r\n",
  "HTTP/1.0 404 Not Found\nA: b\n c\n\nbody",
];

test("a damaged HTTP response is refused or read, in the same way wherever it is split", LONG, () => {
  const mutator = mutatorFor("responses");
  const read = (...chunks: readonly Buffer[]): string => {
    let seen = "";
    const onHead = (head: object) => (seen += JSON.stringify(head));
    const parser = new ResponseParser(
      { onHead, onInterim: onHead, onBody: (body) => (seen += body.toString("latin1")) },
      "GET",
      false,
    );
    try {
      for (const chunk of chunks) parser.push(chunk);
      return `${seen} ${parser.isDone}`;
    } catch (error) {
      if (error instanceof MalformedResponse) return "refused";
      throw error;
    }
  };
  for (let left = ROUNDS * 200; left > 0; left -= 1) {
    const bytes = mutator.bytes(Buffer.from(mutator.pick(RESPONSES)));
    const at = mutator.random.below(bytes.length);
    expect(read(bytes.subarray(0, at), bytes.subarray(at))).toBe(read(bytes));
  }
});

test("Modbus framing takes only an answer that fits its request, and reads the next one", LONG, () => {
  const [mutator, { crc }] = [mutatorFor("framing"), modbusSerial()];
  const parts = { crc, onStray: () => undefined };
  const withCrc = (bytes: Uint8Array) => Buffer.from([...bytes, crc(bytes) & 0xff, crc(bytes) >> 8]);
  const [request, rtu] = [withCrc(Buffer.from([1, 3, 0, 0, 0, 2])), new RtuFraming(parts)];
  for (let left = ROUNDS * 100; left > 0; left -= 1) {
    const tcp = new TcpFraming(parts);
    const whole = modbusAnswer(mutator, Buffer.from(tcp.begin(request)));
    const taken = tcp.receive(mutator.bytes(whole));
    if (typeof taken === "object")
      expect(Buffer.from(taken).toString("hex")).toMatch(/^(?:010304.{12}|0183.{6})$/);
    const answer = withCrc(whole.subarray(6));
    rtu.begin(request);
    expect(Buffer.from(rtu.receive(mutator.bytes(answer)) ?? rtu.receive(answer) ?? [])).toEqual(answer);
  }
});

test("a board's MQTT client works again after damaged packets", LONG, () => {
  const [mutator, { connections, next, received }] = [mutatorFor("board"), scriptedClient()];
  let connection = connections[0] ?? next();
  for (let left = ROUNDS * 40; left > 0; left -= 1) {
    received.length = 0;
    connection.accept().publish("tardi/home/pot/down", "ok");
    expect(received).toEqual([["down", "6f6b"]]);
    for (const bytes of packets(mutator, "broker", 4)) connection.sendBytes(bytes);
    connection.end("MQTT_CLOSED");
    connections.splice(0, connections.length - 1);
    connection = next();
  }
});

test.each([4, 5] as const)(
  "the uplink's connection of MQTT version %i ends cleanly after damaged packets",
  LONG,
  async (protocolVersion) => {
    const mutator = mutatorFor(`uplink ${protocolVersion}`);
    const accepted = mqttPacket.generate(
      { cmd: "connack", returnCode: 0, reasonCode: 0, sessionPresent: false },
      { protocolVersion },
    );
    const { port } = await listen((socket) =>
      socket.resume().end(Buffer.concat([accepted, ...packets(mutator, "broker", protocolVersion)])),
    );
    let messages = 0;
    const rounds = 3 * ROUNDS;
    for (let left = rounds; left > 0; left -= 1)
      await Promise.all(
        times(10, () => {
          const connection = new Connection(
            { url: `mqtt://127.0.0.1:${port}` },
            { protocolVersion, keepalive: 1 },
          );
          connection.onMessage = () => (messages += 1);
          return new Promise((resolve) => (connection.onEnd = resolve));
        }),
      );
    expect(messages).toBeGreaterThan(rounds);
  },
);

test.each([
  ["PUBLISH at QoS 1", "3203000161"],
  ["PUBLISH at QoS 2", "3403000161"],
  ["PUBREL", "620100"],
])("a %s without its identifier ends the uplink's connection", async (_, hex) => {
  const { port } = await listen((socket) => socket.resume().write(Buffer.from(`20020000${hex}`, "hex")));
  const connection = new Connection({ url: `mqtt://127.0.0.1:${port}` }, { protocolVersion: 4 });
  let messages = 0;
  connection.onMessage = () => (messages += 1);
  await new Promise((resolve) => (connection.onEnd = resolve));
  expect(messages).toBe(0);
});
