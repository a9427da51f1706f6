// @module-tag slow
/** What the commands for alerts, insight, traces and logs ask a gateway, and what they print. */

import { describe, expect, onTestFinished, test, vi } from "vitest";
import { logsCommand } from "../../../host/cli/develop/logs-command.ts";
import { listQuiet } from "../../../host/model/alerts/quiet.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { outputOf, tardi } from "../../support/command-line.ts";
import {
  flat,
  jsonOf,
  NOW_MS,
  prints,
  says,
  scriptedGateway,
  times,
} from "../../support/scripted-gateway.ts";

const gateway = scriptedGateway();
const AGO_MS = NOW_MS - 5000;
const alert = (id: string, more: object = {}) => ({
  id,
  code: "HOT",
  severity: "error",
  message: `Alert ${id}`,
  raisedMs: 0,
  ...more,
});

describe("alerts", () => {
  const SINCE = "Since 1970-01-01 00:00 UTC";
  const silence = { id: "s1", kind: "silence", match: { tag: "t" }, fromMs: 0, untilMs: 60_000, by: "ann" };
  const SPAN = "until 1970-01-01 00:01 UTC, by ann";

  test("lists the open ones and the silences, and with --all those that have ended", async () => {
    const alerts = [
      alert("a"),
      alert("b", { state: "acknowledged" }),
      alert("c", { state: "resolved", clearedMs: 0 }),
    ];
    const quiet = listQuiet({ alerts: alerts.slice(0, 2), silences: [silence] } as never);
    gateway.answers = { alerts, silences: [silence], "receivers/undelivered": [], "alerts/quiet": quiet };
    await prints(
      "alerts",
      `error Alert a ${SINCE} Id a acknowledged Alert b ${SINCE} Id b
      acknowledged Alert b: until the alert ends shelved tag t: ${SPAN} (id s1)`,
    );
    await says("alerts --all", "resolved Alert c");
    expect(await jsonOf("alerts")).toMatchObject({ alerts: [{ id: "a" }, { id: "b" }], silences: [silence] });
  });

  test("lists ten undelivered notifications for each recipient", async () => {
    const one = { state: "waiting", receiver: "mail", timeMs: 0, summary: "Hot" };
    const given = { ...one, state: "given up", address: "a@b", status: "resolved", reason: "Refused." };
    gateway.answers = {
      alerts: [],
      silences: [],
      "alerts/quiet": [],
      "receivers/undelivered": [...times(10, () => one), ...times(11, () => given)],
    };
    await prints(
      "alerts",
      `No alert is open at site home. Not yet delivered to mail: No attempt has failed. ${"1970-01-01 00:00 UTC Hot ".repeat(10)}
      Never delivered to mail (a@b): Refused. ${"1970-01-01 00:00 UTC Resolved: Hot ".repeat(10)} and 1 more`,
    );
  });

  test("acknowledges, silences, and ends a silence", async () => {
    gateway.answers = {
      "alert/acknowledge": alert("a"),
      "silence/add": { ...silence, match: {}, comment: "Paint" },
      "silence/end": {},
    };
    await says("alerts ack a b --comment seen --for 2h", "Acknowledged: Alert a.");
    await says("alerts silence --for 1h", "ARGUMENT Name an alert");
    await prints(
      "alerts silence a --for 90 --site s",
      `shelved the whole site: ${SPAN}: Paint (id s1) To end it early: tardi alerts unshelve s1 --site s`,
    );
    expect(await jsonOf("alerts maintenance --for 1m --from 1970-01-02T00:00")).toEqual(
      gateway.answers["silence/add"],
    );
    await says("alerts shelve --all --tag t --for 1h", "ARGUMENT Name an alert");
    await says("alerts shelve --all --for 1h", "shelved the whole site");
    await prints("alerts unsilence s1", "The shelving s1 has ended.");
    expect(gateway.asked().map(([, body]) => body)).toEqual([
      { id: "a b", comment: "seen", forMs: 7_200_000 },
      { kind: "silence", match: { alert: "a" }, forMs: 90_000 },
      { kind: "maintenance", match: {}, fromMs: 86_400_000, forMs: 60_000 },
      { kind: "silence", match: {}, forMs: 3_600_000 },
      { id: "s1" },
    ]);
    expect([await jsonOf("alerts ack a"), await jsonOf("alerts unsilence s1")]).toEqual([
      alert("a"),
      { ended: "s1" },
    ]);
  });

  test.each([
    [[], "No alert receiver is configured. Add one under alerts.receivers in the settings. exit 1"],
    [[{ receiver: "a", ok: true }], "a: sent"],
    [
      [
        { receiver: "a", ok: true },
        { receiver: "b", reason: "No." },
      ],
      "a: sent b: No. exit 1",
    ],
  ])("test passes only if every receiver has got the test: %j", async (tests, text) => {
    gateway.answers["receivers/test"] = tests;
    await prints("alerts test", text);
    expect([await jsonOf("alerts test"), gateway.timeoutsMs["receivers/test"]]).toEqual([tests, 40_000]);
  });
});

