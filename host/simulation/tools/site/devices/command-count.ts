/** Counts the commands that a relay has got, so that a judge can tell how many were needless. */
export class CommandCount {
  all = 0;
  /** The commands that asked for the value that the relay had. */
  needless = 0;

  add(wanted: unknown, present: unknown): void {
    this.all += 1;
    if (wanted === present) this.needless += 1;
  }
}
