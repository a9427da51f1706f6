/** The registers of the nRF51822 that this port uses, with their names in Nordic's nrf51.svd. */
#pragma once
#include <stdint.h>

#define REGISTER(address) (*(volatile uint32_t*)(address))

#define FICR_DEVICEID(word) (0x10000060u + 4 * (word))

#define CLOCK_TASKS_HFCLKSTART 0x40000000u
#define CLOCK_EVENTS_HFCLKSTARTED 0x40000100u
#define POWER_RESETREAS 0x40000400u
#define RESETREAS_DOG (1u << 1)
#define RESETREAS_LOCKUP (1u << 3)

#define IRQ_UART0 2
#define UART0_TASKS_STARTRX 0x40002000u
#define UART0_TASKS_STARTTX 0x40002008u
#define UART0_EVENTS_RXDRDY 0x40002108u
#define UART0_EVENTS_TXDRDY 0x4000211cu
#define UART0_INTENSET 0x40002304u
#define UART0_INTENCLR 0x40002308u
#define UART0_ENABLE 0x40002500u
#define UART0_PSELTXD 0x4000250cu
#define UART0_PSELRXD 0x40002514u
#define UART0_RXD 0x40002518u
#define UART0_TXD 0x4000251cu
#define UART0_BAUDRATE 0x40002524u
#define INTEN_RXDRDY (1u << 2)
#define INTEN_TXDRDY (1u << 7)
#define ENABLE_UART 4u
#define BAUDRATE_115200 0x01d7e000u

#define ADC_TASKS_START 0x40007000u
#define ADC_TASKS_STOP 0x40007004u
#define ADC_EVENTS_END 0x40007100u
#define ADC_ENABLE 0x40007500u
#define ADC_CONFIG 0x40007504u
#define ADC_RESULT 0x40007508u
/** Ten bits. A third of the input is compared with a third of the supply. */
#define CONFIG_SHARE_OF_SUPPLY (2u | 2u << 2 | 3u << 5)
#define CONFIG_PSEL(input) (0x100u << (input))

#define IRQ_TIMER0 8
#define TIMER0_TASKS_START 0x40008000u
#define TIMER0_TASKS_CAPTURE(channel) (0x40008040u + 4 * (channel))
#define TIMER0_EVENTS_COMPARE(channel) (0x40008140u + 4 * (channel))
#define TIMER0_INTENSET 0x40008304u
#define TIMER0_BITMODE 0x40008508u
#define TIMER0_PRESCALER 0x40008510u
#define TIMER0_CC(channel) (0x40008540u + 4 * (channel))
#define INTEN_COMPARE(channel) (0x10000u << (channel))
#define BITMODE_32 3u
#define PRESCALER_1_MHZ 4u

#define RNG_TASKS_START 0x4000d000u
#define RNG_TASKS_STOP 0x4000d004u
#define RNG_EVENTS_VALRDY 0x4000d100u
#define RNG_CONFIG 0x4000d504u
#define RNG_VALUE 0x4000d508u
#define CONFIG_CORRECTS_BIAS 1u

#define WDT_TASKS_START 0x40010000u
#define WDT_CRV 0x40010504u
#define WDT_RR(index) (0x40010600u + 4 * (index))
#define CRV_SECOND 32768u
#define RR_RELOAD 0x6e524635u

#define NVMC_READY 0x4001e400u
#define NVMC_CONFIG 0x4001e504u
#define NVMC_ERASEPAGE 0x4001e508u

#define GPIO_OUTSET 0x50000508u
#define GPIO_OUTCLR 0x5000050cu
#define GPIO_IN 0x50000510u
#define GPIO_PIN_CNF(gpio) (0x50000700u + 4 * (gpio))
#define CNF_OUTPUT 1u
#define CNF_DISCONNECTED 2u
#define CNF_PULL_DOWN (1u << 2)
#define CNF_PULL_UP (3u << 2)

/* These belong to the Cortex-M0. */
#define NVIC_ISER 0xe000e100u
#define NVIC_ISPR 0xe000e200u
#define SCB_AIRCR 0xe000ed0cu
#define SYSTEM_RESET 0x05fa0004u
