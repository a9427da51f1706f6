#include "chip.h"

#include <string.h>

#include "variant.h"

#define FIRST_IRQ_VECTOR 16

static void (*vectors[FIRST_IRQ_VECTOR + IRQS])(void) __attribute__((aligned(VECTORS_ALIGNMENT)));

void chip_select_function(uint32_t pins, uint32_t count, uint32_t function) {
  for (; count > 0; count -= 1, pins >>= 8) REGISTER(GPIO_CTRL(pins & 0xff)) = function;
}

void chip_on_interrupt(uint32_t irq, void (*handler)(void)) {
  if (vectors[0] == 0) memcpy(vectors, (const void*)REGISTER(SCB_VTOR), sizeof vectors);
  vectors[FIRST_IRQ_VECTOR + irq] = handler;
  __asm__ volatile("dsb" ::: "memory");
  REGISTER(SCB_VTOR) = (uintptr_t)vectors;
  __asm__ volatile("dsb" ::: "memory");
  nvic_write(NVIC_ISER, irq);
}

void port_peripherals_reset(void) {
  app_uart_reset();
  if (EXTENDED_BASE) second_uart_reset();
  edges_reset();
  chip_reset_blocks(RESET_PWM);
}
