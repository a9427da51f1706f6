/** An MPU-6050 on I2C, with its FIFO. Its filter, interrupts and motion processor are not modelled. */
import { checkOptions } from "../../protocols/options.ts";
import { byteRegisters } from "./buses/byte-registers.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";
import { MS } from "./timeline.ts";

const [SMPLRT_DIV, CONFIG, GYRO_CONFIG, ACCEL_CONFIG, FIFO_EN] = [0x19, 0x1a, 0x1b, 0x1c, 0x23];
const [ACCEL_XOUT, TEMP_OUT, GYRO_XOUT] = [0x3b, 0x41, 0x43];
const [USER_CTRL, PWR_MGMT_1, FIFO_COUNT, FIFO_R_W, WHO_AM_I] = [0x6a, 0x6b, 0x72, 0x74, 0x75];
const [SLEEP, DEVICE_RESET, FIFO_ENABLE, FIFO_RESET] = [0x40, 0x80, 0x40, 0x04];
const FIFO_BYTES = 1024;
/** The bit of FIFO_EN for each word from ACCEL_XOUT on. */
const FIFO_BITS = [0x08, 0x08, 0x08, 0x80, 0x40, 0x20, 0x10];
const COUNTS_A_G = [16_384, 8192, 4096, 2048];
const COUNTS_A_DEGREE = [131, 65.5, 32.8, 16.4];

export class Mpu6050 implements Part {
  readonly title = "MPU-6050";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  /** The acceleration along each axis, in g. */
  x = 0;
  y = 0;
  z = 1;
  /** The rotation around each axis, in degrees a second. */
  gyroX = 0;
  gyroY = 0;
  gyroZ = 0;
  celsius = 25;
  /** Called before each sample is taken, so that a test can play a signal. */
  onSample: () => void = () => {};
  readonly #registers = new DataView(new ArrayBuffer(256));
  #fifo: number[] = [];
  #sampledNs = 0;

  constructor(options: I2cPins & { readonly address?: number }) {
    checkOptions("parts", options, { sda: "number", scl: "number", address: "number" });
    const device = byteRegisters({
      begin: () => this.#catchUp(),
      read: (register) => (register === FIFO_R_W ? (this.#fifo.shift() ?? 0) : this.#get(register)),
      write: (register, byte) => this.#write(register, byte),
      next: (register) => (register === FIFO_R_W ? register : (register + 1) & 0xff),
    });
    this.i2c = new I2cTarget(options, options.address ?? 0x68, device);
    this.leads = this.i2c.leads;
  }

  reset(): void {
    this.i2c.reset();
    this.#clear();
  }

  #clear(): void {
    new Uint8Array(this.#registers.buffer).fill(0);
    this.#registers.setUint8(PWR_MGMT_1, SLEEP);
    this.#registers.setUint8(WHO_AM_I, 0x68);
    this.#fifo = [];
  }

  #get(register: number): number {
    return this.#registers.getUint8(register);
  }

  #write(register: number, byte: number): void {
    if (register === USER_CTRL && byte & FIFO_RESET && !(this.#get(USER_CTRL) & FIFO_ENABLE)) this.#fifo = [];
    this.#registers.setUint8(register, byte);
    if (register === PWR_MGMT_1 && byte & DEVICE_RESET) this.#clear();
  }

  /** Takes the samples since the last transfer. Without its filter, the part samples eight times as often. */
  #catchUp(): void {
    const { nowNs } = this.leads.sda.time;
    const periodNs = ((this.#get(SMPLRT_DIV) + 1) * MS) / ((this.#get(CONFIG) & 7) % 7 === 0 ? 8 : 1);
    this.#sampledNs = Math.max(
      this.#sampledNs,
      nowNs - (this.#get(PWR_MGMT_1) & SLEEP ? 0 : FIFO_BYTES * periodNs),
    );
    for (; this.#sampledNs + periodNs <= nowNs; this.#sampledNs += periodNs) this.#sample();
    this.#fifo = this.#fifo.slice(-FIFO_BYTES);
    this.#registers.setUint16(FIFO_COUNT, this.#fifo.length);
  }

  #sample(): void {
    this.onSample();
    const put = (first: number, values: readonly number[], scale = 1): void => {
      for (const [at, value] of values.entries())
        this.#registers.setInt16(
          first + 2 * at,
          Math.max(-32_768, Math.min(32_767, Math.round(value * scale))),
        );
    };
    put(ACCEL_XOUT, [this.x, this.y, this.z], COUNTS_A_G[(this.#get(ACCEL_CONFIG) >> 3) & 3]);
    put(TEMP_OUT, [(this.celsius - 35) * 340 - 521]);
    put(GYRO_XOUT, [this.gyroX, this.gyroY, this.gyroZ], COUNTS_A_DEGREE[(this.#get(GYRO_CONFIG) >> 3) & 3]);
    if (!(this.#get(USER_CTRL) & FIFO_ENABLE)) return;
    for (const [at, bit] of FIFO_BITS.entries())
      if (this.#get(FIFO_EN) & bit)
        this.#fifo.push(this.#get(ACCEL_XOUT + 2 * at), this.#get(ACCEL_XOUT + 2 * at + 1));
  }
}
