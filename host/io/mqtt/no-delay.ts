/**
 * mqtt.js leaves Nagle's algorithm on and writes a packet in pieces: the second one then waits until the
 * broker has confirmed the first, some 40 ms on Linux.
 */
import { Socket } from "node:net";
import type { MqttClient } from "mqtt";

/** TLS, too; other streams have no such thing. */
export function sendAtOnce(client: MqttClient): void {
  client.on("connect", () => {
    if (client.stream instanceof Socket) client.stream.setNoDelay(true);
  });
}

/** What is answered to one piece of the stream goes out in one piece, instead of a packet at a time. */
export function sendTogether(client: MqttClient): void {
  client.on("connect", () => {
    const { stream } = client;
    let isHeld = false;
    stream.prependListener("data", () => {
      if (isHeld) return;
      isHeld = true;
      stream.cork();
      setImmediate(() => {
        isHeld = false;
        stream.uncork();
      });
    });
  });
}
