/** A report of states keeps its place among an adapter's numbered messages. */
import { expect, test } from "vitest";
import { ProxyOutbox } from "../../../../host/gateway/devices/links/proxy-outbox.ts";
import { LIMITS } from "../../../../protocols/table.ts";

const NOTES = { isPatient: false, statedMs: undefined, continues: false };

test("a report waits behind the messages that the window has no room for", () => {
  const sent: (number | "report")[] = [];
  const outbox = new ProxyOutbox({
    store: ({ seq }) => sent.push(seq) > 0,
    report: () => sent.push("report"),
  });
  const numbers = Array.from({ length: LIMITS.MESSAGE_WINDOW_MAX + 2 }, (_, index) => index + 1);
  for (const seq of numbers)
    outbox.add({ kind: "event", boot: 1, seq, uptimeUs: 0, name: "press", severity: 0 }, NOTES);
  const shadow = { kind: "shadow", role: 1, version: 0, entries: [] } as const;
  outbox.addReport({ ...NOTES, shadow, isOld: false, uptimeUs: 0 }, false);
  outbox.send();
  expect(sent).toEqual(numbers.slice(0, -2));
  outbox.forget(2);
  outbox.send();
  expect(sent).toEqual([...numbers, "report"]);
});

test("it needs a timer only while the log lacks one of its messages", () => {
  let takes = true;
  const outbox = new ProxyOutbox({ store: () => takes, report: () => undefined });
  const stuckAfter = (seq: number) => {
    outbox.add({ kind: "telemetry", boot: 1, seq, uptimeUs: 0, readings: [] }, NOTES);
    outbox.send();
    return outbox.isStuck;
  };
  expect(stuckAfter(1)).toBe(false);
  takes = false;
  expect(stuckAfter(2)).toBe(true);
  takes = true;
  outbox.rewind();
  expect(stuckAfter(3)).toBe(false);
});
