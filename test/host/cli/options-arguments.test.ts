// @module-tag slow
/** The limits and defaults of options, how their values are read, and the mistakes that end a command at once. */
import { expect, onTestFinished, test, vi } from "vitest";
import { duration, seconds, siteOptionsOf, withPassword } from "../../../host/cli/arguments.ts";
import { changesText, inspectionText } from "../../../host/cli/inspect/inspection-text.ts";
import { buildProgram } from "../../../host/cli/main.ts";
import { pastMoment } from "../../../host/cli/moment.ts";
import { rangeOf } from "../../../host/cli/time-range.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { tardi } from "../../support/command-line.ts";
import { flat, jsonOf, says, scriptedGateway } from "../../support/scripted-gateway.ts";

const gateway = scriptedGateway();
const program = buildProgram();
const U32_MAX = 4_294_967_295;

function optionAt(path: string) {
  const names = path.split(" ");
  const long = names.pop();
  const command = names.reduce(
    (parent, name) => parent.commands.find((one) => one.name() === name) ?? expect.fail(name),
    program,
  );
  const option = command.options.find((one) => one.long === long) ?? expect.fail(path);
  const accepts = (text: unknown): boolean => {
    try {
      return option.parseArg?.(String(text), undefined) !== undefined;
    } catch {
      return false;
    }
  };
  return { option, accepts };
}

test.each<[string, number, number, number?]>([
  ["start --port", 1, 65_535, 1883],
  ["start --http-port", 1, 65_535, 8080],
  ["start --virtual", 1, 5000, 10],
  ["start --pico", 0, 16, 1],
  ["start --gateways", 1, 5, 1],
  ["start --apply", 1, 1000],
  ["start --sites", 1, 20],
  ["start --seed", 0, U32_MAX],
  ["flash --baud", 1200, 4_000_000],
  ["flash --address", 0, 134_217_728],
  ["boards run --count", 0, 5000, 1],
  ["boards run --row-ms", 1, 86_400_000, 1000],
  ["boards run --pico-port", 1, 65_535],
  ["boards run --uno-port", 1, 65_535],
  ["gateway init --plain-port", 1, 65_535],
  ["plugin run --time", 1, 10_000, 50],
  ["plugin run --memory", 1, 256, 16],
  ["token add --days", 1, 36_500],
  ["audit search --limit", 1, 1_000_000, 100],
  ["cluster run --id", 1, U32_MAX],
  ["cluster run --election-ms", 10, 60_000, 1000],
  ["cluster run --heartbeat-ms", 1, 20_000, 100],
  ["cluster run --entries", 16, 4_194_304, 65_536],
  ["cluster keys --nodes", 1, 100, 4],
  ["cluster invite --port", 1, 65_535],
  ["dev --web-port", 0, 65_535],
  ["dev --inspect-port", 0, 65_535],
  ["logs --lines", 0, 1000, 20],
  ["release --sequence", 1, U32_MAX],
  ["release --slot-bytes", 1024, U32_MAX],
  ["update --failures", 0, 100_000],
  ["update --waves", 1, 100],
  ["simulate --speed", 1, 1_000_000, 60],
  ["simulate --seed", 0, U32_MAX],
  ["simulate --port", 0, 65_000, 8080],
  ["world run --seed", 0, U32_MAX, 1],
  ["world run --seeds", 1, 1_000_000, 1],
  ["world run --jobs", 1, 256],
  ["world run --nodes", 1, 9],
  ["world run --clients", 0, 100, 10],
  ["world run --gateways", 1, 20],
  ["world run --meters", 0, 1000, 0],
  ["world run --boards", 1, 1000, 20],
  ["world run --serial", 0, 1000, 0],
  ["world run --picos", 0, 20, 0],
  ["wifi change --trial", 20, 3600, 120],
  ["wifi change --wait", 0, 604_800, 60],
])("%s takes the whole numbers from %i to %i", (path, low, high, usual) => {
  const { option, accepts } = optionAt(path);
  expect([low - 1, low, low + 0.5, high, high + 1].map(accepts)).toEqual([false, true, false, true, false]);
  expect(option.defaultValue).toBe(usual);
});

test.each([
  ["start --column", "a:b:-40:85", [{ column: "a:b", low: -40, high: 85 }], [":1:2", "a:2:2", "a:1"]],
  ["cluster run --node", "1=a:1/b:2", new Map([[1, { peer: "a:1", client: "b:2" }]]), ["0=a:1/b:2", "1=a:1"]],
  ["flash --enrol", `${"ab".repeat(8)}-${"cd".repeat(8)}`, "ab".repeat(8) + "cd".repeat(8), ["ab"]],
  ["world run --fault-every", "1s,kill=1.5m", { all: 1000, kill: 90_000 }, ["1,5h"]],
])("%s reads %s", (path, text, value, wrong) => {
  const { option, accepts } = optionAt(path);
  expect([option.parseArg?.(text, undefined), wrong.filter(accepts)]).toEqual([value, []]);
});

