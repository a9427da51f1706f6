/** Asks a board over its cable what it runs, and compares the answer with what was flashed. */
import { wifiBoard } from "../../../boards/definitions/targets.ts";
import { flashFailed } from "../../../boards/flashers/flash-port.ts";
import { APP_LINE, type AppAnswer, appAnswerIn } from "../../../boards/flashers/wifi-console.ts";
import { errorCodeOf, isTardigradeError } from "../../../protocols/error.ts";
import { StreamLink } from "../../../protocols/link.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Hello } from "../../../protocols/messages.generated.ts";
import { versionWithRevision } from "../../../protocols/revision.ts";
import { RESET_REASONS } from "../../../protocols/table.ts";
import { BOOT_LOADER_ADVICE, openConsole, pause, quoted, waitsInBootLoader } from "../text-console.ts";
import { type Computer, openLink } from "../usb-boards.ts";

/** It is longer than any pause between two hellos on a serial link. */
const HELLO_MS = 10_000;
const POLL_MS = 20;

export type BoardAnswer =
  | AppAnswer
  /** The port was open, and the board printed these lines at most. */
  | { readonly kind: "silent"; readonly printed: readonly string[] }
  | { readonly kind: "unreachable"; readonly reason: string };

/** `board` is the name after --board, and `port` finds the serial port. It changes nothing on the board. */
export async function askWhatItRuns(
  computer: Computer,
  board: string,
  port: () => Promise<string>,
): Promise<BoardAnswer> {
  try {
    return await (wifiBoard(board) ? askConsole : askLink)(computer, await port());
  } catch (error) {
    if (!isTardigradeError(error)) throw error;
    return { kind: "unreachable", reason: error.message };
  }
}

export interface FlashVerdict {
  /** It is false if the board has given no answer, as one that sleeps does. */
  readonly isConfirmed: boolean;
  readonly text: string;
}

/** Throws FLASH_FAILED if the answer shows that the board does not run the flashed app. */
export function verdictOn(
  answer: BoardAnswer,
  flashed: Parameters<typeof versionWithRevision>[0] & { readonly name: string },
): FlashVerdict {
  const app = `${flashed.name} ${versionWithRevision(flashed)}`;
  const but = `${app} is flashed, but`;
  switch (answer.kind) {
    case "runs": {
      const running = `${answer.name} ${answer.version}`;
      if (running !== app)
        throw flashFailed(`${but} the board runs ${running}. Check the port, or flash again with --erase.`);
      if (answer.hasCrashed)
        throw flashFailed(`${but} it has crashed since. \`tardi run\` shows its log and its errors.`);
      return {
        isConfirmed: true,
        text: `${app} is flashed, and the board answers that it runs it.${heapNote(answer)}`,
      };
    }
    case "problem":
      throw flashFailed(`${but} the board cannot start it. ${answer.text}`);
    case "silent":
      if (waitsInBootLoader(answer.printed))
        throw flashFailed(`${but} has not started. ${BOOT_LOADER_ADVICE}`);
      return {
        isConfirmed: false,
        text: `${but} the board does not answer, so it may not run. If you have held its boot button, reset the board. An app that sleeps does not answer either.${quoted(answer.printed)}`,
      };
    case "unreachable":
      return {
        isConfirmed: false,
        text: `${but} the board could not be asked what it runs. ${answer.reason}`,
      };
  }
}

/** Returns a sentence with a space before it, or nothing if the board does not know its heap. */
export function heapNote(answer: AppAnswer | undefined): string {
  const bytes = answer?.kind === "runs" ? answer.lowestHeapBytes : undefined;
  return bytes === undefined ? "" : ` Its lowest free heap so far is ${Math.floor(bytes / 1024)} KB.`;
}

async function askConsole(computer: Computer, port: string): Promise<BoardAnswer> {
  using board = await openConsole(computer, port);
  return (await board.ask(APP_LINE, appAnswerIn)) ?? { kind: "silent", printed: board.lastLines() };
}

/** Returns undefined if the board is silent. It gets no welcome, and so keeps its readings for a real gateway. */
export async function askForHello(
  computer: Computer,
  port: string,
  limitMs: number = HELLO_MS,
): Promise<Hello | undefined> {
  const { clock } = computer;
  const stream = await openLink(computer, port);
  const hellos: Hello[] = [];
  const link = new StreamLink({
    send: (bytes) => {
      stream.write(bytes);
      return true;
    },
    deliver: (payload) => {
      const decoded = decodeMessage(payload);
      if (decoded.ok && decoded.message.kind === "hello") hellos.push(decoded.message);
    },
  });
  stream.onData((bytes) => link.receive(bytes, clock.monotonicMs()));
  link.enqueue(encodeMessage({ kind: "helloRequest", code: 0 }), clock.monotonicMs());
  for (let waitedMs = 0; hellos.length === 0 && waitedMs < limitMs; waitedMs += POLL_MS) {
    await pause(computer, POLL_MS);
    link.poll(clock.monotonicMs());
  }
  stream.close();
  return hellos[0];
}

async function askLink(computer: Computer, port: string): Promise<BoardAnswer> {
  const hello = await askForHello(computer, port);
  if (hello === undefined) return { kind: "silent", printed: [] };
  if (hello.stopped !== undefined)
    return {
      kind: "problem",
      text: `It has stopped the app (${errorCodeOf(hello.stopped) ?? hello.stopped}).`,
    };
  return {
    kind: "runs",
    name: hello.app,
    version: hello.version,
    hasCrashed: RESET_REASONS[hello.reason] === "trap",
  };
}
