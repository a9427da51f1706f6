#include "input.h"

static int checksum(const uint8_t* bytes, int length) {
  int crc = 0xffff;
  for (int at = 0; at < length; at++) {
    crc ^= bytes[at];
    for (int bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >> 1) ^ 0xa001 : crc >> 1;
  }
  return crc;
}

static uint8_t* put(uint8_t* to, int byte) {
  bool is_special = byte == 0x7d || byte == 0x7e;
  if (is_special) *to++ = 0x7d;
  *to++ = is_special ? byte ^ 0x20 : byte;
  return to;
}

int run(void) {
  uint8_t frame[4 * sizes.samples], *end = frame;
  for (int at = 0; at < sizes.samples; at++) end = put(put(end, samples[at] >> 8), samples[at] & 0xff);
  return checksum(frame, end - frame);
}
