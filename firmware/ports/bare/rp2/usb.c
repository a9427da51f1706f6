/**
 * A serial port on the chip's USB controller. The interrupt answers the host, so an app that computes for
 * long holds up no enumeration. Either side waits for the other by NAK.
 *
 * Opening the port at 1200 baud and closing it starts the boot loader, as on Arduinos.
 *
 * Errata: EP_ABORT (RP2040-E2) is not used; E15 is met in usb_frame(), E16 by usb_stop(). E5 is not, since
 * its remedy takes pin 15 from the app: chips before B2 may not be seen behind a busy hub.
 */
#include "usb.h"

#include "../common/port.h"
#include "../common/ring.h"
#include "board.h"
#include "usb-descriptors.h"

#define BOOT_LOADER_BAUD 1200u
#define LINE_CODING_BYTES 7u
#define SERIAL_DIGITS 16
#define FRAME_US 1000u
#define FRAME_JITTER_US 200u
#define ALWAYS (INT_BUFFER | INT_BUS_RESET | INT_SUSPEND | INT_SETUP)

/** bRequest, then bmRequestType. */
enum {
  GET_DEVICE_STATUS = 0x0080,
  GET_INTERFACE_STATUS = 0x0081,
  GET_ENDPOINT_STATUS = 0x0082,
  CLEAR_HALT = 0x0102,
  SET_HALT = 0x0302,
  SET_ADDRESS = 0x0500,
  GET_DESCRIPTOR = 0x0680,
  GET_CONFIGURATION = 0x0880,
  SET_CONFIGURATION = 0x0900,
  GET_INTERFACE = 0x0a81,
  SET_INTERFACE = 0x0b01,
  SET_LINE_CODING = 0x2021,
  GET_LINE_CODING = 0x21a1,
  SET_LINE_STATE = 0x2221,
};
#define TO_HOST 0x80u
#define REFUSED (-1)

static struct {
  bool is_started;
  /** Frames come. The controller cannot tell a host that sleeps from a cable that was pulled. */
  volatile bool is_awake;
  volatile bool is_open;
  volatile bool has_gateway;
  uint8_t configuration;
  /** Bit sets of pipes: whose next packet is DATA1, and whose buffer is the controller's or stalled. */
  uint8_t odd, busy;
  /** The part of DATA_OUT's packet that is still to be read. */
  uint8_t read_at, read_end;
  /** The control transfer under way. */
  uint8_t reply_bytes;
  uint16_t request, value;
  const volatile uint8_t* reply;
  uint32_t frame_us;
  char serial_number[SERIAL_DIGITS + 1];
} usb;
static uint32_t usb_line_coding[2] = {115200, 8u << 16};
static struct ring usb_out = {0, 0, LINK_OUT_BYTES, (uint8_t*)(USB_RAM + PACKET_AT(PIPES))};
_Static_assert(PACKET_AT(PIPES) + LINK_OUT_BYTES <= 4096, "the ring fits the controller's RAM");

/** The controller has a slower clock, and must see the rest of the word before AVAILABLE (4.1.2.5.1). */
static void usb_arm(uint32_t pipe, uint32_t control) {
  if (usb.odd >> pipe & 1) control |= BUFFER_DATA1;
  usb.odd ^= 1u << pipe;
  usb.busy |= 1u << pipe;
  BUFFER_CONTROL(pipe) = control;
  __asm__ volatile(".rept 6\n b 1f\n1:\n.endr" ::: "memory");
  BUFFER_CONTROL(pipe) = control | BUFFER_AVAILABLE;
}

/** Drops what the pipe holds. It begins with DATA0 again (9.4.5). */
static void usb_reset_pipe(uint32_t pipe, bool is_halted) {
  BUFFER_CONTROL(pipe) = is_halted ? BUFFER_STALL : 0;
  CLEAR_BITS(USB_BUFF_STATUS) = 1u << pipe;
  usb.odd &= ~(1u << pipe);
  usb.busy = (usb.busy & ~(1u << pipe)) | is_halted << pipe;
  if (pipe != DATA_OUT) return;
  usb.read_at = usb.read_end;
  if (!is_halted && usb.configuration != 0) usb_arm(DATA_OUT, PACKET_BYTES);
}

