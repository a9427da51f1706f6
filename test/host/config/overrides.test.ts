/** Dotted keys, the items that settings consist of, and the forms in which people type values. */
import { expect, test } from "vitest";
import { itemsOf, withItem, withItems } from "../../../host/config/items.ts";
import { inOrder, isText, loadLayers, requireKey } from "../../../host/config/load.ts";
import { isOverridden, withoutRedundant } from "../../../host/config/merge.ts";
import { leavesOf, overridden, pathOfKey, withChanges, withoutKeys } from "../../../host/config/overrides.ts";
import { choicesFor, platformText } from "../../../host/config/platform-defaults.ts";
import { ConfigSchema } from "../../../host/config/schema.ts";
import { checkedChange, masked, unmasked } from "../../../host/config/secrets.ts";
import { placeOfSetting } from "../../../host/config/setting-lines.ts";
import { parseValue, withTypedForms } from "../../../host/config/typed-forms.ts";
import { numberAdvice, patternAdvice } from "../../../host/config/value-advice.ts";
import type { Platform } from "../../../host/io/machine/platform.ts";
import { REDACTED } from "../../../host/observe/logger.ts";

test("a key has at most 200 characters, and must be known to the schema", () => {
  expect([pathOfKey("serial[10].port"), pathOfKey("a".repeat(200)).length]).toEqual([
    ["serial", 10, "port"],
    1,
  ]);
  for (const key of ["a".repeat(201), "a..b"]) expect(() => pathOfKey(key)).toThrow("is not a valid key");
  requireKey(["serial", 0, "port"]);
  expect(() => requireKey(["log", 0])).toThrow('unknown key "0" in log');
  expect([isText(["site"]), isText(["mqtt", "port"])]).toEqual([true, false]);
  expect(JSON.stringify(inOrder({ mqtt: { port: 1, host: "h" }, serial: [1], site: null }))).toBe(
    '{"site":null,"mqtt":{"host":"h","port":1},"serial":[1]}',
  );
});

test.each([
  [{ "a.b": 2, a: { c: 3 } }, { a: { b: 2, c: 3 } }],
  [{ "a.b": null }, { a: {} }],
  [{ "l[0]": null }, { l: [{ x: 2 }] }],
  [{ "l[0].x": null }, { l: [{}, { x: 2 }] }],
  [{ "l[2]": 3 }, { l: [{ x: 1 }, { x: 2 }, 3] }],
])("the overrides %j give %j", (overrides, changed) => {
  const given = { a: { b: 1 }, l: [{ x: 1 }, { x: 2 }] };
  expect(overridden(given, overrides)).toEqual({ ...given, ...changed });
});

test("a change replaces what is below its key, and keeps a list whole", () => {
  expect(withChanges({ "a.b": 1, ab: 1 }, { a: 2, "l[1]": 9 }, { l: [1, 2] })).toEqual({
    ab: 1,
    a: 2,
    l: [1, 9],
  });
  expect(withoutKeys({ a: 1, "b.c": 1, c: 1 }, ["a", "b"])).toEqual({ c: 1 });
  expect(() => overridden({}, { "l[1]": 1 })).toThrow("The list has 0 entries");
  expect([[...leavesOf({ a: { b: [1], c: {} } })], leavesOf({}).size]).toEqual([
    [
      ["a.b", [1]],
      ["a.c", {}],
    ],
    0,
  ]);
  expect(withoutRedundant({ log: { level: "warn" } }, { "log.level": "warn", site: "a" })).toEqual({
    site: "a",
  });
  expect(
    ["a", "a.b", "a.b.c", "a.c"].map((key) => isOverridden({ path: ["a", "b"] }, { z: 1, [key]: 1 })),
  ).toEqual([true, true, true, false]);
});

test("items are values, named entries, and the empty sections that switch something on", () => {
  const settings = {
    site: "a",
    data: null,
    log: {},
    homeAssistant: {},
    serial: [{ port: "p" }],
    alerts: { rules: [{ name: "r" }] },
  };
  expect([[...itemsOf(settings).keys()], itemsOf({}).size]).toEqual([
    ["site", "homeAssistant", "serial", 'alerts.rules "r"'],
    0,
  ]);
  const entry = (name: string, value?: object) =>
    withItem({ l: [{ name: "a" }, { id: "b" }] }, { path: ["l"], name, value });
  expect([entry("a", { x: 1 }), entry("b"), entry("c", {})]).toEqual([
    { l: [{ x: 1 }, { id: "b" }] },
    { l: [{ name: "a" }] },
    { l: [{ name: "a" }, { id: "b" }, {}] },
  ]);
  expect(withItem({ a: { b: 1 } }, { path: ["a", "b"], value: undefined })).toEqual({});
  expect(
    withItems({ a: {} }, [
      { path: ["a", "b"], value: 1 },
      { path: ["a"], value: undefined },
    ]),
  ).toEqual({ a: { b: 1 } });
});

test.each([
  ["store.syncDelayMs", "1s", 1000],
  ["store.scanSeconds", "2m", 120],
  ["store.scanSeconds", "0s", 0],
  ["store.scanSeconds", "500ms", "500ms"],
  ["store.history.rawDays", "36h", 1.5],
  ["backup.everyHours", "2d", 48],
  ["alerts.receivers[0].afterMinutes", "2h", 120],
  ["mqtt.port", "5m", "5m"],
  ["log.level", "WARN", "WARN"],
  ["alerts.receivers[0].type", "Webhook", "webhook"],
  ["alerts.receivers[0].name", "Yes", "Yes"],
])("%s takes %s as %j", (key, typed, value) => {
  expect(withTypedForms(ConfigSchema, overridden({}, { [key]: typed }))).toEqual(
    overridden({}, { [key]: value }),
  );
});

