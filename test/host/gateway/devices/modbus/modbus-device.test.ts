/** One Modbus unit's polls, alerts and writes, on a line whose answers the test decides. */
import { expect, test, vi } from "vitest";
import type { ProxyHandlers } from "../../../../../host/gateway/devices/links/proxy-port.ts";
import type { MapConfig, RegisterConfig } from "../../../../../host/gateway/devices/modbus/config.ts";
import { checkModbus } from "../../../../../host/gateway/devices/modbus/config-checks.ts";
import { adviceFor, refusalText } from "../../../../../host/gateway/devices/modbus/messages.ts";
import { type DeviceParts, ModbusDevice } from "../../../../../host/gateway/devices/modbus/modbus-device.ts";
import { registersOf } from "../../../../../host/gateway/devices/modbus/register-map.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { RecordingMeter } from "../../../../support/quiet.ts";
import { FakeClock, fake, fakeLogger, fakeMonitor, range } from "../../../../support/small-fakes.ts";

const mapOf = (registers: Partial<RegisterConfig>[]) =>
  fake<MapConfig>({
    numbering: "from-0",
    table: "holding",
    wordOrder: "high-first",
    registers: registers.map((one, at) => ({ name: `r${at}`, address: 10 * at, type: "uint16", ...one })),
  });
type Fault = "MODBUS_SILENT" | "MODBUS_CONNECTION" | number | undefined;

function open(entries: Partial<RegisterConfig>[], everyMs = 5000) {
  const [clock, monitor, logger, map] = [new FakeClock(), fakeMonitor(), fakeLogger(), mapOf(entries)];
  const port = {
    message: (_: unknown, record: () => void) => record(),
    reading: vi.fn(),
    report: vi.fn(),
    observed: vi.fn(),
    heard: vi.fn(),
    offline: vi.fn(),
    describe: vi.fn(),
  };
  const unit = {
    words: range(30).map(() => 1),
    askedMs: [] as number[],
    writes: 0,
    isLocked: false,
    tookMs: 0,
    faultOf: (_start: number, _isWrite: boolean): Fault => undefined,
  };
  const owner = { handlers: fake<ProxyHandlers>({}), silenceMs: 0 as number | undefined };
  const line = fake<DeviceParts["line"]>({
    settings: { name: "line", timeoutMs: 100 },
    silent: new Set(),
    use: () => () => {},
    ask: async ({ start, count, words }, { beforeSending }) => {
      beforeSending();
      unit.askedMs.push(clock.nowMs);
      clock.nowMs += unit.tookMs;
      const fault = unit.faultOf(start, words !== undefined);
      if (typeof fault === "string") throw new TardigradeError(fault, "No answer");
      if (fault !== undefined) return { exception: fault };
      if (words !== undefined) unit.writes += 1;
      if (words !== undefined && !unit.isLocked) unit.words.splice(start, count, ...words);
      return { words: unit.words.slice(start, start + count) };
    },
  });
  const device = new ModbusDevice(
    fake({
      line,
      binding: {
        device: "meter",
        unitId: 1,
        everyMs,
        map,
        registers: registersOf(map, [], (_, message) => expect.fail(message)),
      },
      host: {
        clock,
        monitor,
        logger,
        meter: new RecordingMeter(),
        serves: () => true,
        device: (_, handlers, options) =>
          Object.assign(owner, { handlers, silenceMs: options?.silenceMs }) && port,
      },
    }),
  );
  const run = async (ms = 0) => {
    device.start();
    await settle();
    await clock.pass(ms);
  };
  const ended = async (work: Promise<unknown> | undefined) => {
    const outcome = work?.catch(({ code }) => code);
    await settle();
    await clock.pass(1500);
    return outcome;
  };
  const set = (values: Record<string, number>, withinMs = 9000, name = "set") =>
    ended(Promise.resolve(owner.handlers.onCommand?.(name, values, withinMs)));
  const desire = (state: string, value: number, isWanted = true) =>
    ended(owner.handlers.onWrite?.(fake({ state, value, isDesired: true, isWanted: () => isWanted })));
  return {
    device,
    port,
    unit,
    owner,
    line,
    monitor,
    logger,
    run,
    set,
    desire,
    alerts: () => monitor.raise.mock.calls.map(([id, { message }]) => `${id}: ${message}`),
  };
}

