import { expect, test } from "vitest";
import { decodeMessage } from "../../../protocols/message.ts";
import { LIMITS } from "../../../protocols/table.ts";
import { boardRig } from "../../support/boards/board-rig.ts";

test("a board gives a gateway before 0.7.0 only a hello that it refuses, and keeps its messages for a later one", async () => {
  const gateway = { minor: LIMITS.PROTOCOL_MINOR_MIN - 1 };
  const rig = await boardRig("firmware/apps/blink/app.ts", gateway);
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(59_000);
  expect(rig.received).toMatchObject(
    [1, LIMITS.LARGE_TABLES_MAJOR].map((major) => ({ kind: "hello", major })),
  );
  gateway.minor += 1;
  await rig.clock.advance(2000);
  expect(rig.hello?.major).toBe(1);
  // After a minute, they have moved to flash.
  expect(decodeMessage(rig.of("backlog")[0]?.message ?? new Uint8Array())).toMatchObject({
    message: { seq: 1 },
  });
  expect(rig.of("drop")).toEqual([]);
});