test("a typed list must be complete", () => {
  expect(parseValue("[1, a]")).toEqual([1, "a"]);
  expect(() => parseValue("[1, a")).toThrow();
});

test.each([
  ["port", 5, ""],
  ["port", "5", ""],
  ["port", "many", ""],
  ["everySeconds", "5", ""],
  ["above", "5 °C", "; leave the unit out"],
  ["everySeconds", "soon", "; a duration such as 5m or 1h30m works too"],
])("the advice for %s with %j", (key, found, advice) => expect(numberAdvice([key], found)).toBe(advice));

test.each([
  ["^[a-z]+$", "a b", "must not contain spaces or line breaks"],
  ["^[a-z]+$", "Ab", "must be in lower case"],
  ["^[a-z]+$", "aä", "must have only ASCII characters"],
  ["^(?!tardi/).+$", "tardi/a", "must be outside tardi/"],
  ["^https?://.+$", "a", "must begin with http:// or https://"],
  ["^.+:\\d+$", "a", "must end with :PORT"],
  ["^/.*$", "a", "must begin with /"],
  ["^[a-z]{1,3}$", "abcd", "must have at most 3 characters"],
  ["^[a-z][a-z]{0,3}$", "abcde", "must have at most 4 characters"],
  ["^[a-z][a-z-]*$", "-a", 'must not begin with "-"'],
  ["^[a-z]+$", "a_b", 'must not have "_" there'],
  ["^\\d$", "a", "has the wrong form"],
])("the pattern %s refuses %s because it %s", (pattern, found, advice) =>
  expect(patternAdvice(pattern, found, false)).toBe(advice),
);

test("the advice for a secret shows none of its characters", () =>
  expect(patternAdvice("^[a-z]+$", "a_b", true)).toBe("has the wrong form"));

test.each([
  [{}, {}],
  [{ memoryMb: 512 }, { "limits.pendingMb": 4 }],
  [{ cores: 0.99 }, { "tracing.ratio": 0.01 }],
  [{ storage: "SD card" }, { "store.syncPauseMs": 100 }],
  [{ storage: "temporary storage" }, {}],
  [{ kind: "serverless function" }, {}],
  [
    { kind: "WebAssembly host", storage: "temporary storage" },
    { "store.state": "memory", "store.segmentMb": 2, "store.retentionMb": 64 },
  ],
])("a platform with %j has the defaults %j", (platform, choices) => {
  expect(
    choicesFor({
      kind: "container",
      cores: 1,
      memoryMb: 513,
      storage: "network share",
      ...platform,
    } as Platform),
  ).toEqual(choices);
});

test("a platform's default yields to the file, and switches nothing on", () => {
  const choicesAt = () => ({ "limits.pendingMb": 4, "limits.devices": 5, "tracing.ratio": 0.5 });
  const { chosen, config } = loadLayers("\nlimits: { devices: 9 }", "f", {
    choicesAt,
    overrides: { "log.level": "warn" },
  });
  expect([chosen, config.limits]).toMatchObject([{ "limits.pendingMb": 4 }, { pendingMb: 4, devices: 9 }]);
  expect([
    config.tracing,
    placeOfSetting(config, ["limits", "devices"]),
    placeOfSetting(config, ["log", "level"]),
  ]).toEqual([undefined, "f:2: limits.devices", "log.level"]);
  expect(() => loadLayers("", "f", { overrides: { site: "a", "virtualAddress.hook": [] } })).toThrow(
    "names a program",
  );
  expect(() => loadLayers("", "f", { overrides: { "mqtt.port": -1 } })).toThrow(/^settings: mqtt.port/);
  expect(platformText({ kind: "container", cores: 1 / 3, memoryMb: 0, storage: "SD card" } as Platform)).toBe(
    "container, 0.33 cores, memory unknown, data on SD card",
  );
});

test.each([
  ["mqtt.password", "p", REDACTED],
  ["mqtt.password", null, null],
  ["mqtt.passwordEnv", "PASS", "PASS"],
  ["misspelt", { token: "t", a: [1] }, { token: REDACTED, a: [1] }],
  ["alerts.receivers[0].url", "https://a/topic", `https://a/${REDACTED}`],
  ["alerts.receivers[0].url", "https://a/x", `https://a/${REDACTED}`],
  ["alerts.receivers[0].url", "https://a/", "https://a/"],
  ["alerts.receivers[0].url", "a:b", REDACTED],
])("%s with %j is shown as %j", (key, value, shown) => expect(masked(key, value)).toEqual(shown));

test("a masked secret returns to the entry of its name, and follows no changed address silently", () => {
  const path = ["alerts", "receivers"];
  const before = [
    { name: "a", token: "ta" },
    { name: "b", token: "tb" },
  ];
  expect(unmasked(path, [{ name: "b", token: REDACTED, x: 1 }], before)).toEqual([
    { name: "b", token: "tb", x: 1 },
  ]);
  expect(() => unmasked(path, [{ name: "c", token: REDACTED }], before)).toThrow(
    "alerts.receivers[0].token: a part of it is masked",
  );
  const forward = { url: "mqtt://a", passwordEnv: "PASS", tls: { passphrase: "p" } };
  const change = (set: Record<string, unknown>) => () => checkedChange({ forward }, set);
  expect(change({ "forward.url": "mqtt://b" })).toThrow("send forward.passwordEnv to another server");
  expect(change({ "forward.url": "mqtt://a/x" })).not.toThrow();
  expect(change({ "forward.url": "mqtt://b", "forward.passwordEnv": "NEW" })).not.toThrow();
  expect(change({ "forward.standbyUrls": ["mqtt://b"] })).toThrow("to another server");
});
