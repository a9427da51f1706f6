/** Registers that this port uses: Arm application note 385, the CMSDK's manual, ARMv7-M. */
#pragma once
#include <stdint.h>

#define REGISTER(address) (*(volatile uint32_t*)(address))
#define CYCLES_A_US 25u

#define UART0 0x40004000u
#define UART1 0x40005000u
#define UART_DATA 0x00u
#define UART_STATE 0x04u
#define UART_CTRL 0x08u
#define UART_INTCLEAR 0x0cu
#define UART_BAUDDIV 0x10u
/** "Full" in STATE, "enable" in CTRL and two bits on "interrupt", "clear" in INTCLEAR. */
#define UART_TX 1u
#define UART_RX 2u
#define IRQ_UART0_RX 0
#define IRQ_UART0_TX 1

#define WATCHDOG_LOAD 0x40008000u
#define WATCHDOG_CONTROL 0x40008008u
/** An NMI when it has run out, a reset the second time. */
#define WATCHDOG_ON 3u

#define SYSTICK_CONTROL 0xe000e010u
#define SYSTICK_ON 7u
#define SYSTICK_RELOAD 0xe000e014u
#define SYSTICK_VALUE 0xe000e018u
#define NVIC_ISER 0xe000e100u
#define SCB_ICSR 0xe000ed04u
#define PEND_SV (1u << 28)
#define SCB_AIRCR 0xe000ed0cu
#define SYSTEM_RESET 0x05fa0004u
