/** How a replay's story shows what an app has got. */
import { expect, test } from "vitest";
import { payloadText } from "../../../host/develop/replay/happenings.ts";

test("a message is quoted if it is a text, and shown in hexadecimal otherwise", () => {
  const payloads = [Buffer.from('21 °C\n"ok"'), Buffer.of(), Buffer.of(0x51, 0xc3, 0x44), Buffer.of(0x41, 2)];
  expect(payloads.map(payloadText)).toEqual(['"21 °C\\n\\"ok\\""', '""', "51 c3 44", "41 02"]);
});
