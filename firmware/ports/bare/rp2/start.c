/** From reset to board_main(): memory, clocks, peripherals. */
#include <string.h>

#include "../common/stack-mark.h"
#include "../../../wasm-runtime/traps.h"
#include "board.h"
#include "uart.h"
#include "variant.h"

extern uint8_t data_load[], data_start[], data_end[], bss_start[], bss_end[];

void reset(void);

void chip_reset_blocks(uint32_t bits) {
  reset_blocks(bits);
}

/**
 * 12 MHz * 100 / 5 / 5 = 48 MHz, the only clock that the ADC is specified for. boot2 has started the
 * others.
 */
static void start_adc_clock(void) {
  chip_reset_blocks(RESET_PLL_USB);
  REGISTER(PLL_USB_CS) = 1;
  REGISTER(PLL_USB_FBDIV) = 100;
  REGISTER(PLL_USB_PWR) = PLL_NO_SIGMA_DELTA | PLL_NO_OUTPUT;
  while ((REGISTER(PLL_USB_CS) & PLL_LOCKED) == 0) continue;
  REGISTER(PLL_USB_PRIM) = 5u << 16 | 5u << 12;
  REGISTER(PLL_USB_PWR) = PLL_NO_SIGMA_DELTA;
  REGISTER(CLK_ADC_CTRL) = CLK_ENABLE;
}

void reset(void) {
  memcpy(data_start, data_load, (uint32_t)(data_end - data_start));
  memset(bss_start, 0, (uint32_t)(bss_end - bss_start));
  stack_paint();
  board_note_reset();
  ticks_start();
  start_adc_clock();
  chip_reset_blocks(RESET_IO_BANK0 | RESET_PADS_BANK0 | RESET_TIMER | RESET_UART0 | RESET_UART1 |
                    RESET_ADC | RESET_PWM);
  board_start();
  uart_start();
  board_main();
}

/** Nothing that is enabled lands here: the program counter or a register is wrong. */
void unexpected(void) {
  base_panic(TRAP_NONE, 0);
}

#ifdef RP2040
#include "../cortex-m0plus/unaligned.h"
#else
/** Every fault is a panic, at the stacked program counter. An RP2350 makes unaligned accesses by itself. */
__attribute__((naked)) void hard_fault(void) {
  __asm__ volatile(
      "mrs r0, msp\n"
      "ldr r1, [r0, #24]\n"
      "movs r0, #0\n"
      "ldr r2, =base_panic\n"
      "bx r2\n");
}
#endif
