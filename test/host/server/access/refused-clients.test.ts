/** The list and the log of the clients that the broker has turned away. */
import { expect, test, vi } from "vitest";
import { RefusedClients } from "../../../../host/server/access/refused-clients.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { standIn } from "../../../support/stand-in.ts";

function broker() {
  const [clock, warn] = [new SimulatedClock({ wallMs: 7 }), vi.fn()];
  const refused = new RefusedClients(clock, { warn });
  const add = (address: string, more: object = {}) =>
    refused.add(standIn({ reason: "no-login", address, ...more }));
  return { clock, warn, refused, add };
}

test("the fifty clients that tried last are listed with their counts, and twenty are logged", () => {
  const { refused, add, warn } = broker();
  for (const at of [...Array(50).keys(), 0, 50]) add(`${at}`, { clientId: "\n".repeat(65) });
  const list = refused.list();
  expect([list.length, list.at(-1)?.address, warn.mock.calls.length]).toEqual([50, "2", 20]);
  expect(list[1]).toMatchObject({ address: "0", port: 0, count: 2, lastMs: 7, clientId: "?".repeat(64) });
});

test("a client is logged again after ten minutes", () => {
  const { clock, add, warn } = broker();
  for (const ms of [5, 599_999, 1]) {
    clock.advanceSync(ms);
    add("a");
  }
  expect(warn.mock.calls.map(([, { count }]) => count)).toEqual([1, 3]);
});
