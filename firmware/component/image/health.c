/** The program's word on a trial. firmware/system/update-wishes.ts combines it with the app's. */
#include "hal.h"
#include "port.h"
#include "tardigrade-firmware.h"

static volatile bool is_unhealthy, was_unhealthy;

void tardi_report_health(bool is_healthy) {
  is_unhealthy = !is_healthy;
  if (!is_healthy) was_unhealthy = true;
}

/** A trial asks every 50 ms, so the program's call needs no clock, and works before there is a port. */
uint32_t hal_healthy_from_ms(void) {
  static uint32_t from_ms;
  if (is_unhealthy) return UINT32_MAX;
  if (was_unhealthy) {
    was_unhealthy = false;
    from_ms = (uint32_t)(port_now_us() / 1000);
  }
  return from_ms;
}