static void usb_close(void) {
  usb.is_open = usb.has_gateway = false;
  usb_out.tail = usb_out.head;
}

static void usb_configure(uint32_t configuration) {
  usb.configuration = configuration;
  usb_close();
  for (uint32_t pipe = DATA_IN; pipe < PIPES; pipe += 1) {
    ENDPOINT_CONTROL(pipe) = configuration * ENDPOINT_ENABLE | ENDPOINT_INTERRUPTS |
                             ENDPOINT_TYPE(pipe == NOTICE_IN ? INTERRUPT : BULK) | PACKET_AT(pipe);
    usb_reset_pipe(pipe, false);
  }
}

/* Requests. Each gives the length of its reply, or REFUSED; a reply that is computed lies in the packet. */

static int32_t usb_reply(const void* bytes, int32_t length) {
  usb.reply = bytes;
  return length;
}

static int32_t usb_string(const char* text) {
  volatile uint16_t* units = (volatile uint16_t*)PACKET(CONTROL_IN);
  int32_t count = 1;
  while (*text != 0) units[count++] = *text++;
  units[0] = STRING << 8 | 2 * count;
  return 2 * count;
}

static int32_t usb_descriptor(uint32_t which) {
  switch (which) {
    case DEVICE << 8: return usb_reply(usb_device, sizeof usb_device);
    case CONFIGURATION << 8: return usb_reply(usb_configuration, sizeof usb_configuration);
    case STRING << 8 | LANGUAGES: return usb_reply(usb_languages, sizeof usb_languages);
    case STRING << 8 | MANUFACTURER: return usb_string("Tardigrade");
    case STRING << 8 | PRODUCT: return usb_string(USB_PRODUCT);
    case STRING << 8 | SERIAL_NUMBER: return usb_string(usb.serial_number);
    default: return REFUSED;
  }
}

static int32_t usb_device_request(void) {
  switch (usb.request) {
    case GET_DEVICE_STATUS: return 2;
    case SET_ADDRESS: return 0;
    case GET_DESCRIPTOR: return usb_descriptor(usb.value);
    case GET_CONFIGURATION: return usb_reply(&usb.configuration, 1);
    case SET_CONFIGURATION:
      if (usb.value > 1) return REFUSED;
      usb_configure(usb.value);
      return 0;
    default: return REFUSED;
  }
}

static int32_t usb_interface_request(uint32_t interface) {
  if (usb.configuration == 0 || interface >= INTERFACES) return REFUSED;
  switch (usb.request) {
    case GET_INTERFACE_STATUS: return 2;
    case GET_INTERFACE: return 1;
    case SET_INTERFACE:
      if (usb.value != 0) return REFUSED;
      usb_reset_pipe(interface == 0 ? NOTICE_IN : DATA_IN, false);
      if (interface != 0) usb_reset_pipe(DATA_OUT, false);
      return 0;
    case SET_LINE_CODING: return 0;
    case GET_LINE_CODING: return usb_reply(usb_line_coding, LINE_CODING_BYTES);
    case SET_LINE_STATE:
      if (usb.value & 1) usb.is_open = true;
      else usb_close();
      return 0;
    default: return REFUSED;
  }
}

static int32_t usb_endpoint_request(uint32_t address) {
  uint32_t pipe = 2 * (address & ~TO_HOST) + ((address & TO_HOST) == 0);
  if (pipe >= (usb.configuration == 0 ? DATA_IN : PIPES)) return REFUSED;
  if (usb.request == GET_ENDPOINT_STATUS) {
    PACKET(CONTROL_IN)[0] = (BUFFER_CONTROL(pipe) & BUFFER_STALL) != 0;
    return 2;
  }
  if (pipe < DATA_IN || usb.value != 0 || (usb.request != SET_HALT && usb.request != CLEAR_HALT)) return REFUSED;
  usb_reset_pipe(pipe, usb.request == SET_HALT);
  return 0;
}

/* Control transfers (8.5.3) */

