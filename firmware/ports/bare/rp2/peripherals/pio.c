/**
 * Pulses that are too short for a processor with interrupts, by the PIO (datasheet chapter 3). Each call
 * resets the block and loads its program, so nothing is left of the call before.
 */
#include "chip.h"

#define AUTOPULL_24 (1u << 17 | 24u << 25)
#define JOIN_TX (1u << 30)
#define JOIN_RX (1u << 31)
#define ENABLE 1u
#define RESTART (1u << 4)
#define SET_PINDIRS_1 0xe081u
#define POLL_NS 10000u
#define PIXEL_NS 30000u
#define LATCH_NS 300000u
#define SILENCE_US 1000u

/** At 8 MHz: a 0 is high for 375 ns of 1,250, a 1 for 750. */
static const uint16_t STRIP[] = {
    0x6021, /* out x, 1          waits here, low */
    0xe201, /* set pins, 1 [2] */
    0xa201, /* mov pins, x [2] */
    0xe200, /* set pins, 0 [2] */
};
/** At 2 MHz: the loop counts microseconds. */
static const uint16_t WIDTHS[] = {
    0xa02b, /* mov x, ~null */
    0x20a0, /* wait 1 pin 0 */
    0x0043, /* jmp x--, 3 */
    0x00c2, /* jmp pin, 2 */
    0xa0c9, /* mov isr, ~x */
    0x8020, /* push block */
};

static void load(const uint16_t* program, uint32_t length, uint32_t pin, uint32_t mhz) {
  chip_reset_blocks(RESET_PIO0);
  for (uint32_t at = 0; at < length; at += 1) REGISTER(PIO_INSTR_MEM(at)) = program[at];
  REGISTER(PIO_CLKDIV) = (SYSTEM_HZ / 1000000u << 16) / mhz;
  REGISTER(PIO_EXECCTRL) = pin << 24 | (length - 1) << 12;                  /* JMP_PIN, WRAP_TOP */
  REGISTER(PIO_PINCTRL) = 1u << 26 | 1u << 20 | pin << 15 | pin << 5 | pin; /* one pin for SET, OUT and IN */
  REGISTER(PIO_CTRL) = RESTART;
}

/** The joined FIFO covers 240 µs of interrupts. */
int32_t port_strip_write(uint32_t pin, const uint8_t* bytes, uint32_t pixels) {
  port_line(pin, LINE_LOW, 0);
  load(STRIP, sizeof STRIP / sizeof *STRIP, pin, 8);
  REGISTER(PIO_SHIFTCTRL) = JOIN_TX | AUTOPULL_24;
  REGISTER(PIO_INSTR) = SET_PINDIRS_1;
  REGISTER(GPIO_CTRL(pin)) = FUNCTION_PIO0;
  for (; pixels > 0; pixels -= 1, bytes += 3) {
    /* It begins with a full FIFO: this loop's first turn may wait for flash longer than a pixel takes. */
    while (REGISTER(PIO_FSTAT) & PIO_TX_FULL) {
      REGISTER(PIO_CTRL) = ENABLE;
      chip_delay_ns(POLL_NS);
    }
    REGISTER(PIO_TXF) = (uint32_t)bytes[0] << 24 | bytes[1] << 16 | bytes[2] << 8;
  }
  REGISTER(PIO_CTRL) = ENABLE;
  while ((REGISTER(PIO_FSTAT) & PIO_TX_EMPTY) == 0) chip_delay_ns(POLL_NS);
  chip_delay_ns(2 * PIXEL_NS);
  REGISTER(PIO_CTRL) = 0;
  REGISTER(GPIO_CTRL(pin)) = FUNCTION_SIO;
  chip_delay_ns(LATCH_NS);
  return 0;
}

/** The PIO sees every pin, whatever its function. */
int32_t port_pulses_read(uint32_t pin, uint32_t low_us, uint8_t* widths, uint32_t capacity) {
  load(WIDTHS, sizeof WIDTHS / sizeof *WIDTHS, pin, 2);
  REGISTER(PIO_SHIFTCTRL) = JOIN_RX;
  port_line(pin, LINE_LOW, low_us * 1000);
  REGISTER(PIO_CTRL) = ENABLE;
  port_line(pin, LINE_RELEASED, 0);
  uint32_t count = 0;
  for (uint32_t since = REGISTER(TIMER_RAW_LOW); count < capacity;) {
    if ((REGISTER(PIO_FSTAT) & PIO_RX_EMPTY) == 0) {
      uint32_t us = REGISTER(PIO_RXF);
      widths[count++] = us > 255 ? 255 : (uint8_t)us;
      since = REGISTER(TIMER_RAW_LOW);
    } else if (REGISTER(TIMER_RAW_LOW) - since > SILENCE_US) break;
    else chip_delay_ns(POLL_NS);
  }
  REGISTER(PIO_CTRL) = 0;
  return (int32_t)count;
}
