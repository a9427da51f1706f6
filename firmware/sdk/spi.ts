/** SPI, with the board as controller. */
import { CAPABILITY_SPI } from "../../assembly/codec/limits.generated";
import { ARGUMENT, PIN_INVALID } from "../../assembly/errors/codes.generated";
import { announce, USES_PIN_TWICE, USES_SPI_HZ, USES_SPI_MODE } from "./announce";
import { claimTwo } from "./claim";
import * as tardi from "./tardi";

/**
 * One SPI part on any four pins. Other parts may share all pins except `cs`. It needs the capability `spi`.
 * `mode` is 0 to 3. `hz` (10,000 or more) is the maximum clock rate. A Pico's own controllers reach
 * 62,500,000, with `sck`, `mosi` and `miso` on 18, 19 and 16, or on 10, 11 and 12, or on other SPI pins of
 * its pinout. On all other pins it reaches 350,000. `status` is 0,
 * -PIN_INVALID, -CAPABILITY_DENIED or -NOT_SUPPORTED.
 */
export class Spi {
  readonly status: i32;
  private readonly pins: u32;

  constructor(
    sck: u32,
    mosi: u32,
    miso: u32,
    cs: u32,
    private readonly mode: u32 = 0,
    private readonly hz: u32 = 1_000_000,
  ) {
    this.pins = sck | (mosi << 8) | (miso << 16) | (cs << 24);
    const areApart = sck != miso && sck != cs && mosi != miso && mosi != cs;
    if (!areApart) announce(USES_PIN_TWICE, sck == miso || sck == cs ? sck : mosi);
    announce(USES_SPI_HZ, hz);
    announce(USES_SPI_MODE, mode);
    const status = areApart ? claimTwo(cs, miso, CAPABILITY_SPI) : -PIN_INVALID;
    this.status = status < 0 ? status : claimTwo(sck, mosi, CAPABILITY_SPI);
  }

  /**
   * Sends the first `count` (up to 256) of `bytes` with `cs` low, highest bit first, and replaces them with
   * the bytes received. Those are 0xff if no part responds. Returns 0 or -ARGUMENT.
   */
  transfer(bytes: StaticArray<u8>, count: i32): i32 {
    if (this.status < 0) return this.status;
    if (<u32>count > <u32>bytes.length) return -ARGUMENT;
    return tardi.spi_transfer(this.pins, this.hz, this.mode, changetype<usize>(bytes), count);
  }
}
