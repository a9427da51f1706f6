#pragma once
#include <stdbool.h>
#include <stdint.h>

/** Flash has whole settings. */
bool wifi_is_set(void);
/** No answer of the module is awaited. */
bool wifi_is_idle(void);
/** Prints a line for people, without any secret. host/develop/wifi/status.ts has the remedy for each. */
void wifi_print_status(void (*print)(const char* text));
/** Returns 67 for a signal of -67 dBm, or -1 without a connection or a recent answer from the module. */
int32_t wifi_signal(void);

uint32_t wifi_room(void);
/** Without a connection bytes are dropped, as on a wire that was pulled. */
void wifi_write(const uint8_t* bytes, uint32_t length);
/** Also does all that is due. While the link is not wanted, the module joins but does not connect. */
uint32_t wifi_read(uint8_t* bytes, uint32_t capacity, bool is_wanted);
