/** The link to one board without a gateway: its session, what the console prints of it, and why it is silent. */
import { describe, expect, test, vi } from "vitest";
import { BoardConsole } from "../../../host/cli/develop/board-console.ts";
import { runChecks } from "../../../host/develop/board-check/run-checks.ts";
import { BoardSession, BoardSilent } from "../../../host/develop/board-check/session.ts";
import { appViewOf, changeSetting } from "../../../host/develop/web/app-controls.ts";
import { encodeFrame, FrameReader } from "../../../protocols/frame.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { outputOf } from "../../support/command-line.ts";
import { HastyClock } from "../../support/hasty-clock.ts";

const HELLO = {
  kind: "hello",
  major: 1,
  minor: 3,
  boot: 4,
  session: 1,
  uptimeUs: 0,
  oldestBoot: 3,
  oldestSeq: 10,
  board: "pico",
  app: "x",
  version: "1",
  reason: 0,
  capabilities: 0,
  metrics: [{ name: "t", unit: "V" }],
  commands: [{ name: "stir" }],
};
const log = (boot: number, seq: number, text = `${boot}/${seq}`) => ({
  kind: "log",
  boot,
  seq,
  uptimeUs: 1_500_000,
  level: 3,
  text,
});

/** The board's end of a serial line. It receipts nothing, so the host has credits for one window of frames. */
function cable() {
  const [reader, heard] = [new FrameReader(), [] as Record<string, unknown>[]];
  const ends = { onData: (_bytes: Uint8Array) => {}, onClose: (_error?: Error) => {} };
  let [session, number] = [0, 0];
  const write = (bytes: Uint8Array) =>
    reader.push(bytes, (result) => {
      const decoded = result.ok ? decodeMessage(result.frame.payload) : undefined;
      if (decoded?.ok && decoded.message.kind !== "linkReceipt") heard.push({ ...decoded.message });
    });
  const stream = {
    write,
    close: vi.fn(),
    onData: (onData: never) => Object.assign(ends, { onData }),
    onClose: (onClose: never) => Object.assign(ends, { onClose }),
  };
  const say = (message: { kind: string; session?: number }): void => {
    const isHello = message.kind === "hello";
    if (isHello) session = message.session ?? 0;
    number = isHello ? 0 : number + 1;
    ends.onData(
      encodeFrame({
        type: isHello ? "control" : "data",
        session,
        number,
        payload: encodeMessage(Object(message)),
      }),
    );
  };
  return {
    stream: Object(stream),
    ends,
    say: (...messages: object[]) => messages.map(Object).forEach(say),
    heard: () => heard.splice(0),
  };
}

