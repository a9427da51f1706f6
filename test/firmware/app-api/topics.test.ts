// @module-tag slow
/** An app publishes and receives strings and bytes, and a wrong topic is reported. */
import { expect, test } from "vitest";
import { ERRORS, PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { boardRig } from "../../support/boards/board-rig.ts";

test("payloads pass both ways, and only a lasting failure is reported", { timeout: 120_000 }, async () => {
  const { board, clock, send, of } = await boardRig("test/fixtures/apps/topics-app-api/app.ts", {
    minor: PROTOCOL_MINOR,
  });
  board.powerOn();
  board.setLink(true);
  await clock.advance(500);
  send({ kind: "topic", action: 0, topic: "in/a", payload: Buffer.from("ü") });
  await clock.advance(500);
  expect(
    of("topic")
      .slice(2)
      .map(({ action, payload }) => [action, Buffer.from(payload)]),
  ).toEqual([
    [1, Buffer.from("in/a ü false false")],
    [0, Buffer.from("ü").reverse()],
  ]);
  expect(of("error").map(({ code }) => code)).toEqual([ERRORS.ARGUMENT.number]);
});
