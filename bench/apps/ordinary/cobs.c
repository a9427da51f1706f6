#include "input.h"

enum { READINGS = 16, PAYLOAD_BYTES = 2 * READINGS };
static uint32_t table[256];

void prepare(void) {
  for (int byte = 0; byte < 256; byte++) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >> 1) : crc >> 1;
    table[byte] = crc;
  }
}

static uint32_t crc32(const uint8_t* bytes, int length) {
  uint32_t crc = 0xffffffff;
  for (int at = 0; at < length; at++) crc = table[(crc ^ bytes[at]) & 0xff] ^ (crc >> 8);
  return ~crc;
}

static int encode(const uint8_t* frame, int count, uint8_t* wire) {
  int code_at = 0, length = 1;
  for (int at = 0; at < count; at++) {
    if (frame[at] == 0) {
      wire[code_at] = length - code_at;
      code_at = length++;
    } else wire[length++] = frame[at];
  }
  wire[code_at] = length - code_at;
  return length;
}

static void decode(const uint8_t* wire, int length, uint8_t* frame) {
  for (int at = 0, count = 0; at < length;) {
    for (int left = wire[at++] - 1; left > 0; left--) frame[count++] = wire[at++];
    if (at < length) frame[count++] = 0;
  }
}

int run(void) {
  uint8_t sent[PAYLOAD_BYTES + 4], wire[PAYLOAD_BYTES + 5], received[PAYLOAD_BYTES + 4];
  int sum = 0;
  for (int first = 0; first < sizes.samples; first += READINGS) {
    for (int at = 0; at < READINGS; at++) {
      sent[2 * at] = samples[first + at];
      sent[2 * at + 1] = samples[first + at] >> 8;
    }
    uint32_t crc = crc32(sent, PAYLOAD_BYTES);
    memcpy(sent + PAYLOAD_BYTES, &crc, 4);
    decode(wire, encode(sent, sizeof sent, wire), received);
    memcpy(&crc, received + PAYLOAD_BYTES, 4);
    if (crc != crc32(received, PAYLOAD_BYTES)) return -1;
    for (int at = 0; at < PAYLOAD_BYTES; at += 2) sum += received[at] | received[at + 1] << 8;
  }
  return sum;
}
