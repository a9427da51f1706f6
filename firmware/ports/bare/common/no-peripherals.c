/** What a board answers for a peripheral that it lacks. A port's own definition replaces each of these. */
#include "peripherals.h"
#include "port.h"
#include "table.generated.h"

#define UNLESS_PORTED __attribute__((weak))

UNLESS_PORTED void port_peripherals_reset(void) {}
UNLESS_PORTED int32_t port_line(uint32_t pin, uint32_t drive, uint32_t hold_ns) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_line_pulse(uint32_t pin, uint32_t low_us, uint32_t sample_us) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_pulses_read(uint32_t pin, uint32_t low_us, uint8_t* widths, uint32_t capacity) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_strip_write(uint32_t pin, const uint8_t* bytes, uint32_t pixels) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_adc_microvolts(uint32_t channel) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_pwm_frequency(uint32_t pin, uint32_t hz) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_edge_watch(uint32_t pin) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED uint64_t port_edge_take(void) {
  return 0;
}
UNLESS_PORTED int32_t port_uart_open(uint32_t tx, uint32_t rx, uint32_t baud, uint32_t format) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_uart_write(const uint8_t* bytes, uint32_t length) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_uart_read(uint8_t* bytes, uint32_t capacity) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_uart_flush(void) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED int32_t port_usage(uint32_t which) {
  return -ERROR_NOT_SUPPORTED;
}
UNLESS_PORTED void port_sleep(bool is_asleep) {}
