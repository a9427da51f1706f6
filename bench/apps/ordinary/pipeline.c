#include "input.h"

enum { QUIET, PENDING, RAISED };

struct stage {
  int (*step)(struct stage*, int);
  int setting, kept;
};

static int offset(struct stage* s, int value) {
  return value - s->setting;
}

static int slew_limit(struct stage* s, int value) {
  int change = value - s->kept;
  return s->kept += change > s->setting ? s->setting : change < -s->setting ? -s->setting : change;
}

static int alarm(struct stage* s, int value) {
  switch (s->setting) {
    case QUIET:
      if (value > 300) s->setting = PENDING;
      break;
    case PENDING:
      s->setting = value > 300 ? RAISED : QUIET;
      break;
    case RAISED:
      s->kept++;
      if (value < 0) s->setting = QUIET;
  }
  return s->kept;
}

int run(void) {
  struct stage stages[] = {
      {offset, 2000, 0}, {slew_limit, sizes.slew, 0}, {slew_limit, 400, 0}, {alarm, QUIET, 0}};
  int total = 0;
  for (int at = 0; at < sizes.samples; at++) {
    int value = samples[at];
    for (int index = 0; index < 4; index++) value = stages[index].step(&stages[index], value);
    total += value;
  }
  return total;
}
