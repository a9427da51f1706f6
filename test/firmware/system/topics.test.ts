/** An app's own topics on a virtual board, whose gateway relays them. */
import { expect, test } from "vitest";
import { ERRORS } from "../../../protocols/table.ts";
import { boardRig } from "../../support/boards/board-rig.ts";

/** The app subscribes to 13 filters, and then publishes its retained state. */
const GREETING = [...Array(13).fill(2), 1];

async function connected() {
  const rig = await boardRig("test/fixtures/apps/topics-assemblyscript/app.ts");
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(500);
  const answersTo = async (topic: string, text: string) => {
    rig.received.length = 0;
    rig.send({ kind: "topic", action: 0, topic, payload: Buffer.from(text) });
    await rig.clock.advance(50);
    return rig.of("topic").map(({ payload }) => Buffer.from(payload ?? []).toString());
  };
  return { rig, answersTo };
}

test("a board subscribes before it is ready, on each connection", async () => {
  const { rig } = await connected();
  rig.board.setLink(false);
  await rig.clock.advance(500);
  rig.board.setLink(true);
  await rig.clock.advance(5000);
  expect(rig.of("topic").map(({ action }) => action)).toEqual([...GREETING, ...GREETING]);
});

test("apps/pot/in/# and house/+/light match as section 4.7 of MQTT 3.1.1 says", async () => {
  const { answersTo } = await connected();
  for (const topic of ["apps/pot/in", "apps/pot/in/", "apps/pot/in/a/b", "house/küche/light", "house//light"])
    expect(await answersTo(topic, "")).toEqual([`${topic}=`]);
  for (const topic of [
    "apps/pot",
    "apps/pot/inn",
    "house/light",
    "house/a/b/light",
    "house/a/light/",
    "House/a/light",
  ])
    expect(await answersTo(topic, ""), topic).toEqual([]);
});

test("reserved and malformed topics, and a payload of 1,025 bytes, are refused", async () => {
  const { answersTo } = await connected();
  expect(await answersTo("apps/pot/order", "misbehave")).toEqual([
    "x",
    `${`-${ERRORS.ARGUMENT.number} `.repeat(7)}0`,
  ]);
});
