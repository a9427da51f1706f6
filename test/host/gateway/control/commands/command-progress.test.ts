// @module-tag slow
/** A command's progress as callers see it. */
import { expect, test } from "vitest";
import type { BridgeClient } from "../../../../../host/client/bridge-client.ts";
import { followProgress } from "../../../../../host/client/command-progress.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { encodeMessage } from "../../../../../protocols/message.ts";
import type { Message } from "../../../../../protocols/messages.generated.ts";
import { ERRORS } from "../../../../../protocols/table.ts";
import { GatewayWorld, SITE } from "../../../../support/gateway/gateway-world.ts";

const CLOSE = { name: "close", idempotencyKey: "evening", timeoutMs: 5000 };
const asBridge = (request: (verb: string, input: typeof CLOSE) => Promise<unknown>) =>
  ({ request }) as Pick<BridgeClient, "request">;

test("a caller follows its own command, and can wait for it again after a timeout", async () => {
  const world = new GatewayWorld();
  await world.open();
  const { gateway, clock } = world;
  const publish = (bytes: Uint8Array) =>
    void world.devices.get("blind")?.client.publish(`tardi/${SITE}/blind/up`, bytes, { qos: 1 });
  let isMuted = false;
  (await world.device("blind", { send: (bytes) => (isMuted ? undefined : publish(bytes)) })).connect();
  await clock.advance(300);
  isMuted = true;
  const say = (message: Message) => {
    publish(encodeMessage(message));
    return clock.advance(1100);
  };
  const seen: number[] = [];
  const bridge = asBridge(async (_verb, input) => gateway.runningCommands("blind", input.idempotencyKey));
  const stop = followProgress(bridge, { device: "blind", ...CLOSE }, (percent) => seen.push(percent), clock);
  const other = gateway.command("blind", { name: "tilt" });
  const first = gateway.command("blind", CLOSE).catch((error: Error) => error);
  await clock.advance(100);
  const [otherId = 0, id = 0] = gateway.runningCommands("blind").map((command) => command.id);
  await say({ kind: "commandProgress", id: otherId, percent: 7 });
  await say({ kind: "commandProgress", id, percent: 30 });
  await say({ kind: "commandResult", id: otherId, code: 0 });
  expect(await other).toMatchObject({ state: "acked", percent: 100 });
  expect(await world.settle(first)).toMatchObject({
    message: expect.stringMatching(/30 % of close.*with the key evening/),
    context: { isRunning: true },
  });
  await clock.advance(60_000);
  expect(gateway.runningCommands("blind")).toMatchObject([{ id, percent: 30 }]);
  expect(gateway.errors()).toEqual([]);
  const second = gateway.command("blind", CLOSE).catch((error: Error) => error.message);
  await say({ kind: "commandProgress", id, percent: 80 });
  await say({ kind: "commandResult", id, code: ERRORS.COMMAND_INTERRUPTED.number });
  stop();
  expect(await second).toBe("blind failed at 80 % of close: The app stopped before it finished the command.");
  expect([seen, gateway.runningCommands("blind")]).toEqual([[30, 80], []]);

  // A job that never ends is given up ten minutes after its caller.
  const endless = gateway.command("blind", { name: "close", timeoutMs: 5000 }).catch(() => undefined);
  await clock.advance(100);
  await say({ kind: "commandProgress", id: id + 1, percent: 0 });
  await world.settle(endless);
  await clock.advance(590_000);
  expect(gateway.runningCommands("blind")).toHaveLength(1);
  await clock.advance(10_000);
  expect(gateway.runningCommands("blind")).toEqual([]);
});

test("a gateway that does not know the request is asked once", async () => {
  const clock = new SimulatedClock();
  let asked = 0;
  const bridge = asBridge(() => Promise.reject(new Error(`unknown verb, request ${++asked}`)));
  followProgress(bridge, { device: "blind", ...CLOSE }, () => expect.unreachable(), clock);
  await clock.advance(5000);
  expect(asked).toBe(1);
});
