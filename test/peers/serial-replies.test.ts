// @needs socat
/** Bytes from a real serial port reach the program at once, also when nothing else wakes its event loop. */
import { expect, onTestFinished, test } from "vitest";
import { systemSerial } from "../../host/io/devices/serial.ts";
import { PtyPair } from "../support/pty-pair.ts";

/** If each waited for a timer, they would take many minutes. */
const EXCHANGES = 2000;

test("a question and its answer need no timer to arrive", async () => {
  const pair = new PtyPair();
  await pair.plug();
  const asker = await systemSerial().open(pair.host, { baudRate: 115_200 });
  const echo = await systemSerial().open(pair.board, { baudRate: 115_200 });
  onTestFinished(() => {
    for (const end of [asker, echo]) end.close();
    return pair.close();
  });
  const answers: number[] = [];
  echo.onData((bytes) => echo.write(bytes));
  await new Promise<void>((resolve) => {
    asker.onData((bytes) => {
      if (answers.push(...bytes) === EXCHANGES) resolve();
      else asker.write(Uint8Array.of(answers.length % 256));
    });
    asker.write(Uint8Array.of(0));
  });
  expect(answers).toEqual(Array.from({ length: EXCHANGES }, (_, at) => at % 256));
});
