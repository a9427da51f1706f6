#include "scheduler.h"

#include "registers.h"

#define TASKS_MAX 4
#define TICK_US 1000u
/** What a task that does not run has on its stack: r4 to r11, then r0 to r3, r12, lr, pc and xPSR. */
#define FRAME_WORDS 16
#define THUMB_STATE (1u << 24)

static struct task {
  uint32_t* stack;
  /** 0 while it is ready. */
  struct semaphore* volatile awaited;
  volatile uint64_t deadline_us;
} tasks[TASKS_MAX + 1];
static uint32_t count;
static struct task* current;
static volatile uint64_t tick_us;

void task_create(void (*run)(void), void* stack_end) {
  uint32_t* frame = (uint32_t*)stack_end - FRAME_WORDS;
  frame[FRAME_WORDS - 1] = THUMB_STATE;
  frame[FRAME_WORDS - 2] = (uintptr_t)run & ~1u;
  tasks[count++].stack = frame;
}

static void reschedule(void) {
  REGISTER(SCB_ICSR) = PEND_SV;
  __asm__ volatile("dsb\n isb" ::: "memory");
}

/** PendSV's choice (vectors.S). All exceptions have one priority, so none comes between. */
uint32_t* scheduler_switch(uint32_t* stack) {
  if (current != 0) current->stack = stack;
  current = tasks;
  while (current->awaited != 0 && !current->awaited->is_given && current->deadline_us > tick_us) current += 1;
  current->awaited = 0;
  return current->stack;
}

void scheduler_tick(void) {
  tick_us += TICK_US;
  reschedule();
}

static void idle(void) {
  for (;;) __asm__ volatile("wfi");
}

_Noreturn void scheduler_run(void) {
  static uint64_t idle_stack[32];
  task_create(idle, idle_stack + 32);
  /* The first switch saves registers of no task, below the idle one's frame. */
  __asm__ volatile("msr psp, %0" ::"r"(idle_stack + 16));
  REGISTER(SYSTICK_RELOAD) = TICK_US * CYCLES_A_US - 1;
  REGISTER(SYSTICK_VALUE) = 0;
  REGISTER(SYSTICK_CONTROL) = SYSTICK_ON;
  for (;;) reschedule();
}

/** A counter that has wrapped before its tick was taken would turn the time back. */
uint64_t scheduler_now_us(void) {
  static uint64_t latest_us;
  __asm__ volatile("cpsid i" ::: "memory");
  uint64_t now_us = tick_us + TICK_US - 1 - REGISTER(SYSTICK_VALUE) / CYCLES_A_US;
  if (now_us < latest_us) now_us = latest_us;
  latest_us = now_us;
  __asm__ volatile("cpsie i" ::: "memory");
  return now_us;
}

void semaphore_give(struct semaphore* semaphore) {
  if (semaphore->is_given) return;
  semaphore->is_given = true;
  reschedule();
}

/** A give between the wake-up and the last line is not lost: the caller has yet to look at what it meant. */
void semaphore_take(struct semaphore* semaphore, uint64_t deadline_us) {
  current->deadline_us = deadline_us;
  current->awaited = semaphore;
  reschedule();
  semaphore->is_given = false;
}

void queue_send(struct queue* queue, uint8_t byte) {
  while (!ring_put(queue->ring, byte)) semaphore_take(&queue->emptied, FOREVER);
  semaphore_give(&queue->filled);
}

uint8_t queue_receive(struct queue* queue) {
  uint8_t byte;
  while (!ring_take(queue->ring, &byte)) semaphore_take(&queue->filled, FOREVER);
  semaphore_give(&queue->emptied);
  return byte;
}
