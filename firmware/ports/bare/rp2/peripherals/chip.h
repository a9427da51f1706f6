/** What the peripherals of the full base share. */
#pragma once
#include "../../common/peripherals.h"
#include "../../common/table.generated.h"
#include "../board.h"
#include "../extended/second-uart.h"
#include "../registers.h"

/** Gives a function to the pins in the lowest `count` bytes of `pins`. */
void chip_select_function(uint32_t pins, uint32_t count, uint32_t function);
/** Makes `handler` an interrupt's, and enables it. */
void chip_on_interrupt(uint32_t irq, void (*handler)(void));
/** Waits at least so long, 25 ms at most. */
void chip_delay_ns(uint32_t ns);

/** From interrupts only. They have one priority, so the ring has one writer at a time. */
__attribute__((long_call)) void edges_put(uint32_t pin, uint32_t level);
void edges_reset(void);
void app_uart_reset(void);
bool app_uart_is_open(void);
