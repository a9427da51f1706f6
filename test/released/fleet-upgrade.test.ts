// @module-tag hunt
// @module-tag release
// @needs git mosquitto postgresql
/** A site and a fleet server of a release are upgraded in either order, each with a backlog. */
import { join } from "node:path";
import { beforeAll, describe, test } from "vitest";
import { openRealChain } from "../support/lives/real-chain.ts";
import { drawVariants } from "../support/tier.ts";
import { builtRelease } from "./built-release.ts";
import { releasedSince } from "./versions.ts";

const TIMEOUT_MS = 600_000;

describe.each(drawVariants(releasedSince("0.7.0")))("version %s", (version) => {
  let released = "";
  beforeAll(() => {
    released = join(builtRelease(version, console.log), "dist/cli.js");
  }, TIMEOUT_MS);

  test.each([
    ["site", "server"],
    ["server", "site"],
  ])(
    "stores nothing twice if the %s is upgraded before the %s",
    { timeout: TIMEOUT_MS },
    async (...order) => {
      await using stack = new AsyncDisposableStack();
      const chain = await openRealChain(stack, { requests: "viewer" });
      let [fleet, gateway] = await Promise.all([chain.startFleet(released), chain.startGateway(released)]);
      let program: string | undefined = released;
      await chain.measure("before");
      await chain.expectAllAtFleet("before the upgrade");
      for (const part of order) {
        await fleet.kill();
        await chain.measure(`backlog-${part}`);
        if (part === "site") gateway = await gateway.kill().then(() => chain.startGateway());
        else program = undefined;
        fleet = await chain.startFleet(program);
        await chain.expectAllAtFleet(`after the upgrade of the ${part}`);
        const restore = chain.backUpDatabase();
        await chain.measure(`after-${part}`);
        await chain.expectAllAtFleet(`with new readings after the upgrade of the ${part}`);
        if (program === released) continue;
        await fleet.kill();
        restore();
        const restoredMs = Date.now();
        await fleet.start();
        await chain.measure(`restored-${part}`);
        if (part === order[1]) await chain.comparedSince(restoredMs);
        await chain.expectAllAtFleet(`after a restore that follows the upgrade of the ${part}`);
      }
    },
  );
});
