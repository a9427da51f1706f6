/** The link over the port's stream. The system sends whole frames, and a port may take any part of one. */
#include <string.h>

#include "component.h"
#include "port.h"

/** The longest frame fits. */
#define OUT_BYTES 1536u
/** How soon to offer bytes again that the link had no room for. */
#define RETRY_US 1000u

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

/** Sends what the link has room for. Returns true if there was something to send. */
static bool flush(void) {
  if (sent == filled) return false;
  sent += component_port.link_write(out + sent, filled - sent);
  if (sent == filled) sent = filled = 0;
  return true;
}

const char* component_link_problem(const tardi_port_t* port) {
  if (port->mqtt) return "The port has mqtt, but the component is built without --mqtt.";
  return port->link_read && port->link_write ? 0 : "The port needs link_read and link_write.";
}

uint64_t component_poll_link(uint64_t (*poll_base)(void)) {
  flush();
  uint64_t deadline_us = poll_base();
  if (!flush()) return deadline_us;
  /* The system may have more to send as soon as there is room. */
  uint64_t again_us = sent == filled ? 0 : port_now_us() + RETRY_US;
  return again_us < deadline_us ? again_us : deadline_us;
}

/* A serial line has nothing to close. */

void component_link_close(void) {}
bool component_link_is_closed(void) {
  return true;
}
void component_link_open(void) {}
void component_link_reset(void) {}
bool component_link_is_connecting(void) {
  return false;
}
