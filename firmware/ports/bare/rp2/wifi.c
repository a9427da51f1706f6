/**
 * The link through a module with Espressif's ESP-AT firmware at UART0. It needs ESP-AT 2.4.0.0 or later on an
 * ESP32 or ESP32-C3, and 2.2.0.0 or later on an ESP8266. One command at a time:
 *
 *   FLUSH ► RESTART ► NO_ECHO ► NO_STORE ► STATION ► JOIN ► CLOSE ► JOINED ► KEY ► TLS ► ONLINE ◄──────┐
 *     ▲                                               ▲      ▲        └────► TCP ─────────┘ └► ASK ► SEND
 *     silence                                 a refusal      the connection ended
 *
 * Each way back leads through a PAUSE that doubles. Where TLS fails, TCP is tried only to tell a gateway that
 * is away from one that refuses: nothing is sent there. The module's passthrough mode would hide all of this.
 * An answer to ASK or SEND can be lost while flash is erased; RESYNC then leads back to ONLINE.
 * SIGNAL asks for the signal strength, as soon as a connection is open and then twice a minute.
 * Times are looked at when the base wakes, which is every 1.3 s at the least.
 */
#include "wifi.h"

#include "../common/crc32.h"
#include "../common/port.h"
#include "../common/ring.h"
#include "registers.h"
#include "uart.h"

/** As boards/flashers/wifi-settings.ts writes them; texts are quoted for the module, and end with a zero. */
extern const struct {
  uint32_t magic;
  uint32_t crc;
  char network[208];
  char gateway[80];
  /** One of the two is empty: a key for TLS, or a first line for plain TCP. */
  char key[72];
  char login[72];
} wifi_settings;
#define MAGIC 0x31494657u

/** Shorter than the longest command, so that as many blanks do no harm where no data is awaited. */
#define SEND_BYTES_MAX 240u
/** Enough to tell the module's lines apart. */
#define LINE_BYTES_MAX 16
#define SECOND_US 1000000u
/** Pauses are 0.5 to 1 s at first, and 8 to 16 s at last. */
#define PAUSE_US (1u << 19)
#define DOUBLINGS_MAX 4
/** In a row. A module whose network is congested is busy for some of them. */
#define RESYNCS_MAX 6
/** Data that stands still for so long has lost bytes in a full ring. */
#define DATA_GAP_US 100000u
#define SIGNAL_SECONDS 30

enum {
  PAUSE, FLUSH, RESTART, NO_ECHO, NO_STORE, STATION, JOIN, CLOSE, JOINED, KEY, TLS, TCP,
  ONLINE, ASK, SEND, RESYNC, SIGNAL
};
/**
 * Each command follows "AT". These are two tables, because padding would nearly double the flash that a table
 * of structs takes.
 */
static const char* const wifi_commands[] = {
    [FLUSH] = "",
    [RESTART] = "+RST",
    [NO_ECHO] = "E0",
    [NO_STORE] = "+SYSSTORE=0",
    [STATION] = "+CWMODE=1",
    [JOIN] = "+CWJAP=",
    [CLOSE] = "+CIPCLOSE",
    [KEY] = "+CIPSSLCPSK=",
    [TLS] = "+CIPSTART=\"SSL\",",
    [TCP] = "+CIPSTART=\"TCP\",",
    [ASK] = "+CIPSEND=",
    [RESYNC] = "",
    [SIGNAL] = "+CWJAP?",
};
static const uint8_t wifi_wait_seconds[] = {
    [FLUSH] = 1, [RESTART] = 5, [NO_ECHO] = 2, [NO_STORE] = 2, [STATION] = 5, [JOIN] = 20,  [CLOSE] = 10,
    [KEY] = 2,   [TLS] = 60,    [TCP] = 60,    [ASK] = 1,      [SEND] = 1,    [RESYNC] = 1, [SIGNAL] = 1,
};

static const char wifi_resting[] = "resting";

static struct {
  bool is_set;
  /** The gateway has spoken on this connection, so it has accepted the board. */
  bool is_heard;
  uint8_t step, after_pause, failures, resyncs;
  /** The digit of "+CWJAP:". */
  char join_error;
  /** In dB below a milliwatt, or 0: the last whole answer to SIGNAL, and the one that is arriving. */
  uint8_t signal, next_signal;
  bool is_in_signal;
  uint8_t send_bytes, line_bytes;
  char line[LINE_BYTES_MAX + 1];
  /** What is left of a "+IPD,length:". */
  uint16_t data_bytes;
  uint32_t began_us, wait_us, heard_us, signal_us;
  /** It is null until the settings have been checked. */
  const char* status;
} wifi;
RING(wifi_out, LINK_OUT_BYTES);

