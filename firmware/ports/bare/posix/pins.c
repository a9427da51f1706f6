/**
 * Pins in a file that others may look at and write to, a line of two words a pin; the ADC reads its next
 * value from a file of 16-bit words a channel, from the start again at its end.
 */
#include <stdio.h>

#include "../common/pin-table.h"
#include "posix.h"

#define ADC_CHANNELS 4

static FILE* series[ADC_CHANNELS];

void pins_open(void) {
  pin_table_open(map_file("pins.bin", PIN_TABLE_BYTES, 0));
}
int32_t port_adc_read(uint32_t channel) {
  if (channel >= ADC_CHANNELS) return -ERROR_PIN_INVALID;
  if (series[channel] == 0) {
    const char name[] = {'a', 'd', 'c', '-', (char)('0' + channel), '.', 'b', 'i', 'n', 0};
    series[channel] = open_series(name);
    if (series[channel] == 0) return -ERROR_PIN_INVALID;
  }
  uint8_t word[2];
  if (fread(word, 2, 1, series[channel]) != 1) {
    rewind(series[channel]);
    if (fread(word, 2, 1, series[channel]) != 1) return -ERROR_PIN_INVALID;
  }
  return word[1] << 8 | word[0];
}
