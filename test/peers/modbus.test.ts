// @needs pymodbus python socat
/** A gateway process polls pymodbus, over TCP and a pseudo-terminal, through a relay that adds faults. */
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import type { DeviceSummary, HistoryPoint } from "../../host/model/service/devices.ts";
import { runInProcess } from "../support/command-line.ts";
import { RealLine } from "../support/modbus/real-line.ts";
import { ended, running } from "../support/processes.ts";
import { until } from "../support/until.ts";

const MAP = `numbering: modicon
wordOrder: high-first
gapMax: 10
registers:
  - { name: voltage, address: 30001, type: float32, unit: V }
  - { name: current, address: 30003, type: float32, wordOrder: low-first, unit: A }
  - { name: power, address: 30005, type: int32, byteOrder: low-first, unit: W }
  - { name: pulses, address: 30007, type: uint64, wordOrder: low-first, byteOrder: low-first }
  - { name: energy, address: 30011, type: float64, unit: kWh, kind: counter, class: energy }
  - { name: temperature, address: 30015, type: int16, scale: 0.1, unit: °C }
  - { name: unfitted, address: 30016, type: uint16, noValue: [0xFFFF] }
  - { name: nan, address: 30017, type: float32 }
  - { name: serial, address: 30019, type: string, length: 5 }
  - { name: absent, address: 30051, type: uint16 }
  - { name: first, address: 40001, type: uint32 }
  - { name: second, address: 40201, type: uint32 }
  - { name: mode, address: 40011, type: uint16, enum: { off: 0, auto: 1, boost: 2 }, writable: true }
  - { name: fan, address: 40012, type: bit, bit: 2, writable: true }
  - { name: target, address: 40013, type: int16, scale: 0.1, writable: true, min: -10, max: 30 }
  - { name: gain, address: 40021, type: float32, writable: true }
  - { name: clamped, address: 40023, type: uint16, writable: true }
  - { name: pump, table: coil, address: 1, writable: true }
  - { name: valve, table: coil, address: 2 }
  - { name: door, address: 10008 }
`;
const VALUES = {
  voltage: 231.1,
  current: -1.5,
  power: -70_000,
  pulses: 2 ** 40 + 5,
  energy: 12_345.678,
  temperature: -21.5,
  first: 111_111,
  second: 222_222,
};
const WAIT = { timeout: 30_000, interval: 250 };

const folder = mkdtempSync(join(tmpdir(), "tardi-modbus-"));
const lines = { tcp: new RealLine("tcp"), rtu: new RealLine("rtu") };
let gateway: ChildProcess;
let base = "";

async function get<T>(path: string): Promise<T> {
  const answer = await fetch(`${base}/api/${path}`);
  if (!answer.ok) throw new Error(await answer.text());
  return (await answer.json()) as T;
}
async function send(method: string, path: string, body: object): Promise<string> {
  const headers = { "content-type": "application/json" };
  return (await fetch(`${base}/api/${path}`, { method, headers, body: JSON.stringify(body) })).text();
}
async function stored(device: string, metric: string): Promise<readonly number[]> {
  const path = `devices/${device}/telemetry?metric=${metric}&resolution=raw&limit=5000`;
  return ((await get<{ points?: readonly HistoryPoint[] }>(path)).points ?? []).map(({ value }) => value);
}
async function alertsOf(device: string): Promise<string> {
  type Alert = { code: string; message: string; devices?: string[]; clearedMs?: number };
  const { alerts } = await get<{ readonly alerts: readonly Alert[] }>("alerts");
  return alerts
    .filter(({ devices, clearedMs }) => clearedMs === undefined && devices?.includes(device))
    .map(({ code, message }) => `${code} ${message}`)
    .join("\n");
}

beforeAll(async () => {
  await Promise.all([lines.tcp.open(), lines.rtu.open()]);
  const entry = ({ kind, address }: RealLine) => ({
    ...address,
    // A write must not time out when a busy machine holds the relay up.
    timeoutMs: 1500,
    devices: [1, 2, 9].map((unitId) => ({
      device: `${kind}-${unitId}`,
      unitId,
      map: "meter.yaml",
      everyMs: unitId === 1 ? 250 : 60_000,
    })),
  });
  const [mqtt, http] = [await freePort(), await freePort()];
  base = `http://127.0.0.1:${http}`;
  const modbus = { tcp: [entry(lines.tcp)], serial: [entry(lines.rtu)] };
  const config = {
    mqtt: { port: mqtt },
    http: { port: http, requestsPerSecond: 10_000 },
    log: { level: "error" },
    modbus,
  };
  writeFileSync(join(folder, "meter.yaml"), MAP);
  writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify(config));
  gateway = await running(["gateway", "run", "--announce"], /"ready"/, folder);
});
afterAll(async () => {
  gateway?.kill("SIGTERM");
  await Promise.all([gateway && ended(gateway), lines.tcp.close(), lines.rtu.close()]);
  rmSync(folder, { recursive: true, force: true });
});

