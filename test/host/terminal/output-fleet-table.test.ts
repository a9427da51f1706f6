// @module-tag own-process
/** What commands write to a terminal and to a pipe: lines of progress, tables, errors, the live table and rollouts. */
import { EventEmitter } from "node:events";
import { afterEach, describe, expect, test, vi } from "vitest";
import { Ending } from "../../../host/terminal/ending.ts";
import { LiveTable } from "../../../host/terminal/fleet-table.ts";
import { nextStep } from "../../../host/terminal/next-step.ts";
import {
  age,
  bold,
  green,
  print,
  printError,
  printJson,
  printValue,
  progress,
  red,
  table,
  yellow,
} from "../../../host/terminal/output.ts";
import { rolloutProgress, rolloutText } from "../../../host/terminal/rollout-text.ts";
import { TardigradeError } from "../../../protocols/error.ts";

const flat = (text: string): string => text.replace(/\s+/g, " ").trim();

/** Returns what `work` writes, with ^ in the place of the start of each escape sequence. */
async function written(
  work: () => unknown,
  terminals: readonly ("stdout" | "stderr")[] = [],
): Promise<string> {
  let text = "";
  const undoings: (() => void)[] = [];
  for (const name of ["stdout", "stderr"] as const) {
    const stream = process[name];
    const { isTTY } = stream;
    const spy = vi.spyOn(stream, "write").mockImplementation((chunk) => {
      text += chunk;
      return true;
    });
    stream.isTTY = terminals.includes(name);
    undoings.push(
      () => spy.mockRestore(),
      () => Object.assign(stream, { isTTY }),
    );
  }
  vi.stubEnv("NO_COLOR", undefined);
  try {
    await work();
  } finally {
    for (const undo of undoings) undo();
  }
  return text.replaceAll("\u001b[", "^");
}

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
});

test("colours reach only a terminal, and do not widen a table's columns", async () => {
  const work = () => print([red, green, yellow, bold].map((paint) => paint("x")).join(""));
  expect([await written(work), await written(work, ["stderr"]), await written(work, ["stdout"])]).toEqual([
    "xxxx\n",
    "xxxx\n",
    "^31mx^0m^32mx^0m^33mx^0m^1mx^0m\n",
  ]);
  const rows = () =>
    print(
      table(
        ["a", "n", "mix"],
        [
          [red("x"), 5, 1],
          ["long\ner", 100, "y"],
        ],
      ),
    );
  expect((await written(rows, ["stdout"])).split("\n")).toEqual([
    "^2ma          n  mix^0m",
    "^31mx^0m          5  1",
    "long er  100  y",
    "",
  ]);
  expect([
    await written(() => printValue("\u0007")),
    await written(() => printValue("\u0007"), ["stdout"]),
  ]).toEqual(["\u0007\n", "\\u0007\n"]);
  expect(await written(() => printJson([1n]))).toBe('[\n  "1"\n]\n');
});

test("a line of progress rewrites itself on a terminal, and is plain lines in a pipe", async () => {
  const work = (isLogging: boolean) => () => {
    const line = progress("Go", { isLogging });
    line.update("half");
    line.clear();
    line.done();
    line.done("all");
  };
  const rest = "\r^2KGo ^2mhalf^0m\r^2K\r^2K^32m✓^0m Go\n\r^2K^32m✓^0m Go: ^2mall^0m\n";
  expect([
    await written(work(false)),
    await written(work(false), ["stderr"]),
    await written(work(true), ["stderr"]),
  ]).toEqual(["Go\nGo: all\n", `\r^2KGo${rest}`, `Go\n${rest}`]);
});

test("an age changes its unit at a minute, an hour and a day", () => {
  expect([-5000, 59_999, 60_000, 3_599_999, 3_600_000, 86_399_999, 86_400_000].map(age)).toEqual([
    "0 s",
    "60 s",
    "1 min",
    "60 min",
    "1 h",
    "24 h",
    "1 d",
  ]);
});

test("an error has its context and its causes, a missing file has words, and a bug keeps its stack", async () => {
  const inner = new TardigradeError("TIMED_OUT", "Late.", { cause: new RangeError("Far.") });
  const error = new TardigradeError("ARGUMENT", "No.", {
    context: { component: "x", port: 1 },
    cause: inner,
  });
  const printed = (thrown: unknown, json = false) => written(() => printError(thrown, json));
  expect(await printed(error)).toBe(
    "ARGUMENT No.\n  port=1\n  because: TIMED_OUT Late.\n  because: RangeError Far.\n",
  );
  expect(await printed({ code: "ENOENT", path: "a" })).toBe("FILE_UNREADABLE There is no a.\n");
  expect(await printed(Object.assign(new Error("Bug"), { code: "ENOENT" }))).toMatch(
    /^INTERNAL Error: Bug\n +at /,
  );
  expect([JSON.parse(await printed(error, true)).error.code, await printed("Bug", true)]).toEqual([
    "ARGUMENT",
    '{"error":{"code":"INTERNAL","message":"Bug"}}\n',
  ]);
});

