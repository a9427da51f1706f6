/** Maxim DS18B20 (data sheet 19-7487), with a supply of its own. */
import { Driver, OneWire, PART_DATA, PART_WRONG, SENSOR_RANGE, Steps } from "tardigrade/firmware";

const FAMILY: u64 = 0x28;
const CONVERT_T: u32 = 0x44;
const WRITE_SCRATCHPAD: u32 = 0x4e;
const READ_SCRATCHPAD: u32 = 0xbe;
const CONVERT_MS: i32 = 750;
const POWER_ON_VALUE: i32 = 0x0550;
/** The reserved byte 6 before the first conversion; a measured 85 °C has 0x10 there. */
const POWER_ON_RESERVED: u8 = 0x0c;
/** Some clones start at 25 °C. Their reserved bytes differ from Maxim's (Petrich, counterfeit_DS18B20). */
const CLONE_POWER_ON_VALUE: i32 = 0x0190;
/** An alarm limit of -91 °C, which nobody sets. It stays in the scratchpad until the sensor loses power. */
const MARK: u8 = 0xa5;
/** The step that checks whether the sensor has taken the mark. It then measures again. */
const AFTER_MARKING: i32 = 2;
/** One step at the lowest resolution. */
const NEIGHBOUR_CELSIUS: f64 = 0.5;
/** Maxim's parts return 127.94 °C if a conversion has failed (Petrich). */
const FAILED_CONVERSION: i32 = 0x07ff;

const scratchpad = new StaticArray<u8>(9);

/**
 * A thermometer on 1-Wire. `address` is 0 for the bus's only device, or one that `OneWire.search()` finds;
 * make one for each place of its array, however many it found.
 */
export class Ds18b20 implements Driver {
  /** -55 to 125, in sixteenths; NaN after a fault. */
  celsius: f64 = NaN;
  private readonly steps: Steps;

  constructor(
    private readonly bus: OneWire,
    private readonly address: u64 = 0,
  ) {
    this.steps = new Steps("ds18b20", i64((address << 8) >> 16));
  }
  /**
   * Calls `done` after 776 ms with 0, a code of OneWire, -PART_WRONG, -SENSOR_RANGE, or -PART_DATA: also if the
   * sensor lost its supply meanwhile. The first reading that equals a power-on value takes twice as long, because it
   * is measured again. An error record's detail is the serial number.
   */
  measure(done: (status: i32) => void): i32 {
    return this.steps.run(this, done);
  }
  /** @internal */
  step(step: i32): i32 {
    const status = step == 0 ? this.begin() : this.collect(step);
    if (status < 0) this.celsius = NaN;
    return status;
  }

  private begin(): i32 {
    if (this.address != 0 && (this.address & 0xff) != FAMILY) return -PART_WRONG;
    const status = this.bus.command(this.address, CONVERT_T);
    return status < 0 ? status : CONVERT_MS;
  }
  private collect(step: i32): i32 {
    let status = this.bus.command(this.address, READ_SCRATCHPAD);
    if (status == 0) status = this.bus.readChecked(scratchpad, 9);
    if (status < 0) return status;
    const configuration = i32(scratchpad[4]);
    if ((configuration & 0x9f) != 0x1f) return -PART_WRONG;
    const word = (i32(i8(scratchpad[1])) << 8) | scratchpad[0];
    // Below twelve bits of resolution the lowest are undefined.
    const raw = word & (-8 >> (configuration >> 5));
    if (word == FAILED_CONVERSION || (raw == POWER_ON_VALUE && scratchpad[6] == POWER_ON_RESERVED))
      return -PART_DATA;
    if (raw < -55 * 16 || raw > 125 * 16) return -SENSOR_RANGE;
    const isClone = scratchpad[5] != 0xff || scratchpad[7] != 0x10;
    const isDoubtful = raw == POWER_ON_VALUE || (raw == CLONE_POWER_ON_VALUE && isClone);
    const isMarked = scratchpad[2] == MARK;
    const celsius = f64(raw) / 16;
    if (step == AFTER_MARKING && isMarked) return this.begin();
    if (isDoubtful && !isMarked) {
      if (step < AFTER_MARKING) return this.mark();
      // A clone that takes no mark is believed only next to its last reading. One that has lost its mark has restarted.
      if (step > AFTER_MARKING || !(abs(celsius - this.celsius) <= NEIGHBOUR_CELSIUS)) return -PART_DATA;
    }
    this.celsius = celsius;
    return 0;
  }
  private mark(): i32 {
    let status = this.bus.command(this.address, WRITE_SCRATCHPAD);
    scratchpad[2] = MARK;
    for (let at = 2; at <= 4 && status == 0; at += 1) status = this.bus.write(scratchpad[at]);
    return status < 0 ? status : 1;
  }
}
