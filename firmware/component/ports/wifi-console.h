/**
 * The board's side of `tardi wifi --board esp32`: lines of text on the console, between whatever else is
 * printed there. boards/flashers/wifi-console.ts is the other side.
 *
 *   tardi-wifi status            tardi-wifi: STATUS
 *   tardi-wifi set HEX           tardi-wifi: saved | damaged | not saved
 *   tardi-wifi forget            tardi-wifi: forgotten | not saved
 *
 * HEX is a CRC-32, lowest byte first, and then the settings: seven strings that each end in a zero byte.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#define TARDI_WIFI_SETTINGS_BYTES_MAX 2560u

typedef struct {
  const char *network, *password, *brokers, *site, *device, *secret, *authority;
} tardi_wifi_settings_t;

typedef struct {
  /** Returns the words that follow "tardi-wifi: " for a status. */
  const char* (*status)(void);
  /** Stores the settings durably, or erases them if `length` is 0. Returns false if it fails. */
  bool (*save)(const uint8_t* bytes, uint32_t length);
  void (*print_line)(const char* prefix, const char* words);
  void (*restart)(void);
} tardi_wifi_console_t;

/** Takes one byte from the console, and acts at the end of a line. */
void tardi_wifi_console_take(const tardi_wifi_console_t* console, uint8_t byte);
/** Makes `settings` point into `bytes`. Returns false if those are not seven strings. */
bool tardi_wifi_settings_parse(const uint8_t* bytes, uint32_t length, tardi_wifi_settings_t* settings);
