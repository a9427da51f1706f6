/**
 * The forwarder against real brokers, killed at random disk operations and cut off at random moments: a
 * subscriber of the other broker gets every reading once. MQTT 3.1.1, section 4.3.3, holds only if the
 * packets and their ids outlive the sender.
 */
import { afterEach, beforeEach, expect, test } from "vitest";
import { systemClock } from "../../../host/io/clock.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import type { RealBroker } from "../mqtt/brokers.ts";
import { openTcpProxy } from "../tcp-proxy.ts";
import { until } from "../until.ts";
import { FilledLog, type Forwarding, Subscriber, startForwarding } from "./forwarding.ts";

const MESSAGES = 300;
const READINGS_EACH = 2;
const clock = systemClock();

interface Life extends Forwarding {
  readonly proxy: Awaited<ReturnType<typeof openTcpProxy>>;
}

export function exactlyOnceSuite(start: () => Promise<RealBroker>): void {
  let broker: RealBroker;
  let subscriber: Subscriber;

  beforeEach(async () => {
    broker = await start();
    subscriber = await Subscriber.open(broker.port);
  });
  afterEach(async () => {
    await subscriber.close();
    await broker.close();
  });

  async function begin(disk: SimulatedDisk, filled: FilledLog, random: SeededRandom): Promise<Life> {
    const proxy = await openTcpProxy(broker.port);
    return { proxy, ...(await startForwarding(proxy.port, filled, { disk, random })) };
  }

  test.each([11, 12, 13])("every reading arrives once, seed %i", async (seed) => {
    const random = seededRandom(seed);
    const filled = await FilledLog.open(random.fork("log"));
    await filled.add(MESSAGES, { readings: READINGS_EACH });
    const disk = new SimulatedDisk({ random: random.fork("disk"), clock, syncMs: 1 });
    const complete = (): boolean => subscriber.counts.size === MESSAGES * READINGS_EACH;

    let lives = 0;
    for (; lives < 12 && !complete(); lives += 1) {
      // Some die while they open, which must harm no more than dying later.
      disk.crashAfter(1 + random.below(40), random.chance(0.5) ? "power" : "kill");
      const life = await begin(disk, filled, random.fork(`life ${lives}`)).catch(() => undefined);
      const cuts = random.below(3);
      for (let cut = 0; cut < cuts && disk.crashArmed && life !== undefined; cut += 1) {
        const seen = subscriber.counts.size;
        await until(
          "progress, completion or a crash",
          () => subscriber.counts.size > seen || !disk.crashArmed || complete(),
        );
        life.proxy.cut();
      }
      await until("a crash or completion", () => !disk.crashArmed || complete());
      disk.disarm();
      await life?.proxy.end();
      await life?.forwarder.close().catch(() => undefined);
    }
    expect(lives).toBeGreaterThan(2);

    const last = await begin(disk, filled, random.fork("last"));
    await until("everything is delivered", () => complete() && last.forwarder.outstandingCount === 0);
    await last.forwarder.close();
    await last.proxy.end();
    await filled.log.close();
    expect(subscriber.repeated).toEqual([]);
    expect(subscriber.counts.size).toBe(MESSAGES * READINGS_EACH);
  });
}
