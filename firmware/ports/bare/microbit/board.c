/** Start, clock, sleep, watchdog and reset of the micro:bit V1. */
#include <string.h>

#include "../common/base.h"
#include "../common/stack-mark.h"
#include "link.h"
#include "registers.h"

/**
 * A channel of the timer restarts a board that hangs, because QEMU does not emulate the chip's watchdog. That
 * one expires a second later, in case interrupts have stopped too.
 */
#define WATCHDOG_US 4000000u
#define CHIP_WATCHDOG_S 5u
#define SLEEP_MAX_US (WATCHDOG_US / 4)
enum { CHANNEL_NOW, CHANNEL_WAKE, CHANNEL_WATCHDOG };

#define REASON_MAGIC 0x52530000u
enum { RESET_POWER_ON, RESET_SOFTWARE, RESET_WATCHDOG, RESET_TRAP };

#define KEPT __attribute__((section(".noinit")))

extern uint8_t data_load[], data_start[], data_end[], bss_start[], bss_end[];
extern uint8_t app_ram_start[], app_ram_end[], slot_a[];

const char port_board_name[] = "microbit";
KEPT uint32_t port_panic_notes[4];
/** If the RAM still holds this, the board was not without power. */
KEPT static volatile uint32_t next_reason;
static uint32_t reason;
static volatile bool is_signalled;

static void note_reset(void) {
  uint32_t causes = REGISTER(POWER_RESETREAS);
  REGISTER(POWER_RESETREAS) = causes;
  if (causes & RESETREAS_DOG) reason = RESET_WATCHDOG;
  else if (causes & RESETREAS_LOCKUP) reason = RESET_TRAP;
  else reason = (next_reason & ~3u) == REASON_MAGIC ? next_reason & 3u : RESET_POWER_ON;
  next_reason = REASON_MAGIC | RESET_SOFTWARE;
}

static void feed_watchdog(void) {
  REGISTER(WDT_RR(0)) = RR_RELOAD;
  REGISTER(TIMER0_CC(CHANNEL_WATCHDOG)) = (uint32_t)port_now_us() + WATCHDOG_US;
}

static void start_clocks(void) {
  REGISTER(WDT_CRV) = CHIP_WATCHDOG_S * CRV_SECOND;
  REGISTER(WDT_TASKS_START) = 1;
  /* The internal oscillator is not exact enough for a UART. */
  REGISTER(CLOCK_TASKS_HFCLKSTART) = 1;
  while (REGISTER(CLOCK_EVENTS_HFCLKSTARTED) == 0) continue;
  REGISTER(TIMER0_BITMODE) = BITMODE_32;
  REGISTER(TIMER0_PRESCALER) = PRESCALER_1_MHZ;
  feed_watchdog();
  REGISTER(TIMER0_INTENSET) = INTEN_COMPARE(CHANNEL_WAKE) | INTEN_COMPARE(CHANNEL_WATCHDOG);
  REGISTER(TIMER0_TASKS_START) = 1;
  REGISTER(NVIC_ISER) = 1u << IRQ_TIMER0;
}

void reset(void) {
  memcpy(data_start, data_load, (uint32_t)(data_end - data_start));
  memset(bss_start, 0, (uint32_t)(bss_end - bss_start));
  note_reset();
  stack_paint();
  start_clocks();
  link_start();
  const struct app_image* image = (const struct app_image*)(const void*)slot_a;
  base_run(app_image_problem(image, SLOT_BYTES, ABI_ENTRIES, app_ram_start, app_ram_end) == 0 ? image : 0);
}

/** The timer wraps after 71 minutes, and port_wait() reads it every second. No interrupt may call this. */
uint64_t port_now_us(void) {
  static uint64_t now_us;
  REGISTER(TIMER0_TASKS_CAPTURE(CHANNEL_NOW)) = 1;
  now_us += REGISTER(TIMER0_CC(CHANNEL_NOW)) - (uint32_t)now_us;
  return now_us;
}

void timer_interrupt(void) {
  REGISTER(TIMER0_EVENTS_COMPARE(CHANNEL_WAKE)) = 0;
  if (REGISTER(TIMER0_EVENTS_COMPARE(CHANNEL_WATCHDOG)) != 0) port_restart(RESET_WATCHDOG);
}
void port_signal(void) {
  is_signalled = true;
}

/** Interrupts are masked between the check and the sleep. WFI returns at once if one is pending. */
void port_wait(uint64_t deadline_us) {
  feed_watchdog();
  uint64_t latest_us = port_now_us() + SLEEP_MAX_US;
  if (deadline_us > latest_us) deadline_us = latest_us;
  REGISTER(TIMER0_CC(CHANNEL_WAKE)) = (uint32_t)deadline_us;
  for (;;) {
    __asm__ volatile("cpsid i" ::: "memory");
    if (is_signalled || port_now_us() >= deadline_us) break;
    __asm__ volatile("wfi\n cpsie i\n isb" ::: "memory");
  }
  is_signalled = false;
  __asm__ volatile("cpsie i" ::: "memory");
  feed_watchdog();
}

uint32_t port_random(void) {
  uint32_t word = 0;
  REGISTER(RNG_CONFIG) = CONFIG_CORRECTS_BIAS;
  REGISTER(RNG_TASKS_START) = 1;
  for (int byte = 0; byte < 4; byte += 1) {
    REGISTER(RNG_EVENTS_VALRDY) = 0;
    while (REGISTER(RNG_EVENTS_VALRDY) == 0) continue;
    word = word << 8 | REGISTER(RNG_VALUE);
  }
  REGISTER(RNG_TASKS_STOP) = 1;
  return word;
}
int32_t port_usage(uint32_t which) {
  return which <= RESOURCE_STACK ? stack_resource(which) : -1;
}

uint64_t port_chip_id(void) {
  return (uint64_t)REGISTER(FICR_DEVICEID(1)) << 32 | REGISTER(FICR_DEVICEID(0));
}
uint32_t port_reset_reason(void) {
  return reason;
}
_Noreturn void port_restart(uint32_t why) {
  next_reason = REASON_MAGIC | why;
  __asm__ volatile("dsb" ::: "memory");
  REGISTER(SCB_AIRCR) = SYSTEM_RESET;
  for (;;) continue;
}