describe("a session", () => {
  function open(options: object = {}) {
    const [line, clock] = [cable(), new HastyClock()];
    return {
      ...line,
      clock,
      session: new BoardSession({ stream: line.stream, clock, firstId: 7, ...options }),
    };
  }

  test("asks for a hello, welcomes the board, and takes each numbered message once", async () => {
    const { session, say, heard, clock } = open();
    expect([await session.open(30), clock.nowMs, heard()]).toEqual([
      false,
      30,
      [{ kind: "helloRequest", code: 0 }],
    ]);
    say(HELLO);
    expect(heard()).toEqual([
      { kind: "welcome", session: 1, code: 0, boot: 3, seq: 9, window: 32, wallMs: 0 },
    ]);
    say(log(3, 9), log(3, 10), log(4, 1), log(3, 11));
    expect([session.lines, heard().map(({ boot, seq }) => `${boot}/${seq}`)]).toEqual([
      ["3/10", "4/1"],
      ["3/9", "3/10", "4/1", "4/1"],
    ]);
    say({ ...HELLO, session: 2 }, { ...HELLO, session: 3, boot: 5 });
    expect([session.boots.map(({ boot }) => boot), heard().at(-1)]).toMatchObject([
      [4, 5],
      { session: 3, boot: 4, seq: 1 },
    ]);
  });

  test("can tell the time and a later version, and passes a backlog on", () => {
    const onRecord = vi.fn();
    const { say, heard } = open({ tellsTime: true, minor: 18, onRecord });
    say(HELLO, { kind: "backlog", session: 1, index: 2, message: encodeMessage(Object(log(1, 1))) });
    expect([heard(), onRecord.mock.calls]).toMatchObject([
      [
        { wallMs: 1_000_000, minor: 18 },
        { kind: "backlog", index: 2 },
      ],
      [[log(1, 1)]],
    ]);
  });

  test("sends an open command and all desired values again after a hello", async () => {
    const { session, say, heard } = open();
    say(HELLO);
    session.tell("fail", {});
    for (const [key, value] of [
      ["a", 1],
      ["b", 2],
      ["a", 3],
    ] as const)
      session.desire(key, value);
    const answer = session.ask("stir", { n: 1 });
    expect(
      heard()
        .map(({ kind }) => kind)
        .join(),
    ).toBe("welcome,command,shadow,shadow,shadow,command");
    say({ ...HELLO, session: 2 });
    expect(heard().slice(1)).toEqual([
      {
        kind: "shadow",
        role: 0,
        version: 3,
        entries: [
          { key: "b", value: 2 },
          { key: "a", value: 3 },
        ],
      },
      { kind: "command", id: 8, name: "stir", args: [{ key: "n", value: 1 }] },
    ]);
    say({ kind: "commandResult", id: 8, code: 0, result: 42 });
    expect(await answer).toBe(42);
    say({ ...HELLO, session: 3 }, { kind: "commandResult", id: 9, code: 5 });
    expect(heard().map(({ kind }) => kind)).toEqual(["welcome", "shadow"]);
    await expect(session.ask("stir")).rejects.toThrow('"stir" failed with code 5');
  });

  test("counts what the line does, gives up after ten seconds, and ends with its port", async () => {
    const { session, say, ends, clock, stream } = open();
    ends.onData(Uint8Array.of(1, 2, 3, 0));
    expect(session.counts).toEqual({ bytes: 4, frames: 0, damaged: 1, repeated: 0 });
    say(HELLO);
    await expect(session.command("stir")).rejects.toThrow(BoardSilent);
    // The link looks every 20 ms, and repeats a frame after 250 ms.
    expect([clock.nowMs, session.counts]).toMatchObject([10_000, { frames: 1, repeated: 38 }]);
    session.close();
    await expect(session.open(0).then(() => session.command("stir"))).rejects.toThrow("The port was closed.");
    ends.onClose(new Error("Unplugged."));
    await expect(session.command("stir")).rejects.toThrow("Unplugged.");
    expect(stream.close).toHaveBeenCalledOnce();
  });

  test("gives the page the app's settings and commands, and refuses a value of another type", () => {
    const { session, say, heard } = open();
    expect(appViewOf(session)).toEqual({ settings: [], commands: [] });
    const takes = [{ command: 0, name: "n", low: 1, high: 9 }];
    say(
      { ...HELLO, commands: [{ name: "stir" }, { name: "stop" }], arguments: takes },
      {
        kind: "shadow",
        role: 1,
        version: 0,
        entries: [
          { key: "x", value: true },
          { key: "goal", value: 5 },
        ],
      },
    );
    expect(appViewOf(session)).toEqual({
      settings: [
        { name: "x", value: true },
        { name: "goal", value: 5 },
      ],
      commands: [
        { name: "stir", usage: "n=1…9" },
        { name: "stop", usage: "" },
      ],
    });
    expect(() => changeSetting(session, "y", 1)).toThrow('no setting "y"');
    expect(() => changeSetting(session, "goal", "5")).toThrow('"goal" must be a number.');
    changeSetting(session, "goal", 6);
    expect(heard().slice(1)).toMatchObject([{ entries: [{ key: "goal", value: 6 }] }]);
  });
});

