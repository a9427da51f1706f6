/** The end of a command that goes on: Ctrl-C, a signal, a reader that has left, or its time. */
import { systemClock } from "../io/clock.ts";

export class Ending {
  isOver = false;
  readonly #ended = Promise.withResolvers<void>();
  readonly over = this.#ended.promise;

  constructor() {
    process.once("SIGINT", this.end).once("SIGTERM", this.end);
  }

  readonly end = (): void => {
    this.isOver = true;
    process.off("SIGINT", this.end).off("SIGTERM", this.end);
    this.#ended.resolve();
  };

  after(seconds: number | undefined): void {
    if (seconds !== undefined) systemClock().alarm(seconds * 1000, this.end, { background: true });
  }
}
