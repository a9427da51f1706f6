/** Over TCP, only the transaction number tells a late response from the one that is due. */
import { expect, test } from "vitest";
import { TcpFraming } from "../../../../../host/gateway/devices/modbus/framing.ts";

/** Reads one holding register of unit 1. TCP leaves out the checksum at its end. */
const REQUEST = Uint8Array.of(1, 3, 0, 0, 0, 1, 0, 0);

/** A server copies the first two bytes of the request into its response. */
const responseTo = (sent: Uint8Array, value: number) =>
  Uint8Array.of(...sent.subarray(0, 2), 0, 0, 0, 5, 1, 3, 2, 0, value);

// The number carries into its second byte after 255 requests, and wraps round after 65,535.
test.for([0, 254, 65_534])("after %i requests, a late response is not taken for the next one", (earlier) => {
  let strayBytes = 0;
  const framing = new TcpFraming({ crc: () => 0, onStray: (count) => (strayBytes += count) });
  for (let count = 0; count < earlier; count += 1) framing.begin(REQUEST);
  const late = responseTo(framing.begin(REQUEST), 11);
  expect(framing.giveUp()).toBe(true);
  const due = responseTo(framing.begin(REQUEST), 22);
  expect([framing.receive(late), strayBytes]).toEqual([undefined, late.length]);
  expect(framing.receive(due)).toEqual(Uint8Array.of(1, 3, 2, 0, 22, 0, 0));
});
