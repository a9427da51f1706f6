#include "input.h"

enum kind { OK, ERROR, OTHER, SIGNAL, NETWORK };
struct reply {
  enum kind kind;
  int value;
};
struct modem {
  enum { OFF, SEARCHING, ONLINE, SENDING } state;
  int signal, sent, length;
  char line[64];
};

static const char* const LINES[] = {"OK", "ERROR", "+CSQ: 21,0", "+CREG: 0,1", "+CREG: 0,2", "RING", "OK", "+CSQ: 6,99"};
static char received[3072];
static int received_count;

void prepare(void) {
  for (int at = 0; at < sizes.samples; at++)
    received_count += sprintf(received + received_count, "%s\r\n", LINES[(samples[at] >> 3) & 7]);
}

static struct reply parse(const char* line) {
  if (strcmp(line, "OK") == 0) return (struct reply){OK};
  if (strcmp(line, "ERROR") == 0) return (struct reply){ERROR};
  if (strncmp(line, "+CSQ: ", 6) == 0) return (struct reply){SIGNAL, atoi(line + 6)};
  if (strncmp(line, "+CREG: ", 7) != 0) return (struct reply){OTHER};
  return (struct reply){NETWORK, atoi(strchr(line, ',') + 1)};
}

static void handle(struct modem* modem, struct reply reply) {
  if (reply.kind == SIGNAL) modem->signal = reply.value;
  else if (reply.kind == ERROR) modem->state = OFF;
  else if (reply.kind == NETWORK) modem->state = reply.value == 1 ? ONLINE : SEARCHING;
  else if (modem->state == ONLINE && modem->signal > 9) modem->state = SENDING;
  else if (modem->state == SENDING && reply.kind == OK) {
    modem->sent += modem->signal;
    modem->state = ONLINE;
  }
}

static void take(struct modem* modem, int byte) {
  if (byte == 10) {
    modem->line[modem->length] = 0;
    handle(modem, parse(modem->line));
    modem->length = 0;
  } else if (byte != 13 && modem->length < 63) modem->line[modem->length++] = byte;
}

int run(void) {
  struct modem modem = {OFF};
  for (int at = 0; at < received_count; at++) take(&modem, received[at]);
  return modem.sent;
}
