/** When the hook of the virtual address is called, and when the office is given back. */
import { beforeEach, expect, test } from "vitest";
import {
  type AddressEvent,
  holdVirtualAddress,
  RENEW_MS,
  RETRY_MS,
} from "../../../host/cluster/members/virtual-address.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { quietLogger } from "../../support/quiet.ts";

let clock: SimulatedClock;
let calls: string[];
let loseLease: () => void;
beforeEach(() => {
  [clock, calls] = [new SimulatedClock(), []];
});

function stand(failing?: AddressEvent, isAble = () => true): () => Promise<void> {
  return holdVirtualAddress({
    isAble,
    ...{ clock, logger: quietLogger },
    hook: async (event) => {
      calls.push(event);
      if (event === failing) throw new Error("not permitted");
    },
    elect: async () => ({
      isHeld: true,
      close: async () => void calls.push("resign"),
      onLost: (listener) => {
        loseLease = listener;
        return () => undefined;
      },
    }),
  });
}
async function after(ms: number): Promise<string> {
  await clock.settle();
  await clock.advance(ms);
  return calls.splice(0).join(" ");
}

test("it clears what a crash left, holds the address, and lets go before it resigns", async () => {
  const close = stand();
  expect(await after(2 * RENEW_MS)).toBe("lose gain renew renew");
  await close();
  expect(await after(RETRY_MS)).toBe("lose resign");
});

test("a lost lease ends it at once, and the node stands again", async () => {
  stand();
  await after(0);
  loseLease();
  expect(await after(0)).toBe("lose resign");
  expect(await after(RETRY_MS)).toBe("gain");
});

test("a node that refuses devices gives the address up until it takes them again", async () => {
  let isAble = true;
  stand(undefined, () => isAble);
  await after(0);
  isAble = false;
  expect(await after(RENEW_MS + 3 * RETRY_MS)).toBe("lose resign");
  isAble = true;
  expect(await after(RETRY_MS)).toBe("gain");
});

test("a node whose hook fails leaves the address to the others", async () => {
  stand("gain");
  expect(await after(0)).toBe("lose gain lose resign");
});

test("a node that cannot let go does not stand, and tries again", async () => {
  stand("lose");
  expect(await after(RETRY_MS)).toBe("lose lose");
});
