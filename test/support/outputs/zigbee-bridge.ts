/**
 * Zigbee2MQTT with a leak sensor, a thermometer and a plug. As the real one does, it retains no states, drops what
 * it hears while it has no broker, and sends its cache only 30 s after Home Assistant has started.
 */
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";

const binary = (name: string, access: number, on: unknown, off: unknown) => ({
  type: "binary",
  name,
  property: name,
  access,
  value_on: on,
  value_off: off,
});
const EXPOSES = {
  floor: [binary("water_leak", 1, true, false)],
  room: [{ type: "numeric", name: "temperature", property: "temperature", access: 1, unit: "°C" }],
  freezer: [{ type: "switch", features: [binary("state", 7, "ON", "OFF")] }],
};
type Name = keyof typeof EXPOSES;

/** With `clockOffMs`, each message has `last_seen` by a clock that is so far ahead. */
export function addBridge(
  site: SimulatedSite,
  { hasHomeAssistant = true, clockOffMs }: { hasHomeAssistant?: boolean; clockOffMs?: number } = {},
) {
  const cache: Record<Name, Record<string, unknown>> = {
    floor: { water_leak: false, battery: 90 },
    room: { temperature: 22 },
    freezer: { state: "OFF" },
  };
  const names = Object.keys(EXPOSES) as Name[];
  let hasStarted = false;
  const say = (name: Name) => unit.publish(`zigbee2mqtt/${name}`, cache[name]);
  const unit = site.addMqttDevice("zigbee2mqtt", {
    hasBattery: true,
    availability: { topic: "zigbee2mqtt/bridge/state", online: "online", offline: "offline" },
    subscribe: ["zigbee2mqtt/+/+", "zigbee2mqtt/bridge/request/health_check"],
    onConnect: () => {
      const list = names.map((name, at) => ({
        friendly_name: name,
        ieee_address: `0x${at}`,
        definition: { exposes: EXPOSES[name] },
      }));
      // A reconnection repeats neither.
      if (hasStarted) return;
      hasStarted = true;
      const config = { homeassistant: { enabled: hasHomeAssistant } };
      unit.publish("zigbee2mqtt/bridge/info", { config }, { retain: true });
      unit.publish("zigbee2mqtt/bridge/devices", list, { retain: true });
    },
    onMessage: (topic, payload) => {
      if (topic.endsWith("/health_check"))
        unit.publish("zigbee2mqtt/bridge/response/health_check", { status: "ok" });
      if (topic.endsWith("/get")) bridge.questions.push(topic.split("/")[1] as string);
      if (topic === "zigbee2mqtt/freezer/get") bridge.report("freezer");
      if (topic === "zigbee2mqtt/freezer/set") bridge.report("freezer", JSON.parse(String(payload)));
    },
  });
  site.addMqttDevice("zigbee2mqtt-home-assistant", {
    hasBattery: true,
    subscribe: "homeassistant/status",
    onMessage: () => hasHomeAssistant && !bridge.isDeaf && site.world.after("30s", () => names.forEach(say)),
  });
  const bridge = {
    unit,
    cache,
    /** It does not send its cache. */
    isDeaf: false,
    /** The devices that the gateway has asked. */
    questions: [] as string[],
    report(name: Name, values: object = {}): void {
      const seen = clockOffMs !== undefined && {
        last_seen: new Date(site.world.nowMs + clockOffMs).toISOString(),
      };
      Object.assign(cache[name], values, seen);
      say(name);
    },
    restartFreezer(): void {
      unit.publish("zigbee2mqtt/bridge/event", {
        type: "device_announce",
        data: { friendly_name: "freezer" },
      });
      bridge.report("freezer", { state: "OFF" });
    },
  };
  return bridge;
}
