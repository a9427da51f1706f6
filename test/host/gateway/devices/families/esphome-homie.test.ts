/** What the topics of ESPHome and of the Homie convention say, with and without their descriptions. */

import { describe, expect, test, vi } from "vitest";
import type { Decoder } from "../../../../../host/gateway/devices/plain/decoder.ts";
import { esphome } from "../../../../../host/gateway/devices/plain/families/esphome.ts";
import { homie } from "../../../../../host/gateway/devices/plain/families/homie.ts";
import type { Clock } from "../../../../../host/io/seams.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { decodedBy, payloadBytes, saidText, sentFor } from "../../../../support/gateway/said-text.ts";
import { fake } from "../../../../support/small-fakes.ts";

function open(decoder: Decoder) {
  const context = { identify: vi.fn(), subscribe: vi.fn(), redeclared: vi.fn(), remove: vi.fn() };
  const clock = fake<Clock>({ wallMs: () => 0, monotonicMs: () => 0 });
  decoder.open?.(fake({ ...context, clock, isReadByOther: () => false }));
  return {
    ...context,
    decoder,
    say: (topic: string, payload: unknown) => decodedBy(decoder, topic, payload),
  };
}

describe("ESPHome", () => {
  const node = () => open(esphome(["{device}"], ["homeassistant"]));
  const announce = (decoder: Decoder, config: object, platform = "sensor") =>
    decoder.learn?.(`homeassistant/${platform}/n/x/config`, payloadBytes(config), true);

  test.each<[string, unknown, string, Value?, string?]>([
    ["sensor/t", "21.5", "t=21.5"],
    ["sensor/t", "nan", "-sensor/t"],
    ["sensor/ip", "10.0.0.1", 'ip:"10.0.0.1" ro'],
    ["text_sensor/ssid", "12", 'ssid:"12" ro'],
    ["binary_sensor/door", "ON", "door:true ro"],
    ["switch/pump", "OFF", "pump:false rw", true, "switch/pump/command ON"],
    ["lock/gate", "LOCKED", "gate:true rw", false, "lock/gate/command UNLOCK"],
    ["lock/gate", "UNLOCKED", "gate:false rw"],
    ["lock/gate", "JAMMED", 'gate:"JAMMED" rw'],
    ["number/level", "3", "level:3 rw", 4, "number/level/command 4"],
    [
      "light/lamp",
      { state: "ON", brightness: 9 },
      "lamp:true rw, lamp-level:9 rw",
      false,
      'light/lamp/command {"state":"OFF"}',
    ],
    [
      "light/lamp",
      { state: "ON", brightness: 9 },
      "lamp:true rw, lamp-level:9 rw",
      5,
      'light/lamp/command {"state":"ON","brightness":5}',
    ],
    ["cover/blind", "open", 'blind:"open" rw', "closed", "cover/blind/command CLOSE"],
    ["select/mode", "on", 'mode:"on" rw', "eco", "select/mode/command eco"],
    ["event/bell", { event_type: "ring" }, "bell!ring"],
    ["cover/blind/position", "40", "blind-position:40 rw", 50, "cover/blind/position/command 50"],
    ["climate/hall/current_temperature", "20", "hall-current_temperature=20 Cel"],
    ["climate/hall/current_humidity", "50", "hall-current_humidity=50 %"],
    ["climate/hall/action", "idle", 'hall-action:"idle" ro'],
    ["climate/hall/mode", "off", 'hall-mode:"off" rw'],
    ["sensor/t/other", "1", ""],
  ])("%s with %j", (...[topic, payload, wanted, value, sent]) => {
    const said = node().say(`n/${topic}/state`, payload);
    expect(saidText(said)).toBe(wanted);
    if (value !== undefined) expect(sentFor(said, value)).toEqual([`n/${sent}`]);
  });

  test("a status counts only for a node that has spoken, and never for another family's topic", () => {
    const { decoder, say } = node();
    const reads = () => ["n/status", "tele/sensor/t/state"].map((topic) => decoder.reads?.(topic));
    expect(reads()).toEqual([false, false]);
    say("n/sensor/t/state", "1");
    expect([reads(), saidText(say("n/status", "offline"))]).toEqual([[true, false], "offline"]);
    expect(
      ["my-pump", "x"].map((state, at) =>
        decoder.encode?.(fake({ name: "n", state, ...(at && { field: "number/x" }) }), true),
      ),
    ).toEqual([{ topic: "n/switch/my_pump/command", payload: "ON" }, undefined]);
  });

  test("a discovery message gives a value its meaning, and a node its address", () => {
    const { decoder, say, identify, redeclared, subscribe } = node();
    expect(say("n/sensor/e/state", "5")[0]?.readings[0]?.isUndeclared).toBe(true);
    const device = { identifiers: "a0b1c2d3e4f5" };
    expect(
      announce(decoder, {
        state_topic: "n/sensor/e/state",
        unit_of_measurement: "kWh",
        state_class: "total_increasing",
        device_class: "energy",
        device,
      }),
    ).toBe(true);
    announce(
      decoder,
      {
        state_topic: "n/binary_sensor/d/state",
        device_class: "door",
        device: { identifiers: "other" },
      },
      "binary_sensor",
    );
    expect([saidText(say("n/sensor/e/state", "5")), saidText(say("n/binary_sensor/d/state", "ON"))]).toEqual([
      "e=5 kW.h counter energy",
      "d:true door ro",
    ]);
    expect([identify.mock.calls, redeclared.mock.calls.length, subscribe.mock.calls]).toEqual([
      [["esphome", [{ name: "n", address: "a0b1c2d3e4f5" }], { isCertain: false }]],
      2,
      [["n/sensor/e/state"], ["n/binary_sensor/d/state"]],
    ]);
    expect(
      ["other/x/config", "homeassistant/status"].map((topic) =>
        decoder.learn?.(topic, payloadBytes("x"), true),
      ),
    ).toEqual([false, false]);
  });

  test.each([
    [{ availability_topic: "a/b/status" }, true],
    [{ device: { sw_version: "esphome v2" } }, true],
    [{}, false],
    [{ availability_topic: "a/b/status", value_template: "{{ value }}" }, false],
  ])("a node with a deeper prefix and %j is followed: %s", (config, isFollowed) => {
    const { decoder, say, subscribe } = node();
    const topic = "a/b/cover/c/position/state";
    announce(
      decoder,
      { position_topic: topic, set_position_topic: "a/b/to", other_topic: "a/+/cover/c/state", ...config },
      "cover",
    );
    expect([
      [...new Set(subscribe.mock.calls.flat())],
      decoder.reads?.(topic),
      saidText(say(topic, "1")).split(", version")[0],
    ]).toEqual(
      isFollowed ? [["a/b/status", topic, "a/b/cover/c/state"], true, "c-position:1 rw"] : [[], false, ""],
    );
  });

  test("a topic that needs a template is another firmware's", () => {
    const { decoder, say } = node();
    announce(decoder, { state_topic: "n/sensor/t/state", value_template: "{{ value }}" });
    expect([decoder.reads?.("n/sensor/t/state"), say("n/sensor/t/state", "1")]).toEqual([false, []]);
  });
});

