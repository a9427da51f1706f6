#pragma once
#include "next-boot.h"

/** Leaves a whole base at BASE_ADDRESS and its app at APP_ADDRESS, if the flash has one. */
enum boot loader_run(void);

/** Provided by the port. It waits for roughly that long. */
void loader_wait(uint32_t seconds);
