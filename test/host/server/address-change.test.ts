/** A node whose machine gets another address. own-brokers.test.ts moves real nodes, in the hunt. */
import { expect, test, vi } from "vitest";
import { silentLogger as logger } from "../../../host/observe/logger.ts";
import { tellMoves } from "../../../host/server/site/address-change.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";

test.each(["voter", "learner"])(
  "a %s keeps its role, and tries until the store has its new address",
  async (role) => {
    const clock = new SimulatedClock();
    const stored: string[] = [];
    const own = { gateway: "barn", address: "192.0.2.1:7300" };
    const addNode = vi.fn().mockRejectedValueOnce(new Error("There is no majority."));
    const parts = {
      ...{ clock, logger, own: () => own, others: () => [{}], kv: { addNode } },
      node: { id: 2, status: { members: [{ id: 2, role }] } },
      coordination: { put: (_key: string, value: Uint8Array) => stored.push(`${Buffer.from(value)}`) },
    };
    const port = { port: 7300, localHost: "192.0.2.1" };
    const stop = tellMoves(parts as never, port);
    await clock.advance(15_000);
    expect(addNode).not.toHaveBeenCalled();

    port.localHost = "2001:db8::7";
    await clock.advance(15_000);
    expect(stored).toEqual([]);
    await clock.advance(15_000);
    const address = "[2001:db8::7]:7300";
    expect(addNode).toHaveBeenLastCalledWith(2, role, { peer: address, client: address });
    expect(stored).toEqual([address, JSON.stringify({ address })]);

    stop();
    await clock.advance(60_000);
    expect(addNode).toHaveBeenCalledTimes(2);
  },
);
