/**
 * Which way the link goes: by USB while a gateway or `tardi run` has that port open; otherwise by UART0,
 * through a Wi-Fi module where `tardi wifi set` has said so. What a change of way cuts off is sent again.
 */
#include "link.h"

#include "../common/port.h"
#include "board.h"
#include "registers.h"
#include "uart.h"
#include "usb.h"
#include "wifi.h"

#define STATUS_US 1000000u

/** Changes between two turns of the base only, so never within a frame. */
static bool link_is_usb;

static void link_print_to_usb(const char* text) {
  for (; *text != 0; text += 1) usb_write((const uint8_t*)text, 1);
}

/** A terminal at the USB port reads how the Wi-Fi is. A gateway has spoken before the first line is due. */
static void link_tell_terminal(void) {
  static uint32_t told_us;
  static bool was_there;
  uint32_t now_us = REGISTER(TIMER_RAW_LOW);
  if (!was_there) told_us = now_us;
  was_there = usb_is_open() && !link_is_usb;
  if (!was_there || now_us - told_us < STATUS_US) return;
  told_us = now_us;
  wifi_print_status(link_print_to_usb);
}

uint32_t port_link_room(void) {
  return link_is_usb ? usb_room() : wifi_is_set() ? wifi_room() : uart_room();
}

void port_link_write(const uint8_t* bytes, uint32_t length) {
  if (link_is_usb) usb_write(bytes, length);
  else if (wifi_is_set()) wifi_write(bytes, length);
  else uart_write(bytes, length);
}

uint32_t port_link_read(uint8_t* bytes, uint32_t capacity) {
  bool is_awake = board_doze == 0;
  /* Not at reset: outputs get their levels first, and a sleep may have stopped it. */
  if (is_awake) usb_start();
  link_is_usb = usb_has_gateway();
  link_tell_terminal();
  uint32_t length = wifi_is_set() ? wifi_read(bytes, capacity, is_awake && !link_is_usb)
                                  : uart_read(bytes, capacity);
  return link_is_usb ? usb_read(bytes, capacity) : length;
}

bool link_rest(void) {
  return wifi_is_idle() && usb_stop();
}
