/** The assertion in front of every acknowledgement. Each case plants a fault that sends one too early. */
import { expect, test } from "vitest";
import { checkedSend } from "../../../../../host/gateway/data/ingest/acknowledgement-check.ts";
import { newSession } from "../../../../../host/gateway/data/ingest/session.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";

const telemetry = (seq: number) => ({ type: "message", message: { kind: "telemetry", boot: 1, seq } });

test.each([
  [telemetry(1), true, { kind: "durableAck", boot: 1, seq: 1 }],
  [{ type: "hello", boot: 2, seq: 0 }, true, { kind: "welcome", code: 0, boot: 2, seq: 0 }],
  [{ type: "gap", gap: { toBoot: 1, to: 9 } }, true, { kind: "durableAck", boot: 1, seq: 9, resend: true }],
  [telemetry(1), false, { kind: "backlog", index: 1 }],
])("%j is acknowledged only when it is synced", async (body, isOfSession, acknowledgement) => {
  const clock = new SimulatedClock();
  const session = newSession("pot");
  const appender = { log: { syncedEnd: 100 }, onAppend: (_entry: object) => {} };
  const sent: unknown[] = [];
  const options = { appender, clock, send: (_device: string, message: unknown) => sent.push(message) };
  const send = checkedSend(options as never, new Map([["pot", session]]));
  appender.onAppend({ device: "pot", offset: 100, body, session: isOfSession ? session : undefined });
  // The fault may also be in the session's own bookkeeping.
  Object.assign(session, { durableBoot: 2, durableSeq: 9 });
  send("pot", acknowledgement as never);
  await expect(clock.advance(1)).rejects.toThrow("not on disk");
  expect(sent).toEqual([]);
  appender.log.syncedEnd = 101;
  send("pot", acknowledgement as never);
  expect(sent).toEqual([acknowledgement]);
});
