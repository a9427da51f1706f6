/** Runs the work that has the same key one after the other. A failure does not hold up the work behind it. */
export class KeyedTurns {
  readonly #last = new Map<string, Promise<unknown>>();

  /** Returns whether work with that key is running or waiting. */
  has(key: string): boolean {
    return this.#last.has(key);
  }

  run<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const turn = (this.#last.get(key) ?? Promise.resolve()).then(work, work);
    const end = (): void => {
      if (this.#last.get(key) === turn) this.#last.delete(key);
    };
    this.#last.set(key, turn);
    turn.then(end, end);
    return turn;
  }
}
