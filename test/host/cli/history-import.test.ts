/** `tardi history import` and `undo`, against the gateway's own service and history. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { finish, type Steps } from "../../../host/core/steps.ts";
import type { HistoryEdit } from "../../../host/gateway/data/ingest/history-edit.ts";
import { applyHistoryEdit } from "../../../host/gateway/data/state/apply-history.ts";
import { addCorrections } from "../../../host/gateway/data/state/corrections.ts";
import { newRow } from "../../../host/gateway/data/state/device-row.ts";
import { Meanings } from "../../../host/gateway/data/state/meanings.ts";
import type { GatewayHost } from "../../../host/gateway/feature-api/feature.ts";
import { consumptionOf } from "../../../host/gateway/services/consumption/calculation.ts";
import { openHistoryEdits } from "../../../host/gateway/services/history-edits/history-edits.ts";
import { type Entry, writeEntries } from "../../../host/store/history/entries.ts";
import { History } from "../../../host/store/history/history.ts";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../host/store/history/streams.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { scratchFolder, tardi } from "../../support/command-line.ts";
import { flat, NOW_MS, scriptedGateway } from "../../support/scripted-gateway.ts";
import { countingRandom, FakeClock, fake, opened, range } from "../../support/small-fakes.ts";

const gateway = scriptedGateway();
const file = join(scratchFolder(), "a.csv");
const START_MS = Date.UTC(2026, 1, 20);
const iso = (ms: number): string => new Date(ms).toISOString();

async function run<Result>(steps: Steps<Result>): Promise<Result> {
  let step = steps.next();
  while (!step.done) step = steps.next((await step.value) as never);
  return step.value;
}

/** The device `a` has the metrics t in °C and energy in kWh. */
async function open(stored: Readonly<Record<string, readonly Entry[]>> = {}) {
  const [clock, state, row] = [new FakeClock(NOW_MS), memoryState(), newRow("a")];
  const history = new History({ retentionMs: { raw: 30 * DAY_MS } });
  for (const [name, unit] of Object.entries({ t: "Cel", energy: "kW.h" }))
    row.values[name] = { unit, value: 0, timeMs: NOW_MS };
  await state.transaction((transaction) => {
    for (const [metric, entries] of Object.entries(stored)) writeEntries(transaction, `a/${metric}`, entries);
  });
  const edits: HistoryEdit[] = [];
  const durable = () =>
    state.transaction((transaction) => {
      clock.nowMs += 1;
      const editing = { transaction, row, recent: { merge: () => {} } } as never;
      for (const edit of edits.splice(0))
        applyHistoryEdit(editing, edit, { offset: 0, wallMs: clock.nowMs, clock: 0 });
    });
  const host = fake<GatewayHost>({
    clock,
    state,
    history,
    random: countingRandom(),
    timeZone: "UTC",
    meanings: new Meanings(),
    log: { recordBytesMax: 1e6 },
    longReads: { run: run as never },
    time: { isSet: true },
    projection: { applied: 1e9, holes: { progress: undefined }, idle: async () => undefined },
    appender: {
      append: (body) => {
        const { edit } = Object(body);
        if (edit.correction === undefined) return edits.push(edit);
        addCorrections(row, [edit.correction]);
        return 0;
      },
      durable,
    },
    row: () => row,
    queries: { device: () => undefined },
  });
  const { service } = opened(openHistoryEdits(host));
  gateway.answers = {
    "history/metrics": ({ device }: { device?: string }) => service.metrics(device),
    "history/target": service.target,
    "history/import": service.import,
    "history/imported": service.lastImport,
    "history/undo": service.undo,
    "history/delete": service.delete,
  };
  const pointsOf = (metric: string, resolution: "raw" | "hour" = "raw") =>
    history.query(state, { device: "a", metric, resolution, fromMs: 0, toMs: 1e14 }).points;
  const periods = (from: number, to: number) => {
    const [first, last] = [from, to].map((day) => iso(START_MS + day * DAY_MS).slice(0, 10));
    const query = { device: "a", metric: "energy", from: first, to: last };
    const corrections = row.corrections?.filter(({ undone }) => !undone) ?? [];
    return finish(consumptionOf(host, query, fake({ kind: "counter", unit: "" }), { corrections })).periods;
  };
  return {
    state,
    history,
    service,
    pointsOf,
    row,
    days: (from: number, to: number) => periods(from, to).map(({ amount }) => amount),
    incomplete: (from: number, to: number) =>
      periods(from, to).map(({ isIncomplete = false }) => isIncomplete),
    valuesOf: (metric: string) => pointsOf(metric).map(({ last }) => last),
  };
}

