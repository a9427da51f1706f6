// @module-tag slow
// @module-tag own-process
/** What the commands for devices, shadows, outputs and health ask a gateway, and what they print. */
import { hash } from "node:crypto";
import { EventEmitter } from "node:events";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { monitorCommand } from "../../../host/cli/site/site-commands.ts";
import { clockTime } from "../../../host/terminal/output.ts";
import { tardi } from "../../support/command-line.ts";
import { jsonOf, NOW_MS, prints, says, scriptedGateway, times } from "../../support/scripted-gateway.ts";

const gateway = scriptedGateway();
const AGO_MS = NOW_MS - 5000;

test("devices has a column only where some device has something to say", async () => {
  const one = {
    id: "a",
    state: "online",
    board: "pico",
    app: "x",
    version: "1",
    lastSeenMs: AGO_MS,
    counts: { readings: 7, dropped: 1, errors: 2 },
  };
  gateway.answers.devices = [];
  await says("devices", "No device has connected to site home yet.");
  gateway.answers.devices = [
    one,
    { ...one, id: "b", label: "Tank", state: "offline", tags: ["t", "u"], isOutOfService: true },
  ];
  await prints(
    "devices",
    `device state board app seen readings dropped errors tags service
    a online pico x 1 5 s ago 7 1 2 – –
    b (Tank) offline pico x 1 5 s ago 7 1 2 t u out of service`,
  );
  expect(await jsonOf("devices")).toEqual(gateway.answers.devices);
});

test("a board that sleeps is listed with what waits for it, and a command waits until it is missed", async () => {
  const sleep = { state: "offline", lastSeenMs: NOW_MS, asleepUntilMs: NOW_MS + 3_600_000 };
  const counts = { readings: 7, dropped: 0, errors: 0 };
  const waiting = { settings: 1, commands: 2, update: true };
  gateway.answers.devices = [{ id: "a", board: "pico", app: "x", version: "1", counts, waiting, ...sleep }];
  const until = `asleep until ${clockTime(sleep.asleepUntilMs, NOW_MS)}`;
  await prints(
    "devices",
    `device state board app seen readings dropped errors waiting
    a ${until} pico x 1 0 s ago 7 0 0 1 setting, 2 commands, an update`,
  );
  gateway.answers.device = sleep;
  gateway.answers.command = { sentMs: 100 };
  await says("command a water", `a is ${until}.`);
  expect(gateway.asked().at(-1)).toMatchObject(["command", { timeoutMs: 7_600_000 }]);
});

describe("device", () => {
  const named = {
    id: "a",
    label: "Tank",
    place: "barn",
    isOutOfService: true,
    metrics: [{ name: "t", label: "Heat" }],
  };

  test.each([
    ["rename a Tank", "device/rename", { label: "Tank" }, named, "a is called Tank."],
    ["rename a", "device/rename", { label: "" }, {}, "a is called a."],
    ["label a t Heat", "device/note", { valueLabels: { t: "Heat" } }, named, "t of a is called Heat."],
    ["place a barn", "device/note", { place: "barn" }, named, "a is at: barn"],
    ["place a", "device/note", { place: "" }, {}, "a has no place."],
    ["out-of-service a", "device/note", { isOutOfService: true }, named, "a is out of service."],
    ["in-service a", "device/note", { isOutOfService: false }, {}, "a is in service."],
    ["remove a", "device/remove", {}, { removed: "a" }, "a is removed."],
  ])("%s", async (line, verb, body, answer, text) => {
    gateway.answers[verb] = answer;
    await says(`device ${line}`, text);
    expect(gateway.asked()).toEqual([[verb, { device: "a", ...body }]]);
    expect(await jsonOf(`device ${line}`)).toEqual(answer);
  });

  test.each([
    "device rename A!",
    "device label A! t",
    "device place A!",
    "device in-service A!",
    "device remove A!",
    "device inspect A!",
    "device at A! now",
    "command A! x",
    "shadow get A!",
    "shadow set A! x=1",
    "output why A!",
    "health A!",
  ])("a wrong id in %s is refused without a request", async (line) => {
    await says(line, "DEVICE_ID_INVALID");
    expect(gateway.asked()).toEqual([]);
  });

  test("tag and untag change no device if one is unknown", async () => {
    gateway.answers = {
      devices: [{ id: "a" }, { id: "b" }],
      registrations: { expected: [], registrations: [] },
      "device/note": ({ device }: { device: string }) => ({ id: device }),
    };
    await says("device tag t a c", 'There is no device "c".');
    await prints("device tag t a b a", "2 devices are in tag:t.");
    await prints("device untag t a", "a is no longer in tag:t.");
    expect(gateway.asked().flatMap(([verb, body]) => (verb === "device/note" ? [body] : []))).toEqual([
      { device: "a", addTags: ["t"] },
      { device: "b", addTags: ["t"] },
      { device: "a", removeTags: ["t"] },
    ]);
    expect(await jsonOf("device tag t a")).toEqual([{ id: "a" }]);
  });

  test("at shows what a device had at an earlier time", async () => {
    gateway.answers["device/at"] = {};
    await prints("device at a 1h", "There is no record of a before 2026-03-01 11:00 UTC.");
    const since = (value: unknown) => ({ sinceMs: 0, value });
    gateway.answers["device/at"] = {
      tags: since(["t", "u"]),
      label: since("Tank"),
      desired: since({ fan: true }),
    };
    await prints(
      "device at a 30m",
      "a at 2026-03-01 11:30 UTC since was desired 1970-01-01 00:00 UTC fan=true label 1970-01-01 00:00 UTC Tank tags 1970-01-01 00:00 UTC t u",
    );
    expect(await jsonOf("device at a 1s")).toEqual(gateway.answers["device/at"]);
  });

  test("inspect shows raw messages and unmatched topics, the newest last", async () => {
    gateway.answers = { "device/messages": { messages: [] }, "topics/unmatched": { topics: [] } };
    await says("device inspect a", "The gateway has no raw message from a.");
    await says("device inspect", "The gateway has used every message");
    const one = { topic: "t/1", timeMs: AGO_MS, payload: "5", fields: [], count: 1, reason: "Why." };
    const fields = [{ path: "", became: "metric", name: "t", value: 5, unit: "V" }];
    gateway.answers = {
      "device/messages": { messages: [{ ...one, topic: "t/2", isRetained: true, note: "Hm.", fields }, one] },
      "topics/unmatched": { topics: [{ ...one, payload: "", count: 2 }, one] },
    };
    await prints(
      "device inspect a",
      "t/1 5 s ago 5 field became value note t/2 5 s ago, retained 5 Hm. field became value note (payload) metric t 5 V",
    );
    await prints(
      "device inspect",
      "t/1 1 message, the last 5 s ago 5 Why. t/1 2 messages, the last 5 s ago Why.",
    );
    expect([await jsonOf("device inspect a"), await jsonOf("device inspect")]).toEqual(
      Object.values(gateway.answers),
    );
  });
});

