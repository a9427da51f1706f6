/** A simulation may thin heartbeats out, and a real machine never does. */
import { expect, test } from "vitest";
import { heartbeatDue } from "../../../host/io/heartbeat-clock.ts";
import { FakeClock } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

test("on a real machine, a heartbeat is due at every tick", () => {
  const isDue = heartbeatDue(standIn(new FakeClock()));
  expect([isDue(), isDue()]).toEqual([true, true]);
});

test("slowed heartbeats are due once in each second of their own clock", async () => {
  const heartbeats = new FakeClock();
  const isDue = heartbeatDue(standIn({ heartbeats }));
  const answers: boolean[] = [];
  for (const ms of [5000, 0, 999, 1, 999]) {
    await heartbeats.pass(ms);
    answers.push(isDue());
  }
  expect(answers).toEqual([true, false, false, true, false]);
});