describe.concurrent.for(["tcp", "rtu"] as const)("over %s", (kind) => {
  const [line, id] = [lines[kind], `${kind}-1`];
  const device = (name = id): Promise<DeviceSummary> => get(`devices/${name}`);
  const reported = async (): Promise<unknown> =>
    (await get<{ reported: unknown }>(`devices/${id}/shadow`)).reported;
  const set = (args: object): Promise<string> =>
    send("POST", `devices/${id}/commands`, { name: "set", args });
  const inTurn = { concurrent: false };

  test("every type is read, and a marker for no value gives no reading", inTurn, async ({ expect }) => {
    const values = async (name: string): Promise<object> =>
      Object.fromEntries(((await device(name)).metrics ?? []).map((one) => [one.name, one.value]));
    const lacking = { unfitted: undefined, nan: undefined, absent: undefined };
    await expect
      .poll(() => values(id), WAIT)
      .toEqual({ ...VALUES, ...lacking, target: 20.5, gain: 2.5, clamped: 10 });
    await expect.poll(() => values(`${kind}-2`), WAIT).toMatchObject({ voltage: 232.1 });
    await expect
      .poll(reported, WAIT)
      .toMatchObject({ serial: "SN-12345", mode: "auto", fan: false, pump: false, valve: true, door: true });
    const units = (await device()).metrics.map(({ name, unit }) => `${name} ${unit}`);
    expect(units).toEqual(expect.arrayContaining(["energy kW.h", "temperature Cel"]));
  });

  test("a refused register and a dead unit have alerts that say why", inTurn, async ({ expect }) => {
    await expect
      .poll(() => alertsOf(id), WAIT)
      .toContain("refused to read absent (input 30051, sent as address 50) with exception 2. It has no such");
    await expect
      .poll(() => alertsOf(`${kind}-9`), WAIT)
      .toMatch(/MODBUS_SILENT .*Unit 9 at .* did not answer.*unitId/);
    expect((await device(`${kind}-9`)).state).toBe("offline");
  });

  test("the shadow and the command set write, check the range, and read back", inTurn, async ({ expect }) => {
    expect(await set({ mode: "off", target: 31 })).toContain("target must be at most 30, not 31");
    await send("PATCH", `devices/${id}/shadow`, { desired: { target: -5.5 } });
    await expect.poll(reported, WAIT).toMatchObject({ target: -5.5 });
    expect(await set({ mode: "boost", fan: true, gain: 0.1, pump: true })).toContain('"acked"');
    expect(await set({ clamped: 80 })).toContain("clamped is 50 after 80 was written");
    expect(line.writes).toEqual([
      [6, 12, [0x1_0000 - 55]],
      [6, 10, [2]],
      [6, 11, [0b1110]],
      [16, 20, [0x3dcc, 0xcccd]],
      [5, 0, [1]],
      [6, 22, [80]],
    ]);
  });

  test("late, lost and damaged answers and stray bytes give no wrong reading", inTurn, async ({ expect }) => {
    const noise = Uint8Array.of(0, 1, 4, 4, 0xff, 0x55, 0xaa);
    // The answer for `second` is held back until the next one, and looks like that for `first`.
    const holdBack = (answer: Uint8Array): Uint8Array[] => {
      if (!Buffer.from(answer).includes(Buffer.of(0, 3, 0x64, 0x0e))) {
        line.faults.unshift(holdBack);
        return [answer];
      }
      line.faults.unshift((next) => [answer, next]);
      return [];
    };
    const faults: RealLine["faults"] = [
      holdBack,
      () => [],
      (answer) => [noise, answer],
      (answer) => [answer, noise],
      (answer) => [answer, answer],
      (answer) => [answer.subarray(0, -1)],
      // Over TCP, which has its own checksum, this damages the header.
      (answer) => [answer.with(3, (answer[3] as number) ^ 0x10)],
    ];
    for (const fault of faults) {
      line.faults.push(fault);
      await until("the fault has happened", () => line.faults.length === 0);
      const before = (await stored(id, "second")).length;
      await until("polling goes on", async () => (await stored(id, "second")).length > before);
    }
    for (const [metric, value] of Object.entries(VALUES))
      expect({ [metric]: [...new Set(await stored(id, metric))] }).toEqual({ [metric]: [value] });
    const metrics = await (await fetch(`${base}/metrics`)).text();
    expect(metrics).toMatch(new RegExp(`modbus_requests_total{device="${id}",outcome="timeout"} [1-9]`));
    expect(metrics).toMatch(
      kind === "tcp" ? /stray_bytes_total{line="127.*} [1-9]/ : /stray_bytes_total{line="\/.*} [1-9]/,
    );
  });

  test(
    "a lost connection takes the device offline, and polling resumes by itself",
    inTurn,
    async ({ expect }) => {
      await line.unplug();
      try {
        await expect
          .poll(() => alertsOf(id), WAIT)
          .toMatch(/MODBUS_CONNECTION .*(Nothing answers at|cannot be opened)/);
        expect((await device()).state).toBe("offline");
      } finally {
        // The test of the doctor needs the line, also if this test fails.
        await line.plug();
      }
      await expect.poll(async () => (await device()).state, WAIT).toBe("online");
      await expect.poll(() => alertsOf(id), WAIT).not.toContain("MODBUS_CONNECTION");
    },
  );
});

test("tardi doctor checks the serial port, and names the line of a mistake in a map", async () => {
  writeFileSync(join(folder, "meter.yaml"), MAP.replace("30003", "30002"));
  const { stdout } = await runInProcess(["doctor", "--json"], folder);
  expect(JSON.parse(stdout)).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ check: "port of rtu-1, rtu-2, rtu-9", state: "ok" }),
      expect.objectContaining({
        state: "failed",
        detail: expect.stringContaining("meter.yaml:6:31: registers[1] (current): it overlaps voltage"),
      }),
    ]),
  );
});
