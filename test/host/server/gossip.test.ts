/** What a gateway tells its gossip group, and what it logs about the group. */
import { expect, onTestFinished, test, vi } from "vitest";
import { openGossip } from "../../../host/exports/gossip.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { joinGroup } from "../../../host/library/gossip/join-group.ts";
import { sightings } from "../../../host/library/gossip/sightings.ts";
import { silentLogger } from "../../../host/observe/logger.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { until } from "../../support/until.ts";

test("a node with another token is logged", async () => {
  const [port, warn, closers] = [await freePort(), vi.fn(), [] as (() => unknown)[]];
  await joinGroup({ token: "a".repeat(32), host: "127.0.0.1", port, seeds: [] }, "farm", {
    logger: { ...silentLogger, warn },
    node: "barn",
    closers,
  });
  onTestFinished(async () => void (await closers[0]?.()));
  await using _other = await openGossip({
    token: "b".repeat(32),
    name: "shed",
    seeds: [`127.0.0.1:${port}`],
  });
  await until("it is logged", () => warn.mock.calls.length > 0);
  expect(warn.mock.calls[0]?.[0]).toContain("not sent with this gossip group's token");
});

test("an online device is refreshed every five minutes, and a full group is logged once", async () => {
  const [clock, warn] = [new SimulatedClock(), vi.fn()];
  const facts = new Map<string, { value: string; atMs: number }>();
  const set = (key: string, value: string, atMs: number) => {
    if (key !== "farm/pump") throw new TardigradeError("POOL_FULL", "The group is full.");
    facts.set(key, { value, atMs });
  };
  const host = { site: "farm", clock, logger: { warn }, heard: () => ({ atMs: clock.monotonicMs() }) };
  const feature = await sightings(
    { get: (key: string) => facts.get(key), set } as never,
    "barn",
  )(host as never);
  const startMs = clock.wallMs();
  const seenAfter = async (ms: number) => {
    await clock.advance(ms);
    feature.tick?.();
    return (facts.get("farm/pump")?.atMs ?? 0) - startMs;
  };
  for (const device of ["pump", "fan", "lamp"]) feature.presence?.(device, "online");
  expect([await seenAfter(300_000), await seenAfter(1)]).toEqual([0, 300_001]);
  feature.presence?.("pump", "offline");
  expect(await seenAfter(600_000)).toBe(300_001);
  expect(warn).toHaveBeenCalledOnce();
});
