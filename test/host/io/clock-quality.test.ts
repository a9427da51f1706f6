/** What a gateway says about its own clock. The texts have the form of `timedatectl show`. */
import { expect, test } from "vitest";
import { clockQualityOf } from "../../../host/io/machine/clock-quality.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";

const shown = (ntp: string, synchronised: string) =>
  `Timezone=Etc/UTC\nCanNTP=yes\nNTP=${ntp}\nNTPSynchronized=${synchronised}\n`;

test.each([
  [shown("yes", "yes"), "synchronised"],
  [shown("no", "yes"), "synchronised"],
  [shown("yes", "no"), "unsynchronised"],
  [shown("no", "no"), "unknown"],
  ["", "unknown"],
])("%j means %s", async (text, quality) => {
  expect(await clockQualityOf(new SimulatedClock(), async () => text)()).toBe(quality);
});

test("an answer is kept for a while, but never across a step of the clock", async () => {
  const clock = new SkewedClock(new SimulatedClock());
  const texts = [shown("yes", "yes"), shown("yes", "no")];
  const quality = clockQualityOf(clock, async () => texts.shift() ?? "");
  expect([await quality(), await quality()]).toEqual(["synchronised", "synchronised"]);
  const overtaken = quality();
  clock.jumpWall(3_600_000);
  expect([await overtaken, await quality()]).toEqual(["unknown", "unsynchronised"]);
});
