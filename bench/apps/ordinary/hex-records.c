#include "input.h"

enum { RECORD_BYTES = 16 };

static int record(char* text, int address) {
  int length = sprintf(text, ":%02X%04X00", RECORD_BYTES, address);
  int sum = RECORD_BYTES + (address >> 8) + address;
  for (int at = 0; at < RECORD_BYTES; at++) {
    int byte = samples[address + at] & 0xff;
    length += sprintf(text + length, "%02X", byte);
    sum += byte;
  }
  return length + sprintf(text + length, "%02X", -sum & 0xff);
}

int run(void) {
  int total = 0;
  for (int address = 0; address < sizes.samples; address += RECORD_BYTES) {
    char text[48];
    int length = record(text, address);
    total += length + text[12] + text[length - 1];
  }
  return total;
}