/** The next packet of the reply; without a reply, the empty one that says "done". */
static void usb_send_reply(void) {
  uint32_t length = usb.reply_bytes < PACKET_BYTES ? usb.reply_bytes : PACKET_BYTES;
  for (uint32_t at = 0; at < length; at += 1) PACKET(CONTROL_IN)[at] = *usb.reply++;
  usb.reply_bytes -= length;
  usb_arm(CONTROL_IN, BUFFER_FULL | length);
}

static void usb_reset_control(bool is_refused) {
  usb_reset_pipe(CONTROL_IN, is_refused);
  usb_reset_pipe(CONTROL_OUT, is_refused);
}

static void usb_setup(void) {
  const volatile uint16_t* setup = (const volatile uint16_t*)USB_RAM;
  usb.request = setup[0];
  usb.value = setup[1];
  int32_t index = setup[2], wanted = setup[3];
  usb_reset_control(false);
  usb.odd |= 1u << CONTROL_IN | 1u << CONTROL_OUT;
  usb.reply = PACKET(CONTROL_IN);
  REGISTER(PACKET(CONTROL_IN)) = 0;
  bool is_read = (usb.request & TO_HOST) != 0;
  uint32_t recipient = usb.request & 0x1f;
  int32_t length = REFUSED;
  if (is_read || wanted == (usb.request == SET_LINE_CODING ? LINE_CODING_BYTES : 0))
    length = recipient == 0   ? usb_device_request()
             : recipient == 1 ? usb_interface_request(index)
                              : usb_endpoint_request(index);
  if (length == REFUSED) {
    REGISTER(USB_STALL_ARM) = 1u << CONTROL_IN | 1u << CONTROL_OUT;
    usb_reset_control(true);
    return;
  }
  usb.reply_bytes = length < wanted ? length : wanted;
  if (is_read || wanted == 0) usb_send_reply();
  /* For data, or for the host's "done", which may come before the reply has ended. */
  if (wanted != 0) usb_arm(CONTROL_OUT, PACKET_BYTES);
}

static void usb_control_sent(void) {
  if (usb.reply_bytes > 0) usb_send_reply();
  else if (usb.request == SET_ADDRESS) REGISTER(USB_ADDRESS) = usb.value;
  else if (!usb.is_open && usb_line_coding[0] == BOOT_LOADER_BAUD) rom_enter_boot_loader();
}

static void usb_control_received(void) {
  BUFFER_CONTROL(CONTROL_IN) = 0;
  if (usb.request != SET_LINE_CODING) return;
  usb_line_coding[0] = REGISTER(PACKET(CONTROL_IN));
  usb_line_coding[1] = REGISTER(PACKET(CONTROL_IN) + 4);
  usb_send_reply();
}

/* Data */

static void usb_data_received(void) {
  usb.read_at = 0;
  usb.read_end = BUFFER_CONTROL(DATA_OUT) & BUFFER_LENGTH;
  for (uint32_t at = 0; at < usb.read_end; at += 1)
    if (PACKET(DATA_OUT)[at] == 0) usb.has_gateway = true;
  if (!usb.has_gateway) usb.read_end = 0;
  if (usb.read_end == 0) usb_arm(DATA_OUT, PACKET_BYTES);
}

static bool usb_can_send(void) {
  return usb.configuration != 0 && (usb.busy & 1u << DATA_IN) == 0 && ring_used(&usb_out) > 0;
}

/**
 * A packet offered in a frame's last 200 us can hang the controller at a Raspberry Pi 4 (RP2040-E15). So one
 * is offered as a frame begins, unless this interrupt was held up. It is short, which ends the host's read.
 */
static void usb_frame(void) {
  uint32_t since_us = REGISTER(TIMER_RAW_LOW) - usb.frame_us;
  usb.frame_us += since_us;
  if (since_us < FRAME_US - FRAME_JITTER_US || since_us > FRAME_US + FRAME_JITTER_US || !usb_can_send()) return;
  uint32_t length = 0;
  for (uint8_t byte; length < PACKET_BYTES - 1 && ring_take(&usb_out, &byte);) PACKET(DATA_IN)[length++] = byte;
  usb_arm(DATA_IN, BUFFER_FULL | length);
}

