#pragma once
#include <stdint.h>

/** UART0 on pins 0 and 1 is the link, UART1 on pins 4 and 5 the console; both 115200 baud, 8N1. */
void uart_start(void);
/** These work like port_link_room(), port_link_write() and port_link_read(), on UART0. */
uint32_t uart_room(void);
void uart_write(const uint8_t* bytes, uint32_t length);
uint32_t uart_read(uint8_t* bytes, uint32_t capacity);
