/** The addresses and numbers that are particular to the RP2040. ../registers.h has the shared ones. */
#pragma once

#define CLOCKS 0x40008000u
#define RESETS 0x4000c000u
#define PSM 0x40010000u
#define IO_BANK0 0x40014000u
#define PADS_BANK0 0x4001c000u
#define XOSC 0x40024000u
#define PLL_SYS 0x40028000u
#define PLL_USB 0x4002c000u
#define UART0 0x40034000u
#define UART1 0x40038000u
#define SPI0 0x4003c000u
#define SPI1 0x40040000u
#define I2C0 0x40044000u
#define I2C1 0x40048000u
#define ADC 0x4004c000u
#define PWM_SLICES 0x40050000u
#define TIMER 0x40054000u
#define WATCHDOG 0x40058000u
#define ROSC 0x40060000u

#define CLK_USB_CTRL (CLOCKS + 0x54)
#define CLK_ADC_CTRL (CLOCKS + 0x60)
#define GPIO_INTR(word) (IO_BANK0 + 0xf0 + 4 * (word))
#define GPIO_INTE(word) (IO_BANK0 + 0x100 + 4 * (word))
#define GPIO_INTS(word) (IO_BANK0 + 0x120 + 4 * (word))
#define DORMANT_WAKE_INTE(word) (IO_BANK0 + 0x160 + 4 * (word))
#define PWM_EN (PWM_SLICES + 0xa0)
#define TIMER_INTR (TIMER + 0x34)
#define TIMER_INTE (TIMER + 0x38)
#define ROSC_STATUS (ROSC + 0x18)
#define ROSC_RANDOMBIT (ROSC + 0x1c)
#define PIO_IRQ0_INTE 0x5020012cu
#define SIO_OUT_SET 0xd0000014u
#define SIO_OUT_CLEAR 0xd0000018u
#define SIO_OE_SET 0xd0000024u
#define SIO_OE_CLEAR 0xd0000028u

#define RESET_ADC (1u << 0)
#define RESET_I2C0 (1u << 3)
#define RESET_IO_BANK0 (1u << 5)
#define RESET_PADS_BANK0 (1u << 8)
#define RESET_PIO0 (1u << 10)
#define RESET_PIO1 (1u << 11)
#define RESET_PLL_SYS (1u << 12)
#define RESET_PLL_USB (1u << 13)
#define RESET_PWM (1u << 14)
#define RESET_SPI0 (1u << 16)
#define RESET_TIMER (1u << 21)
#define RESET_UART0 (1u << 22)
#define RESET_UART1 (1u << 23)
#define RESET_USB (1u << 24)
/** Everything but the oscillators. */
#define PSM_WDSEL_ALL 0x0001fffcu

#define IRQ_TIMER_0 0
#define IRQ_USB 5
#define IRQ_PIO1 9
#define IRQ_IO_BANK0 13
#define IRQ_UART0 20
#define IRQ_UART1 21
#define IRQS 32

/** The SSI is the interface to the flash. */
#define SSI_SR 0x18000028u
#define SSI_SR_RX_NOT_EMPTY (1u << 3)
#define SSI_DR0 0x18000060u
/** Flash's chip select: 2 << 8 holds it low whatever the SSI wants, 0 gives it back. */
#define QSPI_SS_CTRL 0x4001800cu
#define QSPI_SS_LOW (2u << 8)

#define SIO_DIV_UDIVIDEND 0xd0000060u
#define SIO_DIV_UDIVISOR 0xd0000064u
#define SIO_DIV_QUOTIENT 0xd0000070u
#define SIO_DIV_REMAINDER 0xd0000074u

#define WATCHDOG_TICK (WATCHDOG + 0x2c)
