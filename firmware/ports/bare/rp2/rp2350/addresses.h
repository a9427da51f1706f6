/** The addresses and numbers that are particular to the RP2350. ../registers.h has the shared ones. */
#pragma once

#define CLOCKS 0x40010000u
#define RESETS 0x40020000u
#define PSM 0x40018000u
#define IO_BANK0 0x40028000u
#define PADS_BANK0 0x40038000u
#define XOSC 0x40048000u
#define PLL_SYS 0x40050000u
#define PLL_USB 0x40058000u
#define UART0 0x40070000u
#define UART1 0x40078000u
#define SPI0 0x40080000u
#define SPI1 0x40088000u
#define I2C0 0x40090000u
#define I2C1 0x40098000u
#define ADC 0x400a0000u
#define PWM_SLICES 0x400a8000u
#define TIMER 0x400b0000u
#define WATCHDOG 0x400d8000u
#define ROSC 0x400e8000u

#define CLK_USB_CTRL (CLOCKS + 0x60)
#define CLK_ADC_CTRL (CLOCKS + 0x6c)
#define GPIO_INTR(word) (IO_BANK0 + 0x230 + 4 * (word))
#define GPIO_INTE(word) (IO_BANK0 + 0x248 + 4 * (word))
#define GPIO_INTS(word) (IO_BANK0 + 0x278 + 4 * (word))
#define DORMANT_WAKE_INTE(word) (IO_BANK0 + 0x2d8 + 4 * (word))
#define PWM_EN (PWM_SLICES + 0xf0)
#define TIMER_INTR (TIMER + 0x3c)
#define TIMER_INTE (TIMER + 0x40)
#define ROSC_STATUS (ROSC + 0x1c)
#define ROSC_RANDOMBIT (ROSC + 0x20)
#define PIO_IRQ0_INTE 0x50200170u
#define SIO_OUT_SET 0xd0000018u
#define SIO_OUT_CLEAR 0xd0000020u
#define SIO_OE_SET 0xd0000038u
#define SIO_OE_CLEAR 0xd0000040u

#define RESET_ADC (1u << 0)
#define RESET_I2C0 (1u << 4)
#define RESET_IO_BANK0 (1u << 6)
#define RESET_PADS_BANK0 (1u << 9)
#define RESET_PIO0 (1u << 11)
#define RESET_PIO1 (1u << 12)
#define RESET_PLL_SYS (1u << 14)
#define RESET_PLL_USB (1u << 15)
#define RESET_PWM (1u << 16)
#define RESET_SPI0 (1u << 18)
#define RESET_TIMER (1u << 23)
#define RESET_UART0 (1u << 26)
#define RESET_UART1 (1u << 27)
#define RESET_USB (1u << 28)
/** Everything but the oscillators. */
#define PSM_WDSEL_ALL 0x01fffff3u

#define IRQ_TIMER_0 0
#define IRQ_USB 14
#define IRQ_PIO1 17
#define IRQ_IO_BANK0 21
#define IRQ_UART0 33
#define IRQ_UART1 34
#define IRQS 52

#define CLK_REF_CTRL (CLOCKS + 0x30)
#define CLK_REF_DIV (CLOCKS + 0x34)
#define CLK_REF_SELECTED (CLOCKS + 0x38)
#define CLK_SYS_DIV (CLOCKS + 0x40)
#define CLK_PERI_CTRL (CLOCKS + 0x48)
#define CLK_UNDIVIDED (1u << 16)

#define RESET_SYSCFG (1u << 20)
#define SYSCFG_AUXCTRL 0x40008014u

#define TICKS_TIMER0_CTRL 0x40108018u
#define TICKS_TIMER0_CYCLES 0x4010801cu
#define TICKS_WATCHDOG_CTRL 0x40108030u
#define TICKS_WATCHDOG_CYCLES 0x40108034u

/** The QMI is the interface to the flash. These three registers say how it reads. */
#define QMI_M0_TIMING 0x400d000cu
#define QMI_M0_RFMT 0x400d0010u
#define QMI_M0_RCMD 0x400d0014u
#define XIP_UNCACHED 0x14000000u

/** The first 64 bits of the one-time programmable memory are the chip's number. */
#define OTP_CHIP_ID 0x40130000u

#define SCB_CPACR 0xe000ed88u
#define CPACR_FPU (0xfu << 20)
