// @module-tag slow
/** The two example decoders on messages as The Things Stack and ChirpStack publish them. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { decodedOf } from "../../../../host/gateway/devices/plain/plugin-output.ts";
import { systemClock } from "../../../../host/io/clock.ts";
import { openPlugin } from "../../../../host/io/plugins/plugin-worker.ts";
import type { PluginRunner } from "../../../../host/io/seams.ts";
import { component, WORLD } from "../../../support/gateway/plugins.ts";

const base64 = (hex: string): string => Buffer.from(hex.replaceAll(" ", ""), "hex").toString("base64");
const thingsStack = (hex: string, port = 2) => ({
  topic: "v3/farm@ttn/devices/barn-1/up",
  json: {
    end_device_ids: {
      device_id: "barn-1",
      application_ids: { application_id: "farm" },
      dev_eui: "24E124136B500001",
    },
    received_at: "2026-05-04T10:00:00.123456789Z",
    uplink_message: {
      f_port: port,
      f_cnt: 7,
      frm_payload: base64(hex),
      rx_metadata: [{ rssi: -71, snr: 9.5 }],
    },
  },
});
const chirpStack = (hex: string) => ({
  topic: "application/0a1b/device/24e124136b500001/event/up",
  json: {
    deduplicationId: "3ac7e3c4-4401-4b8d-9386-a5c902f9202d",
    time: "2026-05-04T12:00:00.5+02:00",
    deviceInfo: { applicationName: 'say "farm"', deviceName: "barn", devEui: "24e124136b500001" },
    fPort: 2,
    data: base64(hex),
  },
});

describe.each([
  ["em300", "01 75 5C 03 67 10 01 04 68 71 06 00 01", { battery: 92, temperature: 27.2, humidity: 56.5 }],
  [
    "lht65",
    "CB F6 0B 0D 03 76 01 0A DD 7F FF",
    { "battery-voltage": 3062, temperature: 28.29, humidity: 88.6, "probe-temperature": 27.81 },
  ],
] as const)("%s", (name, hex, expected) => {
  let plugin: PluginRunner;
  beforeAll(async () => {
    const bytes = await component(`docs/examples/plugins/${name}.ts`);
    plugin = await openPlugin({
      name,
      component: bytes,
      world: WORLD,
      timeMs: 5000,
      memoryMb: 16,
      clock: systemClock(),
    });
  });
  afterAll(() => plugin.close());

  test.each([
    ["The Things Stack", thingsStack(hex), "barn-1", Date.UTC(2026, 4, 4, 10, 0, 0, 123)],
    ["ChirpStack", chirpStack(hex), "24e124136b500001", Date.UTC(2026, 4, 4, 10, 0, 0, 500)],
  ])("behind %s", async (_, { topic, json }, device, timeMs) => {
    const payload = new TextEncoder().encode(JSON.stringify(json));
    const decoded = decodedOf(await plugin.call({ kind: "decode", topic, payload }), "lora");
    expect(decoded?.name).toBe(device);
    expect(Object.fromEntries((decoded?.readings ?? []).map(({ metric, value }) => [metric, value]))).toEqual(
      expected,
    );
    expect(new Set(decoded?.readings.map((reading) => reading.timeMs))).toEqual(new Set([timeMs]));
  });

  test.runIf(name === "lht65")("a payload of another port gives no readings", async () => {
    const { topic, json } = thingsStack(hex, 5);
    const payload = new TextEncoder().encode(JSON.stringify(json));
    expect(decodedOf(await plugin.call({ kind: "decode", topic, payload }), "lora")).toBeUndefined();
  });

  test.runIf(name === "lht65")("an unplugged probe gives a mark of failure", async () => {
    const { topic, json } = thingsStack("CB F6 0B 0D 03 76 01 7F FF 7F FF");
    const payload = new TextEncoder().encode(JSON.stringify(json));
    const decoded = decodedOf(await plugin.call({ kind: "decode", topic, payload }), "lora");
    expect(decoded?.readings.at(-1)).toMatchObject({ metric: "probe-temperature", value: -127 });
  });

  test("none of its messages", async () => {
    const payload = new TextEncoder().encode('{"end_device_ids":{"device_id":"x"},"join_accept":{}}');
    expect(
      decodedOf(await plugin.call({ kind: "decode", topic: "v3/a/devices/x/join", payload }), "lora"),
    ).toBeUndefined();
  });
});
