/**
 * Pins and ADC. Pins 0, 1, 4, 5 are the UARTs', 23 to 25 the board's own but for the LED on 25; 26 to 29 are
 * ADC 0 to 3.
 */
#include "../common/port.h"
#include "../common/stack-mark.h"
#include "../common/table.generated.h"
#include "registers.h"
#include "wifi.h"

#define OFF 0
#define INPUT 1
#define OUTPUT 2
#define PWM 3
#define PINS 30
#define RESERVED (1u << 0 | 1u << 1 | 1u << 4 | 1u << 5 | 1u << 23 | 1u << 24)
#define ADC_PIN 26
#define ADC_CHANNELS 4
/** A Pico has a third of VSYS there. */
#define ADC_SUPPLY 3
/** Channel 4, with the sensor's bias switched on. */
#define ADC_TEMPERATURE (4u << 12 | 1u << 1)
/** Conversions of 2 us that are thrown away while an input settles. */
#define ADC_SETTLING 16
#define ADC_ATTEMPTS 8
#define PAD_SETTLING 4

/** Pins this far apart share a PWM channel (datasheet 4.5): each has the other's number but for one bit. */
#define PWM_TWIN 16u

/** Room for the twin of the last pins, which are off. */
static uint8_t modes[PINS + 2];

static bool is_pin(uint32_t pin) {
  return pin < PINS && (RESERVED >> pin & 1) == 0;
}

/**
 * While its input is on, an RP2350's pad that was high stays at 2.2 V against its pull-down (erratum E9). So the
 * input of such a pad is on only during a read, which is the datasheet's workaround. Edges need it all the time.
 */
static bool keeps_input_on(uint32_t pin, uint32_t mode, bool is_high) {
#ifdef RP2350
  if (mode == INPUT && !is_high) return (REGISTER(GPIO_INTE(pin / 8)) >> 4 * (pin % 8) & GPIO_ROSE) != 0;
#else
  (void)pin, (void)is_high;
#endif
  return mode != OFF;
}

/**
 * The level is there before the pin drives, and a pin that drives it already goes on: what hangs on it sees
 * no edge. The pull is to that level too.
 */
int32_t port_pin_mode(uint32_t pin, uint32_t mode) {
  bool is_high = (mode & PIN_BEGINS_HIGH) != 0;
  mode &= ~PIN_BEGINS_HIGH;
  if (!is_pin(pin) || mode > PWM || (mode == PWM && modes[pin ^ PWM_TWIN] == PWM)) return -ERROR_PIN_INVALID;
  modes[pin] = (uint8_t)mode;
  if (mode == OUTPUT) {
    REGISTER(is_high ? SIO_OUT_SET : SIO_OUT_CLEAR) = 1u << pin;
    REGISTER(SIO_OE_SET) = 1u << pin;
  }
  REGISTER(PAD(pin)) = (keeps_input_on(pin, mode, is_high) ? PAD_INPUT : 0) | PAD_DRIVE_4MA | PAD_SCHMITT |
                       (is_high ? PAD_PULL_UP : PAD_PULL_DOWN);
  if (mode == PWM) {
    uint32_t slice = pin >> 1 & 7;
    if (REGISTER(PWM_CSR(slice)) == 0) REGISTER(PWM_TOP(slice)) = 65534;
    port_pin_write(pin, is_high ? 65535 : 0);
    REGISTER(PWM_CSR(slice)) = 1;
  }
  REGISTER(GPIO_CTRL(pin)) = mode == OFF ? FUNCTION_NONE : mode == PWM ? FUNCTION_PWM : FUNCTION_SIO;
  if (mode != OUTPUT) REGISTER(SIO_OE_CLEAR) = 1u << pin;
  return 0;
}

int32_t port_pin_write(uint32_t pin, uint32_t value) {
  if (!is_pin(pin) || modes[pin] < OUTPUT) return -ERROR_PIN_INVALID;
  if (modes[pin] == OUTPUT) {
    REGISTER(value != 0 ? SIO_OUT_SET : SIO_OUT_CLEAR) = 1u << pin;
    return 0;
  }
  uint32_t shift = (pin & 1) * 16;
  uint32_t compare = PWM_CC(pin >> 1 & 7);
  /* Full scale stays above every TOP: what is off when high stays off while its frequency changes. */
  if (value < 65535) value = (value * (REGISTER(PWM_TOP(pin >> 1 & 7)) + 1) + 32767) / 65535;
  REGISTER(compare) = (REGISTER(compare) & ~(0xffffu << shift)) | (value & 0xffffu) << shift;
  return 0;
}

