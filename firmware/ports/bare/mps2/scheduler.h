/**
 * As much of an RTOS as the base's seam wants: pre-emptive tasks of fixed priority, binary semaphores with a
 * deadline, and queues of bytes. FreeRTOS and Zephyr have each of these under another name.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "../common/ring.h"

#define FOREVER UINT64_MAX

/** Before scheduler_run(), the most urgent first; four at most. `run` never returns. */
void task_create(void (*run)(void), void* stack_end);
__attribute__((noreturn)) void scheduler_run(void);
/** Since scheduler_run(). */
uint64_t scheduler_now_us(void);

struct semaphore {
  volatile bool is_given;
};
/** From a task or an interrupt. */
void semaphore_give(struct semaphore* semaphore);
/** Waits until it is given, or for the first tick at or after the deadline. */
void semaphore_take(struct semaphore* semaphore, uint64_t deadline_us);

/** Between one task that sends and one that receives. */
struct queue {
  struct ring* ring;
  struct semaphore filled, emptied;
};
/** Waits for room. */
void queue_send(struct queue* queue, uint8_t byte);
/** Waits for a byte. */
uint8_t queue_receive(struct queue* queue);
