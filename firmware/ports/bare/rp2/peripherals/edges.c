/**
 * Edges, timed in the pins' interrupt. Its handler is in RAM, so a meter loses no pulse while flash erases.
 *
 *   entry   lowest 24 bits of the timer << 8 | earlier ones were lost << 7 | pin << 1 | level
 *
 * 24 bits last 16 s, and the watchdog ends a base that does not look for 4.
 */
#include "../../common/port.h"
#include "chip.h"

#define LOST (1u << 7)
#define BOTH (GPIO_FELL | GPIO_ROSE)
#define WORDS 4

static volatile uint32_t entries[EDGES_MAX];
static volatile uint32_t head, tail;
static uint32_t lost;
_Static_assert((EDGES_MAX & (EDGES_MAX - 1)) == 0, "head and tail run freely");

IN_RAM void edges_put(uint32_t pin, uint32_t level) {
  board_signalled = true;
  if (head - tail == EDGES_MAX) {
    lost = LOST;
    return;
  }
  entries[head % EDGES_MAX] = REGISTER(TIMER_RAW_LOW) << 8 | lost | pin << 1 | level;
  lost = 0;
  head += 1;
}

IN_RAM static void on_edge(void) {
  for (uint32_t word = 0; word < WORDS; word += 1) {
    uint32_t events = REGISTER(GPIO_INTS(word));
    if (events == 0) continue;
    REGISTER(GPIO_INTR(word)) = events;
    for (uint32_t pin = 8 * word; events != 0; pin += 1, events >>= 4) {
      if ((events & BOTH) == BOTH) {
        /* A whole pulse came since the last look; the pin says which edge was its second. */
        uint32_t level = REGISTER(SIO_GPIO_IN) >> pin & 1;
        edges_put(pin, level ^ 1);
        edges_put(pin, level);
      } else if (events & BOTH) edges_put(pin, (events & GPIO_ROSE) != 0);
    }
  }
}

int32_t port_edge_watch(uint32_t pin) {
  uint32_t bits = BOTH << 4 * (pin % 8);
  if (REGISTER(GPIO_INTE(pin / 8)) & bits) return 0;
#ifdef RP2350
  /* pins.c has left the input off. A pin that is high makes an edge now, which must be over before the latch is cleared. */
  REGISTER(PAD(pin)) |= PAD_INPUT;
  chip_delay_ns(1000);
#endif
  /* Edges are latched whether or not they interrupt (datasheet 2.19.3): the pull's own is among them. */
  REGISTER(GPIO_INTR(pin / 8)) = bits;
  SET_BITS(GPIO_INTE(pin / 8)) = bits;
  chip_on_interrupt(IRQ_IO_BANK0, on_edge);
  board_irqs_in_ram = 1u << IRQ_IO_BANK0;
  return 0;
}

uint64_t port_edge_take(void) {
  if (tail == head) return 0;
  uint32_t entry = entries[tail % EDGES_MAX];
  tail += 1;
  uint64_t now = port_now_us();
  uint32_t age = ((uint32_t)now - (entry >> 8)) & 0xffffffu;
  return (now - age) << 8 | (entry & 0xffu);
}

void edges_reset(void) {
  for (uint32_t word = 0; word < WORDS; word += 1) REGISTER(GPIO_INTE(word)) = 0;
  tail = head;
  lost = 0;
}
