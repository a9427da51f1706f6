// @needs mosquitto
/** Control with real processes and mosquitto. The tests watch the relays' contacts, and not the gateway. */
import { expect, test } from "vitest";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { openRealSite } from "../support/outputs/real/site.ts";
import { Story } from "../support/outputs/real/story.ts";
import { IS_HUNT, seedOr } from "../support/tier.ts";
import { until } from "../support/until.ts";

test.runIf(!IS_HUNT)("outputs are right after a restart of the broker, and after a crash", async () => {
  await using site = await openRealSite(1);
  const { pump, bridge, broker, link } = site;
  await site.introduce();
  await site.set("pump", true);
  await site.set("freezer", true);
  await until("both run", () => pump.relay.isOn && bridge.relay.isOn);

  // The gateway hears the pump's will, and the pump is back before the gateway is.
  pump.leave();
  await until("the gateway misses the pump", async () =>
    (await (await site.request("devices/tasmota-pump")).text()).includes('"state":"offline"'),
  );
  link.hold();
  await broker.restart();
  pump.join();
  await until("the devices are back", () => site.clients.every((one) => one.isConnected));
  link.release();
  bridge.isWet = true;
  await until("the leak stops the pump", () => {
    bridge.report("floor");
    return !pump.relay.isOn;
  });

  await site.stop(0, "SIGKILL");
  bridge.restartFreezer();
  await site.start(0);
  // Nothing shows a power cut, so a person may have stopped the freezer.
  await until(
    "an alert names the freezer",
    async () => (await (await site.request("alerts")).text()).includes("has changed unseen, and stays off"),
    { limitMs: 60_000 },
  );
  expect([pump.relay.isOn, bridge.relay.isOn]).toEqual([false, false]);
});

test.runIf(IS_HUNT)("no output stays wrong and unnamed through faults", { timeout: 600_000 }, async () => {
  const random = seededRandom(seedOr(1));
  await using site = await openRealSite(seedOr(1) % 2 === 0 ? 3 : 1, () => 500 + random.below(4000));
  await site.introduce();
  const story = new Story(site, random);
  await story.play(240_000);
  const relays = [site.pump, site.heater, site.bridge].map(({ relay }) => relay);
  const [commands, needless] = (["commands", "needless"] as const).map((key) =>
    relays.reduce((sum, relay) => sum + relay[key], 0),
  );
  const { counts, unnamed, falseNotifications } = story;
  const totals = JSON.stringify({ nodes: site.nodeCount, ...counts, commands, needless });
  console.info(`${story.lines.join("\n")}\n${totals}`);
  expect(unnamed).toEqual([]);
  expect(falseNotifications.length * 20, falseNotifications.join("\n")).toBeLessThan(
    Math.max(counts.notifications, 1),
  );
});
