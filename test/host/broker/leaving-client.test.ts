import { expect, onTestFinished, test } from "vitest";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { openTestBroker, RawClient } from "../../support/mqtt/mqtt-raw.ts";

/** It turns an endless loop of the broker into an error. */
class WatchedClock extends SimulatedClock {
  #reads = 0;
  override monotonicMs(): number {
    if (++this.#reads > 100_000) throw new Error("The broker is in an endless loop.");
    return super.monotonicMs();
  }
}

test("the broker goes on when a client leaves before it has got its retained messages", async () => {
  const clock = new WatchedClock();
  const broker = await openTestBroker({ clock });
  onTestFinished(() => broker.close());
  const join = (clientId: string, clean: boolean) =>
    RawClient.join(broker.port as number, { clientId, clean });
  const first = await join("app", false);
  await first.subscribe("$share/g/queued", { qos: 1 });
  await first.leave();
  const sender = await join("sender", true);
  sender.publish("queued", "1", { qos: 1 });
  sender.publish("retained", "2", { retain: true });
  await sender.settled();
  // A client with queued messages gets nothing in its first milliseconds.
  const second = await join("app", false);
  await second.subscribe("retained");
  // Its queue goes to this other member of the group when it leaves.
  await sender.subscribe("$share/g/queued", { qos: 1 });
  await second.leave();
  await sender.settled();
  await clock.advance(100);
  expect(await sender.heard()).toEqual(["1"]);
});
