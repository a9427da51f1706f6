/** What a person expects of a switch. It shares no code with the firmware, and counts time in whole ticks. */
export interface Declared {
  readonly afterPowerCut: "off" | "on" | "restore";
  readonly isSafeOn: boolean;
  readonly minOn: number;
  readonly minOff: number;
  readonly maxOn: number;
}

export class ExpectedSwitch {
  isOn = false;
  isHeld = false;
  isTripped = false;
  /** How each run has ended. A restart leaves no app to hear of it. */
  readonly results: ("complete" | "early")[] = [];
  readonly #declared: Declared;
  #isWanted = false;
  /** The ticks that are left of each run, of the gateway's "on for a while", and of the minimum time. */
  #runs: number[] = [];
  #timer = 0;
  #wait = 0;
  /** The on-time, which runs down an eighth faster while the load rests. */
  #heat = 0;

  constructor(declared: Declared) {
    this.#declared = declared;
    this.restart("power cut");
  }

  /** "Off" ends every run and a trip. Only an urgent way to the safe state skips the minimum time. */
  write(on: boolean, isUrgent = false): void {
    this.#isWanted = on;
    if (!on) this.#endRuns();
    if (!on) this.isTripped = false;
    if (isUrgent && on === this.#declared.isSafeOn && on !== this.isOn) this.#wait = 0;
    this.#follow();
  }

  run(ticks: number): void {
    this.#runs.push(ticks);
    this.write(true);
  }

  onFor(ticks: number): void {
    this.#timer = ticks;
    this.write(true);
  }

  hold(isHeld: boolean): void {
    this.isHeld = isHeld;
    this.#follow();
  }

  /** A hold survives, and nothing timed does. Only a power cut ends a trip. */
  restart(cause: "power cut" | "trap"): void {
    const { afterPowerCut, isSafeOn, minOff } = this.#declared;
    const wasOnForGood = this.#isWanted && this.#runs.length === 0 && this.#timer === 0 && !this.isTripped;
    this.#isWanted = afterPowerCut === "restore" ? wasOnForGood : afterPowerCut === "on";
    this.#runs = [];
    this.#timer = 0;
    this.isOn = isSafeOn;
    this.#wait = isSafeOn ? 0 : minOff;
    if (cause === "power cut") this.isTripped = false;
    if (cause === "power cut") this.#heat = 0;
    this.#follow();
  }

  /** The limit is reached between two ticks, so the board may choose either neighbour with `hasBoardTripped`. */
  tick(hasBoardTripped: boolean): void {
    this.#wait -= 1;
    this.#heat = this.isOn ? this.#heat + 1 : Math.max(this.#heat - 9 / 8, 0);
    if (this.#timer > 0 && --this.#timer === 0) this.write(false);
    if (this.isOn && this.#heat >= this.#declared.maxOn + (hasBoardTripped ? -1 : 1)) this.isTripped = true;
    else if (this.isOn && this.#runs[0] !== undefined && --this.#runs[0] === 0) {
      this.#runs.shift();
      this.results.push("complete");
      this.#isWanted = false;
      this.#follow();
      this.#isWanted = this.#runs.length > 0;
    }
    this.#follow();
  }

  #follow(): void {
    const isBarred = this.isHeld || this.isTripped;
    if (isBarred && this.#runs.length > 0) this.#endRuns();
    const level = this.#isWanted && !isBarred;
    if (level === this.isOn || (this.#wait > 0 && !isBarred)) return;
    this.isOn = level;
    this.#wait = level ? this.#declared.minOn : this.#declared.minOff;
  }

  #endRuns(): void {
    this.results.push(...this.#runs.splice(0).map(() => "early" as const));
    this.#isWanted = false;
  }
}
