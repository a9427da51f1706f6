/** What the files of the shared layer have in common. */
#pragma once
#include "tardigrade.h"

#define PORT_COPIES_FLASH
#define PORT_SENDS_MESSAGES TARDI_USES_MQTT
#define STACK_LIMIT app_stack_floor
#define system_arena (tardi_memory.bytes)

/** The program's port. It is all zeros until the app is started. */
extern tardi_port_t component_port;
/** An app that recurses traps when its stack gets below this address. */
extern uintptr_t app_stack_floor;

/** Begins a call into the system. Returns false if the caller must not make one now. */
bool component_enter(void);
void component_leave(void);
/** Prepares the link. Returns why the port is of no use for it, or 0. */
const char* component_link_problem(const tardi_port_t* port);
/** Serves the link around one call of `poll_base`. Both return the latest time for the next call. */
uint64_t component_poll_link(uint64_t (*poll_base)(void));
/** Runs the calls that tardi_post() has queued. */
void component_deliver_posts(void);
