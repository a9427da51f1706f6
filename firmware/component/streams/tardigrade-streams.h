/**
 * Streams for `tardi_mqtt_t`. Their sources are in the folder streams/. Add those that you need to your own
 * program, which knows where its network stack's headers are.
 */
#pragma once
#include "tardigrade.h"

#ifdef __cplusplus
extern "C" {
#endif

/**
 * TCP over lwIP's raw API (streams/tardi-lwip.c). With NO_SYS, call lwIP and tardi_poll() from the same loop.
 * On a Pico W it takes the radio's lock. Without NO_SYS it needs LWIP_TCPIP_CORE_LOCKING.
 */
extern const tardi_stream_t tardi_lwip_stream;

/**
 * TCP over POSIX sockets (streams/tardi-sockets.c). It resolves a host name with getaddrinfo(), which blocks
 * the app. On a board with a watchdog, give the broker's IP address.
 */
extern const tardi_stream_t tardi_socket_stream;

/** Give either `ca` or `psk`. Nothing is copied, so the settings must outlive the app. */
typedef struct {
  /** Fills `bytes` from a cryptographic random number generator, and returns 0. Mbed TLS 4 has its own. */
  int (*random_bytes)(uint8_t* bytes, uint32_t length);

  /** The PEM certificates of the authorities to trust. */
  const char* ca;
  /** The name that the broker's certificate must list. The default is the host of the broker's URL. */
  const char* server_name;
  /** Returns the seconds since 1970, to check the dates of certificates. `ca` needs this or the next. */
  int64_t (*unix_seconds)(void);
  /** Accepts expired certificates, for a board that has no way to know the date. */
  bool ignores_dates;
  /** The board's own certificate and key in PEM, for a broker that asks for them. */
  const char *certificate, *key;

  /** A pre-shared key, and the name by which the broker knows it. */
  const uint8_t* psk;
  uint32_t psk_bytes;
  const char* psk_identity;
} tardi_tls_t;

/**
 * Returns TLS over another stream, with Mbed TLS 2.28, 3 or 4 (streams/tardi-mbedtls.c). There is one
 * such stream, and a further call while it is closed replaces its settings. If the settings are unusable, it
 * returns NULL, and tardi_start() and tardi_init() fail and name the cause.
 */
const tardi_stream_t* tardi_tls_stream(const tardi_stream_t* below, const tardi_tls_t* settings);

#ifdef __cplusplus
}
#endif