int32_t port_pin_read(uint32_t pin) {
  if (!is_pin(pin) || modes[pin] == OFF) return -ERROR_PIN_INVALID;
#ifdef RP2350
  uint32_t pad = REGISTER(PAD(pin));
  /* A pad without a pull belongs to the ADC. Each read of the register takes some cycles, for the level to arrive. */
  if (pad & PAD_PULL_DOWN) REGISTER(PAD(pin)) = pad | PAD_INPUT;
  for (int left = PAD_SETTLING; left > 0; left -= 1) (void)REGISTER(PAD(pin));
  int32_t level = REGISTER(SIO_GPIO_IN) >> pin & 1;
  REGISTER(PAD(pin)) = pad;
  return level;
#else
  return REGISTER(SIO_GPIO_IN) >> pin & 1;
#endif
}

/** Returns twelve bits, or an error if every conversion had the error bit, with which a result is undefined. */
static int32_t convert(uint32_t input) {
  REGISTER(ADC_CS) = input | 1;
  while ((REGISTER(ADC_CS) & ADC_READY) == 0) continue;
  for (int attempt = 0; attempt < ADC_ATTEMPTS; attempt += 1) {
    REGISTER(ADC_CS) = input | 1u << 2 | 1;
    while ((REGISTER(ADC_CS) & ADC_READY) == 0) continue;
    if ((REGISTER(ADC_CS) & ADC_ERROR) == 0) return REGISTER(ADC_RESULT) & 0xfff;
  }
  return -ERROR_PART_DATA;
}
/** The result is stretched so that full scale is 65535. A pin that drives something is left to it. */
int32_t port_adc_read(uint32_t channel) {
  uint32_t pin = ADC_PIN + channel;
  if (channel >= ADC_CHANNELS || modes[pin] >= OUTPUT) return -ERROR_PIN_INVALID;
  REGISTER(GPIO_CTRL(pin)) = FUNCTION_NONE;
  REGISTER(PAD(pin)) = PAD_OUTPUT_DISABLE;
  int32_t raw = convert(channel << 12);
  return raw < 0 ? raw : raw << 4 | raw >> 8;
}
/** The reference is the supply of 3.3 V, so one step of the share is 51,563 / 1,024 µV. */
int32_t port_adc_microvolts(uint32_t channel) {
  int32_t share = port_adc_read(channel);
  if (share < 0) return share;
  return (share + 1) >> 16 ? -ERROR_SENSOR_RANGE : (int32_t)((uint32_t)share * 51563 >> 10);
}

/** What the board would not run at is left out: the input is wired otherwise, as on a Pico W. */
int32_t port_usage(uint32_t which) {
  if (which <= RESOURCE_STACK) return stack_resource(which);
  if (which == RESOURCE_SIGNAL) return wifi_signal();
  bool is_supply = which == RESOURCE_SUPPLY;
  if (is_supply && (modes[ADC_PIN + ADC_SUPPLY] != OFF || port_adc_read(ADC_SUPPLY) < 0)) return -1;
  int32_t raw = 0;
  for (int left = ADC_SETTLING; left >= 0; left -= 1)
    raw = convert(is_supply ? ADC_SUPPLY << 12 : ADC_TEMPERATURE);
  /* Off again: it draws current also while the board sleeps. */
  REGISTER(ADC_CS) = 0;
  int32_t millivolts = raw * 3 * 3300 >> 12;
  if (is_supply) return millivolts >= 1700 && millivolts <= 6000 ? millivolts : -1;
  /* 0.706 V at 27 degrees, 1.721 mV less for each further one (datasheet 4.9.5); -55 to 150 count. */
  int32_t decikelvin = 7104 - (raw * 4794 >> 10);
  return decikelvin >= 2182 && decikelvin <= 4232 ? decikelvin : -1;
}