test("a duration has a unit, and is at most 30 days, or a year in plain seconds", () => {
  expect(["90", "500ms", "1.5m", "2h", "30d"].map(duration)).toEqual([90, 0.5, 90, 7200, 2_592_000]);
  expect(["0.5", "31536000", "1m"].map(seconds)).toEqual([0.5, 31_536_000, 60]);
  for (const text of ["0", "2592001s", "31536001", "1w"])
    expect(() => seconds(text)).toThrow("must be a time");
  expect(["5s", "2m", "1h"].map((text) => pastMoment(text, 0))).toEqual([-5000, -120_000, -3_600_000]);
  const waits = ["release --settle", "release --trial", "test --timeout", "world run --for"];
  expect(waits.map((path) => optionAt(path).option.defaultValue)).toEqual([10, 300, 30, 60]);
});

test.each([
  [{ on: "2026-12" }, "2026-11-30T15:00Z", "2026-12-31T15:00Z"],
  [{ on: "3.4.2026" }, "2026-04-02T15:00Z", "2026-04-03T15:00Z"],
  [{ from: "2026-03-03 14:30", to: "2026-03-03T14:30+01:00" }, "2026-03-03T05:30Z", "2026-03-03T13:30Z"],
])("the range %j is in the site's zone", (typed, from, to) => {
  expect(rangeOf(typed, "Asia/Tokyo")).toEqual({ fromMs: Date.parse(from), toMs: Date.parse(to) });
});

test.each([
  { on: "2026-02-30" },
  { on: "soon" },
  { on: "2026-03", from: "2026-03" },
  { on: "2026-03", to: "2026-03" },
])("the range %j is refused", (typed) => {
  expect(() => rangeOf(typed)).toThrow(TardigradeError);
});

test("the environment says how to reach the broker, and a next step repeats no password", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const optionsWith = (variables: Record<string, string>) => {
    for (const name of ["PASSWORD", "CA", "CERT", "KEY", "PROXY", "PREFIX"])
      vi.stubEnv(`TARDIGRADE_MQTT_${name}`, variables[name]);
    return withPassword({});
  };
  expect(optionsWith({ KEY: "k" })).toEqual({});
  expect(optionsWith({ PASSWORD: "", CA: "a", PROXY: "p", PREFIX: "x/" })).toEqual({
    password: "",
    tls: { ca: "a" },
    proxy: "p",
    topicPrefix: "x/",
  });
  expect(optionsWith({ CERT: "c", KEY: "k" })).toEqual({ tls: { cert: "c", key: "k" } });
  expect(siteOptionsOf({ url: "mqtt://u:secret@h", site: "s" })).toEqual({
    url: "mqtt://u:PASSWORD@h",
    site: "s",
  });
});

test.each([
  ["build a.ts --board esp32 --stats", "--stats does not work"],
  ["build a.ts --enrol", "--enrol needs --sdk"],
  ["build a.ts --mqtt", "--mqtt needs --sdk"],
  ["build core", "The library for C needs an SDK"],
  ["build a.ts --sdk cmake", "--sdk needs a folder"],
  ["build core --sdk cmake --out none --mqtt", "--mqtt is for an app."],
  ["build core --sdk cmake --out none --trust k", "--trust is for an app."],
  ["build core --sdk cmake --out none --enrol", "--board and --enrol are for an app."],
  ["build core --sdk esp-idf --out none --board esp32", "--board and --enrol are for an app."],
  ["build a.ts --sdk cmake --out none --board esp32", "Leave --board out. exit 1"],
  [
    "build a.ts --sdk pico-sdk --out none --board esp32",
    "Leave --board out, or name one of pico-w, pico2-w.",
  ],
  ["flash a.ts --board pico --enrol", "--enrol needs firmware that accepts signed updates"],
  ["flash a.uf2 --board pico --trust k", "--trust works only for an app.ts"],
  ["run --board esp32 --emulated", "There is no emulator of"],
  ["run a.ts --drive none", "--drive and --port are for a real board"],
  ["dev --inspect-port 0 --emulated", "--inspect works on a virtual board only"],
  ["dev --inspect-port 0 --board pico", "--inspect works on a virtual board only"],
  ["dev --board pico", "A real Pico needs its BOOTSEL button"],
  ["boards check --device a", "Name the serial port of a Pico"],
  ["boards check none --board esp32", "Name the serial port of a Pico"],
  ["release --out a.bin", "A release is one .wasm file"],
  ["inspect a.ts --svg a.png", "--svg needs the name of an SVG file"],
  ["inspect a.ts --svg none/a.svg", "There is no folder none"],
  ["test --junit a.test.yaml", "--junit would overwrite"],
  ["test --profile --board virtual", "Leave out --board virtual."],
  ["test --profile --soak 1d", "Leave out --soak."],
  ["test --soak 599s", "--soak takes a time from 10m to 365d"],
  ["test --soak 366d", "--soak takes a time from 10m to 365d"],
  ["test --soak 10m --board pico", "--soak runs on the virtual board"],
  ["test b.ts --soak 365d --app a.yaml", "--soak runs no scenarios."],
  ["plugin run none --topic t", "Give the payload with --payload TEXT or --hex DIGITS."],
  ["plugin run none --topic t --payload x --hex 00", "Give the payload with --payload TEXT or --hex DIGITS."],
  ["plugin run none --topic t --hex abc", "--hex takes pairs"],
  ["plugin run none --topic t --hex ab:cd --set =1", "--set takes STATE=VALUE"],
  ["world run --gateways 1 --faults none,x", 'There is no site fault "none".'],
  ["simulate none", "There is no file none."],
  ["simulate package.json", "is not a program that builds a simulation"],
  ["user add", "Usage: tardi user add <name> --role <role> --role <role>: a viewer"],
  ["alerts ack", "Usage: tardi alerts ack <id...> Options: --url,"],
  ["token x", "tardi token has the commands add, list, revoke, local."],
])("%s ends at once", says);

