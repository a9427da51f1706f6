/** A site is responsible for a batch until the fleet server has confirmed that very batch. */
import { expect, test } from "vitest";
import { Confirmations } from "../../../../../host/gateway/services/forwarding/live/confirmations.ts";
import { payloadDigest } from "../../../../../host/io/mqtt/payload-digest.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";

function holding(...batches: string[]) {
  const clock = new SimulatedClock();
  const confirmations = new Confirmations(clock, payloadDigest);
  const outcomes: string[] = [];
  for (const batch of batches)
    confirmations.hold(Buffer.from(batch), (outcome) => outcomes.push(`${batch} ${outcome}`));
  return { clock, outcomes, receive: (text: string) => confirmations.received(Buffer.from(text)) };
}

const confirmationOf = (batch: string) => JSON.stringify({ digests: [payloadDigest(Buffer.from(batch))] });

test("a confirmation releases only its own batch, once, and the other batches are sent again", async () => {
  const { clock, outcomes, receive } = holding("first", "second", "third");
  receive(confirmationOf("second"));
  receive(confirmationOf("second"));
  expect(outcomes).toEqual(["second accepted"]);
  await clock.advance(5000);
  receive(confirmationOf("first"));
  expect(outcomes).toEqual(["second accepted", "first again", "third again"]);
});

test.for([confirmationOf("another"), '{"digests":[],"refresh":true}', '{"digests":true}', "{}", "null", "{"])(
  "the message %s releases no batch",
  (text) => {
    const { outcomes, receive } = holding("first");
    expect([receive(text).refresh === true, outcomes]).toEqual([text.includes("refresh"), []]);
  },
);