describe("Homie", () => {
  test.each<[string, string, string]>([
    ["d/$state", "ready", "online"],
    ["5/d/$state", "sleeping", "offline"],
    ["d/$state", "other", ""],
    ["d/$stats/battery", "80", "battery=80 % battery"],
    ["d/$stats/other", "80", ""],
    ["5/d/$alert/hot", "Too hot", "alert-hot!Too hot"],
    ["d/n/p", "1.5", "n/p=1.5"],
    ["d/n/p", "true", "n/p:true ro"],
    ["d/n/p", "false", "n/p:false ro"],
    ["d/n/p", "open", 'n/p:"open" ro'],
    ["d/n/p", "NaN", "-n/p"],
    ["$broadcast/n/p", "1", ""],
    ["d/n/$name", "1", ""],
    ["d/n", "1", ""],
    ["d/n/p/set", "1", ""],
  ])("the undescribed %s with %j", (topic, payload, wanted) => {
    const { say, redeclared } = open(homie("homie"));
    expect([saidText(say(`homie/${topic}`, payload)), redeclared.mock.calls]).toEqual([wanted, []]);
  });

  test.each<[Record<string, unknown>, string, string, object?]>([
    [
      { datatype: "float", unit: "°C", name: "Air" },
      "20",
      "n/p=20 Cel",
      { label: "Air", isUndeclared: false },
    ],
    [
      { datatype: "float", settable: true, format: "5:30" },
      "20",
      "n/p:20 rw",
      { accepts: { min: 5, max: 30 } },
    ],
    [
      { datatype: "integer", settable: true, format: "0:9" },
      "2",
      "n/p:2 rw",
      { accepts: { min: 0, max: 9, step: 1 } },
    ],
    [
      { datatype: "enum", settable: true, format: "on,eco" },
      "on",
      'n/p:"on" rw',
      { kind: "state", accepts: { choices: ["on", "eco"] } },
    ],
    [
      { datatype: "color", settable: true, format: "1:2" },
      "{",
      'n/p:"{" rw',
      { kind: "text", accepts: undefined },
    ],
    [{ datatype: "string", settable: false }, "\0", 'n/p:"" ro'],
    [{ datatype: "boolean", retained: true }, "true", "n/p:true ro"],
    [{ datatype: "boolean", retained: false }, "true", "n/p:true ro, n/p!true"],
    [{ datatype: "integer", retained: false }, "3", "n/p=3"],
    [{ datatype: "float", retained: false }, "3", "n/p=3"],
  ])(
    "the property %j with %j is the same in versions 4 and 5",
    (...[property, payload, wanted, more = {}]) => {
      const { say, redeclared } = open(homie("homie"));
      for (const [key, value] of Object.entries(property)) say(`homie/d/n/p/$${key}`, String(value));
      say("homie/5/d/$description", { nodes: { n: { properties: { p: property } } } });
      say("homie/5/e/$description", { nodes: [{ id: "n", properties: [{ id: "p", ...property }, null] }] });
      for (const device of ["d", "5/d", "5/e"]) {
        const said = say(`homie/${device}/n/p`, payload);
        expect([saidText(said), said[0]?.readings[0] ?? said[0]?.states[0]]).toMatchObject([wanted, more]);
        expect(sentFor(said, 7)).toEqual(property.settable ? [`homie/${device}/n/p/set 7`] : []);
      }
      expect(redeclared).toHaveBeenCalledTimes(Object.keys(property).length + 2);
    },
  );

  test("the nodes of an array share a description, and an empty state removes a device", () => {
    const { say, remove, identify } = open(homie("homie"));
    say("homie/d/lights/p/$unit", "W");
    say("homie/d/$mac", "AA:BB");
    for (const topic of ["n/p", "$state"]) say(`homie/d/${topic}`, "");
    expect([saidText(say("homie/d/lights_2/p", "5")), remove.mock.calls]).toEqual([
      "lights_2/p=5 W",
      [["homie", { name: "d" }]],
    ]);
    expect(identify.mock.calls).toEqual([["homie", [{ name: "d", address: "AA:BB" }], { isCertain: false }]]);
  });
});
