/**
 * I2C through the chip's two controllers (datasheet 4.3). Each transfer resets its controller and borrows the
 * pins, so nothing is left of a fault. The system drives the lines itself in the cases that a controller
 * cannot handle: other pins, a transfer without data, and a bus that is stuck.
 */
#include "chip.h"
#include "hal.h"
#include "system.h"

/** Registers, as indexes of words. IC_CON's reset value is a fast controller that can repeat a START. */
enum {
  IC_TAR = 0x04 / 4,
  IC_DATA_CMD = 0x10 / 4,
  IC_FS_SCL_HCNT = 0x1c / 4,
  IC_FS_SCL_LCNT = 0x20 / 4,
  IC_RAW_INTR_STAT = 0x34 / 4,
  IC_ENABLE = 0x6c / 4,
  IC_TXFLR = 0x74 / 4,
  IC_RXFLR = 0x78 / 4,
  IC_SDA_HOLD = 0x7c / 4,
  IC_TX_ABRT_SOURCE = 0x80 / 4,
};
#define CMD_READ (1u << 8)
#define CMD_STOP (1u << 9)
#define STOP_DET (1u << 9)
#define ADDRESS_NOACK (1u << 0)
#define DATA_NOACK (1u << 3)
/** The controller adds 1 cycle to the low time, and 7 plus the spike filter's 7 to the high time. */
#define ADDED_CYCLES 15u
/** SDA holds for 300 ns after SCL has fallen. */
#define HOLD_CYCLES 38u
/** Half of a FIFO, so that the bytes of all queued reads fit into the other one. */
#define QUEUED_MAX 8u
#define POLL_US 16u

uint32_t hal_i2c_driver(uint32_t pins, uint32_t hz, uint32_t timeout_us, uint32_t address, uint32_t at,
                        uint32_t writes, uint32_t reads) {
  uint32_t sda = pins & 0xff, scl = pins >> 8 & 0xff, count = writes + reads;
  uint32_t levels = REGISTER(SIO_GPIO_IN);
  if ((sda & 1) != 0 || ((sda ^ scl) & 3) != 1 || count == 0 || (levels >> sda & levels >> scl & 1) == 0) return 0;
  uint32_t block = sda >> 1 & 1;
  volatile uint32_t* i2c = &REGISTER(I2C0 + block * (I2C1 - I2C0));
  chip_reset_blocks(RESET_I2C0 << block);
  /* 53 % low meets the 1.3 us of fast mode. */
  uint32_t period = SYSTEM_HZ / hz + 1, low = period * 17 >> 5;
  i2c[IC_FS_SCL_LCNT] = low;
  i2c[IC_FS_SCL_HCNT] = period - low - ADDED_CYCLES;
  i2c[IC_SDA_HOLD] = HOLD_CYCLES;
  i2c[IC_TAR] = address;
  i2c[IC_ENABLE] = 1;
  chip_select_function(pins, 2, FUNCTION_I2C);

  uint8_t* bytes = system_arena + at;
  /* A byte gets the time of 16 bits, because slow edges lengthen the clock. */
  uint32_t polls = (timeout_us + ((count + 3) * period >> 3)) / POLL_US;
  uint32_t sent = 0, received = 0, has_stopped;
  do {
    /* A change from writing to reading repeats the START. */
    if (sent < count && i2c[IC_TXFLR] < QUEUED_MAX) {
      uint32_t command = sent < writes ? bytes[sent] : CMD_READ;
      i2c[IC_DATA_CMD] = ++sent == count ? command | CMD_STOP : command;
    }
    chip_delay_ns(POLL_US * 1000);
    has_stopped = i2c[IC_RAW_INTR_STAT] & STOP_DET;
    while (i2c[IC_RXFLR] != 0) bytes[received++] = (uint8_t)i2c[IC_DATA_CMD];
  } while (!has_stopped && --polls != 0);
  uint32_t abort = i2c[IC_TX_ABRT_SOURCE];
  chip_select_function(pins, 2, FUNCTION_SIO);

  if (abort & ADDRESS_NOACK) return -ERROR_PART_MISSING;
  if (abort & DATA_NOACK) return -ERROR_PART_REFUSED;
  if (abort == 0 && !has_stopped) return -ERROR_BUS_TIMEOUT;
  /* Noise can look like a STOP before the end. */
  return abort == 0 && sent + received == count + reads ? 1 : -ERROR_BUS_STUCK;
}
