/** Gateways that share a store let in each other, and nobody else. */
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../../host/io/clock.ts";
import { forgetCopies } from "../../../host/server/site/log-replication.ts";
import { openVouchedNetwork } from "../../../host/server/site/vouched-network.ts";
import { MemoryCoordination, MemorySite } from "../../support/cluster/memory-coordination.ts";
import { quietLogger } from "../../support/quiet.ts";
import { until } from "../../support/until.ts";

const clock = systemClock();

async function open(site: MemorySite, gateway: string) {
  const coordination = new MemoryCoordination(site, clock);
  const { network, close } = await openVouchedNetwork({
    coordination,
    clock,
    logger: quietLogger,
    gateway,
    port: 0,
  });
  onTestFinished(() => close().then(() => coordination.close()));
  const callers = { open: 0 };
  const { port } = await network.listen({ host: "", port: 0 }, (stream) => {
    callers.open += 1;
    stream.onClose(() => (callers.open -= 1));
  });
  return { network, coordination, callers, address: { host: "127.0.0.1", port } };
}

test("only a gateway whose key is in the store gets in, and only while it is there", async () => {
  const store = new MemorySite(clock);
  const [attic, barn] = [await open(store, "attic"), await open(store, "barn")];
  await expect
    .poll(async () => attic.callers.open || barn.network.connect(attic.address).then(() => 0))
    .toBeGreaterThan(0);
  const stranger = await open(new MemorySite(clock), "barn");
  await expect(attic.network.connect(stranger.address)).rejects.toMatchObject({ code: "NODE_FOREIGN" });
  await forgetCopies(attic.coordination, "barn");
  await until("the connection of barn is closed", () => attic.callers.open === 0);
});
