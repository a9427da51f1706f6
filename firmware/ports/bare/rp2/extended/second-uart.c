/**
 * The app's second UART, on any two pins. The link has UART0, so this one is made of two state machines of
 * PIO1. They move whole frames at eight cycles a bit, and the interrupt handles start, parity and stop.
 */
#include "second-uart.h"

#include "../../common/ring.h"
#include "../peripherals/chip.h"
#include "hal.h"

/** A register of PIO1, by the address of the same one in PIO0. Machine 0 sends, and machine 1 receives. */
#define PIO1(address) REGISTER((address) + 0x100000u)
#define RECEIVER(address) PIO1((address) + 0x18u)
#define RECEIVER_EMPTY (PIO_RX_EMPTY << 1)
#define RECEIVER_OVERRUN (1u << 1)
#define ON_RECEIVED (1u << 1)
#define ON_ROOM (1u << 4)
#define SHIFT_RIGHT (3u << 18)
#define RECEIVER_START 4u
#define RECEIVER_END 9u
#define SET_Y 0xe040u
enum { FORMAT_8N1, FORMAT_8E1, FORMAT_8O1, FORMAT_8N2 };

/** Y holds the bits of a frame, less one. */
static const uint16_t PROGRAM[] = {
    0x80a0, /*  0 pull block */
    0xa022, /*  1 mov x, y */
    0x6601, /*  2 out pins, 1 [6] */
    0x0042, /*  3 jmp x--, 2 */
    0x20a0, /*  4 wait 1 pin 0 */
    0x2020, /*  5 wait 0 pin 0 */
    0xa122, /*  6 mov x, y [1]        to the middle of the start bit */
    0x4001, /*  7 in pins, 1 */
    0x004a, /*  8 jmp x--, 10 */
    0x8000, /*  9 push noblock */
    0x0507, /* 10 jmp 7 [5] */
};

RING(second_in, TRANSFER_BYTES_MAX + 1);
RING(second_out, TRANSFER_BYTES_MAX + 1);
bool second_uart_is_selected;
/** 0 while it is closed. */
static uint32_t rx_pin;
static uint32_t frame_format;
static volatile bool is_damaged;

uint32_t hal_uart_select(uint32_t is_second) {
  second_uart_is_selected = is_second != 0;
  return 1;
}

static bool has_parity(void) {
  return frame_format == FORMAT_8E1 || frame_format == FORMAT_8O1;
}

/** Returns eleven bits, of which the lowest is sent first. */
static uint32_t frame_of(uint8_t byte) {
  uint32_t ninth = has_parity() ? (uint32_t)__builtin_parity(byte) ^ (frame_format == FORMAT_8O1) : 1;
  return 1u << 10 | ninth << 9 | (uint32_t)byte << 1;
}

static void serve(void) {
  while ((PIO1(PIO_FSTAT) & RECEIVER_EMPTY) == 0) {
    uint32_t word = PIO1(PIO_RXF + 4);
    uint32_t frame = has_parity() ? word >> 21 : word >> 22 | 1u << 10;
    uint8_t byte = (uint8_t)(frame >> 1);
    /* An edge for each byte would fill their ring while the app is busy. */
    if (ring_used(&second_in) % 16 == 0) edges_put(rx_pin, 1);
    if (frame != frame_of(byte) || !ring_put(&second_in, byte)) is_damaged = true;
  }
  if (PIO1(PIO_FDEBUG) & RECEIVER_OVERRUN) {
    PIO1(PIO_FDEBUG) = RECEIVER_OVERRUN;
    is_damaged = true;
  }
  uint8_t byte;
  while ((PIO1(PIO_FSTAT) & PIO_TX_FULL) == 0 && ring_take(&second_out, &byte)) PIO1(PIO_TXF) = frame_of(byte);
  PIO1(PIO_IRQ0_INTE) = ON_RECEIVED | (ring_used(&second_out) > 0 ? ON_ROOM : 0);
}

