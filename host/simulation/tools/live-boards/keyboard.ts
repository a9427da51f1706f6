/** `tardi boards run` in a terminal: the panel of the parts, redrawn in its place, and the keyboard. */

import { emitKeypressEvents, type Key } from "node:readline";
import type { Clock } from "../../../io/seams.ts";
import { escapeControls } from "../../../observe/terminal-text.ts";
import { KEYS_HELP, Panel } from "../firmware/panel.ts";
import type { Parts, Wiring } from "../firmware/wiring.ts";
import type { PowerSwitches } from "./power-switches.ts";

const REDRAW_MS = 100;

/** Resolves at q, Ctrl-C, Ctrl-D or a signal, with the terminal as it was. */
export async function playKeys(options: {
  readonly wiring: Wiring;
  readonly boards: readonly Parts[];
  readonly clock: Clock;
  readonly status: () => string;
  readonly power: PowerSwitches;
}): Promise<void> {
  const { wiring, boards, clock, status, power } = options;
  const { stdin, stdout } = process;
  const panel = new Panel(wiring, boards, clock);
  let drawn: readonly string[] = [];
  let cancel = (): void => {};
  const draw = (): void => {
    // What wraps or scrolls could not be drawn over.
    const lines = [status(), KEYS_HELP, ...power.lines(), ...panel.lines()]
      .slice(0, (stdout.rows || 24) - 1)
      .map((line) => escapeControls(line).slice(0, (stdout.columns || 80) - 1));
    const back = drawn.length === 0 ? "" : `\u001b[${drawn.length}F\u001b[J`;
    if (lines.join() !== drawn.join()) stdout.write(`${back}${lines.join("\n")}\n`);
    drawn = lines;
    cancel = clock.alarm(REDRAW_MS, draw);
  };
  emitKeypressEvents(stdin);
  stdin.setRawMode(true);
  draw();
  await new Promise<unknown>((resolve) => {
    stdin.on("keypress", (_, { name, sequence = "", ctrl }: Key) => {
      if (name === "q" || (ctrl && (name === "c" || name === "d"))) resolve(undefined);
      else for (const keys of [panel, power]) keys.key(name ?? sequence);
    });
    stdin.once("end", resolve);
    process.once("SIGTERM", resolve).once("SIGINT", resolve);
  });
  cancel();
  stdin.setRawMode(false);
}
