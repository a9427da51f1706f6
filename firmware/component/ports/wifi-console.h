/**
 * The board's side of `tardi wifi` for an ESP32 or a Pico W: lines of text on the console, between whatever
 * else is printed there. boards/flashers/wifi-console.ts is the other side.
 *
 *   tardi-wifi status            tardi-wifi: STATUS
 *   tardi-wifi set HEX           tardi-wifi: saved | damaged | not saved
 *   tardi-wifi forget            tardi-wifi: forgotten | not saved
 *
 * HEX is a CRC-32, lowest byte first, and then the settings: seven strings that each end in a zero byte.
 * An eighth may follow for the last will. It is the digit of a tardi_will_t, and then the topic if any.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#define TARDI_WIFI_SETTINGS_BYTES_MAX 2560u

typedef struct {
  const char *network, *password, *brokers, *site, *device, *secret, *authority;
  const char* will_topic;
  uint8_t will;
} tardi_wifi_settings_t;

/** Stands in for missing settings, so that the app can start. The port reports that the network is down. */
#define TARDI_WIFI_UNSET ((tardi_wifi_settings_t){"", "", "mqtt://unset", "home", "unset", "", "", "", 0})
/** The members of a tardi_mqtt_t that come from the settings. */
#define TARDI_WIFI_MQTT(from) \
  .brokers = (from).brokers, .site = (from).site, .device = (from).device, .password = (from).secret, \
  .will = (tardi_will_t)(from).will, .will_topic = (from).will_topic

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
/** Makes `settings` point into `bytes`. Returns false if those are not seven or eight strings. */
bool tardi_wifi_settings_parse(const uint8_t* bytes, uint32_t length, tardi_wifi_settings_t* settings);
/** Gives `save` the bytes of these settings. Returns false if they are too long, or if it fails. */
bool tardi_wifi_settings_save(const tardi_wifi_settings_t* settings,
                              bool (*save)(const uint8_t* bytes, uint32_t length));
/** Returns the words for the statuses of the network and of MQTT. `not_joined` says why it is down. */
const char* tardi_wifi_status(const char* not_joined, int network, int mqtt);
