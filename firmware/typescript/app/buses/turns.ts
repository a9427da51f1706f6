/** A part does one thing at a time, and so does a serial line. Their users take turns. */

/** More open requests than this come faster than a part can serve them, and would fill the memory. */
const OPEN_MAX = 8;

const locks: { readonly owner: object; readonly turns: Turns }[] = [];

/** A lock that serves in the order of arrival. Each part limits how many of its own requests wait. */
export class Turns {
  private isTaken = false;
  private readonly waiting: (() => void)[] = [];

  take(): Promise<void> {
    return new Promise((resolve) => {
      if (this.isTaken) this.waiting.push(resolve);
      else resolve();
      this.isTaken = true;
    });
  }
  /**
   * Works like take(), but returns undefined if the turn has come at once. A ninth open request gets undefined too,
   * but no turn. It then finds the part busy, and must not call pass().
   */
  join(): Promise<void> | undefined {
    if (this.isTaken) return this.waiting.length < OPEN_MAX - 1 ? this.take() : undefined;
    this.isTaken = true;
    return undefined;
  }
  /** Lets all who wait go on without a turn, like a ninth request. */
  dismiss(): void {
    for (let next = this.waiting.shift(); next !== undefined; next = this.waiting.shift()) next();
  }
  pass(): void {
    const next = this.waiting.shift();
    if (next === undefined) this.isTaken = false;
    else next();
  }
}

/** Returns the lock of a serial line or of a part. */
export function turnsOf(owner: object): Turns {
  for (const lock of locks) if (lock.owner === owner) return lock.turns;
  const turns = new Turns();
  locks.push({ owner, turns });
  return turns;
}
