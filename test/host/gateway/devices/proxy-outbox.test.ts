/** A report of states keeps its place among an adapter's numbered messages. */
import { expect, test } from "vitest";
import { ProxyOutbox } from "../../../../host/gateway/devices/links/proxy-outbox.ts";
import { LIMITS } from "../../../../protocols/table.ts";

const NOTES = { isPatient: false, statedMs: undefined, continues: false };

test("a report waits behind the messages that the window has no room for", () => {
  const sent: (number | "report")[] = [];
  const outbox = new ProxyOutbox({ store: ({ seq }) => sent.push(seq), report: () => sent.push("report") });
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
