#include "input.h"

static char sentences[20][80];

static int checksum(const char* sentence, int end) {
  int sum = 0;
  for (int at = 1; at < end; at++) sum ^= sentence[at];
  return sum;
}

void prepare(void) {
  for (int at = 0; at < sizes.fractions; at++) {
    int sample = samples[at];
    int length = sprintf(sentences[at], "$GPGGA,%d,4807.%d,N,01131.0000,E,1,%d,0.9,%d,M,46.9,M,,", 100000 + sample,
                         1000 + sample, sample % 13, sample);
    sprintf(sentences[at] + length, "*%02x", checksum(sentences[at], length));
  }
}

int run(void) {
  int sum = 0;
  for (int at = 0; at < sizes.fractions; at++) {
    const char *sentence = sentences[at], *star = strchr(sentence, '*');
    if (sentence[0] != '$' || star == NULL) continue;
    if (strtol(star + 1, NULL, 16) != checksum(sentence, star - sentence)) continue;
    char copy[80], *rest = copy, *fields[20];
    strlcpy(copy, sentence + 1, star - sentence);
    for (int count = 0; rest != NULL && count < 20;) fields[count++] = strsep(&rest, ",");
    if (strcmp(fields[0], "GPGGA") != 0 || atoi(fields[7]) < 4) continue;
    sum += atoi(fields[1] + 4) + atoi(fields[9]) + (strcmp(fields[3], "N") == 0);
  }
  return sum;
}
