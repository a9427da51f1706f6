/** What the files of the shared layer have in common. */
#pragma once
#include "tardigrade.h"

#define PORT_COPIES_FLASH
#define STACK_LIMIT app_stack_floor
#define system_arena (tardi_memory.bytes)

/** The program's port. It is all zeros until the app is started. */
extern tardi_port_t component_port;
/** An app that recurses traps when its stack gets below this address. */
extern uintptr_t app_stack_floor;

/** Begins a call into the system. Returns false if the caller must not make one now. */
bool component_enter(void);
void component_leave(void);
/** Sends what the link has room for. Returns true if there was something to send. */
bool component_flush_link(void);
bool component_link_is_empty(void);
/** Runs the calls that tardi_post() has queued. */
void component_deliver_posts(void);
