/** What the parts of this port share. */
#pragma once

/** Creates the link's tasks. */
void link_start(void);
void pins_start(void);