test("a Wi-Fi board's check without a device says how to prepare one", async () => {
  await says(
    "boards check --board esp32-c3",
    "GPIO4 to GPIO5 GPIO6 to GPIO7 GPIO10 to GPIO3 Flash the app check-wifi with --board esp32-c3 --port PORT,",
  );
  await says(
    "boards check --board pico-w",
    "GP14 (19) to GP17 (22) GP15 (20) to GP16 (21) GP6 (9) to GP27 (32) Flash the app check-wifi with --board pico-w,",
  );
  const pins = [];
  for (const board of ["esp32", "esp32-c6", "esp32-s3"])
    pins.push(await jsonOf(`boards check --board ${board}`));
  expect(pins).toEqual([
    { pins: [18, 19, 22, 23, 33, 32] },
    { pins: [18, 19, 20, 21, 1, 2] },
    { pins: [4, 5, 6, 7, 2, 1] },
  ]);
});

test("an inspection sums up memory, and names three causes of a missing limit", () => {
  const memory = {
    read: [
      [4, 8],
      [16, 20],
    ],
    written: [],
    globalsRead: [1],
    globalsWritten: [],
  };
  const calls = [
    { function: "f", calls: [] },
    { function: "g", calls: ["h"] },
    { function: "h", calls: ["i"] },
  ];
  const unbounded = (because: string) => ({ most: null, because: [...because] });
  const entry = {
    name: "tick",
    exports: ["t"],
    touches: [{ verb: "sets", what: "GP2" }],
    memory,
    calls,
    stackBytes: unbounded("abc"),
    cycles: unbounded("abcd"),
  };
  const app = Object({
    name: "app",
    version: "1",
    memoryBytes: 64,
    entries: [entry],
    flows: [],
    doubts: ["Hm."],
  });
  expect(flat(inspectionText(app, { calls: true }))).toContain(
    "app 1, 64 bytes of memory tick (t) sets GP2 memory reads up to 8 bytes, writes up to 0; globals: reads 1, writes 0 stack no bound found: a, b, c cycles no bound found: a, b, c, and 1 more calls g -> h h -> i Hm.",
  );
  expect(flat(inspectionText({ ...app, flows: [{ from: ["x"], to: "y" }] }, { calls: false }))).toContain(
    "1 more Which inputs can affect which outputs y <- x Hm.",
  );
  const unknown = [{ from: ["x"], to: "y", isUnknown: true }];
  expect(flat(inspectionText({ ...app, flows: unknown }, { calls: false }))).toContain(
    "which outputs unknown, because no input could be ruled out: y Hm.",
  );
  expect(flat(changesText({ before: app, after: app, changes: ["sets GP3"] }))).toBe(
    "app 1, compared with app 1, sets GP3 Hm.",
  );
  expect(changesText({ before: app, after: app, changes: [] }, app.entries)).toMatch(
    /uses the same pins.*g -> h/s,
  );
});

test("a failed check of a Wi-Fi board says what it saw and what to try, and gives a report to paste", async () => {
  gateway.answers.device = { state: "online", boot: 1, board: "esp32", app: "blink", version: "1" };
  const line = "boards check --board esp32 --device a";
  const printed = flat(await tardi(`${line} --quick`));
  expect(printed).toMatch(
    /Checking a: about 15 seconds. ✗ the board identifies itself saw the app blink 1 expected check-wifi .* first: 1. The board has another app.* – commands over Wi-Fi and MQTT not run .* paste this into an issue: ### Board check of esp32.* exit 1$/,
  );
  expect([printed.includes("the watchdog"), printed.includes("a power cut"), gateway.reconnects]).toEqual([
    false,
    false,
    true,
  ]);
  expect(await tardi(`${line} --power-cycle`)).toMatch(/about four minutes.*the watchdog.*a power cut/s);
  expect(await tardi(`${line} --json`)).toMatch(/"wifiBoard": "esp32",\s+"isPassed": false/);
});
