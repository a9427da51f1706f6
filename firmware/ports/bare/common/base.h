/** The resident base: the system's module, the app that runs on it, and what is between them. */
#pragma once
#include <stdint.h>

#include "image.h"
#include "journal.h"
#include "port.h"

/** Boots the system and the app. Call journal_open() first. */
void base_open(const struct app_image* image);
/** Forgets what a reset would clear, for a port that calls base_open() again without one. */
void base_close(void);
/** Does what is due, and returns the latest time for the next call. Idle time is counted from here. */
uint64_t base_poll(void);
/** Ends the idle time. Call it once between two calls of base_poll(). */
void base_waited(void);

/** The places in the app's code that a crash was called from. protocols/crash-note.ts describes them. */
struct callers {
  uint32_t length;
  uint8_t bytes[60];
};
/** They are those of the last trap. A port that has noted those of a hang puts them here before base_open(). */
extern struct callers base_callers;
/** Adds the address if it is in the app's code. */
void base_add_caller(struct callers* callers, uintptr_t address);
/** Adds the words from this place on the stack up to the call into the app. It adds none unless the app is running. */
void base_add_callers(struct callers* callers, const uintptr_t* stack);

/** Runs the app of an image that app_image_problem() found nothing against; 0 for none. Never returns. */
__attribute__((noreturn)) static inline void base_run(const struct app_image* image) {
  journal_open();
  base_open(image);
  for (;;) {
    port_wait(base_poll());
    base_waited();
  }
}

/** Why an image cannot run, 0 when it can. `from` and `to` bound the RAM for apps. */
const char* app_image_problem(const struct app_image* image, uint32_t bytes_max, uint32_t abi_entries,
                              const uint8_t* from, const uint8_t* to);
