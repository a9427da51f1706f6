/** The link on UART0: interrupt, semaphore, task, queue, in each direction. The console is UART1. */
#include "../common/port.h"
#include "mps2.h"
#include "registers.h"
#include "scheduler.h"

#define STACK_DOUBLE_WORDS 48
#define BAUD_DIVIDER (CYCLES_A_US * 1000000u / 115200u)

RING(in_ring, LINK_IN_BYTES);
RING(out_ring, LINK_OUT_BYTES);
static struct queue in = {&in_ring}, out = {&out_ring};
static struct semaphore received, sent;

void uart_rx_interrupt(void) {
  REGISTER(UART0 + UART_INTCLEAR) = UART_RX;
  semaphore_give(&received);
}
void uart_tx_interrupt(void) {
  REGISTER(UART0 + UART_INTCLEAR) = UART_TX;
  semaphore_give(&sent);
}

static void receive(void) {
  for (;;) {
    while ((REGISTER(UART0 + UART_STATE) & UART_RX) == 0) semaphore_take(&received, FOREVER);
    queue_send(&in, (uint8_t)REGISTER(UART0 + UART_DATA));
    port_signal();
  }
}
static void transmit(void) {
  for (;;) {
    uint8_t byte = queue_receive(&out);
    while ((REGISTER(UART0 + UART_STATE) & UART_TX) != 0) semaphore_take(&sent, FOREVER);
    REGISTER(UART0 + UART_DATA) = byte;
    port_signal();
  }
}

void link_start(void) {
  static uint64_t stacks[2][STACK_DOUBLE_WORDS];
  task_create(receive, stacks[0] + STACK_DOUBLE_WORDS);
  task_create(transmit, stacks[1] + STACK_DOUBLE_WORDS);
  REGISTER(UART0 + UART_BAUDDIV) = BAUD_DIVIDER;
  REGISTER(UART0 + UART_CTRL) = UART_TX | UART_RX | (UART_TX | UART_RX) << 2;
  REGISTER(UART1 + UART_BAUDDIV) = BAUD_DIVIDER;
  REGISTER(UART1 + UART_CTRL) = UART_TX;
}

uint32_t port_link_room(void) {
  return ring_room(&out_ring);
}
void port_link_write(const uint8_t* bytes, uint32_t length) {
  for (uint32_t at = 0; at < length; at += 1) queue_send(&out, bytes[at]);
}
uint32_t port_link_read(uint8_t* bytes, uint32_t capacity) {
  uint32_t length = 0;
  while (length < capacity && ring_used(&in_ring) > 0) bytes[length++] = queue_receive(&in);
  return length;
}
void port_console(const char* line) {
  while (*line != 0 && (REGISTER(UART1 + UART_STATE) & UART_TX) == 0) REGISTER(UART1 + UART_DATA) = *line++;
}