async function imported(lines: readonly string[], flags = ""): Promise<string> {
  writeFileSync(file, lines.join("\n"));
  return flat(await tardi(`history import ${file} --device a ${flags}`));
}

/** Each day has 96 amounts, which add up to 24 kWh. */
function amounts(fromDay: number, toDay: number, heading = "time,energy (Wh)", laterMs = 0): string[] {
  const rowOf = (at: number) =>
    `${iso(START_MS + fromDay * DAY_MS + at * 15 * MINUTE_MS + laterMs)},${100 + 100 * (at % 4)}`;
  return [heading, ...range(96 * (toDay - fromDay)).map(rowOf)];
}

test("an import shows its layout, and converts to the metric's unit", async () => {
  const { valuesOf } = await open();
  const text = await imported(["time,T_Fahrenheit", `${iso(START_MS)},68`]);
  expect([text, valuesOf("t")]).toEqual([
    expect.stringMatching(
      /^Time: time, .* T a\/t °F, converted to °C readings 2026-02-20 00:00:00 = 68 .*a t 1 .*history undo/,
    ),
    [20],
  ]);
  expect(await imported(["time,t (W)", `${iso(START_MS)},1`])).toContain("in W, which cannot be converted");
  expect(await imported(["time,t,T", `${iso(START_MS)},1,2`])).toContain('"t" and "T" would both become t');
});

test.each([
  ["in order", [0, 1, 2, 3]],
  ["backwards", [2, 3, 1, 2, 0, 1]],
  ["with the middle last", [-3, 1, 2, 3, 1, 2]],
  ["twice", [0, 3, 0, 3]],
  ["with overlaps", [1, 2, 0, 2, 1, 3]],
])("amounts that are imported %s give each day its sum", async (name, spans) => {
  const { days, incomplete } = await open();
  for (let at = 0; at < spans.length; at += 2)
    expect(await imported(amounts(spans[at] ?? 0, spans[at + 1] ?? 0))).toContain("amounts from each time");
  expect(days(0, 2)).toEqual([24, name === "in order" ? 0 : 24, 24]);
  expect(incomplete(0, 2)).toEqual([false, name === "in order", false]);
});

test("a day whose amounts are partly missing is incomplete, however many such gaps a file has", async () => {
  const { incomplete, row } = await open();
  const isMissing = (at: number): boolean => at === 10 || (at > 2 * 96 && at <= 5 * 96 && at % 4 === 2);
  await imported(
    amounts(0, 6).filter((_, at) => !isMissing(at)),
    "--dry-run",
  );
  expect(row.corrections).toBeUndefined();
  await imported(amounts(0, 6).filter((_, at) => !isMissing(at)));
  expect(incomplete(0, 5)).toEqual([true, false, true, true, true, false]);
});

test("a gap is incomplete again when the import that has filled it is undone", async () => {
  const { incomplete, days } = await open();
  for (const day of [0, 3, 1]) await imported(amounts(day, day + 1));
  expect([days(0, 3), incomplete(0, 3)]).toEqual([
    [24, 24, 0, 24],
    [false, false, true, false],
  ]);
  await tardi("history undo");
  expect(incomplete(0, 3)).toEqual([false, true, true, false]);
});

test.each([5000, 0.5])("amounts lead up to a meter that has reported %d since", async (value) => {
  const { days, valuesOf } = await open({
    energy: range(49).map((hour) => [START_MS + 2 * DAY_MS + hour * HOUR_MS, value + 0.75 * hour]),
  });
  const text = await imported(amounts(0, 3));
  expect([text.includes("their times already"), text.includes("which does not count")]).toEqual([
    true,
    value < 48,
  ]);
  expect([days(0, 3), valuesOf("energy")[0]]).toEqual([[24, 24, 18, 18], value > 48 ? 4952 : 0]);
});

