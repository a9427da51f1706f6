/** TLS over another stream, with Mbed TLS 2.28, 3 or 4. */
#include <string.h>

#include "mbedtls/ssl.h"
#include "mbedtls/version.h"
#include "tardigrade-streams.h"

#if defined(MBEDTLS_USE_PSA_CRYPTO) || defined(MBEDTLS_SSL_PROTO_TLS1_3) || MBEDTLS_VERSION_MAJOR >= 4
#include "psa/crypto.h"
#endif

static const tardi_stream_t* below;
static const tardi_tls_t* settings;
static tardi_stream_t stream;
static mbedtls_ssl_config config;
static mbedtls_ssl_context session;

static bool uses_tls, has_sent, is_established;
/** Why the stream below has ended, and why this one has. */
static int cause_below, cause;
/** Mbed TLS holds a record of this length that is not sent yet. It must be called with the same length. */
static uint32_t pending_bytes;

/* Version 4 takes its random numbers from PSA. */
#if MBEDTLS_VERSION_MAJOR < 4
static int random_bytes(void* unused, unsigned char* bytes, size_t length) {
  (void)unused;
  return settings->random_bytes(bytes, (uint32_t)length) == 0 ? 0 : MBEDTLS_ERR_SSL_NO_RNG;
}
#endif

static int from_below(int32_t count, int nothing) {
  if (count >= 0) return count > 0 ? (int)count : nothing;
  cause_below = (int)count;
  return MBEDTLS_ERR_SSL_CONN_EOF;
}
static int send_below(void* unused, const unsigned char* bytes, size_t length) {
  (void)unused;
  int32_t count = below->write(bytes, (uint32_t)length);
  has_sent |= count > 0;
  return from_below(count, MBEDTLS_ERR_SSL_WANT_WRITE);
}
static int receive_below(void* unused, unsigned char* bytes, size_t capacity) {
  (void)unused;
  return from_below(below->read(bytes, (uint32_t)capacity), MBEDTLS_ERR_SSL_WANT_READ);
}

#if defined(MBEDTLS_X509_CRT_PARSE_C)
/** Counts days in years that begin in March, so that a leap day comes last. */
static int64_t unix_seconds_of(const mbedtls_x509_time* time) {
  int year = time->year - (time->mon < 3);
  int month = (time->mon + 9) % 12;
  int days = 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + time->day - 719469;
  return (int64_t)days * 86400 + time->hour * 3600 + time->min * 60 + time->sec;
}

/** Mbed TLS skips the dates silently where it is built without a calendar, as it is on most boards. */
static int check_dates(void* unused, mbedtls_x509_crt* certificate, int depth, uint32_t* flags) {
  (void)unused;
  (void)depth;
  *flags &= ~(uint32_t)(MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE);
  if (settings->ignores_dates) return 0;
  int64_t now = settings->unix_seconds();
  if (now < unix_seconds_of(&certificate->valid_from) || now > unix_seconds_of(&certificate->valid_to))
    *flags |= MBEDTLS_X509_BADCERT_EXPIRED;
  return 0;
}

static int parse_certificates(mbedtls_x509_crt* chain, const char* pem) {
  mbedtls_x509_crt_free(chain);
  mbedtls_x509_crt_init(chain);
  return mbedtls_x509_crt_parse(chain, (const unsigned char*)pem, strlen(pem) + 1);
}

static const char* use_certificates(void) {
  static mbedtls_x509_crt authorities, own;
  static mbedtls_pk_context key;
  if (!settings->unix_seconds && !settings->ignores_dates) return "TLS needs unix_seconds or ignores_dates.";
  if (parse_certificates(&authorities, settings->ca) != 0) return "Mbed TLS cannot read the CA certificate.";
  mbedtls_ssl_conf_ca_chain(&config, &authorities, NULL);
  mbedtls_ssl_conf_verify(&config, check_dates, NULL);
  if (!settings->certificate) return NULL;
  const unsigned char* pem = (const unsigned char*)settings->key;
  mbedtls_pk_free(&key);
  mbedtls_pk_init(&key);
  if (!pem || parse_certificates(&own, settings->certificate) != 0 ||
#if MBEDTLS_VERSION_MAJOR == 3
      mbedtls_pk_parse_key(&key, pem, strlen(settings->key) + 1, NULL, 0, random_bytes, NULL) != 0 ||
#else
      mbedtls_pk_parse_key(&key, pem, strlen(settings->key) + 1, NULL, 0) != 0 ||
#endif
      mbedtls_ssl_conf_own_cert(&config, &own, &key) != 0)
    return "Mbed TLS cannot read the board's certificate or key.";
  return NULL;
}
#else
static const char* use_certificates(void) {
  return "Mbed TLS is built without certificates.";
}
#endif

static const char* use_psk(void) {
#if defined(MBEDTLS_KEY_EXCHANGE_SOME_PSK_ENABLED)
  /* With all suites on offer, a broker that also has a certificate would choose that. */
  static const int suites[] = {MBEDTLS_TLS_ECDHE_PSK_WITH_AES_128_CBC_SHA256,
                               MBEDTLS_TLS_PSK_WITH_AES_128_GCM_SHA256, MBEDTLS_TLS_PSK_WITH_AES_128_CCM,
                               MBEDTLS_TLS_PSK_WITH_AES_128_CBC_SHA256, 0};
  const unsigned char* identity = (const unsigned char*)settings->psk_identity;
  if (!identity || mbedtls_ssl_conf_psk(&config, settings->psk, settings->psk_bytes, identity,
                                        strlen(settings->psk_identity)) != 0)
    return "Mbed TLS refuses the pre-shared key or its identity.";
  mbedtls_ssl_conf_ciphersuites(&config, suites);
#if MBEDTLS_VERSION_MAJOR >= 3
  mbedtls_ssl_conf_max_tls_version(&config, MBEDTLS_SSL_VERSION_TLS1_2);
#endif
  return NULL;
#else
  return "Mbed TLS is built without pre-shared keys.";
#endif
}

