/** The rate, the buffers and the faults of a simulated serial line. */
import { expect, test, vi } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { SimulatedSerial } from "../../../../host/simulation/machine/serial.ts";
import { loadedDice } from "../../../support/stand-in.ts";

/** At this rate a byte takes one millisecond. */
const RATE = { baudRate: 10_000 };

async function opened(...draws: number[]) {
  const clock = new SimulatedClock();
  const serial = new SimulatedSerial({ clock, random: loadedDice(...draws) });
  const line = serial.line("p");
  const ports = serial.ports();
  const host = await ports.open("p", RATE);
  const events: string[] = [];
  const note = (what: string) => (detail?: unknown) =>
    void events.push(
      `${clock.monotonicMs()} ${what} ${Object(detail).code ?? Object(detail).length ?? ""}`.trim(),
    );
  const up: number[] = [];
  host.onData((bytes) => {
    note("up")(bytes);
    return up.push(...bytes);
  });
  host.onDrain(note("drain"));
  host.onClose(note("close"));
  line.onData(note("down"));
  line.onReady(note("ready"));
  return { clock, serial, line, ports, host, events, up };
}

test("a write arrives in two pieces at the line's rate, behind the one before", async () => {
  const { clock, line, host, events } = await opened(0.5);
  host.write(new Uint8Array(7));
  line.send(new Uint8Array(1));
  line.send(new Uint8Array(2));
  await clock.advance(10);
  expect(events).toEqual(["1 up 1", "2 up 1", "3 up 1", "4 down 4", "7 down 3"]);
});

test("a device's ring takes 4096 bytes, and is ready again when half of it is free", async () => {
  const { clock, line, events } = await opened(0);
  expect([2047, 1, 2048, 1].map((count) => line.send(new Uint8Array(count)))).toEqual([
    true,
    true,
    true,
    false,
  ]);
  await clock.advance(5000);
  expect(events.filter((one) => !one.includes("up"))).toEqual(["2048 ready"]);
});

test("a host is told to wait above 4096 bytes, and is cut off above 256 KB", async () => {
  const { clock, host, events } = await opened(0);
  expect([4096, 1].map((count) => host.write(new Uint8Array(count)))).toEqual([true, false]);
  await clock.advance(5000);
  host.write(new Uint8Array(1));
  await clock.advance(1);
  for (const count of [256 * 1024, 1]) {
    host.write(new Uint8Array(count));
    await clock.advance(0.5);
  }
  expect(events.filter((one) => !one.includes("down"))).toEqual(["4097 drain", "5001.5 close QUEUE_FULL"]);
});

test.each([
  [{ faults: { lost: 0.95, corrupted: 0 } }, []],
  [{ faults: { lost: 0, corrupted: 0.95 } }, [129]],
  [{ faults: { lost: 0.5, corrupted: 0.5 } }, [1]],
  [{ mute: true }, []],
])("on a line with %j, the byte 1 arrives as %j", async (state, arrived) => {
  const { clock, line, up } = await opened(0.9);
  expect(Object.assign(line, state).send(Uint8Array.of(1))).toBe(true);
  await clock.advance(10);
  expect(up).toEqual(arrived);
});

test("a pulled cable loses what is under way, and its port is gone until it is back", async () => {
  const { clock, line, ports, host, events } = await opened(0);
  await expect(ports.open("p", RATE)).rejects.toThrow("Another program");
  host.write(new Uint8Array(9));
  for (const count of [4096, 1]) line.send(new Uint8Array(count));
  line.unplug();
  await expect(ports.open("p", RATE)).rejects.toThrow("No such file");
  expect([await ports.list(), host.write(Uint8Array.of(1)), line.send(new Uint8Array(5000))]).toEqual([
    [],
    false,
    true,
  ]);
  line.plug();
  (await ports.open("p", RATE)).write(new Uint8Array(2));
  const [late, disposed] = [vi.fn(), vi.fn()];
  host.onClose(late);
  host.onClose(disposed)();
  await clock.advance(9000);
  expect([events, late.mock.calls, disposed.mock.calls]).toMatchObject([
    ["0 ready", "0 close SERIAL_LOST", "2 down 2"],
    [[{ code: "SERIAL_LOST" }]],
    [],
  ]);
});

test("a killed process hears nothing more, and its port is free for the next", async () => {
  const { clock, serial, line, ports, host, events } = await opened(0);
  serial.kill();
  await expect(ports.open("p", RATE)).rejects.toMatchObject({ code: "SERIAL_OPEN" });
  const onData = vi.fn();
  (await serial.ports().open("p", RATE)).onData(onData);
  expect(host.write(Uint8Array.of(1))).toBe(false);
  host.close();
  line.send(Uint8Array.of(2));
  await clock.advance(10);
  expect([events, onData.mock.calls]).toEqual([[], [[Uint8Array.of(2)]]]);
});
