// @needs mosquitto
/** A broker that has lost what it acknowledged is reported, and one that has kept it is not. */
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../host/io/clock.ts";
import type { Clock } from "../../host/io/seams.ts";
import { SimulatedDisk } from "../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { scratchFolder } from "../support/command-line.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { until } from "../support/until.ts";
import { FilledLog, startForwarding } from "../support/uplink/forwarding.ts";

const folder = scratchFolder();
const LOST = expect.stringMatching(/has lost its recent state/);

async function opened(settings: Readonly<Record<string, string>>) {
  const [broker, filled] = [await startMosquitto({ settings }), await FilledLog.open()];
  const real = systemClock();
  /** The link's waits of half a minute pass at once. */
  const clock: Clock = { ...real, alarm: (ms, ...rest) => real.alarm(ms === 30_000 ? 0 : ms, ...rest) };
  const disk = new SimulatedDisk({ random: seededRandom(1) });
  let running = await startForwarding(broker.port, filled, { clock, disk });
  onTestFinished(async () => {
    await running.forwarder.close();
    await filled.log.close();
    await broker.close();
  });
  return {
    broker,
    alerts: () => running.monitor.raised().map(({ message }) => message),
    /** Each message takes two round trips, in which the link's subscriptions are answered too. */
    send: async (): Promise<void> => {
      for (let count = 0; count < 3; count += 1) {
        const goal = running.forwarder.info().forwarded + 1;
        await filled.add(1);
        running.forwarder.wake();
        await until("the delivery", () => running.forwarder.info().forwarded >= goal);
      }
    },
    restartAround: async (work: () => Promise<void>): Promise<void> => {
      await running.forwarder.close();
      await work();
      running = await startForwarding(broker.port, filled, { clock, disk });
    },
  };
}

test.each(["runs", "is down too"])(
  "a broker without persistence restarts while the gateway %s",
  async (how) => {
    const { broker, alerts, send, restartAround } = await opened({});
    await send();
    expect(alerts()).toEqual([]);
    await (how === "runs" ? broker.restart() : restartAround(() => broker.restart()));
    await send();
    expect(alerts()).toEqual([LOST]);
  },
);

test("a broker that starts from an old save is reported, although it has the session", async () => {
  const { broker, alerts, send } = await opened({ persistence: "true", persistence_file: "now.db" });
  const copy = (from: string, to: string) => async () => copyFileSync(from, to);
  const [saved, old] = [join(broker.folder, "now.db"), join(folder, "old.db")];
  await send();
  await broker.restart(undefined, copy(saved, old));
  await send();
  expect(alerts()).toEqual([]);
  await broker.restart(undefined, copy(old, saved));
  await send();
  expect(alerts()).toEqual([LOST]);
});
