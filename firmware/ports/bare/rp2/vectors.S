/* Vectors, and behind them the jump table. */
#include "addresses.h"

    .syntax unified
    .cpu cortex-m0plus
    .thumb
    .section .vectors, "ax"
    .word stack_top
    .word reset
    .word unexpected             /* NMI */
    .word hard_fault
    .rept 7
    .word unexpected
    .endr
    .word unexpected             /* SVC */
    .word unexpected
    .word unexpected
    .word unexpected             /* PendSV */
    .word unexpected             /* SysTick */
    .word timer_interrupt        /* IRQ_TIMER_0 */
    .rept IRQ_USB - 1
    .word unexpected
    .endr
    .word usb_interrupt
    .rept IRQ_UART0 - IRQ_USB - 1
    .word unexpected
    .endr
    .word uart0_interrupt
    .word uart1_interrupt
    .rept IRQS - IRQ_UART1 - 1
    .word unexpected
    .endr

#include "../cortex-m0plus/jump-table.h"