static void wifi_put(uint8_t byte) {
  uart_write(&byte, 1);
}
static void wifi_print(const char* text) {
  while (*text != 0) wifi_put(*text++);
}
static void wifi_print_number(uint32_t number) {
  if (number >= 10) wifi_print_number(number / 10);
  wifi_put('0' + number % 10);
}

static void wifi_tell(const char* status) {
  if (status == wifi.status) return;
  wifi.status = status;
  wifi_print_status(port_console);
}

static void wifi_enter(uint32_t step) {
  wifi.step = step;
  wifi.began_us = REGISTER(TIMER_RAW_LOW);
  wifi.wait_us = wifi_wait_seconds[step] * SECOND_US;
  wifi.join_error = wifi.next_signal = 0;
  if (step == SIGNAL) wifi.signal_us = wifi.began_us;
  else if (step < ONLINE || step == RESYNC) wifi.signal = 0;
  /* A reset of this chip, or a lost prompt, may have left the module waiting for data. */
  if (step == FLUSH || step == RESYNC)
    for (uint32_t count = 0; count < SEND_BYTES_MAX; count += 1) wifi_put(' ');
  if (wifi_commands[step] == 0) return;
  if (wifi_commands[step][0] != 0) wifi_print("AT");
  wifi_print(wifi_commands[step]);
  if (step == JOIN) wifi_print(wifi_settings.network);
  if (step == KEY) wifi_print(wifi_settings.key);
  if (step == TLS || step == TCP) wifi_print(wifi_settings.gateway);
  if (step == ASK) wifi_print_number(wifi.send_bytes);
  wifi_print("\r\n");
}

static void wifi_fail(const char* status, uint32_t step) {
  wifi_tell(status);
  wifi_enter(PAUSE);
  wifi.after_pause = step;
  wifi.wait_us = (PAUSE_US + port_random() % PAUSE_US) << wifi.failures;
  if (wifi.failures < DOUBLINGS_MAX) wifi.failures += 1;
}

static void wifi_on_signal(void) {
  wifi.signal = wifi.next_signal;
  wifi_enter(ONLINE);
}

static void wifi_on_ok(void) {
  bool is_plain = wifi_settings.key[0] == 0;
  if (wifi.step == (is_plain ? TCP : TLS)) {
    wifi.is_heard = false;
    wifi.resyncs = 0;
    wifi_out.tail = wifi_out.head;
    for (const char* at = wifi_settings.login; *at != 0; at += 1) ring_put(&wifi_out, *at);
    wifi_enter(SIGNAL);
  } else if (wifi.step == SIGNAL) wifi_on_signal();
  else if (wifi.step == TCP) wifi_fail("gateway refuses", CLOSE);
  else if (wifi.step >= NO_ECHO && wifi.step <= KEY && wifi.step != JOINED) wifi_enter(wifi.step + 1);
}

static void wifi_on_end(void) {
  if (wifi.step >= ONLINE) wifi_fail(wifi.is_heard ? "connection lost" : "gateway refuses", CLOSE);
}

static void wifi_on_error(void) {
  switch (wifi.step) {
    case NO_STORE:
    case KEY: return wifi_fail("module too old", FLUSH);
    case JOIN:
      return wifi_fail(wifi.join_error == '2'   ? "wrong password"
                       : wifi.join_error == '3' ? "network not found"
                                                : "cannot join",
                       JOIN);
    case CLOSE: return wifi_enter(JOINED);
    case TLS: return wifi_enter(TCP);
    case TCP: return wifi_fail("gateway not reached", NO_ECHO);
    case RESYNC: return;
    case SIGNAL: return wifi_on_signal();
    default: return wifi_on_end();
  }
}

/** The rest of the line, if it begins so. */
static const char* wifi_after(const char* start) {
  const char* at = wifi.line;
  while (*start != 0)
    if (*at++ != *start++) return 0;
  return at;
}

static void wifi_on_line(void) {
  const char* join_error = wifi_after("+CWJAP:");
  if (join_error != 0) wifi.join_error = *join_error;
  else if (wifi_after("OK\r")) wifi_on_ok();
  else if (wifi_after("ERROR\r") || wifi_after("FAIL\r")) wifi_on_error();
  else if (wifi_after("SEND OK") && wifi.step == SEND) wifi_enter(ONLINE);
  else if (wifi_after("CLOSED") || wifi_after("SEND FAIL") || wifi_after("WIFI DISC")) wifi_on_end();
  else if (wifi_after("ready\r")) {
    if (wifi.step > RESTART) wifi_fail("module restarted", NO_ECHO);
    else wifi_enter(NO_ECHO);
  }
}

/**
 * The answer is +CWJAP:"ssid","bssid",channel,rssi,... and longer than `line`. A network's name may contain
 * anything, but after the last quote only the signal is negative.
 */
