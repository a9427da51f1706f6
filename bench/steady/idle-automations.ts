/**
 * Times the hooks of computed values and automations in a gateway that has none. Two processes differ by
 * more.
 */
import type { WatchParts } from "../../host/gateway/alerts/watches/watch.ts";
import { openGateway } from "../../host/gateway/assembly/gateway.ts";
import { openAutomations } from "../../host/gateway/control/automations/automations.ts";
import { newRow } from "../../host/gateway/data/state/device-row.ts";
import type { Feature } from "../../host/gateway/feature-api/feature.ts";
import { systemClock } from "../../host/io/clock.ts";
import { SimulatedBroker } from "../../host/simulation/machine/broker.ts";
import { SimulatedDisk } from "../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { memoryState } from "../../host/store/memory-state.ts";

const MESSAGES = 2_000_000;
const nothing = (): void => undefined;

/** Returns the CPU time for each message, if each is a batch of its own. */
export async function idleUs(): Promise<number> {
  const [clock, random, settings] = [systemClock(), seededRandom(1), {}];
  const batch = [{ type: "readings", offset: 0, row: newRow("sensor"), readings: [] }] as const;
  let spentUs = 0;
  const timed: Feature = async (host) => {
    const feature = await openAutomations({ settings: () => settings, store: undefined })(host);
    const [{ sources }, before] = [host.serviceOf("alerts") as WatchParts, process.cpuUsage()];
    for (let count = 0; count < MESSAGES; count += 1) {
      sources.applied(batch, true);
      feature.applied?.(batch);
    }
    spentUs = process.cpuUsage(before).user;
    return feature;
  };
  const gateway = await openGateway({
    site: "bench",
    clock,
    random,
    disk: new SimulatedDisk({ clock, random }).mount(),
    state: memoryState(),
    broker: new SimulatedBroker(),
    meter: { count: nothing, gauge: nothing, duration: nothing },
    logger: { debug: nothing, info: nothing, warn: nothing, error: nothing },
    features: [timed],
  });
  await gateway.close();
  return spentUs / MESSAGES;
}