test("polls keep their pace, report states when they change, and warn once if they are too slow", async () => {
  const { run, unit, port, logger, owner } = open(
    [{}, { writable: true, noValue: [0] }, { type: "bit", bit: 0 }],
    1000,
  );
  unit.tookMs = 100;
  await run(1700);
  expect([unit.askedMs, logger.warn.mock.calls, owner.silenceMs, open([{}], 30_000).owner.silenceMs]).toEqual(
    [[0, 100, 200, 1000, 1100, 1200, 2000, 2100, 2200], [], 60_000, 90_000],
  );
  expect([port.reading.mock.calls.slice(0, 2), port.heard.mock.calls.length]).toEqual([
    [
      ["r0", 1, 300, false, true],
      ["r1", 1, 300, false, true],
    ],
    3,
  ]);
  unit.words[10] = 0;
  await run(2000);
  expect([
    port.report.mock.calls,
    logger.info.mock.calls.length,
    port.observed.mock.lastCall?.[0].states,
  ]).toEqual([
    [
      [{ r1: 1, r2: true }, ["r2"]],
      [{ r1: "no value", r2: true }, ["r2"]],
    ],
    1,
    { r2: true },
  ]);
  unit.faultOf = () => {
    unit.tookMs = unit.askedMs.length < 21 ? 400 : 0;
    return undefined;
  };
  await run(5000);
  expect(logger.warn).toHaveBeenCalledOnce();
});

test.each([
  ["MODBUS_SILENT", 5000, [0, 0, 0, 1000, 2000]],
  ["MODBUS_CONNECTION", 5000, [0, 0, 1000, 6000]],
  ["MODBUS_CONNECTION", 100, [0, 0, 1000, 2000]],
  ["MODBUS_CONNECTION", 60_000, [0, 0, 1000, 31_000]],
] as const)("after %s, a unit that is polled every %i ms is tried at %j", async (fault, everyMs, times) => {
  const { run, unit, port, alerts, monitor, line } = open([{}], everyMs);
  unit.faultOf = () => fault;
  await run(times.at(-1));
  expect([unit.askedMs, port.offline.mock.calls.length, alerts()]).toEqual([
    times,
    1,
    [expect.stringMatching(/^modbus meter: meter: No answer\. Check/)],
  ]);
  unit.faultOf = () => undefined;
  await run(everyMs > 1000 ? 30_000 : 1000);
  expect([monitor.clear.mock.calls, line.silent.size]).toEqual([[["modbus meter"]], 0]);
});

test("a unit that answers in part keeps those readings, and refusals and limits have their alerts", async () => {
  const { run, unit, port, alerts, owner, monitor, device } = open([{ type: "uint32" }, {}, {}]);
  unit.words.fill(0xffff);
  unit.faultOf = (start) => (start > 0 ? 1 : undefined);
  await run();
  expect(alerts()).toEqual([
    expect.stringContaining("r0 is at the limit"),
    expect.stringMatching(/refused to read r1 .* also refused 1 other/),
  ]);
  unit.faultOf = (start) => (start > 0 ? "MODBUS_SILENT" : undefined);
  await run(5000);
  expect([port.heard.mock.calls.length, port.reading.mock.calls.length > 1]).toEqual([1, true]);
  const [raised, asked] = [alerts().length, unit.askedMs.length];
  owner.handlers.onReleased?.();
  await settle();
  expect([device.isReleased, monitor.clear.mock.calls.length, unit.askedMs.length]).toEqual([
    true,
    raised,
    asked,
  ]);
});

test("nothing is stored or written while a register lacks its expected value", async () => {
  const { run, unit, port, alerts, set } = open([{ expect: 7 }, { writable: true }]);
  await run();
  expect([await set({ r1: 5 }), port.reading.mock.calls, alerts()]).toEqual([
    "MODBUS_MAP",
    [],
    [expect.stringContaining("r0 is 1 instead of 7")],
  ]);
  unit.words[0] = 7;
  await run(5000);
  expect([await set({ r1: 5 }), port.report.mock.lastCall?.[0]]).toEqual([5, { r1: 5 }]);
  unit.words[0] = 8;
  await run(5000);
  expect([await set({ r1: 6 }), port.report.mock.lastCall?.[0]]).toEqual(["MODBUS_MAP", { r1: "no value" }]);
});

const WRITABLE = [{}, { writable: true }, { writeOnly: true }];

test("a command checks all its values first, and writes within its time", async () => {
  const { run, set, unit } = open(WRITABLE, 60_000);
  await run();
  expect([
    await set({}),
    await set({ r1: 2, r0: 2 }),
    await set({ r1: 2, r2: -1 }),
    await set({ r1: 2 }, -1),
    await set({ r1: 2 }, 9, "other"),
    unit.writes,
  ]).toEqual(["ARGUMENT", "ARGUMENT", "ARGUMENT", "COMMAND_FAILED", "COMMAND_UNKNOWN", 0]);
  expect([await set({ r1: 2, r2: 3 }, 0), await set({ r1: 2 }), unit.writes]).toEqual([undefined, 2, 3]);
});

