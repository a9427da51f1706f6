#pragma once
#include <stdbool.h>

/** Readies the link for the PLLs to stop. False while it needs them. */
bool link_rest(void);