describe("insight", () => {
  test("why ranks the causes of each open alert, or of the named one", async () => {
    const causes = [{ cause: "The sun", share: 0.75, evidence: "It shines.", disproof: "It rains." }];
    gateway.answers = { alerts: [alert("a"), alert("b", { clearedMs: 1 })], causes };
    await prints("why", "a 75 % The sun It shines. Ruled out if: It rains.");
    gateway.answers.alerts = [];
    await prints("why", "No alert is open.");
    expect(await jsonOf("why b c")).toEqual([{ alert: "b c", causes }]);
  });

  test("topology joins devices that are alike, and shows fifteen changes", async () => {
    const devices = (count: number, state: string) =>
      times(count, (at) => ({ id: `device:${state}${at}`, state, needs: ["box:attic"] }));
    const parts = [
      ...devices(5, "ok"),
      ...devices(4, "bad"),
      ...["a", "b"].map((name) => ({ id: `link:${name}`, state: "ok", needs: [] })),
    ];
    const table =
      "part state depends on ok0, ok1, ok2, ok3 and 1 more ok node attic bad0, bad1, bad2, bad3 bad node attic a ok b ok";
    for (const [count, changes] of [
      [0, ""],
      [1, "when what changed 5 s ago a failed"],
      [16, `when what changed ${"5 s ago a failed ".repeat(15)}`],
    ] as const) {
      gateway.answers.topology = {
        parts,
        changes: times(count, () => ({ timeMs: AGO_MS, parts: ["link:a"], count: 1, what: "failed" })),
      };
      await prints("topology", `${table} ${changes}`);
    }
    expect(await jsonOf("topology")).toEqual(gateway.answers.topology);
  });

  test("forecast gives the site's outlook, or that of one metric", async () => {
    const one = { part: "device:a", metric: "t", verdict: "Soon." };
    gateway.answers = { outlook: [one], forecast: { ...one, method: "A line." } };
    await prints("forecast", "a, t: Soon.");
    await prints("forecast a t --below -1.5", "a, t: Soon. A line.");
    for (const line of ["forecast a", "forecast --above 1"]) await says(line, "Name a device and its metric");
    await says("forecast a t --above 1,5", "It must be a number");
    expect([gateway.asked().at(-1), gateway.timeoutsMs.forecast]).toEqual([
      ["forecast", { device: "a", metric: "t", below: -1.5 }],
      120_000,
    ]);
    expect(await jsonOf("forecast")).toEqual([one]);
  });

  test("odd and tuning list the outliers and the trials", async () => {
    gateway.answers = { oddities: [], tunings: [] };
    await prints("odd", "No device has readings.");
    await says("tuning", "No setting is being tuned.");
    const trial = { timeMs: AGO_MS, from: 1, to: 2, why: "Hm." };
    gateway.answers = {
      oddities: [
        { group: "g", devices: 3, metrics: ["t"], learnt: 9, odd: [{ device: "a", why: "Hot." }] },
        { group: "h", metrics: [], learnt: 0, odd: [] },
      ],
      tunings: [
        {
          device: "a",
          setting: "gain",
          min: 1,
          max: 3,
          better: "lower",
          metric: "e",
          state: "On.",
          trials: [{ ...trial, isKept: true }, trial],
        },
      ],
    };
    await prints("odd", "g: Outliers: 1 of 3. Trained on 9 points of t. a: Hot. h: too few readings yet.");
    await prints(
      "tuning",
      "a: gain from 1 to 3, for lower e. On. 5 s ago: 1 to 2, kept. Hm. 5 s ago: 1 to 2, undone. Hm.",
    );
    expect([await jsonOf("odd"), await jsonOf("tuning")]).toEqual(Object.values(gateway.answers));
  });
});

