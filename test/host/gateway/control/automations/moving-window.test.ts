// @module-tag slow
/** A moving window keeps running sums, which must not outlast the samples that they were made from. */
import { expect, test } from "vitest";
import type { AlertParts } from "../../../../../host/gateway/control/alert-parts.ts";
import { compile } from "../../../../../host/gateway/control/expressions/expression.ts";
import { Formula } from "../../../../../host/gateway/control/expressions/formula.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";
import { plainSources } from "../../../../support/gateway/plain-world.ts";
import { SparseRoutine } from "../../../../support/gateway/sparse-routine.ts";

test.each([
  ["20m", 60_000],
  ["25h", 3_900_000],
])("a window of %s includes a reading that arrives after newer ones", async (span, everyMs) => {
  const world = new GatewayWorld(1, { isPure: true });
  const { clock } = world;
  let host!: GatewayHost;
  const keepHost = (given: GatewayHost) => {
    host = given;
    return { name: "probe" };
  };
  await world.open({
    sources: plainSources(),
    features: [keepHost],
    clock: new SparseRoutine(clock, everyMs / 30),
  });
  const client = world.broker.connect({ clientId: "bridge" });
  const send = async (power: number, ageMs = 0, pauseMs = everyMs - 1000) => {
    const payload = JSON.stringify({ power, last_seen: new Date(clock.wallMs() - ageMs) });
    await client.publish("zigbee2mqtt/plug", payload, { qos: 1 });
    await clock.advance(pauseMs);
  };
  for (let count = 0; count < 20; count += 1) await send(1);
  const { sources } = host.serviceOf("alerts") as AlertParts;
  using formula = new Formula(sources, compile(`movingMax(power, ${span})`, "any"), {
    device: "zigbee2mqtt-plug",
  });
  expect(formula.at(clock.wallMs())).toBe(1);
  await send(99, 10.5 * everyMs, 0);
  await send(1, 0, 5000);
  expect(formula.at(clock.wallMs())).toBe(99);
});
