/** A Tasmota plug and a Zigbee leak sensor on a real broker. */
import { connectAsync } from "mqtt";

export const [PLUG, FLOOR] = ["tasmota-plug", "zigbee2mqtt-floor"];
export const FAMILIES = "plain: { families: [tasmota, zigbee2mqtt] }";

export async function connectPlug(port: number, power: "ON" | "OFF") {
  const client = await connectAsync(`mqtt://127.0.0.1:${port}`, { reconnectPeriod: 0 });
  const publish = (topic: string, payload: object) =>
    client.publishAsync(topic, JSON.stringify(payload), { qos: 1 });
  const commands: string[] = [];
  const leak = (water_leak: boolean) => publish("zigbee2mqtt/floor", { water_leak });
  client.on("error", () => undefined);
  client.on("message", (_, payload) => {
    commands.push(String(payload));
    client.publish("stat/plug/RESULT", JSON.stringify({ POWER: String(payload) }));
  });
  await client.subscribeAsync("cmnd/plug/#");
  await client.publishAsync("tele/plug/LWT", "Online", { qos: 1, retain: true });
  await publish("stat/plug/RESULT", { POWER: power });
  await leak(false);
  return { commands, leak, publish, [Symbol.asyncDispose]: () => client.endAsync(true) };
}
