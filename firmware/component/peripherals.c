/** Inputs, edges, buses and the app's UART over the port. What the port lacks answers NOT_SUPPORTED. */
#include "peripherals.h"

#include "component.h"
#include "port.h"
#include "system.h"
#include "table.generated.h"

/** Calls a member of the port that may be missing. */
#define OPTIONAL(member, ...) (component_port.member ? component_port.member(__VA_ARGS__) : TARDI_NOT_SUPPORTED)
#define HAS_TIMED(member) (component_port.timed_pins && component_port.timed_pins->member)
#define TIMED(member, ...) \
  (HAS_TIMED(member) ? component_port.timed_pins->member(__VA_ARGS__) : TARDI_NOT_SUPPORTED)
/** An edge has six bits for its pin (firmware/system/edges.ts). */
#define EDGE_PINS 64u
#define DONE_BY_DRIVER 1
#define LEFT_TO_SYSTEM 0
/** A look at the port's clock takes at least this long. A coarse clock therefore cannot stretch a wait. */
#define LOOK_NS_MIN 16u

int32_t port_pin_read(uint32_t pin) {
  return OPTIONAL(pin_read, pin);
}
int32_t port_adc_read(uint32_t channel) {
  return OPTIONAL(adc_read, channel);
}
int32_t port_adc_microvolts(uint32_t channel) {
  return OPTIONAL(adc_microvolts, channel);
}
int32_t port_pwm_frequency(uint32_t pin, uint32_t hz) {
  return OPTIONAL(pwm_frequency, pin, hz);
}

/* Buses */

/** Stands in for the app's import, so that a bus without a driver fails where the app creates it. */
uint32_t component_pin_claim(uint32_t pin, uint32_t capability) {
  bool has_driver = (capability == CAPABILITY_I2C && component_port.i2c_transfer) ||
                    (capability == CAPABILITY_SPI && component_port.spi_transfer) ||
                    (TARDI_APP_USES_ONE_WIRE && capability == CAPABILITY_ONE_WIRE && HAS_TIMED(pulse)) ||
                    ((TARDI_APP_USES_PULSES || TARDI_APP_USES_STRIPS) && capability == CAPABILITY_PULSES &&
                     (HAS_TIMED(read_pulses) || HAS_TIMED(write_strip))) ||
                    (capability == CAPABILITY_UART && component_port.uart_open && component_port.lock);
  return has_driver ? system_pin_claim(pin, capability) : (uint32_t)TARDI_NOT_SUPPORTED;
}

/** While the system makes an I2C transfer by itself, it has these pins: SDA | SCL << 8. */
static uint32_t i2c_lines;
/** A port without i2c_release() may not have connected its controller to these pins again. */
static uint32_t cleared_lines;

/** A controller cannot start while a part holds SDA low. The system's own I2C clocks that part free. */
uint32_t hal_i2c_driver(uint32_t pins, uint32_t hz, uint32_t timeout_us, uint32_t address, uint32_t at,
                        uint32_t writes, uint32_t reads) {
  tardi_i2c_t transfer = {pins, pins >> 8, address, hz, timeout_us, system_arena + at, writes, reads};
  bool may_be_stuck = pins == cleared_lines || port_pin_read(transfer.sda) == 0;
  int status = component_port.i2c_transfer(&transfer);
  i2c_lines = 0;
  if (status >= 0 && pins == cleared_lines) cleared_lines = 0;
  if (status >= 0) return DONE_BY_DRIVER;
  if (!may_be_stuck || (status != TARDI_BUS_TIMEOUT && status != TARDI_PART_MISSING)) return status;
  if (component_port.i2c_release) component_port.i2c_release();
  else cleared_lines = pins;
  i2c_lines = pins;
  return LEFT_TO_SYSTEM;
}

static int32_t drive_i2c_line(uint32_t pin, uint32_t drive, uint32_t hold_ns) {
  component_port.pin_mode(pin, drive == LINE_LOW ? TARDI_PIN_OUTPUT : TARDI_PIN_INPUT, drive != LINE_LOW);
  uint64_t end_us = port_now_us() + hold_ns / 1000 + 1;
  for (uint32_t looks = hold_ns / LOOK_NS_MIN; looks > 0 && port_now_us() <= end_us; looks -= 1) continue;
  return drive != LINE_LOW && port_pin_read(pin) > 0;
}

uint32_t hal_spi_driver(uint32_t pins, uint32_t hz, uint32_t mode, uint32_t at, uint32_t length) {
  tardi_spi_t transfer = {pins, pins >> 8, pins >> 16, pins >> 24, mode, hz, system_arena + at, length};
  int status = component_port.spi_transfer(&transfer);
  return status < 0 ? status : DONE_BY_DRIVER;
}

/* Timed pins */

