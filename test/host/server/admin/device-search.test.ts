/** The search for third-party devices whose family the gateway does not read. */
import { expect, test } from "vitest";
import type { Delivery } from "../../../../host/io/seams.ts";
import type { Family } from "../../../../host/model/family-names.ts";
import { DeviceSearch } from "../../../../host/server/admin/device-search.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { topicMatches } from "../../../../protocols/topic-filter.ts";
import { standIn } from "../../../support/stand-in.ts";

async function searching(families: Family[] = []) {
  const clock = new SimulatedClock();
  const listeners = new Map<(delivery: Delivery) => void, string>();
  const subscribe = async (filter: string, listener: (delivery: Delivery) => void) =>
    listeners.set(listener, filter) && (() => listeners.delete(listener));
  const search = new DeviceSearch(standIn({ families }), standIn({ subscribe }), clock);
  const found = await search.look();
  const publish = (topic: string, text: string): void => {
    for (const [listener, filter] of listeners)
      if (topicMatches(filter, topic))
        listener(standIn({ topic, payload: Buffer.from(text), retain: false }));
  };
  const names = async () => {
    await clock.settle();
    return [...found].flatMap(([family, all]) => [...all].map((name) => `${family} ${name}`));
  };
  return { clock, search, listeners, publish, names };
}

test.each([
  ["tele/plug/LWT", "Online", ["tasmota plug"]],
  ["attic/status", "online", []],
  ["attic/sensor/heat/state", "21.5", ["esphome attic"]],
  ["tardi/sensor/heat/state", "21.5", []],
  ["homeassistant/sensor/a/config", '{"dev":{"name":"Lamp"}}', ["homeassistant Lamp"]],
  ["homeassistant/sensor/a/b/config", '{"device":{"name":"Lamp"}}', ["homeassistant Lamp"]],
  ["homeassistant/sensor/a/config", '{"dev":{"name":"Ours"},"stat_t":"tardi/home/a"}', []],
  ["homeassistant/sensor/a/config", '{"dev":{"name":7}}', []],
  ["homeassistant/sensor/a/config", "{", []],
])("%s with %s shows %j", async (topic, text, expected) => {
  const { publish, names } = await searching();
  publish(topic, text);
  expect(await names()).toEqual(expected);
});

test("a family that is read is not searched, and another lists 50 names of 80 characters at most", async () => {
  const { publish, names } = await searching(["tasmota"]);
  publish("tele/plug/LWT", "Online");
  for (let at = 10; at < 70; at += 1)
    publish("homeassistant/a/b/config", JSON.stringify({ dev: { name: `${at}`.repeat(50) } }));
  const all = await names();
  expect([all.length, all[0]]).toEqual([50, `homeassistant ${"10".repeat(40)}`]);
});

test("the search ends ten minutes after the last question, and the next question starts it again", async () => {
  const { clock, search, listeners } = await searching();
  const count = listeners.size;
  await clock.advance(1000);
  await search.look();
  await clock.advance(599_999);
  expect(listeners.size).toBe(count);
  await clock.advance(1);
  expect(listeners.size).toBe(0);
  await search.look();
  expect(listeners.size).toBe(count);
});
