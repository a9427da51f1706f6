/**
 * Lets rollouts replace your whole firmware, with a trial and a rollback. The component needs --trust for that.
 *
 *   port.name = TARDI_PRODUCT_NAME("cold-room");
 *   port.firmware_version = TARDI_FIRMWARE_VERSION("3.2.0");
 *   port.firmware = &tardi_mcuboot;
 */
#pragma once
#include "tardigrade.h"

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Each takes a string literal, and gives the same string. It also leaves a mark in the firmware, by which `tardi release`
 * finds that string. A product's name has up to 18 characters from a-z, 0-9 and -. A version is like 3.2.0.
 */
#define TARDI_PRODUCT_NAME(name) TARDI_MARKED("tardigrade product=", name)
#define TARDI_FIRMWARE_VERSION(version) TARDI_MARKED("tardigrade version=", version)
#define TARDI_MARKED(mark, text) (&(mark text)[sizeof mark - 1])

/** The two slots of MCUboot's first image, in one of its modes that swap. It is in port/tardi-mcuboot.c. */
extern tardi_firmware_t tardi_mcuboot;

/**
 * Says whether your program works. A board keeps a new firmware or app only if your program has been healthy for the
 * release's settling time without a break. It counts as healthy until you say otherwise, so call this with false before
 * tardi_start() if it must first prove itself. Any task or interrupt may call it.
 */
void tardi_report_health(bool is_healthy);

#ifdef __cplusplus
}
#endif
