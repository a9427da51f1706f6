/** The app's second UART. While it is selected, these functions serve those of common/peripherals.h. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

extern bool second_uart_is_selected;
/** A constant in a base that is not extended, whose compiler then drops the calls. */
#define SECOND_UART_IS_SELECTED (EXTENDED_BASE && second_uart_is_selected)

int32_t second_uart_open(uint32_t tx, uint32_t rx, uint32_t baud, uint32_t format);
int32_t second_uart_write(const uint8_t* bytes, uint32_t length);
int32_t second_uart_read(uint8_t* bytes, uint32_t capacity);
int32_t second_uart_flush(void);
bool second_uart_is_open(void);
void second_uart_reset(void);