describe("command", () => {
  test("sends its arguments, and waits five seconds longer than the gateway", async () => {
    gateway.answers.command = { sentMs: 100, endedMs: 130, result: 7 };
    await prints("command a water n=5 x=null --key k", "a answered water: 7 after 30 ms");
    expect([gateway.asked(), gateway.timeoutsMs.command]).toEqual([
      [
        ["device", { device: "a" }],
        [
          "command",
          { device: "a", name: "water", args: { n: 5, x: "null" }, timeoutMs: 10_000, idempotencyKey: "k" },
        ],
      ],
      15_000,
    ]);
    gateway.answers.command = { sentMs: 100 };
    await prints("command a water --timeout 2", "a answered water");
    expect([gateway.timeoutsMs.command, await jsonOf("command a water")]).toEqual([7000, { sentMs: 100 }]);
    await says("command a water =5", "for example seconds=5. exit 1");
    await says("shadow set a x = 5", "for example fanOnC=27.5. Leave out the spaces around =.");
  });

  test("for a tag lists the devices that have failed, and then fails too", async () => {
    const outcomes = [
      { device: "a", outcome: "ok" },
      { device: "b", outcome: "BUSY", message: "Later." },
    ];
    gateway.answers = {
      command: { devices: 2, outcomes },
      "shadow/set": { devices: 1, outcomes: outcomes.slice(0, 1) },
    };
    await prints(
      "command tag:t water x=null --timeout 2 --key k",
      "Sending to tag:t 1 of 2 devices in tag:t answered water. failed code why b BUSY Later. exit 1",
    );
    await prints(
      "shadow set tag:t x=null --enforce",
      "Sending to tag:t 1 of 1 devices in tag:t have it as their desired state.",
    );
    expect(gateway.asked().map(([, body]) => body)).toEqual([
      { tag: "t", name: "water", args: { x: "null" }, timeoutMs: 2000, idempotencyKey: "k" },
      { tag: "t", desired: { x: null }, enforce: true },
    ]);
    expect(gateway.timeoutsMs).toMatchObject({ command: 7000, "shadow/set": 15_000 });
    expect(await jsonOf("command tag:t water")).toEqual({ tag: "t", devices: 2, outcomes });
  });
});

