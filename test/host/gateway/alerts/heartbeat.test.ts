/** The outside watchdog must raise its alarm whenever somebody would miss an alert. */
import { expect, test, vi } from "vitest";
import { Heartbeat } from "../../../../host/gateway/alerts/heartbeat.ts";
import type { AlertSettings } from "../../../../host/model/alerts/settings.ts";
import { FakeClock, fakeLogger } from "../../../support/small-fakes.ts";
import { standIn } from "../../../support/stand-in.ts";

const RECEIVERS = ["phone", "mail", "chat"];

test.each(RECEIVERS)("the heartbeat stops while the receiver %s fails, and then goes on", async (name) => {
  const clock = new FakeClock();
  const failures = new Map<string, string>();
  const send = vi.fn(async () => {});
  const heartbeat = new Heartbeat(
    standIn({ clock, logger: fakeLogger() }),
    standIn({ failureOf: (receiver: string) => failures.get(receiver) }),
  );
  const settings = standIn<AlertSettings>({
    heartbeat: { everySeconds: 60, send },
    receivers: RECEIVERS.map((one) => ({ name: one })),
  });
  const callsAfter = async (seconds: number): Promise<number> => {
    await clock.pass(seconds * 1000);
    heartbeat.beat(settings);
    return send.mock.calls.length;
  };
  expect([await callsAfter(0), await callsAfter(30), await callsAfter(30)]).toEqual([1, 1, 2]);
  failures.set(name, "It is down.");
  expect(await callsAfter(600)).toBe(2);
  failures.clear();
  expect(await callsAfter(1)).toBe(3);
});