/** After an erase of flash several events wait at once: they are taken in the order in which they can be. */
void usb_interrupt(void);
void usb_interrupt(void) {
  uint32_t events = REGISTER(USB_INTS);
  if (events == 0) return;
  if (events & (INT_FRAME | INT_SUSPEND)) (void)REGISTER(USB_SOF_RD);
  /* Should the host be back already, its next frame says so. */
  usb.is_awake = (events & INT_SUSPEND) == 0;
  if (events & INT_SUSPEND) CLEAR_BITS(USB_SIE_STATUS) = SIE_SUSPENDED;
  if (events & INT_BUS_RESET) {
    CLEAR_BITS(USB_SIE_STATUS) = SIE_BUS_RESET;
    REGISTER(USB_ADDRESS) = 0;
    usb_reset_control(false);
    usb_configure(0);
  }
  uint32_t done = REGISTER(USB_BUFF_STATUS);
  CLEAR_BITS(USB_BUFF_STATUS) = done;
  usb.busy &= ~done;
  if (events & INT_FRAME) usb_frame();
  if (done & 1u << CONTROL_IN) usb_control_sent();
  if (done & 1u << CONTROL_OUT) usb_control_received();
  if (done & 1u << DATA_OUT) usb_data_received();
  if (events & INT_SETUP) {
    CLEAR_BITS(USB_SIE_STATUS) = SIE_SETUP;
    usb_setup();
  }
  REGISTER(USB_INTE) = ALWAYS | (!usb.is_awake || usb_can_send() ? INT_FRAME : 0);
  port_signal();
}

/* The task's side */

void usb_start(void) {
  if (usb.is_started) return;
  usb.is_started = true;
  uint64_t id = port_chip_id();
  for (int at = SERIAL_DIGITS - 1; at >= 0; at -= 1, id >>= 4) usb.serial_number[at] = "0123456789ABCDEF"[id & 15];
  REGISTER(CLK_USB_CTRL) = CLK_ENABLE;
  chip_reset_blocks(RESET_USB);
  for (uint32_t at = 0; at < PACKET_AT(0); at += 4) REGISTER(USB_RAM + at) = 0;
  usb_configure(0);
  REGISTER(USB_MUXING) = MUXING_PHY_SOFTCON;
  REGISTER(USB_PWR) = PWR_VBUS_FORCED;
  /* On an RP2350 this also ends the isolation of the USB pins. */
  REGISTER(USB_MAIN_CTRL) = 1;
  REGISTER(USB_INTE) = ALWAYS;
  nvic_write(NVIC_ICPR, IRQ_USB);
  nvic_write(NVIC_ISER, IRQ_USB);
  REGISTER(USB_SIE_CTRL) = SIE_EP0_INTERRUPTS | SIE_PULL_UP;
}

bool usb_stop(void) {
  if (usb.is_awake) return false;
  usb.is_started = false;
  nvic_write(NVIC_ICER, IRQ_USB);
  SET_BITS(RESETS_RESET) = RESET_USB;
  REGISTER(CLK_USB_CTRL) = 0;
  return true;
}

bool usb_is_open(void) {
  return usb.is_awake && usb.is_open;
}
bool usb_has_gateway(void) {
  return usb.is_awake && usb.has_gateway;
}

uint32_t usb_room(void) {
  return ring_room(&usb_out);
}
void usb_write(const uint8_t* bytes, uint32_t length) {
  for (uint32_t at = 0; at < length; at += 1) ring_put(&usb_out, bytes[at]);
  SET_BITS(USB_INTE) = INT_FRAME;
}
uint32_t usb_read(uint8_t* bytes, uint32_t capacity) {
  uint32_t length = 0;
  __asm__ volatile("cpsid i" ::: "memory");
  while (length < capacity && usb.read_at < usb.read_end) bytes[length++] = PACKET(DATA_OUT)[usb.read_at++];
  if (length > 0 && usb.read_at == usb.read_end) usb_arm(DATA_OUT, PACKET_BYTES);
  __asm__ volatile("cpsie i" ::: "memory");
  return length;
}
