/** The dormant mode (RP2040 datasheet 2.11.3): the crystal stops until a chosen event of a pin is latched. */
import type { RP2040 } from "rp2040js";
import type { VirtualClock } from "./clock.ts";
import type { Crystal } from "./clocks.ts";
import { RegisterBlock } from "./registers.ts";
import type { Violations } from "./violation.ts";

/** DORMANT_WAKE_INTE0 to 3 in IO_BANK0, with four bits for each pin. */
export const WAKE_ENABLES = [0x160, 0x164, 0x168, 0x16c];

interface DormantOptions {
  readonly chip: RP2040;
  readonly clock: VirtualClock;
  readonly crystal: Crystal;
  readonly violations: Violations;
  /** The crystal has stopped, or is stable again. */
  readonly changed: () => void;
}

export class Dormant {
  readonly registers: RegisterBlock;
  readonly #options: DormantOptions;
  state: "awake" | "dormant" | "waking" = "awake";

  constructor(options: DormantOptions) {
    this.#options = options;
    const registers = Object.fromEntries(WAKE_ENABLES.map((offset) => [offset, {}]));
    this.registers = new RegisterBlock("IO_BANK0", registers, options.violations);
    options.crystal.onDormant = () => this.#enter();
  }

  get isWakeDue(): boolean {
    return (
      this.state === "dormant" &&
      this.#options.chip.gpio.some(({ index, irqStatus }) => {
        const enabled = this.registers.get(WAKE_ENABLES[index >> 3] as number) >>> (4 * (index & 7));
        return (enabled & irqStatus & 15) !== 0;
      })
    );
  }

  wake(): void {
    const { chip, clock, crystal, changed } = this.#options;
    this.state = "waking";
    const stable = (): void => {
      this.state = "awake";
      chip.core.waiting = false;
      changed();
    };
    clock.createAlarm(stable).schedule(crystal.start());
  }

  #enter(): void {
    const { chip, crystal, violations, changed } = this.#options;
    if (chip.pllSys.frequency > 0 || chip.pllUsb.frequency > 0)
      violations.report("clock", "the crystal went dormant while a PLL runs from it");
    crystal.stop();
    this.state = "dormant";
    chip.core.waiting = true;
    changed();
  }
}
