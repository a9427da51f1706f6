/** What discovery messages subscribe to, refuse and remove, and how availability is judged. */

import { expect, test } from "vitest";
import type { Decoded, Decoder, DecoderContext } from "../../../../host/gateway/devices/plain/decoder.ts";
import { Discovery } from "../../../../host/gateway/devices/plain/discovery/discovery.ts";
import { payloadBytes, saidText } from "../../../support/gateway/said-text.ts";
import { fake } from "../../../support/small-fakes.ts";

type Decode = NonNullable<Parameters<DecoderContext["subscribe"]>[1]>;

/** Here a template is the name of a key in the payload's JSON, or of a variable. */
function open() {
  const [said, decoders] = [[] as string[], new Map<string, Decode | undefined>()];
  const say = (what: string) => (_: string, about: string | { name: string }) =>
    void said.push(`${what} ${typeof about === "string" ? about : about.name}`);
  const decoder: Decoder = new Discovery(["ha"], {
    problemOf: (template) => (template === "broken" ? "it is broken" : undefined),
    with: (variables) => (template) =>
      String(Object(variables.value_json)[template] ?? variables[template] ?? "") ||
      new Error("it has no value"),
  });
  decoder.open?.(
    fake({
      clock: fake({ monotonicMs: () => 0, wallMs: () => 0 }),
      problem: say("problem"),
      skipped: say("skipped"),
      remove: say("remove"),
      redeclared: say("declare"),
      isReadByOther: (topic) => topic === "other",
      subscribe: (filter, decode) => void decoders.set(filter, decode),
    }),
  );
  const announce = (id: string, config: object | string) => {
    const payload =
      typeof config === "string"
        ? config
        : {
            name: id.split("/")[1],
            state_topic: "s",
            device: { identifiers: "d", name: "Dev", sw_version: "2" },
            ...config,
          };
    expect(decoder.learn?.(`ha/${id}/config`, payloadBytes(payload), true)).toBe(true);
    return said.splice(0).join();
  };
  const hear = (topic: string, payload: unknown, isReplay = false) =>
    saidText([decoders.get(topic)?.(topic, payloadBytes(payload), { isReplay }) ?? []].flat() as Decoded[]);
  return { decoder, said, decoders, announce, hear };
}

test("a device is declared when its entities change, and removed with the last", () => {
  const { announce, hear, decoder } = open();
  expect([
    announce("sensor/a", {}),
    announce("sensor/a", {}),
    announce("sensor/b", {}),
    announce("sensor/a", { migrate_discovery: true }),
    hear("s", "1"),
  ]).toEqual(["declare Dev", "", "declare Dev", "", "a=1, b=1, version 2"]);
  expect([
    announce("sensor/a", ""),
    hear("s", "1"),
    hear("s", "None"),
    announce("sensor/b", ""),
    hear("s", "1"),
    announce("sensor/b", {}),
  ]).toEqual(["declare Dev", "b=1, version 2", "-", "remove Dev", "", "declare Dev"]);
  expect([
    decoder.birthTopics,
    decoder.bytesMax?.("ha/a/b/config"),
    decoder.bytesMax?.("s"),
    decoder.reads?.("s"),
  ]).toEqual([["ha/status"], 1_048_576, undefined, false]);
});

test.each<[string, object | string, RegExp]>([
  ["sensor", "text", /^problem It is no JSON/],
  ["camera", {}, /^skipped .*"camera"/],
  ["sensor", { state_topic: "other" }, /^$/],
  ["sensor", { state_topic: "tardi/x" }, /^$/],
  ["sensor", { value_template: "broken" }, /^problem .* it is broken/],
  ["sensor", { availability_topic: "a#" }, /^problem "a#" is no topic/],
  ...["a/#/b", "+/#", "$SYS/a", "a\n", "a".repeat(1025)].map((topic): [string, object, RegExp] => [
    "sensor",
    { state_topic: topic },
    /^problem/,
  ]),
  ...["a/+/#", "a".repeat(1024)].map((topic): [string, object, RegExp] => [
    "sensor",
    { state_topic: topic },
    /^declare/,
  ]),
])("the announcement of row %# has its outcome", (platform, config, outcome) => {
  const { announce, decoders } = open();
  const said = announce(`${platform}/a`, config);
  expect([said, decoders.size]).toEqual([expect.stringMatching(outcome), Number(said.startsWith("declare"))]);
});

test.each([
  ["any", "online"],
  ["all", "offline"],
])("with the mode %s, one of two sources makes a device %s", (mode, presence) => {
  const { announce, hear } = open();
  announce("sensor/a", { availability: [{ topic: "x" }, { topic: "y" }], availability_mode: mode });
  announce("button/b", { command_topic: "c", availability_topic: "z" });
  expect([
    hear("z", "online"),
    hear("x", "online", true),
    hear("x", "other"),
    hear("x", "offline"),
    hear("y", "online"),
  ]).toEqual(["", "", "", "offline", presence]);
});

test("a value's own availability hides the value, and says nothing about the device", () => {
  const { announce, hear } = open();
  announce("sensor/a", { value_template: "v", availability_topic: "s", availability_template: "is" });
  expect(
    [{ v: 1, is: "online" }, { v: 1, is: "offline" }, { is: "online" }].map((payload) => hear("s", payload)),
  ).toEqual(["a=1, version 2", "-", "-"]);
  announce("sensor/b", { state_topic: "t", availability_topic: "t" });
  expect(hear("t", "offline")).toBe('b:"offline" ro, offline, version 2');
});

test("a state is set through its entity's topic and template, unless that topic is not for devices", () => {
  const { announce, decoder } = open();
  const sent = (config: object, target = {}) => {
    announce("number/level", { unique_id: "u", command_topic: "c", ...config });
    return decoder.encode?.(fake({ address: "d", state: "level", ...target }), 5);
  };
  expect([
    sent({}),
    sent({ command_template: "name", state_topic: undefined }, { field: "u", state: "x" }),
  ]).toEqual([
    { topic: "c", payload: "5" },
    { topic: "c", payload: "level", isUnconfirmed: true },
  ]);
  expect(
    [
      sent({}, { field: "v" }),
      sent({}, { state: "x" }),
      ...["c/+", "tardi/c", "$c"].map((topic) => sent({ command_topic: topic })),
    ].filter(Boolean),
  ).toEqual([]);
  expect(() => sent({ command_template: "none" })).toThrow("Nothing was sent");
});
