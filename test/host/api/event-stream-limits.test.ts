/** The times and limits of the event stream, without a socket. */

import { EventEmitter } from "node:events";
import { expect, test, vi } from "vitest";
import { eventStreams } from "../../../host/api/event-stream.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { quietLogger as logger, RecordingMeter } from "../../support/quiet.ts";
import { standIn } from "../../support/stand-in.ts";

function listening(isAllowed = () => true) {
  const [clock, meter] = [new SimulatedClock(), new RecordingMeter()];
  const listeners = new Set<(event: object) => void>();
  const events = (listener: (event: object) => void) =>
    listeners.add(listener) && (() => listeners.delete(listener));
  const streams = eventStreams(standIn({ service: { events }, clock, meter, logger }));
  const written: string[] = [];
  const write = (text: string) => written.push(text);
  const response = Object.assign(new EventEmitter(), {
    writeHead: vi.fn(),
    write,
    end: write,
    destroy: vi.fn(),
    writableLength: 0,
  });
  streams.open(standIn(response), { isAllowed });
  const tell = (...offsets: number[]) => {
    for (const offset of offsets) for (const listener of listeners) listener({ type: "t", offset });
    return clock.settle();
  };
  return { clock, meter, streams, response, written, listeners, tell };
}

test("a stream begins with its retry time, has a heartbeat each 15 s, and leaves nothing behind", () => {
  const { clock, meter, response, written, listeners } = listening();
  clock.advanceSync(30_000);
  expect([response.writeHead.mock.calls[0]?.[0], written, meter.gauges.get("sse_clients")]).toEqual([
    200,
    ["retry: 2000\n\n", ": heartbeat\n\n", ": heartbeat\n\n"],
    1,
  ]);
  for (const name of ["error", "close"]) response.emit(name);
  expect([clock.pendingAlarms, listeners.size, meter.gauges.get("sse_clients"), [...meter.counts]]).toEqual([
    0,
    0,
    0,
    [["sse_closed client", 1]],
  ]);
});

test("ids begin at 0, and never repeat or go back", async () => {
  const { tell, written, meter } = listening();
  for (const offsets of [[0], [5, 5], [5], [4, 6]]) await tell(...offsets);
  expect([written.join("").match(/id: \d+/g), written.length, meter.counts.get("sse_events")]).toEqual([
    ["id: 0", "id: 5", "id: 6"],
    5,
    6,
  ]);
});

test.each([
  [10_000, 2 ** 20, 1],
  [10_001, 0, 0],
  [1, 2 ** 20 + 1, 0],
])(
  "after %d events at once with %d bytes unsent, %d clients are left",
  async (count, writableLength, clients) => {
    const { tell, response, streams } = listening();
    response.writableLength = writableLength;
    await tell(...Array(count).fill(1));
    expect(streams.clients).toBe(clients);
  },
);

test("a revoked client is told within 1.5 s, and is cut off a second later", () => {
  const { clock, written, response } = listening(vi.fn().mockReturnValueOnce(true));
  const after = (ms: number) => {
    clock.advanceSync(ms);
    return [written.join().includes("UNAUTHORIZED"), response.destroy.mock.calls.length];
  };
  expect([1499, 1, 999, 1].map(after)).toEqual([
    [false, 0],
    [true, 0],
    [true, 0],
    [true, 1],
  ]);
});
