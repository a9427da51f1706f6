/**
 * The registers that the RP2040 and the RP2350 have in common. A test compares each value with the Pico SDK's
 * headers for both chips. Section numbers in this port are those of the RP2040 datasheet.
 */
#pragma once
#include <stdint.h>

/* The toolchain finds this file in the folder of the board's chip. */
#include "addresses.h"

#define REGISTER(address) (*(volatile uint32_t*)(address))
/** Aliases of a peripheral's registers that set or clear bits in one write. */
#define SET_BITS(address) REGISTER((address) + 0x2000)
#define CLEAR_BITS(address) REGISTER((address) + 0x3000)

#define XIP_BASE 0x10000000u

#define CLK_SYS_CTRL (CLOCKS + 0x3c)
#define CLK_SYS_SELECTED (CLOCKS + 0x44)
#define CLK_ENABLE (1u << 11)

#define RESETS_RESET (RESETS + 0x00)
#define RESETS_DONE (RESETS + 0x08)

#define PSM_WDSEL (PSM + 0x08)

#define GPIO_CTRL(pin) (IO_BANK0 + 0x04 + 8 * (pin))
#define FUNCTION_SPI 1u
#define FUNCTION_UART 2u
#define FUNCTION_I2C 3u
#define FUNCTION_PWM 4u
#define FUNCTION_SIO 5u
#define FUNCTION_PIO0 6u
#define FUNCTION_PIO1 7u
#define FUNCTION_NONE 31u
/** A word of GPIO_INTR has four bits for each of eight pins: low, high, fell, rose. */
#define GPIO_FELL 4u
#define GPIO_ROSE 8u
#define PAD(pin) (PADS_BANK0 + 0x04 + 4 * (pin))
#define PAD_INPUT (1u << 6)
#define PAD_OUTPUT_DISABLE (1u << 7)
#define PAD_DRIVE_4MA (1u << 4)
#define PAD_PULL_UP (1u << 3)
#define PAD_PULL_DOWN (1u << 2)
#define PAD_SCHMITT (1u << 1)

#define XOSC_CTRL (XOSC + 0x00)
#define XOSC_ON 0xfabaa0u
#define XOSC_STARTUP (XOSC + 0x0c)
#define XOSC_STATUS (XOSC + 0x04)
#define XOSC_DORMANT (XOSC + 0x08)
#define GO_DORMANT 0x636f6d61u
#define ROSC_CTRL (ROSC + 0x00)
#define ROSC_ON 0xfabaa0u
#define ROSC_OFF 0xd1eaa0u
#define STABLE (1u << 31)

#define PLL_SYS_CS (PLL_SYS + 0x00)
#define PLL_SYS_PWR (PLL_SYS + 0x04)
#define PLL_SYS_FBDIV (PLL_SYS + 0x08)
#define PLL_SYS_PRIM (PLL_SYS + 0x0c)
#define PLL_USB_CS (PLL_USB + 0x00)
#define PLL_USB_PWR (PLL_USB + 0x04)
#define PLL_USB_FBDIV (PLL_USB + 0x08)
#define PLL_USB_PRIM (PLL_USB + 0x0c)
#define PLL_NO_SIGMA_DELTA (1u << 2)
#define PLL_NO_OUTPUT (1u << 3)
#define PLL_OFF 0x2du
#define PLL_LOCKED (1u << 31)

#define UART_DR 0x00u
#define UART_DR_ERRORS 0xf00u
#define UART_FR 0x18u
#define UART_FR_BUSY (1u << 3)
#define UART_FR_TX_FULL (1u << 5)
#define UART_FR_RX_EMPTY (1u << 4)
#define UART_IBRD 0x24u
#define UART_FBRD 0x28u
#define UART_LCR_H 0x2cu
#define UART_CR 0x30u
#define UART_IFLS 0x34u
#define UART_IMSC 0x38u
#define UART_ICR 0x44u
#define UART_INT_RX (1u << 4)
#define UART_INT_TX (1u << 5)
#define UART_INT_RX_TIMEOUT (1u << 6)

#define ADC_CS (ADC + 0x00)
#define ADC_READY (1u << 8)
#define ADC_ERROR (1u << 9)
#define ADC_RESULT (ADC + 0x04)

#define PWM_CSR(slice) (PWM_SLICES + 0x00 + 0x14 * (slice))
#define PWM_DIV(slice) (PWM_SLICES + 0x04 + 0x14 * (slice))
#define PWM_CC(slice) (PWM_SLICES + 0x0c + 0x14 * (slice))
#define PWM_TOP(slice) (PWM_SLICES + 0x10 + 0x14 * (slice))

#define TIMER_ALARM0 (TIMER + 0x10)
#define TIMER_ARMED (TIMER + 0x20)
#define TIMER_RAW_HIGH (TIMER + 0x24)
#define TIMER_RAW_LOW (TIMER + 0x28)

#define WATCHDOG_CTRL (WATCHDOG + 0x00)
#define WATCHDOG_LOAD (WATCHDOG + 0x04)
#define WATCHDOG_REASON (WATCHDOG + 0x08)
#define WATCHDOG_SCRATCH0 (WATCHDOG + 0x0c)
#define WATCHDOG_SCRATCH4 (WATCHDOG + 0x1c)

/** PIO0 and its first state machine. */
#define PIO_CTRL 0x50200000u
#define PIO_FSTAT 0x50200004u
#define PIO_RX_EMPTY (1u << 8)
#define PIO_TX_FULL (1u << 16)
#define PIO_TX_EMPTY (1u << 24)
#define PIO_FDEBUG 0x50200008u
#define PIO_ADDR 0x502000d4u
#define PIO_TXF 0x50200010u
#define PIO_RXF 0x50200020u
#define PIO_INSTR_MEM(at) (0x50200048u + 4 * (at))
#define PIO_CLKDIV 0x502000c8u
#define PIO_EXECCTRL 0x502000ccu
#define PIO_SHIFTCTRL 0x502000d0u
#define PIO_INSTR 0x502000d8u
#define PIO_PINCTRL 0x502000dcu

#define SIO_GPIO_IN 0xd0000004u

#define NVIC_ISER 0xe000e100u
#define NVIC_ICER 0xe000e180u
#define NVIC_ICPR 0xe000e280u
#define SCB_VTOR 0xe000ed08u

/** Sets an interrupt's bit in NVIC_ISER, NVIC_ICER or NVIC_ICPR, which have a word for each 32 of them. */
static inline __attribute__((always_inline)) void nvic_write(uint32_t address, uint32_t irq) {
  if (IRQS > 32) REGISTER(address + irq / 32 * 4) = 1u << irq % 32;
  else REGISTER(address) = 1u << irq;
}

/** Resets blocks by their bits in RESETS, and waits until they answer. */
static inline __attribute__((always_inline)) void reset_blocks(uint32_t bits) {
  SET_BITS(RESETS_RESET) = bits;
  CLEAR_BITS(RESETS_RESET) = bits;
  while ((REGISTER(RESETS_DONE) & bits) != bits) continue;
}