test("a heading or an option says that a time is the end of its period", async () => {
  for (const [heading, flags] of [["period end,energy (Wh)"], [undefined, "--values amounts-until"]]) {
    const { pointsOf } = await open();
    await imported(amounts(0, 1, heading, 15 * MINUTE_MS), flags);
    expect([0, 1, -1].map((at) => pointsOf("energy").at(at))).toMatchObject([
      { timeMs: START_MS, last: 0 },
      { last: 0.1 },
      { timeMs: START_MS + DAY_MS, last: 24 },
    ]);
  }
});

test.each([
  [[1, 2, 3, 4, 5, 6, 7, 8, 0, 1], "", "energy a/energy taken as kWh readings"],
  [[900.2, 900.1, 900.2, 900.1, 900.3, 900.2], "", "kWh readings"],
  [[3, 1, 2], "", "Add --values readings or --values amounts."],
  [[3, -1, 2], "--values amounts", "negative amounts.*kind: total"],
  [[3, 1, 2], "--values readings", "kWh readings"],
  [[3, 1, "", 2], "--values amounts", "6 kWh in all .*lacks the amounts from"],
])("the hourly numbers %j with the options %j", async (values, flags, wanted) => {
  await open();
  const rows = [...values, ...(flags.includes("amounts") ? [0, 0] : [])].map(
    (value, at) => `${iso(START_MS + at * HOUR_MS)},${value}`,
  );
  expect(await imported(["time,energy", ...rows], flags)).toMatch(new RegExp(wanted));
});

test("an import that was interrupted goes on, and is undone as one", async () => {
  const { days, service, valuesOf } = await open();
  let pages = 0;
  gateway.answers["history/import"] = (request: never) =>
    ++pages === 4 ? new TardigradeError("TIMED_OUT", "No.") : service.import(request);
  expect(await imported(amounts(0, 8))).toContain("A part may be done.");
  expect(valuesOf("energy").length).toBeGreaterThan(0);
  await imported(amounts(0, 8));
  expect(days(0, 7)).toEqual(range(8).map(() => 24));
  await tardi("history undo");
  expect(valuesOf("energy")).toEqual([]);
});

test("undo removes only what the last import has added, and only once", async () => {
  const { valuesOf, pointsOf } = await open({
    t: [0, 2, 4].map((minute) => [START_MS + minute * MINUTE_MS, 7]),
  });
  expect(await tardi("history undo")).toContain("no import to undo");
  await imported(["time,t", `${iso(START_MS + 3 * MINUTE_MS)},8`]);
  const hours = pointsOf("t", "hour");
  await imported(["time,t,new", ...range(6).map((minute) => `${iso(START_MS + minute * MINUTE_MS)},99,1`)]);
  expect(flat(await tardi("history undo --dry-run"))).toMatch(/a new 6 .* a t 2 /);
  expect(valuesOf("t")).toEqual([7, 99, 7, 8, 7, 99]);
  await tardi("history undo");
  expect([valuesOf("t"), valuesOf("new"), pointsOf("t", "hour")]).toEqual([[7, 7, 8, 7], [], hours]);
  expect(await tardi("history undo")).toContain("no import to undo");
});

test("undo removes summaries of imported readings, but none that also counts another reading", async () => {
  const oldMs = START_MS - 200 * DAY_MS;
  const { state, history, pointsOf } = await open({ t: [[oldMs + HOUR_MS + 5, 7]] });
  await imported(["time,t", ...range(180).map((minute) => `${iso(oldMs + minute * MINUTE_MS)},1`)]);
  await state.transaction((transaction) => {
    while (!history.expire(transaction, NOW_MS));
  });
  expect(pointsOf("t")).toEqual([]);
  expect(flat(await tardi("history undo"))).toMatch(/a t 120 .*Readings that stay.*: 60\./);
  expect(pointsOf("t", "hour")).toMatchObject([{ count: 61 }]);
});
