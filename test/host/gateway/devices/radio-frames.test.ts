/** Radio devices: the copies of a frame count once, and a LoRaWAN device is who its topic says. */
import { expect, test } from "vitest";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

async function opened() {
  const plain = await openedPlain();
  const { world } = plain;
  return {
    ...plain,
    now: (shiftMs = 0) => new Date(world.clock.wallMs() + shiftMs).toISOString(),
    stored: (device: string, metric: string) =>
      world.gateway
        .history({ device, metric, fromMs: 0, toMs: world.clock.wallMs(), resolution: "raw", limit: 1000 })
        .map(({ value }) => value),
  };
}

const [EUI, OTHER_EUI] = ["00000000000000a1", "00000000000000b2"];
const ttn = (count: number, time: string, id = "tank") => ({
  end_device_ids: { device_id: id, application_ids: { application_id: "farm" } },
  received_at: time,
  uplink_message: { f_cnt: count, frm_payload: "Bw==", decoded_payload: { level: 7 } },
});
const chirpstack = (fCnt: number, time: string, devEui = EUI) => ({
  deviceInfo: { deviceName: "Tank", devEui },
  time,
  fCnt,
  data: "Bw==",
  object: { level: 7 },
});
const SERVERS = [
  ["ttn", "v3/farm@ttn/devices/tank/up", ttn],
  ["chirpstack", `application/1/device/${EUI}/event/up`, chirpstack],
] as const;

test("four frames from two receivers are one press, and each further press counts", async () => {
  const { world, say } = await opened();
  const pressed: unknown[] = [];
  world.gateway.events((event) => event.type === "event" && void pressed.push(event.value));
  const send = (button: number, rssi = 0) =>
    say(`rtl_433/${rssi % 2}/events`, { model: "Bell", id: 1, button, rssi });
  for (const rssi of [1, 2, 3, 4]) await send(1, rssi);
  for (const button of [2, 1]) await send(button);
  await world.clock.advance(2000);
  await send(1);
  expect(pressed).toEqual([1, 2, 1, 1]);
});

test("equal frames of a backlog all count", async () => {
  const { say, now, stored } = await opened();
  for (const shiftMs of [-90_000, -60_000])
    await say("rtl_433/a/events", { model: "T", time: now(shiftMs), humidity: 40 });
  expect(stored("rtl433-t", "humidity")).toEqual([40, 40]);
});

test.each(SERVERS)("an uplink of %s counts once, also across a power cut", async (family, topic, uplink) => {
  const { world, say, now, stored } = await opened();
  const first = uplink(1, now(-300));
  await say(topic, first);
  await world.clock.advance(9000);
  await say(topic, uplink(1, now()));
  await say(topic, uplink(2, now()));
  await world.clock.advance(5000);
  await world.crash("power", { sources: plainSources() });
  await say(`${family}/webhook`, first);
  // The device has joined again.
  await say(topic, uplink(1, now()));
  expect(stored(`${family}-tank`, "frame-count")).toEqual([1, 2, 1]);
  expect(stored(`${family}-tank`, "level")).toEqual([7, 7, 7]);
});

test.each(SERVERS)("%s keeps two devices apart, whatever a payload says", async (family, topic, uplink) => {
  const { world, say, now } = await opened();
  await say(topic, uplink(1, now()));
  await say(topic, uplink(2, now(), OTHER_EUI));
  expect(world.gateway.devices()).toHaveLength(1);
  await say(`${family}/webhook`, uplink(2, now(), OTHER_EUI));
  expect(world.gateway.devices()).toHaveLength(2);
});
