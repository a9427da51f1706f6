/** How long a sum over two boards waits for a reading that one of them owes. */
import { expect, test, vi } from "vitest";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { AutomatedSite } from "../../../../support/automations/site.ts";

test.each([
  { board: "is silent", state: "online", isTalking: false, waitSeconds: 180 },
  { board: "is offline", state: "offline", isTalking: false, waitSeconds: 45 },
  { board: "sends other messages", state: "online", isTalking: true, waitSeconds: 45 },
] as const)(
  "a sum waits $waitSeconds s for a board that $board",
  async ({ state, isTalking, waitSeconds }) => {
    const site = new AutomatedSite({}, 1);
    const metrics = [{ name: "power", unit: "W" }];
    const one = site.board("one", { metrics });
    const two = site.board("two", { metrics });
    await site.open();
    let isMeasuring = true;
    let power = 0;
    site.world.every(10_000, () => {
      power += 1;
      one.telemetry([power]);
      if (isMeasuring) two.telemetry([power]);
      else if (isTalking) two.log("I am here.");
    });
    const computed = [
      { name: "total", formula: 'device("one").power + device("two").power', maxAgeSeconds: 900 },
    ];
    await Promise.all([site.configure({ computed }), site.pass(101)]);
    const newestMs = (device: string): number =>
      site.gateway.device(device)?.metrics[0]?.timeMs ?? Number.NaN;
    const dueMs = newestMs("two") + 10_000;
    isMeasuring = false;
    if (!isTalking) two.disconnect();
    // The gateway's own verdict on the board would change during the wait.
    const host = site.nodes[0]?.host as GatewayHost;
    const { clock, queries } = host;
    const describe = queries.device.bind(queries);
    vi.spyOn(queries, "device").mockImplementation((id) => {
      const device = describe(id);
      return device && id === "two" ? { ...device, state } : device;
    });
    // Every result from several devices lags by two seconds more.
    const endMs = dueMs + (waitSeconds + 2) * 1000;
    await site.world.pass(endMs - 5000 - site.world.nowMs);
    expect(newestMs("computed")).toBeLessThan(dueMs);
    // The wall clock stands for a moment, so that an update falls on the very millisecond in which the wait ends.
    const wallMs = clock.wallMs.bind(clock);
    vi.spyOn(clock, "wallMs").mockImplementation(() => Math.min(wallMs(), endMs));
    await site.world.pass(5999);
    expect(newestMs("computed")).toBeGreaterThan(dueMs);
  },
);
