#include "input.h"

enum { UNSIGNED = 0, NEGATIVE = 1, ARRAY = 4 };
struct stream {
  uint8_t* bytes;
  int at;
};
struct head {
  int major, value;
};

static void put(struct stream* writer, int byte) {
  writer->bytes[writer->at++] = byte;
}

static void write_head(struct stream* writer, int major, int value) {
  put(writer, major << 5 | (value < 24 ? value : value < 256 ? 24 : 25));
  if (value >= 256) put(writer, value >> 8);
  if (value >= 24) put(writer, value & 0xff);
}

static struct head read_head(struct stream* reader) {
  int first = reader->bytes[reader->at++], brief = first & 31;
  int value = brief < 24 ? brief : reader->bytes[reader->at++];
  if (brief == 25) value = value << 8 | reader->bytes[reader->at++];
  return (struct head){first >> 5, value};
}

int run(void) {
  uint8_t bytes[1024] = {0};
  struct stream writer = {bytes}, reader = {bytes};
  write_head(&writer, ARRAY, sizes.samples);
  for (int at = 0; at < sizes.samples; at++) {
    int value = (samples[at] - 2048) >> (samples[at] & 7);
    if (value < 0) write_head(&writer, NEGATIVE, -1 - value);
    else write_head(&writer, UNSIGNED, value);
  }
  int sum = writer.at;
  for (int left = read_head(&reader).value; left > 0; left--) {
    struct head head = read_head(&reader);
    sum += head.major == NEGATIVE ? -1 - head.value : head.value;
  }
  return abs(sum);
}
