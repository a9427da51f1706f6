/** Runs tasks one at a time, urgent ones first. Each caller waits for its task, which bounds the queue. */

export class Turns {
  readonly #urgent: (() => void)[] = [];
  readonly #ordinary: (() => void)[] = [];
  #isBusy = false;

  async take<T>(isUrgent: boolean, task: () => Promise<T>): Promise<T> {
    if (this.#isBusy)
      await new Promise<void>((start) => (isUrgent ? this.#urgent : this.#ordinary).push(start));
    this.#isBusy = true;
    try {
      return await task();
    } finally {
      const next = this.#urgent.shift() ?? this.#ordinary.shift();
      if (next === undefined) this.#isBusy = false;
      else next();
    }
  }
}
