/**
 * The dormant mode (datasheet 2.11.3): every oscillator stops until a pin has an edge. The timer stops too,
 * so the uptime would be wrong afterwards. The board therefore restarts, with its RAM kept.
 */
#include "../../common/port.h"
#include "../peripherals/chip.h"
#include "../usb-registers.h"
#include "hal.h"

#define PINS 30
#define RESET_SOFTWARE 1u

/** No timer runs in this mode, so only pins end it. */
uint32_t hal_wake_sources(void) {
  return 1;
}

void hal_power_down(uint32_t rising, uint32_t falling, uint32_t ms) {
  (void)ms;
  /* From here on an edge stays latched, and ends the dormant mode at once. */
  __asm__ volatile("cpsid i" ::: "memory");
  if (port_edge_take() != 0) port_restart(RESET_SOFTWARE);
  for (uint32_t pin = 0; pin < PINS; pin += 1) {
    uint32_t edges = (rising >> pin & 1 ? GPIO_ROSE : 0) | (falling >> pin & 1 ? GPIO_FELL : 0);
    SET_BITS(DORMANT_WAKE_INTE(pin / 8)) = edges << 4 * (pin % 8);
  }
  SET_BITS(RESETS_RESET) = RESET_USB | RESET_ADC;
  REGISTER(CLK_USB_CTRL) = 0;
  REGISTER(CLK_ADC_CTRL) = 0;
  REGISTER(CLK_SYS_CTRL) = 0;
  while (REGISTER(CLK_SYS_SELECTED) != 1) continue;
  REGISTER(PLL_SYS_PWR) = PLL_OFF;
  REGISTER(PLL_USB_PWR) = PLL_OFF;
  REGISTER(ROSC_CTRL) = ROSC_OFF;
  REGISTER(XOSC_DORMANT) = GO_DORMANT;
  while ((REGISTER(XOSC_STATUS) & STABLE) == 0) continue;
  /* The boot ROM runs from the ring oscillator, which a watchdog's reset leaves as it is. */
  REGISTER(ROSC_CTRL) = ROSC_ON;
  while ((REGISTER(ROSC_STATUS) & STABLE) == 0) continue;
  port_restart(RESET_SOFTWARE);
}
