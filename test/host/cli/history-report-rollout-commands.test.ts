// @module-tag slow
/** What the commands for stored readings, reports and rollouts ask a gateway, and what they print. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { TardigradeError } from "../../../protocols/error.ts";
import { scratchFolder, tardi } from "../../support/command-line.ts";
import { flat, jsonOf, prints, says, scriptedGateway, times } from "../../support/scripted-gateway.ts";

const gateway = scriptedGateway();
const folder = scratchFolder();
const bodiesOf = (wanted: string) =>
  gateway.asked().flatMap(([verb, body]) => (verb === wanted ? [Object(body)] : []));

describe("history", () => {
  const NONE = { readings: 0, skipped: 0, expired: 0 };
  const zone = { timeZone: "Asia/Tokyo" };

  test("delete needs a range, repeats until nothing is left, and sums up in the site's zone", async () => {
    for (const flags of ["", "--from 2026-03", "--to 2026-03"])
      await says(`history delete a t ${flags}`, "Say what to delete");
    const parts = [
      { readings: 2, skipped: 1, expired: 0, firstMs: 5000, lastMs: 9000, restToMs: 5000 },
      { readings: 3, skipped: 0, expired: 1, firstMs: 0, lastMs: 1000 },
    ];
    gateway.answers = { "history/metrics": zone, "history/delete": () => parts.shift() ?? NONE };
    await prints(
      "history delete a t --on 1970-01-01",
      `device metric deleted first (Asia/Tokyo) last a t 5 1970-01-01 09:00:00 1970-01-01 09:00:09
      Readings left out because the history has their times already: 1. To replace those, delete them first.
      Readings left out because they are older than store.history.hourDays: 1.`,
    );
    await prints(
      "history delete a t --all --dry-run",
      "device metric would be deleted first (Asia/Tokyo) last a t 0 – – This was a dry run, so nothing has changed.",
    );
    expect(bodiesOf("history/delete").map(({ fromMs, toMs, dryRun }) => [fromMs, toMs, dryRun])).toEqual([
      [0, 15 * 3_600_000, undefined],
      [0, 5000, undefined],
      [0, 1e14, true],
    ]);
    expect([
      await jsonOf("history delete a t --from 2026-03 --to 2026-03"),
      gateway.timeoutsMs["history/delete"],
    ]).toEqual([[{ device: "a", metric: "t", ...NONE }], 70_000]);
  });

  test.each([
    ["FORBIDDEN", "No. exit 1"],
    ["TIMED_OUT", "No. A part may be done."],
  ] as const)("after %s says whether a part may be done", async (code, text) => {
    gateway.answers = { "history/metrics": zone, "history/delete": new TardigradeError(code, "No.") };
    await says("history delete a t --all", text);
  });

  test("join tries all common metrics before it changes one, and names those that it leaves", async () => {
    const metrics: Record<string, string[]> = { old: ["t", "u", "v"], new: ["t", "u"], other: [] };
    gateway.answers = {
      "history/metrics": ({ device }: { device: string }) => ({ ...zone, metrics: metrics[device] }),
      "history/join": NONE,
    };
    const keeps = "old keeps its own readings, so a report on both devices has them twice.";
    await says(
      "history join old new",
      `new t 0 – – new u 0 – – These metrics were not joined: v. Use --metric for them. ${keeps}`,
    );
    expect(bodiesOf("history/join").map(({ metric, toMs, dryRun }) => [metric, toMs, dryRun])).toEqual([
      ["t", 0, true],
      ["u", 0, true],
      ["t", 1e14, undefined],
      ["u", 1e14, undefined],
    ]);
    await says("history join old new --metric t --metric u --metric v=w", `new w 0 – – ${keeps}`);
    await says("history join old other", "old and other have no metric in common.");
  });

  test("import takes the device's spelling, and fills requests without dividing an instant", async () => {
    const file = join(folder, "a.csv");
    // Each row takes 18 bytes of a request's 14,000, and three rows share each second.
    writeFileSync(
      file,
      `time,Air_Temp,new,text\n${times(1600, (at) => `${1_700_000_000 + Math.floor((at + 1) / 3)},1,${at === 0 ? 1 : ""},x`).join("\n")}`,
    );
    gateway.answers = {
      "history/metrics": { ...zone, metrics: ["air-temp"], units: {} },
      "history/target": { kind: "measurement", unit: "" },
      "history/import": ({ rows }: { rows: unknown[] }) => ({ ...NONE, readings: rows.length }),
    };
    await says(
      `history import ${file} --device a`,
      `Columns left out because they have no numbers: text. Cells left out because they have no value: 1599. "new" is a new metric of a, which has: air-temp. device metric imported first (Asia/Tokyo) last a air-temp 1600 – – a new 1 – –`,
    );
    expect(
      bodiesOf("history/import").map(({ rows, dryRun }) => (dryRun ? `try ${rows.length}` : rows.length)),
    ).toEqual(["try 1", "try 1", 776, 777, 47, 1]);
    await says(`history import ${file} --time-zone +01:00`, '"+01:00" is not a time zone.');
    await says(`history import ${file}.gone`, "cannot be read (ENOENT)");
  });
});

test("consumption has a total, and lists the doubts if a period is uncertain", async () => {
  const answer = {
    unit: "kW.h",
    by: "day",
    timeZone: "UTC",
    total: 12,
    periods: [{ name: "03-01", amount: 2 }, { name: "03-02" }],
    doubts: [{ timeMs: 0, value: 9, verdict: "glitch" }],
  };
  gateway.answers.consumption = answer;
  expect((await tardi("consumption a e --on 2026-03")).split("\n")).toEqual([
    "day in UTC  kWh",
    "03-01        2.000",
    "03-02            -  no readings",
    "total       12.000",
    "",
  ]);
  expect([gateway.asked(), gateway.timeoutsMs.consumption]).toEqual([
    [["consumption", { device: "a", metric: "e", by: "day", from: "2026-03", to: "2026-03" }]],
    60_000,
  ]);
  expect(await jsonOf("consumption a e")).toEqual(answer);
  gateway.answers.consumption = {
    ...answer,
    unit: "1",
    periods: [...answer.periods, { name: "03-03", isUncertain: true }],
  };
  expect(flat(await tardi("consumption a e"))).toMatch(
    /^day in UTC amount .* Check these readings.* verdict 1970-01-01T00:00:00.000Z 9 glitch$/,
  );
});

test("corrections are added, listed and undone", async () => {
  const one = { id: "c1", metric: "e", kind: "replaced", timeMs: 0, by: "ann" };
  const text = "The meter was replaced at 1970-01-01T00:00:00Z.";
  gateway.answers = { "correction/add": one, "correction/undo": one, corrections: { corrections: [] } };
  await prints("corrections replaced a e noon", `${text} To undo that, run: tardi corrections undo a c1`);
  expect([
    await jsonOf("corrections set a e noon 1.5"),
    await jsonOf("corrections exclude a e noon --until night"),
  ]).toEqual([one, one]);
  expect(bodiesOf("correction/add").map(({ kind, value, until }) => [kind, value ?? until])).toEqual([
    ["replaced", undefined],
    ["value", 1.5],
    ["exclude", "night"],
  ]);
  await says("corrections set a e noon 1,5", "Give a number with a decimal point");
  await prints("corrections undo a c1", `This correction no longer applies: ${text}`);
  await prints("corrections list a", "a has no corrections.");
  const corrections = [one, { ...one, undone: { by: "bob" }, comment: "Oops" }];
  gateway.answers.corrections = { corrections };
  await prints(
    "corrections list a",
    `id metric correction by comment c1 e ${text} ann c1 e ${text} ann, undone by bob Oops`,
  );
  expect([await jsonOf("corrections list a"), await jsonOf("corrections undo a c1")]).toEqual([
    corrections,
    one,
  ]);
});

test("report prints all pages as tables, as JSON or as CSV", async () => {
  const series = {
    deviceLabel: "Tank",
    metricLabel: "Heat",
    unit: "Cel",
    timeZone: "UTC",
    rows: [{ name: "03-01", min: 1, max: 2, beyondMs: 601, gaps: 0, gapMs: 90_000 }],
  };
  const limited = { ...series, below: 2, above: 8, isRemoved: true };
  gateway.answers.report = ({ after }: { after?: string }) =>
    after ? { series: [limited] } : { series: [series], next: "n" };
  const table =
    "UTC min max mean over time minutes beyond gaps gap minutes consumption coverage % 03-01 1 2 - 0.02 0 1.5 - -";
  await prints(
    "report a --above -7.5",
    `Tank: Heat, °C ${table} Tank: Heat, °C, at least 2, at most 8, removed since ${table}`,
  );
  expect([gateway.asked()[0], gateway.timeoutsMs.report]).toEqual([
    ["report", { target: "a", by: "day", above: -7.5 }],
    120_000,
  ]);
  expect(await jsonOf("report")).toEqual({ series: [series, limited] });
  expect((await tardi("report --csv")).split("\n").map((line) => line.split(",").at(-1))).toEqual([
    "device_removed",
    "false",
    "true",
    "",
  ]);
});

describe("a rollout", () => {
  const RELEASE = "0123456789ab";
  const rollout = (state: string, more: object = {}) => ({
    id: 7,
    firmware: "app 2",
    target: "a",
    state,
    wave: 0,
    waves: [{ updated: 1 }],
    problems: [],
    ...more,
  });
  const TEXT = (state: string) => `Rollout 7, app 2 to a: ${state}. Canary: 1 updated`;

  const PLAN = {
    firmware: "app 2",
    target: "a",
    builds: [{ count: 1, devices: ["a"] }],
    running: 0,
    leftOut: 0,
    findings: [],
  };
  const PLANNED = "Plan for app 2 to a: 1 device takes it. To be updated: a";
  const STARTING = { "rollout/plan": PLAN, "rollout/start": rollout("updating") };

  test("starts with its options in the gateway's units", async () => {
    gateway.answers = { ...STARTING, "history/metrics": { timeZone: "UTC" } };
    await prints(
      `update a ${RELEASE} --detach --watch 1m --patience 2 --failures 1 --waves 5%,100 --metric flow:1,5% --site-hours 2-24:30`,
      `${PLANNED} ${TEXT("updating")}`,
    );
    const policy = {
      watchMs: 60_000,
      patienceMs: 2000,
      failuresMax: 1,
      waves: [5, 100],
      metric: { name: "flow", percent: 1.5 },
      hours: { from: "02:00", to: "00:30", zone: "UTC" },
    };
    expect([gateway.asked(), gateway.timeoutsMs["rollout/start"], gateway.reconnects]).toEqual([
      [
        ["history/metrics", {}],
        ["rollout/plan", { release: RELEASE, target: "a", ...policy }],
        ["rollout/start", { release: RELEASE, target: "a", ...policy }],
      ],
      20_000,
      true,
    ]);
  });

  test("takes --site-hours in the site's time zone", async () => {
    gateway.answers = {
      ...STARTING,
      "history/metrics": { timeZone: "Asia/Kolkata" },
    };
    await says(`update a ${RELEASE} --detach --site-hours 2-5`, TEXT("updating"));
    const hours = { from: "02:00", to: "05:00", zone: "Asia/Kolkata" };
    expect(gateway.asked().at(-1)).toEqual(["rollout/start", { release: RELEASE, target: "a", hours }]);
  });

  test.each([
    ["--waves 0", "1 to 100"],
    ["--metric flow", "NAME:PERCENT"],
    ["--site-hours 2", "two times"],
    ["--site-hours x-2", "two times"],
    ["--site-hours 1-2-3", "two times"],
  ])("refuses %s", (flags, text) => says(`update a ${RELEASE} ${flags}`, text));

  test.each([
    ["done", [], ""],
    ["done", [{ device: "b", problem: "Away." }], " b: Away. exit 1"],
    ["reverted", [], " exit 1"],
  ])("is followed until it is %s, with the problems %j", async (state, problems, end) => {
    gateway.answers = {
      ...STARTING,
      firmware: { rollouts: [rollout("paused", { id: 6 }), rollout(state, { problems })] },
    };
    await prints(
      `update a ${RELEASE}`,
      `${PLANNED} Rollout 7 has started, and continues even if you stop this command. Use \`tardi rollout\` to show, pause or revert it. ${TEXT(state)}${end}`,
    );
    expect(await jsonOf(`update a ${RELEASE}`)).toMatchObject({ state });
  });

  test("only shows its plan in a dry run, which fails if a device would not get the release", async () => {
    gateway.answers = STARTING;
    const flags = "--dry-run --keep --skip-unfit --revision b --ignore-holds";
    await prints(`update a ${RELEASE} ${flags}`, `${PLANNED} This was a dry run, so nothing was started.`);
    const options = { keep: true, skipUnfit: true, revision: "b", ignoreHolds: true };
    expect(gateway.asked()).toEqual([["rollout/plan", { release: RELEASE, target: "a", ...options }]]);
    gateway.answers = { "rollout/plan": { ...PLAN, leftOut: 1 } };
    await says(`update a ${RELEASE} --dry-run`, "started. exit 1");
    gateway.answers = { "rollout/plan": { ...PLAN, refusal: "No." } };
    await says(`update a ${RELEASE} --dry-run`, "No. exit 1");
  });

  test("is not followed further once it has paused itself", async () => {
    const stalled = rollout("paused", {
      isStalled: true,
      reason: "Why.",
      problems: [{ device: "a", problem: "Held." }],
    });
    gateway.answers = { ...STARTING, firmware: { rollouts: [stalled] }, "rollout/steer": stalled };
    await says(
      `update a ${RELEASE}`,
      "paused. Why. Canary: 1 updated a: Held. When the devices are ready, run `tardi rollout resume 7`.",
    );
    await says(`update a ${RELEASE}`, "exit 1");
    await tardi("rollout resume 7 --ignore-holds");
    expect(bodiesOf("rollout/steer")).toEqual([{ id: 7, action: "resume", ignoreHolds: true }]);
  });

  test("is listed and steered", async () => {
    gateway.answers = { firmware: { releases: [] }, "rollout/steer": rollout("paused") };
    await says("rollout", "There is no release yet.");
    await says("update app.wasm a", "Give the device before the release: tardi update a app.wasm");
    await prints("rollout pause 7", TEXT("paused"));
    expect(bodiesOf("rollout/steer")).toEqual([{ id: 7, action: "pause" }]);
    gateway.answers.firmware = {
      releases: [{ id: "r", name: "app", version: "2", boards: ["pico"], devices: 1 }],
      rollouts: [rollout("done")],
    };
    await prints("rollout", `release firmware boards devices r app 2 pico 1 ${TEXT("done")}`);
    expect(await jsonOf("rollout")).toEqual(gateway.answers.firmware);
  });
});

test("a saved report is printed with its choices and its log, or sent", async () => {
  const entry = {
    kind: "reading",
    fromMs: 0,
    devices: ["Tank"],
    text: "",
    metric: "pH",
    value: 7,
    by: "ann",
  };
  gateway.answers = {
    reports: { reports: [{ id: "log", on: "last-week", target: "tag:tank", metric: "oxygen" }] },
    report: { series: [] },
    "report/log": { timeZone: "Asia/Tokyo", entries: [entry], lacksAlertsUntilMs: 60_000 },
    "report/send": {},
  };
  await prints(
    "report --saved log",
    `No device has readings in this time. Readings by hand time device metric value unit note by 1970-01-01 09:00 Tank pH 7 ann
    Notes: none Alerts: none Alerts that ended before 1970-01-01 09:01 may be missing.`,
  );
  expect(bodiesOf("report")).toEqual([
    { target: "tag:tank", metric: "oxygen", from: "last-week", to: "last-week" },
  ]);
  await says("report --saved other", "These are saved: log.");
  await says("report --send", "Name the report to send with --saved.");
  await says("report --saved log --send --on 2026-W09", "The mail server has accepted");
  expect(bodiesOf("report/send")).toEqual([{ id: "log", on: "2026-W09" }]);
  gateway.answers.reports = { reports: [{ id: "frost", from: "2026-02-10", to: "2026-02-12" }] };
  await says("report --saved frost", "No device has readings in this time.");
  expect(bodiesOf("report").at(-1)).toEqual({ from: "2026-02-10", to: "2026-02-12" });
});
