/** An ESP32 behind a port that fails as /dev/ttyACM0 can (cdc-acm.c). Only another process sees those failures. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { systemSerial } from "../../../host/io/devices/serial.ts";
import { ROOT, run } from "../processes.ts";
import { PtyPair } from "../pty-pair.ts";
import type { EspRom } from "./esp-rom.ts";

/** What runs on the chip outside its boot loader. */
interface Program {
  start(): void;
  stop(): void;
  answer(line: string): string | undefined;
}

export async function plugIntoAcm(rom: EspRom, program?: Program) {
  const pair = new PtyPair();
  await pair.plug();
  const stream = await systemSerial().open(pair.board, { baudRate: 115_200 });
  onTestFinished(() => {
    stream.close();
    return pair.close();
  });
  const [driver, notes] = [join(dirname(pair.host), "cdc-acm.so"), join(dirname(pair.host), "lines")];
  execFileSync("gcc", ["-shared", "-fPIC", "-o", driver, join(import.meta.dirname, "cdc-acm.c"), "-ldl"]);
  writeFileSync(notes, "");
  let changes = 0;
  const followLines = (): void => {
    for (const digit of readFileSync(notes).subarray(changes)) {
      const before = rom.mode;
      changes += 1;
      void rom.setLines({ dtr: (digit & 1) !== 0, rts: (digit & 2) !== 0 });
      if (rom.mode !== "app") program?.stop();
      else if (before !== "app") program?.start();
    }
  };
  let rest = "";
  stream.onData((bytes) => {
    followLines();
    const lines = (rest + Buffer.from(bytes).toString()).split("\n");
    rest = lines.pop() ?? "";
    for (const answer of lines.map((line) => program?.answer(line)))
      if (answer !== undefined) stream.write(Buffer.from(`${answer}\r\n`));
  });
  rom.serve(stream);
  rom.mode = "app";
  return {
    path: pair.host,
    /** Runs Node.js with this port. The device stalls when its lines have changed `changesMax` times. */
    async runNode(args: readonly string[], changesMax?: number) {
      const limit = changesMax === undefined ? [] : [`ACM_CHANGES=${changesMax}`];
      const settings = [`LD_PRELOAD=${driver}`, `ACM_PORT=${pair.host}`, `ACM_LINES=${notes}`, ...limit];
      const before = changes;
      const ran = await run("env", [...settings, process.execPath, ...args], { cwd: ROOT });
      followLines();
      return { ...ran, changes: changes - before };
    },
  };
}
