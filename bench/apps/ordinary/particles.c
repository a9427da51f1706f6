#include "input.h"

struct particle {
  int x, y, dx, dy;
};

int run(void) {
  struct particle particles[sizes.particles];
  for (int at = 0; at < 4 * sizes.particles; at += 4)
    particles[at / 4] =
        (struct particle){samples[at], samples[at + 1], samples[at + 2] >> 4, -samples[at + 3] >> 4};
  int hits = 0;
  for (int step = 0; step < sizes.steps; step++)
    for (struct particle* p = particles; p < particles + sizes.particles; p++) {
      p->x += p->dx;
      p->y += p->dy;
      if (p->x < 0 || p->x > 4095) {
        p->dx = -p->dx;
        hits++;
      }
      if (abs(p->y - 2048) > 2048) {
        p->dy = -p->dy;
        hits++;
      }
    }
  return hits;
}
