/** Packets that a receiver has refused, and what its reason codes mean for them. */
import { expect, test, vi } from "vitest";
import { createFlow, halfOf, isOpen, SetAside } from "../../../../host/io/mqtt/qos2-packet.ts";
import { isAboutPacket, isSize, isTemporary, reasonText } from "../../../../host/io/mqtt/reason-codes.ts";
import { FakeClock, range } from "../../../support/small-fakes.ts";
import { standIn } from "../../../support/stand-in.ts";

test("the reason codes of MQTT 5 say whether a packet may be taken later, or never", () => {
  const codes = range(0x23, 0x80);
  expect([isTemporary, isAboutPacket, isSize].map((is) => codes.filter(is))).toEqual([
    [0x89, 0x93, 0x96, 0x97],
    [0x87, 0x90, 0x95, 0x99],
    [0x95],
  ]);
  expect([0x8e, 0x83].map(reasonText)).toEqual(["session taken over", "reason code 0x83"]);
});

test("what is set aside is offered again after a minute, one packet of a topic, unless it ends connections", async () => {
  const [clock, onRetry] = [new FakeClock(), vi.fn()];
  const aside = new SetAside(standIn(clock), onRetry);
  const flows = [..."aabc"].map((topic, id) =>
    Object.assign(createFlow(id, topic, new Uint8Array(5)), { ends: id, tries: 2 }),
  );
  for (const flow of flows) aside.add(flow);
  expect(clock.waiting).toEqual([60_000]);
  await clock.pass(60_000);
  const taken = [aside.oldest(), aside.ofTopic("a"), aside.oldest()];
  expect([onRetry.mock.calls.length, taken.map((some) => some.map(({ messageId }) => messageId))]).toEqual([
    1,
    [[0, 2], [1], []],
  ]);
  const first = createFlow(9, "a", new Uint8Array(5));
  expect([flows[0], halfOf(first)]).toMatchObject([
    { phase: "ready", wasAside: true, tries: 0 },
    { payloadBytesMax: 3, isKnown: false },
  ]);
  aside.add(first);
  expect(clock.waiting).toEqual([60_000]);
  aside.close();
  expect(clock.waiting).toEqual([]);
  const phases = ["storing", "ready", "sent", "held", "taken", "released"] as const;
  expect(phases.filter((phase) => isOpen({ ...first, phase }))).toEqual(["sent", "taken", "released"]);
});
