/** Lets the parts that share a serial line use it one after the other. */
import type * as sdk from "tardigrade/firmware";

const lines: { readonly uart: sdk.Uart; readonly turns: Turns }[] = [];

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
  pass(): void {
    const next = this.waiting.shift();
    if (next === undefined) this.isTaken = false;
    else next();
  }
}

export function turnsOf(uart: sdk.Uart): Turns {
  for (const line of lines) if (line.uart === uart) return line.turns;
  const turns = new Turns();
  lines.push({ uart, turns });
  return turns;
}
