/**
 * Sleep: both PLLs stop, and the chip waits at the crystal's 12 MHz. The crystal runs on, since the timer and
 * the watchdog count it.
 */
#include "../link.h"
#include "chip.h"

#define FROM_CRYSTAL 0u
#define FROM_PLL 1u

static void select_clock(uint32_t source) {
  REGISTER(CLK_SYS_CTRL) = source;
  while (REGISTER(CLK_SYS_SELECTED) != 1u << source) continue;
}

static void power_plls(uint32_t bits) {
  REGISTER(PLL_SYS_PWR) = bits;
  REGISTER(PLL_USB_PWR) = bits;
}

static void doze(void) {
  /* UARTs and PWM count the system's clock. */
  if ((REGISTER(UART0 + UART_FR) & UART_FR_BUSY) != 0 || app_uart_is_open() || REGISTER(PWM_EN) != 0 ||
      (EXTENDED_BASE && second_uart_is_open()) || !link_rest()) {
    __asm__ volatile("wfi" ::: "memory");
    return;
  }
  REGISTER(CLK_ADC_CTRL) = 0;
  select_clock(FROM_CRYSTAL);
  power_plls(PLL_OFF);
  __asm__ volatile("wfi" ::: "memory");
  power_plls(PLL_NO_SIGMA_DELTA | PLL_NO_OUTPUT);
  while ((REGISTER(PLL_SYS_CS) & REGISTER(PLL_USB_CS) & PLL_LOCKED) == 0) continue;
  power_plls(PLL_NO_SIGMA_DELTA);
  select_clock(FROM_PLL);
  REGISTER(CLK_ADC_CTRL) = CLK_ENABLE;
}

void port_sleep(bool is_asleep) {
  board_doze = is_asleep ? doze : 0;
}
