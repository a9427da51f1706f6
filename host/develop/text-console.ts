/** The text console of an ESP32 or a Pico W, on which answers come between whatever else the board prints. */
import { stripVTControlCharacters } from "node:util";
import { type Computer, openSoon } from "./usb-boards.ts";

/** The board empties its UART's FIFO of 128 bytes every 20 ms or so. */
const PIECE = { bytes: 32, ms: 25 };
export const ANSWER_MS = 1000;
/** Opening the port can reset the board, which then needs some seconds before it answers. */
const ATTEMPTS = 10;
/** Older output is dropped. */
const KEPT_CHARS_MAX = 8192;
const QUOTED = { linesMax: 8, charsMax: 160 };

export interface BoardConsole extends Disposable {
  /** Sends the line until `find` finds an answer in what the board prints. Resolves to undefined if it never does. */
  ask<Answer>(line: string, find: (printed: string) => Answer | undefined): Promise<Answer | undefined>;
  /** Returns the last different lines that the board has printed, in a form that is safe for a terminal. */
  lastLines(): readonly string[];
}

export async function openConsole(computer: Computer, port: string): Promise<BoardConsole> {
  const stream = await openSoon(computer, port);
  let all = "";
  let sinceAsked = "";
  stream.onData((bytes) => {
    const text = Buffer.from(bytes).toString("latin1");
    all = (all + text).slice(-KEPT_CHARS_MAX);
    sinceAsked += text;
  });
  return {
    async ask(line, find) {
      for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
        sinceAsked = "";
        // The first line feed ends whatever else the console has received.
        const bytes = Buffer.from(`\n${line}\n`);
        for (let at = 0; at < bytes.length; at += PIECE.bytes) {
          stream.write(bytes.subarray(at, at + PIECE.bytes));
          await pause(computer, PIECE.ms);
        }
        for (let waitedMs = 0; waitedMs < ANSWER_MS; waitedMs += PIECE.ms) {
          const answer = find(sinceAsked);
          if (answer !== undefined) return answer;
          await pause(computer, PIECE.ms);
        }
      }
      return undefined;
    },
    lastLines() {
      const lines = stripVTControlCharacters(all)
        .split("\n")
        .map((line) =>
          line
            .replace(/[^ -~]/g, "")
            .trim()
            .slice(0, QUOTED.charsMax),
        )
        // Another firmware may echo a request, and the one that changes the settings has passwords.
        .filter((line) => line !== "" && !/tardi-wifi |[\da-f]{24}/.test(line));
      return [...new Set(lines)].slice(-QUOTED.linesMax);
    },
    [Symbol.dispose]: () => stream.close(),
  };
}

/** The boot ROM of an ESP32 prints these words if BOOT was held at the reset. */
export function waitsInBootLoader(lines: readonly string[]): boolean {
  return lines.at(-1)?.includes("waiting for download") === true;
}

export const BOOT_LOADER_ADVICE =
  "The chip waits in its boot loader. Press EN or RESET without BOOT, or plug the board in again.";

/** Returns a paragraph that quotes the lines, or nothing if there are none. */
export function quoted(lines: readonly string[]): string {
  return lines.length === 0 ? "" : `\nThe board has printed:${lines.map((line) => `\n  ${line}`).join("")}`;
}

export function pause({ clock }: Computer, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.alarm(ms, resolve));
}