test("shadow says of each key whether the device has followed", async () => {
  const empty = { device: "a", version: 2, reportedVersion: 1, desired: {}, reported: {}, delta: {} };
  const conflicts = [{ key: "x", writes: [{ gateway: "attic", value: 1 }, {}] }];
  gateway.answers = {
    "shadow/get": empty,
    "shadow/set": {
      ...empty,
      desired: { x: 1, y: 2, z: 3 },
      reported: { w: 0 },
      delta: { x: 1, y: 2 },
      overruled: { z: "night" },
      conflicts,
    },
  };
  await prints(
    "shadow get a",
    "a desired version 2, reported 1 The device has no desired or reported settings yet.",
  );
  expect(await jsonOf("shadow get a")).toEqual(empty);
  await prints(
    "shadow set a x=1 v=null --enforce",
    `a desired version 2, reported 1 key desired reported
    w – 0 in step x 1 – not confirmed yet y 2 – differs z 3 – overruled by night
    conflict x: 1 at attic is in effect, not removed. Set the value again to resolve the conflict.
    a has not reported a setting "x". Did you mean "w"? The value stays in its shadow until you set x=null.`,
  );
  expect(gateway.asked().slice(-2)).toEqual([
    ["shadow/set", { device: "a", desired: { x: 1, v: null }, enforce: true }],
    ["shadow/get", { device: "a" }],
  ]);
  const tables = { plan: { reported: [{ at: "08:00" }] } };
  gateway.answers["shadow/get"] = {
    ...empty,
    tables,
    refused: { x: { value: 1, reason: "It is too low." } },
  };
  await says("shadow set a x=1", 'plan=[{"at":"08:00"}] refused x=1: It is too low. exit 1');
});

test("output says who has decided, and overrides for whole seconds", async () => {
  const outputs = [
    {
      state: "fan",
      status: "different",
      decision: { rank: "override", value: true, by: "ann", atMs: AGO_MS },
      overruled: [],
    },
  ];
  gateway.answers = {
    outputs: { outputs: [] },
    "output/override": { outputs },
    "output/release": { outputs },
  };
  await prints("output why a", "Nobody has set an output of a, so it has its own values.");
  await prints(
    "output override a fan=null --for 1.5",
    "fan=true the device reports nothing Overridden to true by ann at 2026-03-01 11:59:55 UTC.",
  );
  expect(await jsonOf("output release a fan")).toEqual({ outputs });
  expect(
    gateway
      .asked()
      .slice(1)
      .map(([, body]) => body),
  ).toEqual([
    { device: "a", values: { fan: "null" }, forSeconds: 2 },
    { device: "a", states: ["fan"] },
  ]);
});

test("device replaced takes over the named values of the old board", async () => {
  gateway.answers = { "device/replacement": { settled: ["probe"] } };
  await prints("device replaced a probe --use old", "a gets the old board's probe.");
  expect(gateway.asked()).toEqual([["device/replacement", { device: "a", use: "old", names: ["probe"] }]]);
});

test("output reset names the switches to the gateway", async () => {
  gateway.answers = { "output/reset": { outputs: [] } };
  await prints("output reset a auger", "a can switch auger on again.");
  expect(gateway.asked()).toEqual([["output/reset", { device: "a", states: ["auger"] }]]);
});

test("config apply for a tag fails unless all devices have the settings", async () => {
  gateway.answers = { info: {}, "config/apply": { state: "committed", devices: 2 } };
  await prints(
    "config apply tag:t x=null --id k",
    "Sending to tag:t All 2 devices in tag:t now have the desired settings x=null.",
  );
  expect([gateway.asked(), gateway.reconnects, gateway.timeoutsMs["config/apply"]]).toEqual([
    [
      ["info", {}],
      ["config/apply", { tag: "t", desired: { x: null }, id: "k" }],
    ],
    true,
    5000,
  ]);
  gateway.answers["config/apply"] = { state: "aborted", reason: "b is away." };
  await says("config apply tag:t x=1", "No device was changed. b is away. exit 1");
  expect(await jsonOf("config apply tag:t x=1")).toEqual(gateway.answers["config/apply"]);
  await says("config apply tag:t", "missing required argument 'values'");
  await says("config apply tag:t x=1 --force", "--force is for applying the file");
  await says("config apply --id k", "--id needs a tag and values.");
});

