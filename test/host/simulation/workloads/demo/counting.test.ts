/** How the demo counts what was stored, and decides whether its run was whole. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { encodeRecord, type LogRecord } from "../../../../../host/gateway/data/ingest/record.ts";
import { systemClock } from "../../../../../host/io/clock.ts";
import { nodeDisk } from "../../../../../host/io/disk.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { countLog } from "../../../../../host/simulation/workloads/demo/count-log.ts";
import { countSite } from "../../../../../host/simulation/workloads/demo/count-site.ts";
import { untilInSync } from "../../../../../host/simulation/workloads/demo/in-sync.ts";
import {
  isWhole,
  type StartReport,
  summarize,
} from "../../../../../host/simulation/workloads/demo/report.ts";
import { openSegmentLog } from "../../../../../host/store/segment-log.ts";
import type { Message } from "../../../../../protocols/messages.generated.ts";
import { ERRORS } from "../../../../../protocols/table.ts";
import { outputOf, scratchFolder } from "../../../../support/command-line.ts";

const folder = scratchFolder();
afterEach(() => void vi.unstubAllGlobals());

test("a log is counted by the identity of its messages", async () => {
  const reading = (seq: number, count: number): Message => ({
    kind: "telemetry",
    boot: 1,
    seq,
    uptimeUs: 0,
    readings: Array(count).fill({ metric: 0, offsetUs: 0, value: 1 }),
  });
  const drop: Message = { kind: "drop", boot: 1, from: 3, seq: 4, uptimeUs: 0, readings: 7 };
  const messages = [
    ["a", reading(1, 2)],
    ["a", reading(1, 2)],
    ["b", reading(1, 3)],
    ["a", drop],
    ["uno", reading(1, 4)],
    ["uno", drop],
  ] as const;
  const records: Pick<LogRecord, "device" | "body">[] = [
    ...messages.map(([device, message]) => ({ device, body: { type: "message", message } as const })),
    { device: "a", body: { type: "gap", gap: { boot: 1, from: 5, toBoot: 1, to: 10, reason: "missing" } } },
  ];
  const log = await openSegmentLog({ disk: nodeDisk(folder), folder: "log", clock: systemClock() });
  for (const record of records) log.append(encodeRecord({ ...record, stamp: 1n, wallMs: 0 }));
  await log.close();
  expect(await countLog(folder, { apart: new Set(["uno"]) })).toEqual({
    stored: 5,
    duplicated: 2,
    dropped: 7,
    possibleGaps: 6,
    records: 7,
    apart: 4,
  });
});

describe("a site", () => {
  const POINTS = [
    { timeMs: 1000, value: 1 },
    { timeMs: 2000, value: 2 },
  ];

  /** The gateway at port 1 has POINTS and five readings of each board. That at port 2 has what is given. */
  function count(points: readonly object[], readings: number) {
    vi.stubGlobal("fetch", async (address: string) => {
      const { port, pathname, searchParams } = new URL(address);
      const device = (id: string, count: number, metrics: object[] = []) => ({
        id,
        counts: { readings: count, dropped: 1 },
        metrics,
      });
      if (pathname === "/api/devices/a/telemetry")
        return Response.json({ points: port === "1" ? POINTS : points });
      if (searchParams.has("after")) return Response.json({ devices: [device("b", 5), device("uno", 3)] });
      return Response.json({
        devices: [device("a", port === "1" ? 5 : readings, [{ name: "t" }])],
        next: "a",
      });
    });
    return countSite([1, 2], { expected: 10, apart: new Set(["uno"]) });
  }

  test.each([
    [POINTS, 5, {}],
    [POINTS, 4, { stored: 9 }],
    [POINTS, 7, { duplicated: 2 }],
    [[{ timeMs: 1100, value: 1 }, POINTS[1]], 5, {}],
    [
      [{ timeMs: 1101, value: 1 }, POINTS[1]],
      5,
      { different: 1, example: expect.stringContaining("1 at 1970-01-01T00:00:01.101Z") },
    ],
    [
      [POINTS[0], { timeMs: 2000, value: 3 }],
      5,
      { different: 1, example: expect.stringMatching(/^For a t, one gateway has 2 .* has 3 /) },
    ],
    [[], 5, { different: 2, example: expect.stringContaining("another has nothing") }],
  ])("whose second gateway has %j and %d readings counts %j", async (points, readings, wrong) => {
    expect(await count(points as object[], readings)).toEqual({
      stored: 10,
      duplicated: 0,
      dropped: 2,
      apart: 3,
      different: 0,
      ...wrong,
    });
  });

  test("that refuses a request is not counted", async () => {
    vi.stubGlobal("fetch", async () =>
      Response.json({ error: { code: "ARGUMENT", message: "No." } }, { status: 400 }),
    );
    await expect(countSite([1], { expected: 0, apart: new Set() })).rejects.toMatchObject({
      code: "ARGUMENT",
    });
  });

  test.each([
    [0, true, 0],
    [400, true, 500],
    [Infinity, false, 60_000],
    [Number.NaN, false, 0],
  ])(
    "whose second gateway is in sync from %d ms on may lose a disk: %s",
    async (fromMs, mayLose, waitedMs) => {
      const clock = new SimulatedClock();
      vi.stubGlobal("fetch", async (address: string) => {
        if (Number.isNaN(fromMs)) throw new Error("refused");
        return {
          json: async () => ({
            shared: { isInSync: address.includes(":1/") || clock.monotonicMs() >= fromMs },
          }),
        };
      });
      const result = untilInSync([1, 2], clock).then((answer) => [answer, clock.monotonicMs()]);
      await clock.advance(70_000);
      expect(await result).toEqual([mayLose, waitedMs]);
    },
  );
});

