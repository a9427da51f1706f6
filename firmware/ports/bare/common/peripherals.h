/**
 * The optional half of a port's seam: what buses and timed pins are made of. A port defines what its chip
 * has; the rest answers -ERROR_NOT_SUPPORTED (no-peripherals.c). The system has checked ranges, and has made
 * each pin of a bus an input that is pulled up.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/** The app is gone: no edge is watched or waits, its UART is closed, PWM has its first frequency. */
void port_peripherals_reset(void);

/* Lines: I2C, SPI and 1-Wire are the system's, and want these two only. */

#define LINE_LOW 0u
#define LINE_HIGH 1u
#define LINE_RELEASED 2u
/** Drives or releases a pin, waits at least `hold_ns` (25 ms at most), and returns the pin's level. */
int32_t port_line(uint32_t pin, uint32_t drive, uint32_t hold_ns);
/** Pulls a pin low, releases it, and returns its level `sample_us` later; exact to a microsecond. */
int32_t port_line_pulse(uint32_t pin, uint32_t low_us, uint32_t sample_us);

/* Pulses */

/**
 * Pulls a pin low, releases it, and measures how long it is high each time, in microseconds up to 255. Ends
 * when a millisecond brought no pulse; returns their count.
 */
int32_t port_pulses_read(uint32_t pin, uint32_t low_us, uint8_t* widths, uint32_t capacity);
/** Sends three bytes a pixel with the timing of a WS2812B, and holds the pin low for 300 µs and on. */
int32_t port_strip_write(uint32_t pin, const uint8_t* bytes, uint32_t pixels);
/** -ERROR_PIN_INVALID where it would change another pin's. The duty is written again afterwards. */
int32_t port_pwm_frequency(uint32_t pin, uint32_t hz);

/* Edges: an interrupt puts them into a ring of EDGES_MAX and signals the base. */

int32_t port_edge_watch(uint32_t pin);
/** The oldest, as firmware/system/edges.ts draws it; 0 without one. */
uint64_t port_edge_take(void);

/* The app's UART, with a ring of TRANSFER_BYTES_MAX each way. Received bytes are told as an edge of `rx`. */

/** Eight bits. Formats: 0 no parity, 1 even, 2 odd, 3 no parity and two stop bits. */
int32_t port_uart_open(uint32_t tx, uint32_t rx, uint32_t baud, uint32_t format);
/** All of them, or none and -ERROR_PART_BUSY. */
int32_t port_uart_write(const uint8_t* bytes, uint32_t length);
/**
 * Returns the count of bytes. After one was lost or garbled, it returns -ERROR_INPUT_LOST once, and empties
 * the ring unless `capacity` is 0.
 */
int32_t port_uart_read(uint8_t* bytes, uint32_t capacity);
/** Returns when the last stop bit has left. */
int32_t port_uart_flush(void);

/** While it is true the link rests, and port_wait() may stop whatever timer and edges do not need. */
void port_sleep(bool is_asleep);
