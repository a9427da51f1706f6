/** The link over the port's stream. The system sends whole frames, and a port may take any part of one. */
#include <string.h>

#include "component.h"
#include "port.h"

/** The longest frame fits. */
#define OUT_BYTES 1536u

static uint8_t out[OUT_BYTES];
/** The bytes from `sent` up to `filled` are waiting. */
static uint32_t sent, filled;

uint32_t port_link_room(void) {
  return OUT_BYTES - (filled - sent);
}

void port_link_write(const uint8_t* bytes, uint32_t length) {
  if (OUT_BYTES - filled < length) {
    memmove(out, out + sent, filled - sent);
    filled -= sent;
    sent = 0;
  }
  memcpy(out + filled, bytes, length);
  filled += length;
}

uint32_t port_link_read(uint8_t* bytes, uint32_t capacity) {
  return component_port.link_read(bytes, capacity);
}

bool component_link_is_empty(void) {
  return sent == filled;
}

bool component_flush_link(void) {
  if (sent == filled) return false;
  sent += component_port.link_write(out + sent, filled - sent);
  if (sent == filled) sent = filled = 0;
  return true;
}