test.each([
  ["no data at all", "RX and TX are swapped", () => {}],
  [
    "3 bytes, 0 whole frames, no hello",
    "Another program runs",
    ({ ends }: ReturnType<typeof cable>) => ends.onData(Uint8Array.of(1, 2, 0)),
  ],
  [
    "1 whole frames, no hello",
    "The wire from the adapter's TX",
    ({ say }: ReturnType<typeof cable>) => say(log(1, 1)),
  ],
  [
    "the app check 0",
    "The board has another app",
    ({ say }: ReturnType<typeof cable>) => say({ ...HELLO, app: "check", version: "0" }),
  ],
  [
    "the port disappeared",
    "The adapter's cable is loose",
    ({ ends }: ReturnType<typeof cable>) => ends.onClose(),
  ],
])("a check that sees %s names the likeliest cause", async (saw, cause, act) => {
  const line = cable();
  const report = runChecks(
    Object({
      stream: line.stream,
      clock: new HastyClock(),
      firstId: 1,
      onStart: () => {},
      onResult: () => {},
    }),
  );
  act(line);
  const { finding } = (await report).results[0] ?? {};
  expect([finding?.saw, finding?.causes[0], line.stream.close.mock.calls.length]).toEqual([
    expect.stringContaining(saw),
    expect.stringContaining(cause),
    1,
  ]);
});

test("the console prints what a board sends, and how typed commands end", async () => {
  const { stream, say, heard } = cable();
  const lines: string[] = [];
  let trap = (_uptimeUs: number, _text: string) => {};
  const shown = new BoardConsole({ title: "x", stream, powerOn: (onTrap) => (trap = onTrap) }, (line) =>
    lines.push(line.trim()),
  );
  const record = (seq: number, more: object) => ({ boot: 4, seq, uptimeUs: 2_000_000, ...more });
  const printed = await outputOf(async () => {
    say(HELLO);
    const greeted = Promise.withResolvers<void>();
    const running = shown.monitor.run(greeted.resolve);
    await greeted.promise;
    const readings = [
      { metric: 0, offsetUs: 1000, value: 1 / 3 },
      { metric: 1, offsetUs: 0, value: 123_456_789 },
    ];
    say(
      log(4, 1, "Hi"),
      record(2, { kind: "event", severity: 0, name: "door", value: true }),
      record(3, { kind: "telemetry", readings }),
    );
    expect(shown.monitor.hasTrapped).toBe(false);
    trap(3_000_000, "at app.ts:1");
    // The link may repeat the command before.
    let lastId: unknown;
    for (const answer of [{ code: 0, result: "ok" }, { code: ERRORS.COMMAND_UNKNOWN.number }]) {
      const typed = shown.command('stir text="a b"');
      const { id, args } = await vi.waitUntil(
        () => heard().find(({ kind, id }) => kind === "command" && id !== lastId),
        {
          interval: 1,
          timeout: 30_000,
        },
      );
      expect(args).toEqual([{ key: "text", value: '"a b"' }]);
      say({ kind: "commandResult", id, ...answer });
      lastId = id;
      await typed;
    }
    await shown.command(" ");
    await shown.command("stir x");
    shown.monitor.close();
    await running;
    await shown.command("stir");
  });
  expect(lines).toEqual([
    "1.500 warn Hi",
    "2.000 info door true",
    "2.001 reading t 0.3333333 V",
    "2.000 reading metric 1 123456789",
    "3.000 critical APP_TRAP at app.ts:1",
    'stir: "ok"',
    "stir: COMMAND_UNKNOWN The app has stir.",
    'stir: "x" is not name=value, for example seconds=5.',
  ]);
  expect([shown.lastProblem, shown.lastTrap]).toEqual([
    "Hi (1.500 s after boot)",
    "at app.ts:1 (3.000 s after boot)",
  ]);
  expect([printed.split("\n")[0], printed.split("\n").length, shown.monitor.hasTrapped]).toEqual([
    "    1.500  warn      Hi",
    9,
    true,
  ]);
});
