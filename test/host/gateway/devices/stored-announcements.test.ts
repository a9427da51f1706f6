/** A node of version 1 stops at a record that it does not know, so announcements wait until the site has none. */
import { expect, test } from "vitest";
import { Descriptions } from "../../../../host/gateway/devices/links/descriptions.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { SimulatedState } from "../../../../host/simulation/machine/state.ts";
import { fake } from "../../../support/small-fakes.ts";

test("announcements wait for room in the log, and then the latest of each topic is stored once", async () => {
  const clock = new SimulatedClock({ isPure: true });
  const stored: unknown[] = [];
  const appender = { accepts: false, append: (record: unknown) => stored.push(record) };
  const descriptions = new Descriptions({
    clock,
    appender,
    projection: fake({ state: new SimulatedState({ clock, random: seededRandom(1) }).mount() }),
    onError: (error) => expect.unreachable(String(error)),
  });
  descriptions.keep("a/config", "first");
  descriptions.keep("a/config", "second");
  await clock.advance(5000);
  expect(stored).toEqual([]);
  appender.accepts = true;
  await clock.advance(5000);
  expect(stored).toEqual([{ type: "description", json: '{"topic":"a/config","text":"second"}' }]);
});
