/** The link to the gateway, apart from what port.h declares. */
#pragma once

void link_start(void);