describe("health", () => {
  const checks = [
    { name: "log", ok: true, detail: "synced" },
    { name: "disk", ok: false, detail: "full" },
  ];
  const change = (at: number) => ({ timeMs: AGO_MS, state: `s${at}`, reasons: ["x", "y"] });

  test("of the gateway has its checks, ten changes, its resources and its cluster", async () => {
    const resources = {
      timeMs: AGO_MS,
      heapBytes: 999_999,
      diskFreeBytes: 1e6,
      machineShare: 0.125,
      wearYears: 9,
      delayMs: 2,
      chipC: 30,
      supplyV: 5,
      openFiles: 7,
    };
    gateway.answers = {
      health: { summary: "fine", checks, resources, cluster: { state: "ok", checks: [] } },
      "health/history": { gateway: times(11, change), cluster: [] },
    };
    await prints(
      "health",
      `Gateway: fine check log ok synced disk fails full when became ${times(10, (at) => `5 s ago s${at} x; y`).join(" ")}
      resource told 5 s ago heap 999999 B disk free 1 MB machine 12.5 % wear about 9 years, at this rate of writing
      delay 2 ms chip 30 °C supply 5 V open files 7 Cluster: ok check`,
    );
    expect(await jsonOf("health")).toMatchObject({ summary: "fine", history: { cluster: [] } });
  });

  test.each([
    [0, "a: ok check"],
    [1, "a: ok; open alerts: 1 check"],
  ])("of a device with %i alerts", async (openAlerts, text) => {
    gateway.answers = {
      "device/health": { state: "ok", openAlerts, checks: [], history: [change(0)] },
      device: {},
    };
    await prints("health a", `${text} when became 5 s ago s0 x; y`);
    expect(await jsonOf("health a")).toEqual(gateway.answers["device/health"]);
  });

  test("recovery lists what was restarted, and sends a change to the device's node", async () => {
    const switches = [
      { kind: "link", enabled: true },
      { kind: "app", target: "a", enabled: false },
    ];
    const action = { lastMs: AGO_MS, kind: "app", target: "a", outcome: "done", count: 2, message: "Up." };
    const table = "restart of is link all on app a off";
    gateway.answers = {
      recovery: { switches, actions: [action, { ...action, by: "ann" }] },
      "recovery/set": { switches },
    };
    await prints(
      "recovery",
      `${table} when what outcome times 5 s ago app a done 2 Up. 5 s ago app a done 2 Up. (ann)`,
    );
    gateway.answers.recovery = { switches, actions: [] };
    await prints("recovery", `${table} No automatic recovery has been needed.`);
    for (const line of ["on app a", "off link b", "default plugin p"])
      await prints(`recovery ${line}`, table);
    expect(
      gateway
        .asked()
        .slice(2)
        .map(([, body]) => body),
    ).toEqual([
      { kind: "app", target: "a", device: "a", enabled: true },
      { kind: "link", target: "b", device: "b", enabled: false },
      { kind: "plugin", target: "p", enabled: null },
    ]);
    expect(await jsonOf("recovery")).toEqual(gateway.answers.recovery);
  });
});

test("enrol lists the waiting boards first, and sends only a code's digest", async () => {
  const board = (device: string, standing: string) => ({
    device,
    standing,
    key: "0123456789abcdefgh",
    sinceMs: 0,
  });
  gateway.answers = {
    enrolment: { isDemanded: false },
    "enrolment/decide": board("a", "revoked"),
    "enrolment/code": {},
  };
  await says("enrol", "Enrolment is off");
  gateway.answers.enrolment = { isDemanded: true, boards: [] };
  await says("enrol", "No board has requested enrolment yet.");
  gateway.answers.enrolment = {
    isDemanded: true,
    boards: [board("a", "accepted"), board("c", "waiting"), board("b", "waiting")],
  };
  const row = (device: string, standing: string) =>
    `${device} 0123456789abcdef ${standing} 1970-01-01 00:00 UTC`;
  await prints(
    "enrol",
    `device key since by ${row("b", "waiting")} ${row("c", "waiting")} ${row("a", "accepted")}`,
  );
  await prints("enrol revoke a", "a with the key 0123456789abcdef is revoked.");
  expect([await jsonOf("enrol"), await jsonOf("enrol accept a")]).toEqual([
    gateway.answers.enrolment,
    board("a", "revoked"),
  ]);
  const { code } = Object(await jsonOf("enrol code"));
  expect(gateway.asked().at(-1)).toEqual([
    "enrolment/code",
    { digest: hash("sha256", Buffer.from(code, "hex")) },
  ]);
  expect(await tardi("enrol code")).toMatch(/with --enrol [0-9a-f]{32}\n$/);
});

test.each([
  [{}, 2000, "1 of 1 devices online device state app seen readings a online ? never"],
  [{ json: true, for: 5 }, 5000, '{ "a": { "state": "online" } }'],
])("monitor in a pipe with %j listens for %i ms, and then prints once", async (options, waitMs, text) => {
  const client = Object.assign(new EventEmitter(), { subscribeAsync: vi.fn() });
  gateway.client = client;
  using _signals = vi.spyOn(process, "once").mockReturnValue(process);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  await prints(async () => {
    const ended = monitorCommand({ url: "", site: "s", ...options });
    await vi.advanceTimersByTimeAsync(waitMs - 1);
    client.emit("message", "tardi/s/a", Buffer.from('{"state":"online"}'));
    await vi.advanceTimersByTimeAsync(1);
    expect(vi.getTimerCount()).toBe(0);
    await ended;
  }, text);
  expect([gateway.reconnects, client.listenerCount("message")]).toEqual([true, 0]);
});