test("a desired value is written only if it is still wanted, and differs", async () => {
  const { run, desire, unit, port } = open(WRITABLE, 60_000);
  await run();
  expect([
    await desire("other", 1),
    await desire("r2", 1),
    await desire("r1", 1),
    await desire("r1", 2, false),
    unit.writes,
  ]).toEqual(["NOT_FOUND", "ARGUMENT", "sent", "sent", 0]);
  expect([await desire("r1", 2), unit.writes, port.observed.mock.lastCall?.[0].states]).toEqual([
    "sent",
    1,
    { r1: 2 },
  ]);
  unit.askedMs.length = 0;
  port.observed.mock.lastCall?.[0].pollNow();
  await settle();
  expect(unit.askedMs).toHaveLength(2);
});

test("a value that the device does not take is read back four times", async () => {
  const { run, set, unit } = open(WRITABLE, 60_000);
  await run();
  Object.assign(unit, { isLocked: true, askedMs: [] });
  expect([await set({ r1: 2 }), unit.askedMs]).toEqual(["MODBUS_REFUSED", [0, 0, 100, 500, 1500]]);
});

test.each<[string, Fault, Fault, unknown]>([
  ["r1", 3, undefined, "MODBUS_REFUSED"],
  ["r1", 6, undefined, "MODBUS_SILENT"],
  ["r1", "MODBUS_SILENT", undefined, "COMMAND_FAILED"],
  ["r1", undefined, 6, "COMMAND_OUTCOME_UNKNOWN"],
  ["r2", 5, undefined, 2],
  ["r2", "MODBUS_SILENT", undefined, "COMMAND_OUTCOME_UNKNOWN"],
  ["r2", 10, undefined, "COMMAND_OUTCOME_UNKNOWN"],
])(
  "a write of %s that meets %s, and then %s when it is read, ends with %s",
  async (name, onWrite, onRead, outcome) => {
    const { run, set, unit } = open(WRITABLE, 60_000);
    await run();
    unit.faultOf = (_, isWrite) => (isWrite ? onWrite : onRead);
    expect(await set({ [name]: 2 })).toBe(outcome);
  },
);

test("a refusal and a silence come with the advice that fits", () => {
  const registers = registersOf(mapOf([{ address: 40_001 }, {}]), [], () => {});
  expect(refusalText("read", registers, 2, "from-0")).toMatch(
    /r0 and 1 more \(holding 40001, sent as address 40001\).* no such address.* numbering: modicon/,
  );
  expect(
    [
      refusalText("write", registers, 2, "modicon"),
      refusalText("write", registers, 3, "from-0"),
      refusalText("read", registers.slice(1), 2, "from-0"),
    ].join(),
  ).not.toMatch(/modicon|r1 and/);
  const advice = (code: "MODBUS_SILENT" | "MODBUS_CONNECTION", line: object) =>
    adviceFor(new TardigradeError(code, ""), fake(line));
  expect([
    advice("MODBUS_CONNECTION", { isNetwork: true }),
    advice("MODBUS_CONNECTION", {}),
    advice("MODBUS_SILENT", {}),
    advice("MODBUS_SILENT", { serial: { baud: 9600, parity: "even", stopBits: 1 } }),
  ]).toEqual(
    ["Check the address", "adapter", "timeoutMs", "9600 baud 8E1"].map((words) =>
      expect.stringContaining(words),
    ),
  );
});

test.each<[string, object, string[]]>([
  ["serial", { unitId: 247 }, []],
  ["serial", { unitId: 248 }, ["unitId"]],
  ["serial", { unitId: 0 }, ["unitId"]],
  ["tcp", { unitId: 0 }, []],
  ["tcp", { unitId: 1 }, ["unitId"]],
  ["tcp", { device: "a" }, ["device"]],
  ["tcp", { device: "board" }, ["device"]],
  ["tcp", { map: "none" }, ["map"]],
  ["tcp", { map: "own.yaml" }, []],
])("on a %s line, a second device with %j has problems at %j", (kind, more, keys) => {
  const devices = [
    { device: "a", unitId: 1, map: "m" },
    { device: "b", unitId: 2, map: "m", ...more },
  ];
  const paths: unknown[] = [];
  checkModbus(
    fake({ maps: [{ name: "m", ...mapOf([{}]) }], serial: [], tcp: [], [kind]: [{ port: "p", devices }] }),
    [{ device: "board" }],
    (path) => paths.push(path),
  );
  expect(paths).toEqual(keys.map((key) => ["modbus", kind, 0, "devices", 1, key]));
});

test("a unit is polled out of turn only between polls that succeed, and describes its protocol", async () => {
  const { run, unit, port, device } = open([{ writable: true }]);
  const asked = async () => {
    const before = unit.askedMs.length;
    port.observed.mock.lastCall?.[0].pollNow();
    await settle();
    return unit.askedMs.length - before;
  };
  await run();
  unit.faultOf = () => "MODBUS_CONNECTION";
  expect([await asked(), await asked(), port.describe.mock.lastCall?.[0].version]).toEqual([1, 0, "tcp"]);
  device.close();
  expect(await asked()).toBe(0);
});