int32_t second_uart_open(uint32_t tx, uint32_t rx, uint32_t baud, uint32_t format) {
  if (second_uart_is_open()) return -ERROR_POOL_FULL;
  rx_pin = rx;
  frame_format = format;
  chip_reset_blocks(RESET_PIO1);
  for (uint32_t at = 0; at < sizeof PROGRAM / sizeof *PROGRAM; at += 1) PIO1(PIO_INSTR_MEM(at)) = PROGRAM[at];
  uint32_t divider = (32 * SYSTEM_HZ + baud / 2) / baud << 8;
  PIO1(PIO_CLKDIV) = divider;
  PIO1(PIO_EXECCTRL) = (RECEIVER_START - 1) << 12;
  PIO1(PIO_SHIFTCTRL) = 1u << 30 | SHIFT_RIGHT;           /* one FIFO of eight words */
  PIO1(PIO_PINCTRL) = 1u << 26 | 1u << 20 | tx << 5 | tx; /* one pin for SET and OUT */
  PIO1(PIO_INSTR) = 0xe001;                               /* set pins, 1 */
  PIO1(PIO_INSTR) = 0xe081;                               /* set pindirs, 1 */
  PIO1(PIO_INSTR) = SET_Y | (format == FORMAT_8N1 ? 9 : 10);
  RECEIVER(PIO_CLKDIV) = divider;
  RECEIVER(PIO_EXECCTRL) = RECEIVER_END << 12 | RECEIVER_START << 7;
  RECEIVER(PIO_SHIFTCTRL) = 1u << 31 | SHIFT_RIGHT;
  RECEIVER(PIO_PINCTRL) = rx << 15;
  RECEIVER(PIO_INSTR) = SET_Y | (has_parity() ? 10 : 9);
  RECEIVER(PIO_INSTR) = RECEIVER_START; /* jmp */
  REGISTER(GPIO_CTRL(tx)) = FUNCTION_PIO1;
  PIO1(PIO_IRQ0_INTE) = ON_RECEIVED;
  PIO1(PIO_CTRL) = 3;
  chip_on_interrupt(IRQ_PIO1, serve);
  return 0;
}

int32_t second_uart_write(const uint8_t* bytes, uint32_t length) {
  if (!second_uart_is_open()) return -ERROR_PIN_INVALID;
  if (ring_room(&second_out) < length) return -ERROR_PART_BUSY;
  for (uint32_t at = 0; at < length; at += 1) ring_put(&second_out, bytes[at]);
  PIO1(PIO_IRQ0_INTE) = ON_RECEIVED | ON_ROOM;
  return 0;
}

int32_t second_uart_read(uint8_t* bytes, uint32_t capacity) {
  if (!second_uart_is_open()) return -ERROR_PIN_INVALID;
  uint32_t length = 0;
  while (length < capacity && ring_take(&second_in, bytes + length)) length += 1;
  if (!is_damaged) return (int32_t)length;
  __asm__ volatile("cpsid i" ::: "memory");
  is_damaged = false;
  if (capacity > 0) second_in.tail = second_in.head;
  __asm__ volatile("cpsie i" ::: "memory");
  return -ERROR_INPUT_LOST;
}

int32_t second_uart_flush(void) {
  if (!second_uart_is_open()) return -ERROR_PIN_INVALID;
  while (ring_used(&second_out) > 0 || (PIO1(PIO_FSTAT) & PIO_TX_EMPTY) == 0 || PIO1(PIO_ADDR) != 0)
    chip_delay_ns(10000);
  return 0;
}

bool second_uart_is_open(void) {
  return rx_pin != 0;
}

void second_uart_reset(void) {
  second_uart_is_selected = false;
  if (!second_uart_is_open()) return;
  nvic_write(NVIC_ICER, IRQ_PIO1);
  chip_reset_blocks(RESET_PIO1);
  rx_pin = 0;
  is_damaged = false;
  second_in.tail = second_in.head;
  second_out.tail = second_out.head;
}
