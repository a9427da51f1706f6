/**
 * The time budget of a call into the app. The app counts steps (boards/toolchain/back-end/time-checks.ts), and comes here when
 * it has none left.
 *
 * The port's clock also runs while other tasks do. So the time between two looks at it counts only up to a share of the
 * budget, and it takes many long interruptions of one callback to end it.
 */
#include <string.h>

#include "component.h"
#include "system.h"
#include "traps.h"

#define STEPS_MAX 256u
#define LAPS_MIN 8u
/** A port's clock may move in steps of this size. */
#define TICK_US 1000u
/** The linked app gets this share more to leave a loop of the library, and to reach a line of its own. */
#define GRACE_SHARE 16u
#define PLACE_BYTES_MAX 24u
#define SEVERITY_CRITICAL 3u

static uint32_t used_us, looked_us;
static uint32_t steps = STEPS_MAX;

void component_budget_begin(void) {
  if (component_port.callback_us_max == TARDI_NO_TIME_LIMIT) return;
  used_us = 0;
  looked_us = (uint32_t)component_port.now_us();
  component_show_life(looked_us);
}

uint32_t component_grant_steps(void) {
  uint32_t budget_us = component_port.callback_us_max;
  if (budget_us == TARDI_NO_TIME_LIMIT) return INT32_MAX;
  uint32_t lap_us = (uint32_t)component_port.now_us() - looked_us;
  looked_us += lap_us;
  component_show_life(looked_us);
  uint32_t lap_us_max = budget_us / LAPS_MIN > TICK_US ? budget_us / LAPS_MIN : TICK_US;
  if (lap_us > lap_us_max) {
    /* The steps may be slow ones. With fewer of them, the next lap counts in full. */
    steps = (steps + 7) / 8;
    lap_us = lap_us_max;
  } else if (lap_us < lap_us_max / 4) steps = steps < STEPS_MAX / 2 ? 2 * steps : STEPS_MAX;
  if (__builtin_add_overflow(used_us, lap_us, &used_us)) used_us = UINT32_MAX;
  return used_us > budget_us ? 0 : steps;
}

/* The linked app's side. An image has its own. */

int32_t component_steps_left;

/** The system reads an error's source from the app's memory, so the text borrows a part of that. */
static __attribute__((noinline)) void report_place(const char* place) {
  uint8_t borrowed[PLACE_BYTES_MAX];
  uint32_t length = (uint32_t)strlen(place);
  memcpy(borrowed, component_app->arena, length);
  memcpy(component_app->arena, place, length);
  system_error(ERROR_APP_OUT_OF_TIME, SEVERITY_CRITICAL, 0, length, 0);
  memcpy(component_app->arena, borrowed, length);
}

static __attribute__((noinline)) void ask_for_steps(const char* place) {
  uint32_t budget_us = component_port.callback_us_max;
  component_steps_left = (int32_t)component_grant_steps();
  if (component_steps_left != 0 || (!place && used_us - budget_us < budget_us / GRACE_SHARE)) return;
  if (place) report_place(place);
  app_trap(TRAP_TIME, 0);
}

/** `place` is a text such as "app.ts:31", or 0 in the library. */
void component_step(const char* place) {
  if (--component_steps_left < 0) ask_for_steps(place);
}
