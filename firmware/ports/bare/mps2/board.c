/**
 * The base as one task among others, on the Cortex-M3 of QEMU's mps2-an385: start, sleep, watchdog, reset.
 */
#include <string.h>

#include "../common/base.h"
#include "../common/port.h"
#include "../common/stack-mark.h"
#include "mps2.h"
#include "registers.h"
#include "scheduler.h"

#define WATCHDOG_US 4000000u
#define SLEEP_MAX_US (WATCHDOG_US / 4)
#define REASON_MAGIC 0x52530000u
#define RESET_SOFTWARE 1u
#define RESET_WATCHDOG 2u
#define KEPT __attribute__((section(".noinit")))

extern uint8_t data_load[], data_start[], data_end[], bss_start[], bss_end[];
extern uint8_t app_ram_start[], app_ram_end[], slot_a[];

const char port_board_name[] = "mps2";
KEPT uint32_t port_panic_notes[4];
/** No register says why the board was reset: RAM that still holds this was not without power. */
KEPT static volatile uint32_t next_reason;
static uint32_t reason;
static struct semaphore something_to_do;

static void run_base(void) {
  /* Not sooner: these interrupts ask for a switch of tasks. */
  REGISTER(NVIC_ISER) = 1u << IRQ_UART0_RX | 1u << IRQ_UART0_TX;
  const struct app_image* image = (const struct app_image*)(const void*)slot_a;
  const char* problem = app_image_problem(image, SLOT_BYTES, ABI_ENTRIES, app_ram_start, app_ram_end);
  if (problem != 0) port_console(problem);
  base_run(problem == 0 ? image : 0);
}

void reset(void) {
  memcpy(data_start, data_load, (uint32_t)(data_end - data_start));
  memset(bss_start, 0, (uint32_t)(bss_end - bss_start));
  reason = (next_reason & 0xffff0000u) == REASON_MAGIC ? next_reason & 0xffu : 0;
  next_reason = REASON_MAGIC | RESET_SOFTWARE;
  REGISTER(WATCHDOG_LOAD) = WATCHDOG_US * CYCLES_A_US;
  REGISTER(WATCHDOG_CONTROL) = WATCHDOG_ON;
  stack_paint();
  pins_start();
  link_start();
  task_create(run_base, stack_top);
  scheduler_run();
}

uint64_t port_now_us(void) {
  return scheduler_now_us();
}
void port_signal(void) {
  semaphore_give(&something_to_do);
}
void port_wait(uint64_t deadline_us) {
  REGISTER(WATCHDOG_LOAD) = WATCHDOG_US * CYCLES_A_US;
  uint64_t latest_us = port_now_us() + SLEEP_MAX_US;
  semaphore_take(&something_to_do, deadline_us < latest_us ? deadline_us : latest_us);
}

/** The only chance there is: where the tick's counter stands. */
uint32_t port_random(void) {
  static uint32_t pool;
  pool = (pool + REGISTER(SYSTICK_VALUE)) * 0x915f77f5u + 1;
  return pool ^ pool >> 16;
}
int32_t port_usage(uint32_t which) {
  return which <= RESOURCE_STACK ? stack_resource(which) : -1;
}
uint64_t port_chip_id(void) {
  return 0;
}
uint32_t port_reset_reason(void) {
  return reason;
}
_Noreturn void port_restart(uint32_t why) {
  next_reason = REASON_MAGIC | why;
  REGISTER(SCB_AIRCR) = SYSTEM_RESET;
  for (;;) continue;
}
void watchdog_interrupt(void) {
  port_restart(RESET_WATCHDOG);
}
