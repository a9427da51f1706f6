// @module-tag slow
/** A driver asks a part that speaks in lines, and the simulated part answers. */
import { expect, test } from "vitest";
import { SerialDevice } from "../../../host/exports/testing.ts";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const app = await quickFirmware(
  apiAppWriter()(`
const part = new UartPart("modem", new Uart(8, 9, 115_200));
export function setup() {
  command("ask", {}, async () => console.log(await part.attempt(async () => {
    const lines = await part.ask("AT+CSQ", { until: /^(OK|ERROR)/, timeoutMs: 500 });
    return [...lines, await part.readLine({ timeoutMs: 100 })].join("|");
  }) ?? "failed"));
}`),
);

test.for([
  ["an answer", "\r\n+CSQ: 17,0\r\n\r\nOK\r\nRING\n", "+CSQ: 17,0|OK|RING", []],
  ["an echo", "AT+CSQ\r\nERROR\r\né\r", "ERROR|é", []],
  ["silence", "", "failed", ["PART_MISSING"]],
  ["an answer without its end", "+CSQ: 17,0\r\n", "failed", ["PART_DATA"]],
  ["a line that is too long", `${"x".repeat(601)}\nOK\nRING\n`, "failed", ["PART_DATA"]],
  ["too many lines", `${"x\n".repeat(32)}OK\nRING\n`, "failed", ["PART_DATA"]],
] as const)("ask() meets %s", async ([, answer, result, errors]) => {
  const modem = new SerialDevice({ tx: 8, rx: 9, baud: 115_200 });
  const asked: string[] = [];
  modem.onLine((line) => {
    asked.push(line);
    modem.send(answer);
  });
  const { clock, gateway } = await app.start({ parts: { modem } });
  await gateway.command("ask");
  await clock.advance("2s");
  expect([asked, gateway.logs(), gateway.errors()]).toEqual([["AT+CSQ"], [result], errors]);
});
