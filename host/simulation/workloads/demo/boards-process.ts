/** The boards of a run in a process of their own: virtual ones, emulated Picos, an emulated Uno. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Clock } from "../../../io/seams.ts";
import type { BoardsFigures } from "../../tools/live-boards/run-boards.ts";
import { type Child, endChild, startChild } from "./child.ts";

export class BoardsProcess {
  readonly #clock: Clock;
  readonly #child: Child;
  #isStopping = false;
  /** Undefined until the ports of the Picos are open. */
  figures: BoardsFigures | undefined;
  /** They produce nothing any more. */
  isPaused = false;

  constructor(options: {
    readonly clock: Clock;
    readonly args: readonly string[];
    readonly onFailure: (error: unknown) => void;
  }) {
    this.#clock = options.clock;
    this.#child = startChild(options.args, (line) => {
      this.isPaused ||= line.type === "paused";
      if (/^(?:figures|paused|final)$/.test(String(line.type)))
        this.figures = line as unknown as BoardsFigures;
    });
    this.#child.exited.then((how) => {
      if (this.#isStopping) return;
      options.onFailure(
        new TardigradeError("INTERNAL", `The process that runs the boards exited unexpectedly (${how}).`),
      );
    });
  }

  pause(): void {
    this.#child.send("pause");
  }

  /** What they produced and did not drop. */
  get expected(): number {
    return (this.figures?.produced ?? 0) - (this.figures?.dropped ?? 0);
  }

  async close(): Promise<void> {
    this.#isStopping = true;
    this.#child.send("stop");
    await endChild(this.#child, this.#clock);
  }
}