test.each([
  ["npx", "tardi", "npx tardi"],
  ["npx", "vitest", "tardi"],
  ["tardi", "", "npm run tardi --"],
  ["start", "node scripts/start.ts", "npm run tardi --"],
])("a next step after %s %s begins with %s", (event, script, start) => {
  vi.stubEnv("npm_lifecycle_event", event).stubEnv("npm_lifecycle_script", script);
  expect(nextStep`tardi restore ${"a b"} ${{ site: "s", data: undefined }}`).toBe(
    `${start} restore "a b" --site s`,
  );
});

test("a command ends after its time, and then no longer listens for signals", async () => {
  vi.useFakeTimers();
  const listeners = () => [process.listenerCount("SIGINT"), process.listenerCount("SIGTERM")];
  const before = listeners();
  const ending = new Ending();
  expect(listeners()).toEqual(before.map((count) => count + 1));
  ending.after(undefined);
  ending.after(2);
  vi.advanceTimersByTime(1999);
  expect(ending.isOver).toBe(false);
  vi.advanceTimersByTime(1);
  await ending.over;
  expect([ending.isOver, listeners()]).toEqual([true, before]);
});

describe("the live table", () => {
  function open() {
    vi.useFakeTimers({ now: 9000 });
    const client = Object.assign(new EventEmitter(), {
      connected: true,
      subscribeAsync: vi.fn(),
      unsubscribeAsync: vi.fn(async () => {}),
    });
    const hear = (device: string, payload: string) =>
      client.emit("message", `tardi/s/${device}`, Buffer.from(payload));
    return { client, hear, live: new LiveTable(Object(client), "s") };
  }

  test("has a row with three readings for each retained state", async () => {
    const { client, hear, live } = open();
    await live.open();
    expect([live.render(9), client.subscribeAsync.mock.calls, vi.getTimerCount()]).toEqual([
      expect.stringContaining("No device has sent"),
      [["tardi/s/+", { qos: 1 }]],
      0,
    ]);
    hear("b", "{}");
    hear(
      "a",
      JSON.stringify({
        state: "online",
        app: "x",
        version: "1",
        lastSeen: 4000,
        metrics: { t: { value: -100, unit: "V" }, u: { value: 99.94 }, v: {}, w: {} },
      }),
    );
    for (const [device, payload] of [
      ["gone", "{}"],
      ["gone", ""],
      ["c/up", "{}"],
      ["d", "{"],
      ["e", "{}".padEnd(65_537)],
    ] as const)
      hear(device, payload);
    const first = "device state app seen readings a online x 1 5 s ago t -100 V u 99.9 v –";
    expect([live.summary(), flat(live.render(2)), flat(live.render(1))]).toEqual([
      "1 of 2 devices online",
      `${first} b unknown ? never`,
      `${first} and 1 more`,
    ]);
    hear("e", "{}".padEnd(65_536));
    await live.close();
    hear("f", "{}");
    expect([[...live.devices.keys()], client.unsubscribeAsync.mock.calls]).toEqual([
      ["b", "a", "e"],
      [["tardi/s/+"]],
    ]);
  });

  test("is drawn each second until it is closed, and holds at most 10,000 devices", async () => {
    const { hear, live } = open();
    const screens = await written(async () => {
      await live.open(() => "Status");
      vi.advanceTimersByTime(1000);
      await live.close();
      vi.advanceTimersByTime(1000);
    });
    expect(screens.match(/\^H\^Jsite s {2}0 of 0 devices online.*?Status\n/gs)).toHaveLength(2);
    await live.open();
    for (let at = 0; at <= 10_000; at += 1) hear(`d${at}`, "{}");
    hear("d0", '{"state":"online"}');
    expect(live.summary()).toBe("1 of 10000 devices online");
  });
});

test("a rollout has a line for each step, and says what is still to be reverted", async () => {
  vi.stubEnv("TZ", "UTC");
  const rollout = (state: string, more = {}) =>
    Object({
      id: 7,
      firmware: "app 2",
      target: "a",
      state,
      wave: 0,
      waves: [{ waiting: 1, updated: 2, failed: 0 }],
      problems: [],
      sinceMs: 1000,
      watchMs: 2000,
      ...more,
    });
  const follow = () =>
    ["updating", "updating", "watching", "done"].map((state) => rollout(state)).forEach(rolloutProgress());
  expect(await written(follow)).toBe("Canary: updating\nCanary: watching until 1970-01-01 00:00:03 UTC\n");
  expect(await written(follow, ["stderr"])).toContain(
    "updating ^2m1 waiting, 2 updated^0m\r^2K^32m✓^0m Canary: updating\n",
  );
  expect(
    rolloutText(
      rollout("reverting", { reason: "Why.", comparison: { before: "app 1", changes: ["uses GP2"] } }),
    ).split("\n  "),
  ).toEqual([
    "Rollout 7, app 2 to a: reverting. Why.",
    "Canary: 1 waiting, 2 still to be reverted",
    "Compared with app 1, app 2",
    "- uses GP2",
  ]);
});
