/** What `tardi flash` and `tardi wifi` make of a board's answer, and of its silence. */
import { expect, test } from "vitest";
import { askWhatItRuns, verdictOn } from "../../../host/develop/flash/ask-board.ts";
import type { Computer } from "../../../host/develop/usb-boards.ts";
import { awaitEsp32Online } from "../../../host/develop/wifi/esp32.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { HastyClock } from "../../support/hasty-clock.ts";

const POT = { name: "pot", version: "1.0.0" };
/** The boot ROM of an ESP32-C3 prints this if BOOT is held. */
const ROM = "rst:0x15 (USB_UART_CHIP_RESET),boot:0x5 (DOWNLOAD(USB/UART0/1))\r\nwaiting for download\r\n";

/** The board prints what `reply` returns for each piece that it receives. */
function computerWith(reply: (sent: string) => string): Computer {
  let hear = (_bytes: Uint8Array): void => {};
  const stream = {
    write: (bytes: Uint8Array) => {
      hear(Buffer.from(reply(Buffer.from(bytes).toString()), "latin1"));
      return true;
    },
    onData: (listener: typeof hear) => {
      hear = listener;
      return () => {};
    },
    onDrain: () => () => {},
    onClose: () => () => {},
    close: () => {},
  };
  return { clock: new HastyClock(), ports: { list: async () => [], open: async () => stream } };
}

async function verdictAfter(printed: string | (() => string), board = "esp32-c3", flashed = POT) {
  const computer = computerWith(typeof printed === "string" ? () => printed : printed);
  return verdictOn(await askWhatItRuns(computer, board, async () => "COM4"), flashed);
}

test("a board that is still starting is asked again, and confirms the app with its revision", async () => {
  const replies = [
    "",
    "tardi-app: starting\r\n",
    "W (9) wifi: x\r\ntardi-app: runs pot 1.0.0+hw.b 87428\r\n",
  ];
  const flashed = { ...POT, revision: "b" };
  expect(await verdictAfter(() => replies.shift() ?? "", "esp32-c3", flashed)).toEqual({
    isConfirmed: true,
    text: "pot 1.0.0+hw.b is flashed, and the board answers that it runs it. Its lowest free heap so far is 85 KB.",
  });
});

test.each([
  ["tardi-app: runs pot 1.1.0 0\n", "but the board runs pot 1.1.0"],
  ["tardi-app: crashed pot 1.0.0 0\n", "has crashed since"],
  ["tardi-app: problem NVS cannot be opened.\n", "cannot start it. NVS cannot be opened."],
  [ROM, "Press EN or RESET without BOOT"],
])("the flash fails after %j", async (printed, message) => {
  await expect(verdictAfter(printed)).rejects.toThrow(message);
});

test("silence confirms nothing, and what the board printed is shown without its control characters", async () => {
  const { isConfirmed, text } = await verdictAfter("\x1b[0;31minvalid header: 0xffffffff\x1b[0m\x07\r\n");
  expect([isConfirmed, text]).toEqual([
    false,
    expect.stringMatching(/printed:\n {2}invalid header: 0xffffffff$/),
  ]);
  expect(await verdictAfter("", "pico")).toMatchObject({ isConfirmed: false });
});

test("a port that does not appear confirms nothing", async () => {
  const missing = () => Promise.reject(new TardigradeError("SERIAL_OPEN", "No port."));
  expect(verdictOn(await askWhatItRuns(computerWith(String), "pico", missing), POT)).toEqual({
    isConfirmed: false,
    text: "pot 1.0.0 is flashed, but the board could not be asked what it runs. No port.",
  });
});

test("tardi wifi names the problem of a board that cannot start, and a chip that waits in its ROM", async () => {
  const status = (reply: (sent: string) => string) => awaitEsp32Online({ port: "COM4" }, computerWith(reply));
  await expect(
    status((sent) =>
      sent.includes("app") ? "tardi-app: problem Add --erase.\n" : "tardi-wifi: cannot start\n",
    ),
  ).rejects.toThrow("The board cannot start. Add --erase.");
  await expect(status(() => ROM)).rejects.toThrow(/without BOOT.*waiting for download/s);
});
