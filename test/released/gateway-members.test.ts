/** A program for 0.4.0 reaches these members through the options and the result of openGateway(). */
import { expect, test } from "vitest";
import type { ProxyHost } from "../../host/gateway/devices/links/proxy-port.ts";
import type { GatewayHost } from "../../host/gateway/feature-api/feature.ts";
import { GatewayWorld } from "../support/gateway/gateway-world.ts";

test("update() changes the message of a raised condition, and raises none", async () => {
  const { errorMonitor } = await new GatewayWorld().open();
  errorMonitor.raise("port", { code: "SERIAL_LOST", message: "old", advice: "Plug it in." });
  for (const id of ["port", "absent"]) errorMonitor.update(id, "new");
  expect(errorMonitor.raised()).toMatchObject([{ id: "port", message: "new", advice: "Plug it in." }]);
});

test("a program's own source and feature learn that a step of the clock has moved readings", async () => {
  const world = new GatewayWorld();
  const sources: ProxyHost[] = [];
  const features: GatewayHost[] = [];
  const feature = (host: GatewayHost) => {
    features.push(host);
    return { name: "own" };
  };
  await world.open({
    sources: [{ open: (host) => void sources.push(host), close() {} }],
    features: [feature],
  });
  const board = await world.device("pump");
  board.connect();
  for (const stepMs of [0, 3_600_000]) {
    world.clock.setWallMs(world.clock.wallMs() + stepMs);
    board.telemetry([1]);
    await world.clock.advance(20_000);
  }
  expect(sources[0]?.lastMove()?.stepMs).toBe(3_600_000);
  expect(features[0]?.projection.clockSteps).toBe(1);
});
