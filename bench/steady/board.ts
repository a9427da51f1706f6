/** A board of the steady workload. Like firmware, it keeps each message until that is acknowledged. */
import type { MqttClient } from "mqtt";
import { decodeMessage, encodeMessage } from "../../protocols/message.ts";
import type { Hello, Message } from "../../protocols/messages.generated.ts";
import { deviceTopic } from "../../protocols/topic.ts";
import { helloOf } from "../load/load-messages.ts";
import { SITE } from "../support/gateway-process.ts";
import { METRICS, valuesOf } from "./values.ts";

/** Without an answer for this long, the board begins again with a hello. */
const AGAIN_MS = 5000;
const metrics = METRICS.map(({ name }) => ({ name, unit: "1" }));

export interface Board {
  readonly client: MqttClient;
  send(round: number): Promise<void>;
}

/** Resolves when a gateway has welcomed the board. */
export async function openBoard(client: MqttClient, number: number): Promise<Board> {
  const bootMs = performance.now();
  const uptimeUs = (): number => Math.round((performance.now() - bootMs) * 1000);
  const welcomed = Promise.withResolvers<void>();
  const outbox: { readonly message: Message; readonly resolve: () => void }[] = [];
  let [session, acknowledged, isWelcome] = [0, 0, false];
  const up = (message: Message): void =>
    void client.publish(deviceTopic(SITE, `board${number}`, "up"), Buffer.from(encodeMessage(message)));
  const greet = (): void => {
    if (!client.connected || (isWelcome && outbox.length === 0)) return;
    session += 1;
    up({ ...(helloOf(1) as Hello), session, uptimeUs: uptimeUs(), oldestSeq: acknowledged + 1, metrics });
    again.refresh();
  };
  const again = setTimeout(greet, AGAIN_MS).unref();
  client.on("message", (_, payload) => {
    const decoded = decodeMessage(payload);
    if (!decoded.ok || (decoded.message.kind !== "welcome" && decoded.message.kind !== "durableAck")) return;
    for (; acknowledged < decoded.message.seq; acknowledged += 1) outbox.shift()?.resolve();
    if (decoded.message.kind !== "welcome") return;
    isWelcome = true;
    welcomed.resolve();
    for (const { message } of outbox) up(message);
  });
  await client.subscribeAsync(deviceTopic(SITE, `board${number}`, "down"));
  greet();
  await welcomed.promise;
  return {
    client,
    send: (round) => {
      const readings = valuesOf(number, round).map(([, value], metric) => ({ metric, offsetUs: 0, value }));
      const message: Message = { kind: "telemetry", boot: 1, seq: round + 1, uptimeUs: uptimeUs(), readings };
      up(message);
      again.refresh();
      return new Promise((resolve) => outbox.push({ message, resolve }));
    },
  };
}