static void wifi_scan_for_signal(uint8_t byte) {
  if (byte == '"') wifi.next_signal = 0;
  if (byte < '0' || byte > '9') wifi.is_in_signal = byte == '-';
  else if (wifi.is_in_signal) wifi.next_signal = 10 * wifi.next_signal + byte - '0';
}

/** Any byte but data. The prompt and the head of data end without a line feed. */
static void wifi_on_byte(uint8_t byte) {
  wifi_scan_for_signal(byte);
  const char* digits = byte == ':' ? wifi_after("+IPD,") : 0;
  if (digits != 0) {
    while (*digits >= '0' && *digits <= '9') wifi.data_bytes = 10 * wifi.data_bytes + *digits++ - '0';
  } else if (byte == '>' && wifi.line_bytes == 0 && wifi.step == ASK) {
    for (; wifi.send_bytes > 0 && ring_take(&wifi_out, &byte); wifi.send_bytes -= 1) wifi_put(byte);
    wifi.resyncs = 0;
    wifi_enter(SEND);
  } else if (byte == '\n') wifi_on_line();
  else {
    if (wifi.line_bytes < LINE_BYTES_MAX) wifi.line[wifi.line_bytes++] = byte;
    wifi.line[wifi.line_bytes] = 0;
    return;
  }
  wifi.line[0] = wifi.line_bytes = 0;
}

static void wifi_ask_to_send(void) {
  uint32_t waiting = ring_used(&wifi_out);
  if (waiting == 0) return;
  wifi.send_bytes = waiting < SEND_BYTES_MAX ? waiting : SEND_BYTES_MAX;
  wifi_enter(ASK);
}

/** Only when all that came has been read: an answer that waited for a slow app is not late. */
static void wifi_go_on(bool is_wanted) {
  uint32_t now_us = REGISTER(TIMER_RAW_LOW);
  if (now_us - wifi.heard_us > DATA_GAP_US) wifi.data_bytes = 0;
  if (wifi.step == JOINED) {
    if (!is_wanted) return wifi_tell(wifi_resting);
    if (wifi.status == wifi_resting) wifi_tell("starting");
    wifi_enter(wifi_settings.key[0] == 0 ? TCP : KEY);
  } else if (wifi.step == ONLINE) {
    if (!is_wanted) wifi_enter(CLOSE);
    else if (now_us - wifi.signal_us >= SIGNAL_SECONDS * SECOND_US) wifi_enter(SIGNAL);
    else wifi_ask_to_send();
  } else if (now_us - wifi.began_us < wifi.wait_us) return;
  else if (wifi.step == PAUSE) wifi_enter(wifi.after_pause);
  else if (wifi.step == FLUSH) wifi_enter(RESTART);
  else if (wifi.step == RESYNC) wifi_enter(ONLINE);
  else if (wifi.step > ONLINE && wifi.resyncs++ < RESYNCS_MAX) wifi_enter(RESYNC);
  else wifi_fail("module silent", FLUSH);
}

uint32_t wifi_read(uint8_t* bytes, uint32_t capacity, bool is_wanted) {
  uint32_t length = 0;
  for (uint8_t byte; length < capacity && uart_read(&byte, 1) == 1;) {
    wifi.heard_us = REGISTER(TIMER_RAW_LOW);
    if (wifi.data_bytes == 0) {
      wifi_on_byte(byte);
      continue;
    }
    wifi.data_bytes -= 1;
    /* Whoever answers the test of plain TCP has proved nothing. */
    if (wifi.step < ONLINE) continue;
    bytes[length++] = byte;
    wifi.is_heard = true;
    wifi.failures = 0;
    wifi_tell("online");
  }
  if (length < capacity) wifi_go_on(is_wanted);
  return length;
}

uint32_t wifi_room(void) {
  return ring_room(&wifi_out);
}
void wifi_write(const uint8_t* bytes, uint32_t length) {
  for (uint32_t at = 0; at < length && wifi.step >= ONLINE; at += 1) ring_put(&wifi_out, bytes[at]);
  port_signal();
}

bool wifi_is_set(void) {
  if (wifi.status != 0) return wifi.is_set;
  wifi.is_set = wifi_settings.magic == MAGIC &&
                wifi_settings.crc == crc32_update(0, (const uint8_t*)wifi_settings.network, sizeof wifi_settings - 8);
  wifi.status = wifi.is_set ? "starting" : "off";
  wifi.after_pause = FLUSH;
  return wifi.is_set;
}
bool wifi_is_idle(void) {
  return wifi.step == PAUSE || wifi.step == JOINED;
}
void wifi_print_status(void (*print)(const char* text)) {
  print("wifi: ");
  print(wifi.status);
  print("\r\n");
}
int32_t wifi_signal(void) {
  return wifi.signal == 0 ? -1 : wifi.signal;
}