static int cause_of(int error) {
  /* A server that does not use TLS closes the connection during the handshake. */
  if (cause_below == TARDI_CLOSED && has_sent && !is_established) return TARDI_TLS_FAILED;
  if (cause_below != 0) return cause_below;
  if (is_established) return error == MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE ? TARDI_TLS_FAILED : TARDI_CLOSED;
#if defined(MBEDTLS_X509_CRT_PARSE_C)
  if (error == MBEDTLS_ERR_X509_CERT_VERIFY_FAILED) {
    uint32_t flags = mbedtls_ssl_get_verify_result(&session);
    if (flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) return TARDI_CERTIFICATE_UNTRUSTED;
    if (flags & MBEDTLS_X509_BADCERT_EXPIRED) return TARDI_CERTIFICATE_EXPIRED;
    return flags & MBEDTLS_X509_BADCERT_CN_MISMATCH ? TARDI_CERTIFICATE_NAME : TARDI_CERTIFICATE_UNTRUSTED;
  }
#endif
  return TARDI_TLS_FAILED;
}

/** Turns what Mbed TLS returned into what a stream returns. */
static int32_t result_of(int result) {
  if (result > 0) return result;
  if (result == MBEDTLS_ERR_SSL_WANT_READ || result == MBEDTLS_ERR_SSL_WANT_WRITE) return 0;
  cause = cause_of(result);
  return cause;
}

/** Continues the handshake. Returns false while it is not finished, and after a failure. */
static bool is_ready(void) {
  if (cause == 0 && !is_established) {
    int result = mbedtls_ssl_handshake(&session);
    is_established = result == 0;
    if (result != 0) result_of(result);
  }
  return cause == 0 && is_established;
}

static int stream_open(const char* host, uint16_t port, bool is_tls) {
  uses_tls = is_tls;
  has_sent = is_established = false;
  cause_below = cause = 0;
  pending_bytes = 0;
  int status = below->open(host, port, false);
  if (status != 0 || !is_tls) return status;
  if (mbedtls_ssl_session_reset(&session) != 0) return TARDI_TLS_FAILED;
#if defined(MBEDTLS_X509_CRT_PARSE_C)
  if (mbedtls_ssl_set_hostname(&session, settings->server_name ? settings->server_name : host) != 0)
    return TARDI_TLS_FAILED;
#endif
  return 0;
}

static int32_t stream_read(uint8_t* bytes, uint32_t capacity) {
  if (!uses_tls) return below->read(bytes, capacity);
  if (!is_ready()) return cause;
  int result = mbedtls_ssl_read(&session, bytes, capacity);
#if defined(MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET)
  while (result == MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET)
    result = mbedtls_ssl_read(&session, bytes, capacity);
#endif
  return result_of(result);
}

static int32_t stream_write(const uint8_t* bytes, uint32_t length) {
  if (!uses_tls) return below->write(bytes, length);
  if (!is_ready()) return cause;
  if (pending_bytes != 0) length = pending_bytes;
  int result = mbedtls_ssl_write(&session, bytes, length);
  pending_bytes = result == MBEDTLS_ERR_SSL_WANT_WRITE ? length : 0;
  return result_of(result);
}

static const char* configure(void) {
  if (!below || !settings || (MBEDTLS_VERSION_MAJOR < 4 && !settings->random_bytes) ||
      !settings->ca == !settings->psk)
    return "TLS needs a stream, random_bytes, and either ca or psk.";
#if defined(MBEDTLS_USE_PSA_CRYPTO) || defined(MBEDTLS_SSL_PROTO_TLS1_3) || MBEDTLS_VERSION_MAJOR >= 4
  if (psa_crypto_init() != PSA_SUCCESS) return "Mbed TLS cannot start its PSA interface.";
#endif
  /* An earlier call may have set the stream up with other settings. */
  mbedtls_ssl_free(&session);
  mbedtls_ssl_config_free(&config);
  mbedtls_ssl_config_init(&config);
  mbedtls_ssl_init(&session);
  if (mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM,
                                  MBEDTLS_SSL_PRESET_DEFAULT) != 0)
    return "There is no memory for TLS.";
  mbedtls_ssl_conf_authmode(&config, MBEDTLS_SSL_VERIFY_REQUIRED);
#if MBEDTLS_VERSION_MAJOR < 3
  /* This version would also accept TLS 1.0 and 1.1. */
  mbedtls_ssl_conf_min_version(&config, MBEDTLS_SSL_MAJOR_VERSION_3, MBEDTLS_SSL_MINOR_VERSION_3);
#endif
#if MBEDTLS_VERSION_MAJOR < 4
  mbedtls_ssl_conf_rng(&config, random_bytes, NULL);
#endif
  const char* problem = settings->ca ? use_certificates() : use_psk();
  if (problem) return problem;
  if (mbedtls_ssl_setup(&session, &config) != 0) return "There is no memory for TLS.";
  mbedtls_ssl_set_bio(&session, NULL, send_below, receive_below, NULL);
  return NULL;
}

const tardi_stream_t* tardi_tls_stream(const tardi_stream_t* lower, const tardi_tls_t* given) {
  below = lower;
  settings = given;
  const char* problem = configure();
  if (problem) {
    tardi_refuse(TARDI_ARGUMENT, problem);
    return NULL;
  }
  stream = (tardi_stream_t){stream_open, stream_read, stream_write, below->close, below->wakes};
  return &stream;
}