describe("trace", () => {
  const ID = "0123456789abcdef".repeat(2);
  const kept = (device: string) => ({
    id: "x",
    device,
    kind: "log",
    reason: "slow",
    startMs: AGO_MS,
    durationMs: 8,
  });

  test("draws each hop against the slowest but the batch, and lists ten traces of the device", async () => {
    gateway.answers.traces = { verdict: "Idle.", hops: [], traces: [] };
    await prints("trace", "Idle.");
    const hop = (name: string, meanMs: number, more = {}) => ({
      hop: name,
      meanMs,
      medianMs: 1,
      p99Ms: 2,
      ...more,
    });
    const hops = [hop("batch", 90), hop("link", 8, { busyShare: 0.5 }), hop("store", 2), hop("apply", 0)];
    const table = `Fine. hop median p99 busy mean batch 1 ms 2 ms ${"░".repeat(40)} … link 1 ms 2 ms 50 % ${"█".repeat(40)} store 1 ms 2 ms ${"█".repeat(10)} apply 1 ms 2 ms █`;
    gateway.answers.traces = { verdict: "Fine.", hops, traces: [kept("b"), ...times(11, () => kept("a"))] };
    await prints(
      "trace --device a",
      `${table} trace when device message took kept as ${"x 5 s ago a log 8 ms slow ".repeat(10)}`,
    );
    await prints("trace --device c", table);
    await says("trace --device b", "kept as x 5 s ago b");
    await says("trace", "kept as x 5 s ago b");
    expect(await jsonOf("trace")).toEqual(gateway.answers.traces);
  });

  test("draws one message's way, and takes a whole traceparent", async () => {
    const span = (hop: string, afterMs: number, durationMs: number) => ({
      hop,
      startMs: AGO_MS + afterMs,
      durationMs,
      isCritical: afterMs === 0,
    });
    gateway.answers.trace = {
      ...kept("a"),
      boot: 2,
      seq: 5,
      error: "Lost",
      spans: [span("link", 0, 2), span("store", 2, 6), span("apply", 8, 0)],
    };
    const [title, , head = "", ...rows] = (await tardi(`trace 00-${ID.toUpperCase()}-0123456789abcdef-01`))
      .trim()
      .split("\n");
    expect([title, gateway.asked()]).toEqual([
      'a: log 5 of boot 2 took 8 ms; failed: "Lost"',
      [["trace", { id: ID }]],
    ]);
    expect(rows.map((row) => row.slice(head.indexOf("█")).slice(0, 41).trimEnd())).toEqual([
      "█".repeat(10),
      " ".repeat(10) + "░".repeat(30),
      `${" ".repeat(39)}░`,
    ]);
    await says("trace 123", '"123" is not a trace id');
  });
});

describe("logs", () => {
  const entry = (id: number, more: object = {}) => ({
    id: `${id}`,
    timeMs: 0,
    device: "a",
    type: "log",
    level: "info",
    text: `line${id}`,
    ...more,
  });
  const TIME = "1970-01-01T00:00:00.000Z";

  test("prints the oldest first, with its device unless one is named, and escapes control characters", async () => {
    const entries = [
      entry(3, { device: "", type: "event", name: "door", text: undefined, value: 1 }),
      entry(2, { text: "a\u0007" }),
      entry(1),
    ];
    gateway.answers = { logs: { entries }, device: {} };
    await prints("logs --no-follow --lines 2", `${TIME} info a a\\x07 ${TIME} info door 1`);
    await prints("logs a --to 1970-01-02 --lines 1 --text x --level warning", `${TIME} info door 1`);
    expect([gateway.asked().slice(1), gateway.reconnects]).toEqual([
      [
        ["device", { device: "a" }],
        ["logs", { device: "a", text: "x", level: "warning", toMs: 172_800_000, limit: 50 }],
      ],
      false,
    ]);
    expect(await jsonOf("logs --no-follow --lines 1")).toEqual(entries[0]);
    gateway.answers.logs = { entries: [] };
    await prints("logs --from 1970-01-01T00:00 --to 1970-01-01T00:00", "No log entry matches.");
    await says("logs --from 2026-03-03 --to 2026-03-01", "--from is later than --to.");
    await says("logs --app app.ts", "Name the device that runs app.ts");
  });

  test("follows new entries that match, says once that the gateway is away, and ends on another error", async () => {
    const listeners = [process.stdout.listeners("error"), process.listeners("SIGINT")].flat();
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => {
      vi.useRealTimers();
      for (const end of process.listeners("SIGINT").filter((one) => !listeners.includes(one))) {
        end("SIGINT");
        process.stdout.off("error", end as () => void);
      }
    });
    const away = new TardigradeError("GATEWAY_UNREACHABLE", "Away.");
    const page = (...entries: object[]) => ({ entries });
    const answers = [
      page(entry(1)),
      page(entry(2)),
      page(entry(4), entry(3, { text: "other" }), entry(2), entry(1)),
      away,
      away,
      page(entry(5), entry(4)),
      away,
      new TardigradeError("FORBIDDEN", "No."),
    ];
    gateway.answers = { logs: () => answers.shift(), device: {} };
    const printed = await outputOf(async () => {
      const ended = logsCommand("a", { url: "", site: "s", lines: 5, follow: true, text: "line" }).catch(
        (error) => error.code,
      );
      await vi.advanceTimersByTimeAsync(2499);
      expect(answers).toHaveLength(1);
      await vi.advanceTimersByTimeAsync(1);
      expect(await ended).toBe("FORBIDDEN");
    });
    const waiting = "The gateway does not answer; waiting for it.";
    expect(flat(printed.replaceAll(`${TIME}  info`, ""))).toBe(`line2 line4 ${waiting} line5 ${waiting}`);
    expect([gateway.asked()[1], gateway.reconnects]).toEqual([["logs", { device: "a", limit: 50 }], true]);
  });
});
