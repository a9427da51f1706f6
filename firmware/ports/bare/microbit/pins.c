/** Pins have the numbers of the edge connector. Pin 25 is an LED, as on a Pico: one of the display. */
#include "../common/port.h"
#include "../common/table.generated.h"
#include "registers.h"

enum { OFF, INPUT, OUTPUT, PWM };
#define NONE 0xffu
/** The LED's pin is row 1 of the display. Column 4 is not on the connector, and takes the current. */
#define LED_PIN 25
#define LED_COLUMN_GPIO 7
/** The channels are the pins 0 to 2. GPIO n is the chip's analog input n + 1. */
#define ADC_CHANNELS 3
/** A conversion takes 68 µs. QEMU has no ADC, so there it never ends. */
#define ADC_TIMEOUT_US 1000u

static const uint8_t GPIOS[] = {3,  2,  1,  4,  5,    17,   12, 11, 18,   10,   6,    26,   20,
                                23, 22, 21, 16, NONE, NONE, 0,  30, NONE, NONE, NONE, NONE, 13};

/** Returns OFF for a pin that does not exist. */
static uint32_t mode_of(uint32_t pin) {
  if (pin >= sizeof GPIOS || GPIOS[pin] == NONE) return OFF;
  uint32_t configuration = REGISTER(GPIO_PIN_CNF(GPIOS[pin]));
  return configuration == CNF_DISCONNECTED ? OFF : configuration == CNF_OUTPUT ? OUTPUT : INPUT;
}
static void set_level(uint32_t pin, bool is_high) {
  REGISTER(is_high ? GPIO_OUTSET : GPIO_OUTCLR) = 1u << GPIOS[pin];
}

int32_t port_pin_mode(uint32_t pin, uint32_t mode) {
  bool is_high = (mode & PIN_BEGINS_HIGH) != 0;
  mode &= ~PIN_BEGINS_HIGH;
  if (mode >= PWM) return -ERROR_NOT_SUPPORTED;
  if (pin >= sizeof GPIOS || GPIOS[pin] == NONE) return -ERROR_PIN_INVALID;
  if (mode == OUTPUT) set_level(pin, is_high);
  uint32_t pull = is_high ? CNF_PULL_UP : CNF_PULL_DOWN;
  REGISTER(GPIO_PIN_CNF(GPIOS[pin])) = mode == OUTPUT ? CNF_OUTPUT : mode == INPUT ? pull : CNF_DISCONNECTED;
  if (pin == LED_PIN) REGISTER(GPIO_PIN_CNF(LED_COLUMN_GPIO)) = mode == OUTPUT ? CNF_OUTPUT : CNF_DISCONNECTED;
  return 0;
}
int32_t port_pin_write(uint32_t pin, uint32_t value) {
  if (mode_of(pin) != OUTPUT) return -ERROR_PIN_INVALID;
  set_level(pin, value != 0);
  return 0;
}
int32_t port_pin_read(uint32_t pin) {
  if (mode_of(pin) == OFF) return -ERROR_PIN_INVALID;
  return REGISTER(GPIO_IN) >> GPIOS[pin] & 1;
}

/** Stretches ten bits, so that the supply voltage is 65535. */
int32_t port_adc_read(uint32_t channel) {
  if (channel >= ADC_CHANNELS || mode_of(channel) == OUTPUT) return -ERROR_PIN_INVALID;
  REGISTER(ADC_CONFIG) = CONFIG_SHARE_OF_SUPPLY | CONFIG_PSEL(GPIOS[channel] + 1);
  REGISTER(ADC_ENABLE) = 1;
  REGISTER(ADC_EVENTS_END) = 0;
  REGISTER(ADC_TASKS_START) = 1;
  uint64_t end_us = port_now_us() + ADC_TIMEOUT_US;
  while (REGISTER(ADC_EVENTS_END) == 0 && port_now_us() < end_us) continue;
  bool has_ended = REGISTER(ADC_EVENTS_END) != 0;
  uint32_t raw = REGISTER(ADC_RESULT);
  REGISTER(ADC_TASKS_STOP) = 1;
  REGISTER(ADC_ENABLE) = 0;
  /* This deselects the pin, so that it can be a digital one again. */
  REGISTER(ADC_CONFIG) = CONFIG_SHARE_OF_SUPPLY;
  return has_ended ? (int32_t)(raw << 6 | raw >> 4) : -ERROR_NOT_SUPPORTED;
}
