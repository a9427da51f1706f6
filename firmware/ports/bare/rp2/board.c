/** Clock, sleep, watchdog, reset, randomness. */
#include "board.h"

#include "../common/port.h"
#include "variant.h"

/** The longest sleep. */
#define SLEEP_MAX_US (WATCHDOG_US / 3)
/** The timer interrupts a board that hangs so long after the watchdog was fed, to note where it is. */
#define HANG_US (WATCHDOG_US - 100000u)
/** Scratch 0 carries the reason over a reset that the base asked for. */
#define REASON_MAGIC 0x52530000u

#ifdef LARGE_LAYOUT
const char port_board_name[] = BOARD_NAME "-large";
#else
const char port_board_name[] = BOARD_NAME;
#endif
uint32_t port_panic_notes[4] __attribute__((section(".noinit")));

static uint32_t reason;
volatile bool board_signalled;
void (*board_doze)(void);
/** Begins as what the RAM held at power-on, which is each chip's own. */
static uint32_t pool __attribute__((section(".noinit")));
/** In which the ring oscillator has forgotten its last bit. */
#define RANDOM_US 10u

void board_note_reset(void) {
  uint32_t how = REGISTER(WATCHDOG_REASON);
  uint32_t note = REGISTER(WATCHDOG_SCRATCH0);
  if ((note & 0xffff0000u) == REASON_MAGIC) reason = note & 0xffu;
  /* The boot ROM starts new firmware by the watchdog too, and clears scratch 4 before. */
  else if (REGISTER(WATCHDOG_SCRATCH4) == 0) reason = 0;
  else reason = how & 1 ? 2 : how >> 1;
  REGISTER(WATCHDOG_SCRATCH0) = 0;
  REGISTER(WATCHDOG_SCRATCH4) = 1;
}

#if NOTES_HANGS
static uint32_t fed_us;
static void watch_for_hang(uint32_t since_us) {
  fed_us = since_us;
  REGISTER(TIMER_ALARM0) = since_us + HANG_US;
}
#else
#define watch_for_hang(since_us) ((void)0)
#endif

void board_start(void) {
  REGISTER(PSM_WDSEL) = PSM_WDSEL_ALL;
  watch_for_hang(REGISTER(TIMER_RAW_LOW));
  REGISTER(WATCHDOG_LOAD) = WATCHDOG_RELOAD;
  REGISTER(WATCHDOG_CTRL) = 1u << 30;
  REGISTER(TIMER_INTE) = 1;
  nvic_write(NVIC_ISER, IRQ_TIMER_0);
  for (int bit = 0; bit < 32; bit += 1) {
    uint32_t since = REGISTER(TIMER_RAW_LOW);
    while (REGISTER(TIMER_RAW_LOW) - since <= RANDOM_US) continue;
    port_random();
  }
}

uint64_t port_now_us(void) {
  for (;;) {
    uint32_t high = REGISTER(TIMER_RAW_HIGH);
    uint32_t low = REGISTER(TIMER_RAW_LOW);
    if (REGISTER(TIMER_RAW_HIGH) == high) return (uint64_t)high << 32 | low;
  }
}

void timer_interrupt(void);
#if NOTES_HANGS
static __attribute__((used)) void on_alarm(const uintptr_t* frame) {
  REGISTER(TIMER_INTR) = 1;
  board_signalled = true;
  if (REGISTER(TIMER_RAW_LOW) - fed_us >= HANG_US) board_note_hang(frame);
}
/** Passes on the registers that the processor has pushed. */
__attribute__((naked)) void timer_interrupt(void) {
  __asm__ volatile(
      "mov r0, sp\n"
      "push {r4, lr}\n"
      "bl on_alarm\n"
      "pop {r4, pc}\n");
}
#else
void timer_interrupt(void) {
  REGISTER(TIMER_INTR) = 1;
  board_signalled = true;
}
#endif
void port_signal(void) {
  board_signalled = true;
}

#if EXTENDED_BASE
void hal_feed_watchdog(void) {
  REGISTER(WATCHDOG_LOAD) = WATCHDOG_RELOAD;
  watch_for_hang(REGISTER(TIMER_RAW_LOW));
}
#endif

/**
 * Interrupts are masked between the look and the sleep: one that comes meanwhile is pending, and WFI returns
 * at once.
 */
void port_wait(uint64_t deadline_us) {
  REGISTER(WATCHDOG_LOAD) = WATCHDOG_RELOAD;
  uint64_t now = port_now_us();
  watch_for_hang((uint32_t)now);
  if (deadline_us > now + SLEEP_MAX_US) deadline_us = now + SLEEP_MAX_US;
  if (deadline_us > now) {
    REGISTER(TIMER_ALARM0) = (uint32_t)deadline_us;
    for (;;) {
      __asm__ volatile("cpsid i" ::: "memory");
      /* The alarm compares for equality: one that was set too late would come in an hour. */
      if (board_signalled || port_now_us() >= deadline_us) break;
      if (board_doze != 0) board_doze();
      else __asm__ volatile("wfi" ::: "memory");
      /* Without the barrier the processor may come to the next cpsid before it takes the interrupt. */
      __asm__ volatile("cpsie i\n isb" ::: "memory");
    }
    REGISTER(TIMER_ARMED) = 1;
    watch_for_hang((uint32_t)now);
  }
  board_signalled = false;
  __asm__ volatile("cpsie i" ::: "memory");
}

/** Each call takes in one more bit. Of the product the upper half is the better one. */
uint32_t port_random(void) {
  pool = (pool + REGISTER(ROSC_RANDOMBIT)) * 0x915f77f5u + 1;
  return pool ^ pool >> 16;
}
uint32_t port_reset_reason(void) {
  return reason;
}
_Noreturn void port_restart(uint32_t why) {
  REGISTER(WATCHDOG_SCRATCH0) = REASON_MAGIC | why;
  SET_BITS(WATCHDOG_CTRL) = 1u << 31;
  for (;;) continue;
}