const REPORT: StartReport = {
  boards: {},
  errors: {},
  commands: { sent: 2, acked: 1, failed: { LINK_DOWN: 1 } },
  gateway: { rssMb: 0, cpuPercent: 3, restarts: 1 },
  telemetry: { produced: 9, stored: 8, droppedByDevice: 1, lost: 0, duplicated: 0, forwarded: 7 },
};

test.each([
  [1, 0],
  [0, 1],
  [1, 1],
])("a run with %d lost and %d duplicated readings is not whole", (lost, duplicated) => {
  const site = { gateways: 3, different: duplicated };
  expect(isWhole({ ...REPORT, telemetry: { ...REPORT.telemetry, lost, duplicated } })).toBe(false);
  expect(isWhole({ ...REPORT, site, apply: { committed: 0, aborted: 0, half: lost } })).toBe(false);
  expect(isWhole({ ...REPORT, site, telemetry: { ...REPORT.telemetry, lost } })).toBe(false);
});

const summaryOf = async (more: Partial<StartReport>): Promise<string> =>
  outputOf(() => summarize({ ...REPORT, ...more }));

test("the summary has a line for each part of the run, and explains what looks like a loss", async () => {
  const more = {
    site: { gateways: 3, different: 0 },
    rollout: { rollouts: [], isRight: true },
    firmata: { stored: 4, forwarded: 3 },
    gateway: { rssMb: 1, cpuPercent: 3, restarts: 1 },
  };
  expect((await summaryOf(more)).split("\n")).toEqual([
    "After the rollouts, every board runs the working firmware.",
    "9 readings produced, 8 stored, 1 dropped by devices, 0 lost, 0 duplicated, 7 forwarded.",
    expect.stringContaining("drops readings when its queue is full"),
    "The histories of all 3 gateways are the same.",
    expect.stringMatching(/Uno.* 4 readings stored, 3 forwarded/),
    "1 of 2 commands answered.",
    expect.stringMatching(/1 failed with LINK_DOWN.* had just been killed/),
    expect.stringContaining("a command is not repeated"),
    "Gateway: 1 MB, 3 % of a core, 1 restart, because the demo killed it on purpose.",
    "",
  ]);
});

test("the summary blames a kill only for a command that a kill can fail", async () => {
  const gateway = { ...REPORT.gateway, restarts: 0 };
  expect(await summaryOf({ gateway })).not.toContain("killed");
  const commands = { sent: 2, acked: 1, failed: { COMMAND_REJECTED: 1 } };
  expect(await summaryOf({ commands })).toContain(`COMMAND_REJECTED. ${ERRORS.COMMAND_REJECTED.help}`);
});

test("a part of the drill that is unfinished or went wrong is not reported as a success", async () => {
  const group = { cut: "pumps-01", withoutPumpMs: 2000, isRight: true };
  expect(await summaryOf({ group })).toContain("ended 2.0 s later, before the standby pump had started");
  expect(await summaryOf({ group: { isRight: true } })).toContain("ended before the group had chosen");
  const failures = [{ group: { ...group, isRight: false } }, { crash: { device: "fan", failure: "No." } }];
  for (const failure of failures) {
    expect(isWhole({ ...REPORT, ...failure })).toBe(false);
    expect(await summaryOf(failure)).toMatch(/went wrong|has failed: No/);
  }
});
