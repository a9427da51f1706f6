/** A node checks a limited caller before it passes a request to the device's owner, which does not know the limit. */

import { expect, test, vi } from "vitest";
import { OPERATIONS } from "../../../host/gateway/assembly/operation-table.ts";
import { Dispatcher } from "../../../host/gateway/feature-api/dispatcher.ts";
import { DeviceIndex } from "../../../host/model/device-index.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";

const FORWARDED = OPERATIONS.filter(({ atOwner }) => atOwner?.device({ device: "theirs" }) === "theirs");

async function run(operation: (typeof OPERATIONS)[number], device: string) {
  const exchange = vi.fn(async () => ({ status: "ok", data: {} }));
  const dispatcher = new Dispatcher({
    service: { device: () => undefined },
    clock: new SimulatedClock(),
    devices: new DeviceIndex().set("mine", { tags: ["shop"] }).set("theirs", { tags: ["farm"] }),
    site: {
      ownership: { servedBy: () => "second", state: () => ({ gateway: "first" }) },
      neighbours: { exchange },
      random: seededRandom(1),
    },
  } as never);
  const ask = async () => dispatcher.run(operation, { device }, { by: "ana", tags: ["shop"] });
  const refusal = await ask().then(
    () => undefined,
    ({ code }) => code,
  );
  return { refusal, isForwarded: exchange.mock.calls.length > 0 };
}

test("no request for somebody else's device reaches its owner", async () => {
  expect(FORWARDED.map(({ mqtt }) => mqtt.verb)).toContain("command");
  for (const operation of FORWARDED)
    expect(await run(operation, "theirs"), operation.mqtt.verb).toEqual({
      refusal: operation.limited === undefined ? "FORBIDDEN" : "DEVICE_UNKNOWN",
      isForwarded: false,
    });
});

test("a request for the caller's own device is passed on only if it concerns that device alone", async () => {
  for (const operation of FORWARDED)
    expect((await run(operation, "mine")).isForwarded, operation.mqtt.verb).toBe(
      operation.limited === "device",
    );
});
