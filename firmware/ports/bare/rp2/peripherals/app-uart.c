/** The app's UART. It takes UART1 from the console, which speaks only where there is no app. */
#include "../../common/ring.h"
#include "chip.h"

#define CONSOLE_TX 4
#define CONSOLE_RX 5
#define RECEIVING (UART_INT_RX | UART_INT_RX_TIMEOUT)
/** Parity and stop bits of LCR_H, by format. */
static const uint8_t FORMATS[] = {0, 1u << 1 | 1u << 2, 1u << 1, 1u << 3};

RING(in, TRANSFER_BYTES_MAX + 1);
RING(out, TRANSFER_BYTES_MAX + 1);
/** 0 while it is closed. */
static uint32_t rx_pin;
static volatile bool is_damaged;

static void serve(void) {
  REGISTER(UART1 + UART_ICR) = RECEIVING | UART_INT_TX;
  bool has_received = false;
  while ((REGISTER(UART1 + UART_FR) & UART_FR_RX_EMPTY) == 0) {
    uint32_t data = REGISTER(UART1 + UART_DR);
    if ((data & UART_DR_ERRORS) != 0 || !ring_put(&in, (uint8_t)data)) is_damaged = true;
    has_received = true;
  }
  if (has_received) edges_put(rx_pin, 1);
  uint8_t byte;
  while ((REGISTER(UART1 + UART_FR) & UART_FR_TX_FULL) == 0 && ring_take(&out, &byte))
    REGISTER(UART1 + UART_DR) = byte;
  REGISTER(UART1 + UART_IMSC) = RECEIVING | (ring_used(&out) > 0 ? UART_INT_TX : 0);
}

int32_t port_uart_open(uint32_t tx, uint32_t rx, uint32_t baud, uint32_t format) {
  if (SECOND_UART_IS_SELECTED) return second_uart_open(tx, rx, baud, format);
  if (app_uart_is_open()) return -ERROR_POOL_FULL;
  if ((tx != 8 && tx != 20) || (rx != 9 && rx != 21)) return -ERROR_PIN_INVALID;
  rx_pin = rx;
  nvic_write(NVIC_ICER, IRQ_UART1);
  REGISTER(GPIO_CTRL(CONSOLE_TX)) = FUNCTION_NONE;
  REGISTER(GPIO_CTRL(CONSOLE_RX)) = FUNCTION_NONE;
  chip_reset_blocks(RESET_UART1);
  REGISTER(GPIO_CTRL(tx)) = FUNCTION_UART;
  REGISTER(GPIO_CTRL(rx)) = FUNCTION_UART;
  uint32_t sixty_fourths = (4 * SYSTEM_HZ + baud / 2) / baud;
  REGISTER(UART1 + UART_IBRD) = sixty_fourths >> 6;
  REGISTER(UART1 + UART_FBRD) = sixty_fourths & 63;
  REGISTER(UART1 + UART_LCR_H) = 3u << 5 | 1u << 4 | FORMATS[format]; /* 8 bits, FIFOs */
  REGISTER(UART1 + UART_IFLS) = 0;                                    /* each four bytes */
  REGISTER(UART1 + UART_IMSC) = RECEIVING;
  REGISTER(UART1 + UART_CR) = 1u << 9 | 1u << 8 | 1u << 0;
  chip_on_interrupt(IRQ_UART1, serve);
  return 0;
}

static void serve_now(void) {
  __asm__ volatile("cpsid i" ::: "memory");
  serve();
  __asm__ volatile("cpsie i" ::: "memory");
}

int32_t port_uart_write(const uint8_t* bytes, uint32_t length) {
  if (SECOND_UART_IS_SELECTED) return second_uart_write(bytes, length);
  if (!app_uart_is_open()) return -ERROR_PIN_INVALID;
  if (ring_room(&out) < length) return -ERROR_PART_BUSY;
  for (uint32_t at = 0; at < length; at += 1) ring_put(&out, bytes[at]);
  serve_now();
  return 0;
}

int32_t port_uart_read(uint8_t* bytes, uint32_t capacity) {
  if (SECOND_UART_IS_SELECTED) return second_uart_read(bytes, capacity);
  if (!app_uart_is_open()) return -ERROR_PIN_INVALID;
  serve_now();
  uint32_t length = 0;
  while (length < capacity && ring_take(&in, bytes + length)) length += 1;
  if (!is_damaged) return (int32_t)length;
  is_damaged = false;
  if (capacity > 0) in.tail = in.head;
  return -ERROR_INPUT_LOST;
}

int32_t port_uart_flush(void) {
  if (SECOND_UART_IS_SELECTED) return second_uart_flush();
  if (!app_uart_is_open()) return -ERROR_PIN_INVALID;
  while (ring_used(&out) > 0 || (REGISTER(UART1 + UART_FR) & UART_FR_BUSY) != 0) chip_delay_ns(10000);
  return 0;
}

bool app_uart_is_open(void) {
  return rx_pin != 0;
}

void app_uart_reset(void) {
  if (!app_uart_is_open()) return;
  nvic_write(NVIC_ICER, IRQ_UART1);
  chip_reset_blocks(RESET_UART1);
  rx_pin = 0;
  is_damaged = false;
  in.tail = in.head;
  out.tail = out.head;
}
