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
#ifdef ABI_ENTRIES
    .word usb_interrupt
#else
    .word unexpected
#endif
    .rept IRQ_UART0 - IRQ_USB - 1
    .word unexpected
    .endr
    .word uart0_interrupt
    .word uart1_interrupt
    .rept IRQS - IRQ_UART1 - 1
    .word unexpected
    .endr

/* A board among peers has no app in a slot, and no table. */
#ifdef ABI_ENTRIES
#include "../cortex-m0plus/jump-table.h"
#endif
