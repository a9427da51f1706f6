/** What the shared layer needs of faults.c. */
#pragma once
#include "component.h"

/** A hang counts as the app's if the RAM that could say otherwise is lost. */
enum crash { CRASH_NONE, CRASH_OF_APP, CRASH_OF_PROGRAM };
/** What has ended the boot before. It is valid from component_faults_open() until component_faults_reason(). */
extern enum crash component_last_crash;
/** The name that the program has given in its port. Updates give the board another name. */
extern const char* component_product;

/** Call it as soon as component_port is set. */
void component_faults_open(void);
/** Takes the reason that the system would be given for this boot, and returns the one that it gets. */
uint32_t component_faults_reason(uint32_t reason);
/** These enclose each call into the system. */
void component_faults_enter(void);
void component_faults_leave(void);