/** Except on a stuck I2C bus, the system only releases a pin that it has made an input, or 1-Wire's. */
int32_t port_line(uint32_t pin, uint32_t drive, uint32_t hold_ns) {
  if (TARDI_APP_USES_I2C && i2c_lines != 0 && (pin == (i2c_lines & 0xff) || pin == i2c_lines >> 8))
    return drive_i2c_line(pin, drive, hold_ns);
  if (drive != LINE_RELEASED) return TARDI_NOT_SUPPORTED;
  return TARDI_APP_USES_ONE_WIRE && hold_ns != 0 ? port_line_pulse(pin, 0, hold_ns / 1000) : 1;
}
int32_t port_line_pulse(uint32_t pin, uint32_t low_us, uint32_t sample_us) {
  return TIMED(pulse, pin, low_us, sample_us);
}
int32_t port_pulses_read(uint32_t pin, uint32_t low_us, uint8_t* widths, uint32_t capacity) {
  return TIMED(read_pulses, pin, low_us, widths, capacity);
}
int32_t port_strip_write(uint32_t pin, const uint8_t* bytes, uint32_t pixels) {
  return TIMED(write_strip, pin, bytes, pixels);
}
#if !TARDI_USES_POWER
void port_sleep(bool is_asleep) {}
#endif

/* Edges. The port's lock protects the queue. */

/** The pins whose edges the app wants, as a bit set. */
static uint64_t watched;
static uint32_t uart_rx_pin;
static bool is_uart_open;

static void set_watched(uint64_t pins) {
  uint32_t key = component_port.lock(TARDI_FROM_TASK);
  watched = pins;
  if (pins == 0) component_edges_clear();
  component_port.unlock(TARDI_FROM_TASK, key);
}

/** A shift of 64 bits by a variable would call the compiler's library, which is in flash. */
RUNS_FROM_RAM void tardi_edge_at(uint32_t pin, bool level, uint64_t now_us) {
  if (pin >= EDGE_PINS || !((uint32_t)(pin < 32 ? watched : watched >> 32) >> pin % 32 & 1)) return;
  uint64_t uptime_us = now_us - component_started_us;
  /* The system takes an entry of 0 for none. */
  component_edge_put(pin, level, uptime_us == 0 ? 1 : uptime_us);
}

void tardi_edge(tardi_context_t from, uint32_t pin, bool level) {
  if (!component_port.lock) return;
  uint64_t now_us = component_port.now_us();
  uint32_t key = component_port.lock(from);
  tardi_edge_at(pin, level, now_us);
  component_port.unlock(from, key);
  tardi_wake(from);
}

int32_t port_edge_watch(uint32_t pin) {
  if (!component_port.edge_watch || !component_port.lock) return TARDI_NOT_SUPPORTED;
  if (pin >= EDGE_PINS) return TARDI_PIN_INVALID;
  if (watched >> pin & 1) return 0;
  uint64_t before = watched;
  set_watched(before | 1ull << pin);
  int status = component_port.edge_watch(pin);
  if (status < 0) set_watched(before);
  return status;
}

uint64_t port_edge_take(void) {
  if (!HAS_EDGES || watched == 0) return 0;
  uint32_t key = component_port.lock(TARDI_FROM_TASK);
  uint64_t edge = component_edge_take();
  component_port.unlock(TARDI_FROM_TASK, key);
  return edge;
}

/* The app's UART. The app learns of received bytes through an edge of its receiving pin. */

void tardi_uart_received(tardi_context_t from) {
  tardi_edge(from, uart_rx_pin, true);
}

int32_t port_uart_open(uint32_t tx, uint32_t rx, uint32_t baud, uint32_t format) {
  if (is_uart_open) return TARDI_NO_ROOM;
  if (rx >= EDGE_PINS) return TARDI_PIN_INVALID;
  uart_rx_pin = rx;
  set_watched(watched | 1ull << rx);
  int status = component_port.uart_open(tx, rx, baud, (tardi_uart_format_t)format);
  is_uart_open = status == 0;
  return status;
}
int32_t port_uart_write(const uint8_t* bytes, uint32_t length) {
  return is_uart_open ? OPTIONAL(uart_write, bytes, length) : TARDI_PIN_INVALID;
}
int32_t port_uart_read(uint8_t* bytes, uint32_t capacity) {
  return is_uart_open ? OPTIONAL(uart_read, bytes, capacity) : TARDI_PIN_INVALID;
}
uint32_t hal_uart_discard(void) {
  if (!is_uart_open || !component_port.uart_discard) return LEFT_TO_SYSTEM;
  component_port.uart_discard();
  return DONE_BY_DRIVER;
}
int32_t port_uart_flush(void) {
  return is_uart_open ? OPTIONAL(uart_flush, ) : TARDI_PIN_INVALID;
}

void port_peripherals_reset(void) {
  if (component_port.close_peripherals) component_port.close_peripherals();
  if (HAS_EDGES && watched != 0) set_watched(0);
  is_uart_open = false;
  i2c_lines = 0;
}
