/**
 * SPI through the chip's two controllers (datasheet 4.4), where the pins belong to one of them. The chip
 * select is a plain output, because the controller's own would rise between bytes in modes 0 and 2.
 */
#include "chip.h"
#include "hal.h"
#include "system.h"

/** Registers, as indexes of words. */
enum { SSPCR0, SSPCR1, SSPDR, SSPSR, SSPCPSR };
#define EIGHT_BITS 7u
#define SPI_ENABLE (1u << 1)
#define RX_NOT_EMPTY (1u << 2)
#define SPI_BUSY (1u << 4)
#define FIFO_BYTES 8u

uint32_t hal_spi_driver(uint32_t pins, uint32_t hz, uint32_t mode, uint32_t at, uint32_t length) {
  /* In each group of four pins, the first is MISO, the third SCK and the last MOSI. Bit 3 is the block. */
  uint32_t block = pins >> 3 & 1;
  if ((pins & 0x0b0b0bu) != (block ? 0x080b0au : 0x000302u)) return 0;
  volatile uint32_t* spi = &REGISTER(SPI0 + block * (SPI1 - SPI0));
  chip_reset_blocks(RESET_SPI0 << block);
  /* Both dividers round up, so the clock is never faster than `hz`. */
  uint32_t cycles = (SYSTEM_HZ - 1) / hz, prescale = 2 * (cycles / 512 + 1), half_ns = 4 * cycles;
  spi[SSPCPSR] = prescale;
  spi[SSPCR0] = cycles / prescale << 8 | (mode & 1) << 7 | (mode & 2) << 5 | EIGHT_BITS;
  spi[SSPCR1] = SPI_ENABLE;
  chip_select_function(pins, 3, FUNCTION_SPI);
  /* The clock keeps its idle level when it gets its pin back. */
  port_line(pins & 0xff, mode >> 1, half_ns);
  port_line(pins >> 24, LINE_LOW, half_ns);
  uint8_t* bytes = system_arena + at;
  for (uint32_t sent = 0, received = 0; received < length;) {
    if (sent < length && sent - received < FIFO_BYTES) spi[SSPDR] = bytes[sent++];
    if (spi[SSPSR] & RX_NOT_EMPTY) bytes[received++] = (uint8_t)spi[SSPDR];
  }
  while (spi[SSPSR] & SPI_BUSY) continue;
  port_line(pins >> 24, LINE_HIGH, half_ns);
  chip_select_function(pins, 3, FUNCTION_SIO);
  return 1;
}
