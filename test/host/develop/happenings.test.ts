/** How a replay's story shows what an app has got. */
import { expect, test } from "vitest";
import { momentsOf, payloadText } from "../../../host/develop/replay/happenings.ts";

test("a message is quoted if it is a text, and shown in hexadecimal otherwise", () => {
  const payloads = [Buffer.from('21 °C\n"ok"'), Buffer.of(), Buffer.of(0x51, 0xc3, 0x44), Buffer.of(0x41, 2)];
  expect(payloads.map(payloadText)).toEqual(['"21 °C\\n\\"ok\\""', '""', "51 c3 44", "41 02"]);
});

test("a member's story has its changes of role in place of its group's frames, and keeps its other UART", () => {
  const call = (name: string, first: number, ...bytes: number[]) => {
    const passed = Uint8Array.from(bytes);
    return { name, values: [first], result: bytes.length, written: [passed], passed };
  };
  const calls = [
    call("uart_write", 0, 0, 7, 0),
    call("uart_read", 0, 9, 9),
    call("shadow_report_text", 0, ...Buffer.from("duty")),
    call("shadow_report_text", 0, ...Buffer.from("duty")),
    call("uart_select", 1),
    call("uart_read", 0, 0x41),
  ];
  const states = ["pumps", "pumps-members"].map((name) => ({ name, type: "text", initial: 0 }));
  const [moment] = momentsOf(
    [{ name: "on_timer", values: [8], written: [], calls }] as never,
    { states, busPins: [], timersMs: {} } as never,
  );
  expect(moment?.happenings.map(({ text }) => text)).toEqual(['set pumps to "duty"', "the UART gave 41"]);
});
